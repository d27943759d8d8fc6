import Meanings
import Model
import Store

// MARK: - Counts for status

// `observed` and `held` change only here, so that `status` need not look at every task.

extension Dispatcher {
    /// The part of a ledger's line that tells whether its task is behind.
    struct Holding: Hashable {
        let source: Source
        let shown: UInt64
        let hasFailed: Bool
    }

    /// Whether a line of the ledger has failed, or shows or was last opened in another version than the completed one.
    package func mayHaveTasksBehind(_ store: ReplicatedStore) -> Bool {
        holdings.keys.contains { $0.hasFailed || $0.shown != 0 && $0.shown != store.completedVersion(of: $0.source) }
    }

    /// The services that may have a problem, in order.
    package mutating func suspectServices(in store: ReplicatedStore, at time: Timestamp) -> [ServiceID] {
        suspects.update(store, observed: observed, at: time)
    }

    /// - Returns: whether the task had a status.
    @discardableResult
    mutating func setObserved(_ status: TaskStatus?, of task: StoredTask) -> Bool {
        let old = observed[task.id]?.state
        runningCount += (status?.state == .running ? 1 : 0) - (old == .running ? 1 : 0)
        if old == .running { suspects.suspect(task.serviceID) }
        observed[task.id] = status
        return old != nil
    }

    /// - Returns: whether the task was in the ledger.
    @discardableResult
    mutating func setHeld(_ lines: [HeldVersion]?, of task: TaskID) -> Bool {
        let old = exchange(&held[task], with: lines)
        for line in old ?? [] { countLine(line, -1) }
        for line in lines ?? [] { countLine(line, 1) }
        return old != nil
    }

    /// - Returns: the line that it replaces.
    mutating func replaceHeldLine(_ line: HeldVersion, of task: TaskID) -> HeldVersion? {
        let old = exchange(&held[task, default: []][line.source], with: line)
        if let old { countLine(old, -1) }
        countLine(line, 1)
        return old
    }

    private mutating func countLine(_ line: HeldVersion, _ change: Int) {
        let key = Holding(
            source: line.source, shown: line.shown,
            hasFailed: line.stage == .failed || !line.error.isEmpty || line.hasOpenedOther)
        let count = holdings[key, default: 0] + change
        holdings[key] = count == 0 ? nil : count
    }
}
