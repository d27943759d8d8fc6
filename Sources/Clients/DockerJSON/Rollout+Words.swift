import Meanings
import Model
import Text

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
