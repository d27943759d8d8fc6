import Model

extension DeliveryStage {
    public var word: String {
        switch self {
        case .delivered: "delivered"
        case .verified: "verified"
        case .swapped: "swapped"
        case .notified: "notified"
        case .failed: "failed"
        default: ""
        }
    }
}

extension HeldVersion {

    /// The version in the task's file, and what has gone wrong: `v1, refused v2`.
    package var holdingText: String {
        guard shown != 0 else { return "none yet" }
        if obstacle != nil { return "v\(shown), and waits for its node" }
        if stage != .failed { return "v\(shown)" }
        let reason = fault?.reason
        if shown != version {
            return "v\(shown), \(reason == .verifyFailed ? "refused" : "could not take") v\(version)"
        }
        return "v\(shown), but its \(reason == .verifyFailed ? "verify" : "on-change") failed"
    }

    /// Whether `version` has come as far as `level`. A program that started with it needs no notice.
    public func hasReached(_ level: DeliveryStage) -> Bool {
        stage != .failed && (stage.rawValue >= level.rawValue || atStart)
    }

    /// Whether the task's program may still use an earlier version than the one in its file.
    package var hasOpenedOther: Bool { opened != 0 && shown != 0 && opened != shown }

    /// The version that the task's processes opened last, as far as its node knows: `v2`, `none` or `unknown`.
    package var openedText: String {
        if opened == 0 { return isWatched ? "none" : "unknown" }
        return isWatched ? "v\(opened)" : "v\(opened), then unknown"
    }
}
