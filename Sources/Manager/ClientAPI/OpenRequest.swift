import Bytes
import ManagerState
import Meanings
import Model
import Store

/// One request in a `RequestTracker`, and the stream that its answer goes to.
struct OpenRequest {
    enum State {
        case waiting
        case forwarded(to: NodeID)
        case confirming(then: Sequel)
        /// A page of its list is being read, or is next in line.
        case listing
        /// Its value is being sealed for this plan.
        case sealing(Command, SecretID)
        case makingToken
        case verifyingToken
        /// A manager's vote is being removed; then the command is proposed, or without one the request is served again.
        case removingMember(then: Command?)
        case proposed
        /// The client was told that the outcome is unknown; the entry is still in the log.
        case abandoned
    }

    /// The action that follows once the store is known to be current.
    enum Sequel {
        case read
        case showStatus
        case preview(Proposal, sealed: Bytes)
        case succeed
        case refuse(Failure)
    }

    let number: RequestTracker.Number
    var request: Request
    let replyTo: StreamAddress
    var state = State.waiting
    /// Each page of a list gets the whole timeout again.
    var deadline = Moment.zero
    /// Whether another node forwarded the request.
    var isForwarded = false
    /// How often a leader, or this manager as the leader, was given the request: each time it may have been executed.
    var attempts = 0
    /// Why the request waits; `nil`: for a leader.
    var reason: Failure?
    /// The full disks that the leader named when it last could not serve the request.
    var leadersObstacle = ""
    /// The store's index when this manager, as the leader, last began to decide a change or a preview.
    var decidedAt: Index?
    /// Whether the store is known to hold everything that was committed before the request came.
    var isConfirmed = false
    /// Whether this manager filled in `request.known`.
    var isKnownOwn = false
    /// Whether the client may not read contents, and so no hashes of them.
    var hidesHashes = false

    var isProposed: Bool { if case .proposed = state { true } else { false } }
    var forwardedTo: NodeID? { if case .forwarded(let node) = state { node } else { nil } }

    /// The node at whose socket the request was made.
    func asker(_ view: some ManagerView) -> NodeID { isForwarded ? request.via : view.identity.nodeID }

    /// Whether another manager's reply leaves the outcome open: that manager does not lead, or is busy while an earlier
    /// leader may have executed the request. A verdict of the log has an index.
    func isUndecided(after reply: Reply) -> Bool {
        switch reply.failure?.code {
        case .notLeader?: true
        case .unavailable?: attempts > 1 && request.isChange && reply.index == .zero
        default: false
        }
    }
}

extension Request {
    var isLeaving: Bool { if case .leaveCluster? = operation { true } else { false } }
}

extension Failure {
    static let managerIsBusy = Failure(.unavailable, "the manager is busy", try: "again in a second")
    static let pagesUnread = Failure(
        .timedOut, "the client did not read the pages of the list in time", try: "a longer --timeout")
    static let noLeader = Failure(
        .unavailable, "The swarm does not have a leader", why: "It's possible that too few managers are online.",
        try: "make sure more than half of the managers are online: conclave status")
    static let leaderIsNotReady = Failure(
        .unavailable, "The swarm's leader is not ready",
        why: "it waits for a manager that is catching up, or whose disk is slow or full",
        try: "a longer --timeout, or bring another manager back")

    static let noUnlockKey = Failure(.notFound, "no unlock key is set", try: "conclave swarm update --autolock=true")
    static let keyIsRotating = Failure(
        .unavailable, "the new key is not ready yet", why: "too few managers have stored it so far",
        try: "conclave status")

    /// The failure, with full disks as its cause; unchanged if none is known.
    ///
    /// - Parameter reported: the leader's own account, which is more complete than a follower's.
    func namingFullDisks(_ view: some ManagerView, reported: String = "") -> Failure {
        let names = view.fullManagers.compactMap(view.store.node).map(view.store.shownName)
        guard !names.isEmpty || !reported.isEmpty else { return self }
        let cause = reported.isEmpty ? "the disk is full on \(names.joined(separator: ", "))" : reported
        if self == .leaderIsNotReady {
            return Failure(code, message, why: cause, try: "free some space there, or bring another manager back")
        }
        return Failure(code, message, why: why.isEmpty ? cause : "\(why) (\(cause))", try: advice)
    }

    /// The failure, with the managers that could not be reached added to its reason.
    func namingMissing(_ view: some ManagerView) -> Failure {
        var failure = self
        let missing = view.missingManagers
        if !missing.isEmpty { failure.why = (why.isEmpty ? "" : why + " ") + "Not reachable: \(missing)" }
        return failure
    }
}
