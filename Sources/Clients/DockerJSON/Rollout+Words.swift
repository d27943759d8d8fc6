import Model

extension Rollout {
    /// Whether a task failed to return to the completed version.
    package var hasFailedBack: Bool { troubles.contains { $0.reason.hasPrefix(Self.failedBack) } }

    /// What has become of a rollout that was taken back.
    package var failureText: String {
        guard spec?.rollback == true else { return "\(name) was rolled back" }
        let kept = steps.prefix(3).map { steps.count == 1 ? "v\($0.from)" : "\($0.name) v\($0.from)" }
        return "the rollback of \(name) failed; \(kept.joined(separator: ", ")) stay\(steps.count == 1 ? "s" : "")"
    }
}
