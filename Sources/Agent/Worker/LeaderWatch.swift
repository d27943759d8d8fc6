import Model

/// Decides when a node reports that it has no leader: after a few seconds, then at doubling intervals, and once more
/// when the leader is back. An ordinary election is not reported.
package struct LeaderWatch {
    package enum Notice: Equatable {
        /// The node has had no session for this long.
        case missing(Duration)
        /// The node has a session again, after this long without one.
        case back(Duration)
    }

    static let timeout = Duration.seconds(5)
    static let longestPause = Duration.seconds(300)

    private var missingSince: Moment?
    /// When the absence was last reported; `nil`: not yet.
    private var reported: Moment?

    package init() {}

    /// Records whether there is a session at `now`, which never goes back, and returns the notice to report, if any.
    package mutating func observeSession(hasSession: Bool, at now: Moment) -> Notice? {
        let since = missingSince ?? now
        guard !hasSession else {
            missingSince = nil
            return reported.take().map { _ in .back(now - since) }
        }
        missingSince = since
        let due = reported.map { $0 + min($0 - since, Self.longestPause) } ?? since + Self.timeout
        guard now >= due else { return nil }
        reported = now
        return .missing(now - since)
    }
}
