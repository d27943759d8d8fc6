import Model

/// The changes that one sync makes durable, in this order: snapshot mark, truncation, entries, hard state.
package struct LogBatch: Equatable, Sendable {
    /// `nil`: unchanged. Its term never falls, and no entry has a greater term.
    package var hardState: HardState?
    /// Entries above this index are void. An entry at or below the last index implies a truncation.
    package var truncateAfter: Index?
    /// Consecutive entries, starting at most at the last index + 1.
    package var entries: [Entry]
    /// The configuration in force before the first entry of a new log.
    package var configuration: Configuration?
    /// A snapshot that is already durable; the entries that it covers leave the log.
    package var snapshot: LogMark?

    package init(
        hardState: HardState? = nil, truncateAfter: Index? = nil, entries: [Entry] = [],
        configuration: Configuration? = nil, snapshot: LogMark? = nil
    ) {
        self.hardState = hardState
        self.truncateAfter = truncateAfter
        self.entries = entries
        self.configuration = configuration
        self.snapshot = snapshot
    }

    package var isEmpty: Bool {
        hardState == nil && truncateAfter == nil && entries.isEmpty && configuration == nil && snapshot == nil
    }
}
