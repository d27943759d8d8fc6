import Model
import Wire

extension Milestone {
    /// The stage did not happen, and will not.
    package static var skipped: Milestone { Milestone { $0.absence = "none" } }
    package static var pending: Milestone { Milestone { $0.absence = "pending" } }
    package static var notKnown: Milestone { Milestone { $0.absence = "unknown" } }

    package static func at(_ time: Timestamp) -> Milestone { time == .zero ? notKnown : Milestone { $0.time = time } }
}
