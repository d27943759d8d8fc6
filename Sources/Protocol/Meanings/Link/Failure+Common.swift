import Model

extension Failure {
    package static let notLeader = Failure(.notLeader, "this manager is not the leader")
    /// Earlier releases compare a goodbye's `message` with this one: `proto/README.md` §2.2.
    package static let nodeRemoved = Failure(
        .unavailable, "this node was removed from the cluster",
        try: "conclave swarm leave, which stops its tasks and erases its state; then it can join again"
    ).because(.nodeRemoved)

    package static let managerStops = Failure(.unavailable, "the manager is stopping")
    package static let keysAreMissing = Failure(
        .unavailable, "this manager has not received the cluster's keys yet", try: "again in a second")
    package static let locked = Failure(
        .locked, "Swarm is encrypted and needs to be unlocked before it can be used.",
        try: "\"conclave swarm unlock\" to unlock it")
    /// A manager is locked, and expects its peers to unlock it. Earlier clients compare `why`: `proto/README.md` §8.1.
    package static let askingPeers = Failure(
        .locked, locked.message, why: "this manager is asking the other managers to unlock it", try: locked.advice
    ).because(.askingPeers)
    /// The daemon's reply does not match the request.
    package static let unexpected = Failure(
        .integrity, "the daemon sent an unexpected answer", try: "compare the versions with: conclave version")

    /// Whether the cluster gave no verdict, so that the request may have taken effect or not.
    package var leavesOutcomeUnknown: Bool { [.unavailable, .timedOut, .unknownOutcome].contains(code) }

    package static func unknownOutcome(why: String) -> Failure {
        Failure(
            .unknownOutcome, "it is not known whether this was done", why: why,
            try: "check the current state before you retry")
    }
}
