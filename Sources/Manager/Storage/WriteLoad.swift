import Model

/// Tells whether a member has time to spare, from the entries that it applies between two ticks.
struct WriteLoad {
    /// 200 entries a second take about one percent of a core.
    static let quietEntries: UInt64 = 10
    /// Five seconds, so that a pause within a burst of writes does not count.
    static let ticksUntilQuiet = 100

    private var applied = Index.zero
    private var quietTicks = 0

    var isQuiet: Bool { quietTicks >= Self.ticksUntilQuiet }

    mutating func tick(applied index: Index) {
        let isBusy = index.rawValue > applied.rawValue + Self.quietEntries
        quietTicks = isBusy ? 0 : min(quietTicks + 1, Self.ticksUntilQuiet)
        applied = index
    }
}
