import CommandLine
import Meanings
import Model
import Wire

/// Guards the secrets with which drivers and hooks log in, and those that a stack has generated once: their servers
/// would not know a generated value.
extension ShownSecret {
    var isPlainSeed: Bool {
        (!seedOf.isEmpty || secret?.spec?.isGeneratedForServer == true) && secret?.updatesNoServer == true
    }

    /// Asks on a terminal, and warns in a script, before a value is generated for a seed without a hook or a driver.
    func confirmGeneration(_ session: Session) throws(Failure) {
        guard isPlainSeed, let secret else { return }
        let name = secret.name
        let working = secret.workingSeedVersion == 0 ? secret.completed : secret.workingSeedVersion
        let role =
            seedOf.isEmpty ? "was generated once for its stack" : "is the login of \(seedOf.joined(separator: ", "))"
        session.printWarning(
            "\(name) \(role), and its server would not know a generated value; \"conclave secret rollback "
                + "\(name)@\(working)\" returns to the last one that worked")
        guard !session.parsed.has("force"), !session.parsed.has("dry-run"), session.ask("Generate it anyway?") == false
        else { return }
        throw Failure(
            .unspecified, "secret \(name) was not changed",
            try: "change the password on the server, then store it: conclave secret update \(name)")
    }
}

extension Session {
    /// Waits until the servers have been asked about a seed's new value, and fails if its rollout was given up for that.
    /// With `--wait`, the rollout's watch reports that.
    func awaitSeedTry(after reply: Reply) throws(Failure) {
        guard reply.triesSeed, !parsed.has("wait") else { return }
        let id = reply.rolloutID
        var rollout = Rollout()
        let missing = try poll(firstPause: .milliseconds(10)) { (ask) throws(Failure) in
            let shown = try RolloutCommands.rollout(in: try ask(.listRollouts(objectRequest(id.description))))
            rollout = shown.rollout ?? Rollout()
            return rollout.state == .preparing || rollout.state == .rollingBack ? "its server has not answered" : nil
        }
        if rollout.hasRefusedSeed { throw rollout.seedFailure }
        guard let missing, rollout.state == .preparing else { return }
        throw Failure(
            .timedOut, "the new value of \(rollout.name) has not been tried yet, and waits", why: missing,
            try: "conclave secret rollout inspect --wait \(id.short)")
    }
}

extension Rollout {
    /// Whether it was given up before it reached a task, since its value has not worked as a driver's password.
    var hasRefusedSeed: Bool {
        spec?.triesSeeds == true && !state.isForward && fault?.reason == .seedUntried
    }

    var seedFailure: Failure {
        var cause = fault ?? Fault()
        cause.output = cause.output.causeAndAdvice.cause
        return Failure(
            .conflict, "secret \(name) keeps its value, with which a driver logs in", why: cause.revealed,
            try: "check the value, and change it at the server first; to store it untried, add --force")
    }
}
