import Model
import Wire

extension ReplicatedStore {
    /// The rotations that fail, are overdue or have left a remark; a sentence each, and at most ten.
    func rotationWarnings(at time: Timestamp) -> [String] {
        let late = indexes.secrets.byRotationRun.prefix { $0.key.first <= time }.map(\.key.second)
        let troubled = Set(late + indexes.secrets.withRotationTrouble.map(\.key)).sorted().compactMap { secrets[$0] }
        let failing = troubled.filter { $0.rotation?.error.isEmpty == false }
        let others = troubled.filter { $0.rotation?.error.isEmpty == true }
        return Array((failing + others).lazy.compactMap { rotationWarning(of: $0, at: time) }.prefix(10))
    }

    /// No rotation is begun: after a trial restore, it would retire what the real cluster uses.
    mutating func warnOfRestoredCredentials() {
        for var secret in secrets.map(\.value) where secret.rotation != nil && secret.hasCredential(secret.completed) {
            let advice = "conclave secret rotate \(secret.name)"
            secret.rotation?.warning =
                "its credential is from a backup, and may have been retired since; run: \(advice)"
            putSilently(secret)
        }
    }

    private func rotationWarning(of secret: Secret, at time: Timestamp) -> String? {
        guard let status = secret.rotation else { return nil }
        let subject = "the rotation of \(secret.name)"
        guard status.error.isEmpty else {
            let error = status.error.asOneSentence
            return
                "\(subject) has failed \(status.failures == 1 ? "once" : "\(status.failures) times"): \(error)"
        }
        guard secret.isRotationOverdue(at: time), let due = secret.nextRotation else {
            return status.warning.isEmpty ? nil : "secret \(secret.name): \(status.warning)"
        }
        let why =
            blockingRollout(of: secret, at: time).map { "its rollout is \($0.state.word)" }
            ?? (seedVersions(of: secret) == nil ? "one of its seeds has no valid value" : status.warning)
        return "\(subject) is overdue since \(due.wholeSecondsText)" + (why.isEmpty ? "" : ": \(why)")
    }
}

extension String {
    /// A driver's message, whose lines were joined by spaces.
    var asOneSentence: String { replacing(" why: ", with: ": ").replacing(" try: ", with: "; try: ") }
}
