import Logging
import ManagerState
import Meanings
import Model
import Store
import Text

/// Logs what happens in the cluster, one line for each event, and counts those events.
///
/// Every manager logs all events, so the log of any survivor is enough. Lines have a rate limit, since the loop writes
/// them and consensus waits for the loop; warnings have a limit of their own, so that a flood of changes hides none.
package struct EventLogger {
    package enum Event {
        case applied(Applied)
        /// This manager, as the leader, has turned a joiner away.
        case joinRefused(address: String, why: String)
        /// Comes about ten times a second. A leader names the managers that do not answer it: their links last longer.
        case tick(silent: [NodeID] = [])
    }

    /// The lines of one level in one second.
    static let maxLines = 200
    /// How long a manager may be without a link, or this one without a leader, before that is worth a warning.
    static let grace = Duration.seconds(2)

    /// Only `leaderChanges`, `taskFailures`, `nodesLost` and `joinsRefused` are set.
    package private(set) var counts = NodeCounts()
    /// Entries up to this index were in the Raft log at the start, so an earlier process has logged them.
    private let loggedIndex: Index
    /// The last leader that was logged; `nil` once its loss has been logged.
    private var leader: NodeID?
    /// When this manager last heard from a leader; `nil` once the loss has been logged.
    private var ledAt: Moment?
    /// The managers that do not answer: since when, and whether that has been logged.
    private var missing: [NodeID: (since: Moment, isLogged: Bool)] = [:]
    /// The lines of the current second, by level, including those that were left out.
    private var lineCounts: [LogLevel: Int] = [:]
    private var rateLimitEnd = Moment.zero

    /// - Parameter last: the last entry of the log at the start.
    package init(after last: Index, at now: Moment) {
        loggedIndex = last
        ledAt = now
    }

    /// Takes one event and returns the lines to write, in order.
    package mutating func step(_ event: Event, _ view: some ManagerView) -> [Logger.Line] {
        var lines = resetRateLimits(at: view.now)
        switch event {
        case .applied(let applied) where applied.index <= loggedIndex: break
        case .applied(let applied): lines += describeEntry(applied, view)
        case .joinRefused(let address, let why):
            counts.joinsRefused += 1
            let fields = [("address", address), ("why", why)]
            if passRateLimit(.warning) { lines.append(Logger.Line(.warning, "a join was refused", fields)) }
        case .tick(let silent): lines += watchLeader(view) + watchManagers(silent, view)
        }
        return lines
    }
}

// MARK: - Nodes, tasks and rollouts

extension EventLogger {
    private mutating func describeEntry(_ applied: Applied, _ view: some ManagerView) -> [Logger.Line] {
        var lines: [Logger.Line] = []
        for record in applied.audited where passRateLimit(record.level) { lines.append(record.line) }
        for change in applied.changes where change.isNewState {
            if let line = describeNewState(change, view.store), passRateLimit(line.level) { lines.append(line) }
        }
        // A manager that is catching up logs past events, so each line gets the time at which its event happened.
        guard !lines.isEmpty, view.store.time.adding(milliseconds: 5000) < view.wallClock else { return lines }
        let time = Moments.timestamp(Int64(clamping: view.store.time.rawValue))
        return lines.map { Logger.Line($0.level, $0.text, $0.fields + [("happened", time)]) }
    }

    private mutating func describeNewState(_ change: Change, _ store: ReplicatedStore) -> Logger.Line? {
        switch change.object {
        case .node(let id):
            guard let status = store.node(id)?.status else { return nil }
            let fields = [("node", id.description), ("address", status.address)]
            if status.state == .ready { return Logger.Line(.info, "node \(change.name) is ready", fields) }
            guard status.state == .down else { return nil }
            counts.nodesLost += 1
            return Logger.Line(.warning, "node \(change.name) is down", fields + [("why", status.message)])
        case .task(let id):
            guard let status = store.tasks[id]?.status, status.state == .failed || status.state == .rejected else {
                return nil
            }
            counts.taskFailures += 1
            let fields = [
                ("task", id.description), ("host", store.node(change.node)?.name ?? ""),
                ("why", status.fault?.text ?? ""),
            ]
            return Logger.Line(
                .warning, "task \(change.name) " + (status.state == .failed ? "failed" : "was rejected"), fields)
        case .rollout(let id):
            guard let rollout = store.rollouts[id], rollout.state == .paused || rollout.state == .rollingBack else {
                return nil
            }
            let fields = [("rollout", id.description), ("why", rollout.fault?.text ?? "")]
            return Logger.Line(.warning, "the rollout of \(change.name) is \(rollout.state.word)", fields)
        default: return nil
        }
    }
}

// MARK: - The leader and the other managers

extension EventLogger {
    private mutating func watchLeader(_ view: some ManagerView) -> [Logger.Line] {
        guard view.isLed, let present = view.leader else {
            guard let since = ledAt, view.now - since >= Self.grace else { return [] }
            defer {
                leader = nil
                ledAt = nil
            }
            let fields = [
                ("before", name(leader, view)), ("unreachable", view.missingManagers),
                ("code", ProblemCode.noLeader.rawValue),
            ]
            return [Logger.Line(.error, "the cluster has no leader", fields)]
        }
        defer {
            leader = present
            ledAt = view.now
        }
        guard present != leader else { return [] }
        counts.leaderChanges += 1
        return [
            Logger.Line(
                .info, "\(name(present, view)) is the leader",
                [("node", present.description), ("before", name(leader, view))])
        ]
    }

    private mutating func watchManagers(_ silent: [NodeID], _ view: some ManagerView) -> [Logger.Line] {
        var lines: [Logger.Line] = []
        let before = missing
        let now = view.now
        missing = [:]
        for manager in view.identity.managers {
            var fields: [(String, String)] { [("node", manager.nodeID.description), ("address", manager.address)] }
            var absence = before[manager.nodeID] ?? (since: now, isLogged: false)
            guard !view.isReachable(manager.nodeID) || silent.contains(manager.nodeID) else {
                guard absence.isLogged else { continue }
                lines.append(Logger.Line(.info, "manager \(manager.shownName) is reachable again", fields))
                continue
            }
            if !absence.isLogged, now - absence.since >= Self.grace {
                absence.isLogged = true
                lines.append(Logger.Line(.warning, "manager \(manager.shownName) is unreachable", fields))
            }
            missing[manager.nodeID] = absence
        }
        return lines
    }

    private func name(_ node: NodeID?, _ view: some ManagerView) -> String {
        node.map { view.store.node($0)?.name ?? $0.short } ?? ""
    }
}

// MARK: - Rate limits

extension EventLogger {
    private mutating func passRateLimit(_ level: LogLevel) -> Bool {
        lineCounts[level, default: 0] += 1
        return lineCounts[level, default: 0] <= Self.maxLines
    }

    private mutating func resetRateLimits(at now: Moment) -> [Logger.Line] {
        guard now >= rateLimitEnd else { return [] }
        let omitted = lineCounts.values.reduce(0) { $0 + max(0, $1 - Self.maxLines) }
        lineCounts = [:]
        rateLimitEnd = now + .seconds(1)
        guard omitted > 0 else { return [] }
        return [
            Logger.Line(
                .warning, "\(omitted) lines were left out of this log", [("try", "conclave audit, or conclave events")])
        ]
    }
}
