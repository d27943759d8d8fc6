import Meanings
import Model

/// When, and how far, a node searches one task's log for that task's values.
///
/// Programs print a value when they start, when they take a new one, and when they fail. So the node looks soon after a
/// start or a swap, then less and less often, and at the end. It reads a bounded amount, whatever the task writes.
package struct LogSearch {
    /// The result of one reading.
    package struct Look {
        package var found: [LoggedValue] = []
        /// Of the lines after `countedUntil`.
        package var newBytes = 0
        package var lastLine = Timestamp.zero
        /// `false`: it has failed, and its output must be read again.
        package var isComplete = false

        package init() {}
    }

    /// The output that is searched after a start or a new version.
    package static let budgetBytes = 1 << 20
    private static let pauses = Duration.seconds(1)...Duration.seconds(3600)
    /// The newest lines that a look takes. Without such a limit, Docker would read its whole file to find a time.
    private static let mostLines: UInt64 = 10_000
    /// Podman's times are whole seconds.
    private static let overlapMilliseconds: UInt64 = 1000

    /// The versions that the task's files show.
    private var versions: [SourceVersion]
    /// Output from before this time has been searched. The last line is read again, since it may have been unfinished.
    private var since = Timestamp.zero
    /// The time of the last line that has counted against the budget.
    package private(set) var countedUntil = Timestamp.zero
    private var pause = Self.pauses.lowerBound
    package private(set) var bytesLeft = Self.budgetBytes
    package private(set) var found: [LoggedValue] = []

    package init(of task: HeldTask) { versions = Self.versions(of: task) }

    /// The output that no look has searched yet.
    package var query: LogQuery {
        var query = LogQuery()
        query.since = since
        if since != .zero { query.tail = Self.mostLines }
        return query
    }

    /// For the look at a task's end.
    package static var lastLines: LogQuery {
        var query = LogQuery()
        query.tail = 1000
        return query
    }

    /// Begins again if the task has got another version, and returns whether it has.
    package mutating func followVersions(of task: HeldTask, at time: Timestamp) -> Bool {
        let shown = Self.versions(of: task)
        guard shown != versions else { return false }
        versions = shown
        if bytesLeft == 0 { since = Self.overlapping(time) }
        bytesLeft = Self.budgetBytes
        pause = Self.pauses.lowerBound
        found.removeAll { value in
            !task.values.contains { $0.secretID == value.secretID && $0.version == value.version }
        }
        return true
    }

    package mutating func recordLook(_ look: Look) {
        for value in look.found where !found.contains(value) { found.append(value) }
        guard look.isComplete else { return }
        bytesLeft = max(0, bytesLeft - look.newBytes)
        countedUntil = max(countedUntil, look.lastLine)
        since = max(since, Self.overlapping(look.lastLine))
    }

    /// The time until the next look; `nil`: there is nothing left to search, or to report again.
    package mutating func takePause() -> Duration? {
        guard bytesLeft > 0 || !found.isEmpty else { return nil }
        defer { pause = min(pause * 3, Self.pauses.upperBound) }
        return pause
    }

    private static func versions(of task: HeldTask) -> [SourceVersion] {
        task.files.shown.filter { $0.secretID != .none }.map { SourceVersion($0.source, $0.version) }
    }

    private static func overlapping(_ time: Timestamp) -> Timestamp {
        Timestamp(rawValue: time.rawValue - min(time.rawValue, overlapMilliseconds * 1_000_000))
    }
}
