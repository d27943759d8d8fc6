import Model
import Text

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

extension HeldVersion {
    /// The stage for people; `waiting` before the task's node has reported one.
    package var stageText: String {
        stage == .unspecified ? "waiting" : atStart && stage == .swapped ? "started" : stage.word
    }
}

extension StoredVersion {
    /// The day on which the version expires, with a mark once that is near or past; empty: it never does.
    package func expiryText(at time: Timestamp) -> String {
        guard let warning = warnsFrom else { return "" }
        let day = Moments.timestamp(Int64(clamping: expires.rawValue)).prefix(10)
        return day + (expires <= time ? " (expired)" : warning <= time ? " (soon)" : "")
    }
}
