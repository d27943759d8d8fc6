import Meanings
import Model
import Store
import Wire

/// Notices a service whose program keeps exiting with 0 and being started again.
///
/// That is usually a one-time command without a restart policy. No task fails, and the store may keep only the last
/// task of a position, so the state alone does not show it. The leader therefore counts such exits in memory, and five
/// in a row at one position (a replica's slot, or a node) are a problem.
package struct ExitHistory {
    /// The exits in a row at one position.
    private struct Run {
        var count = 0
        /// When the service became a problem.
        var since = Timestamp.zero
        /// When the run is over, unless there is another exit.
        var until = Moment.zero
    }

    private struct Record {
        /// Another spec gets a new record.
        let revision: Index
        /// By position, since five replicas that exit once are no repetition.
        var runs: [String: Run] = [:]
    }

    private static let exitsForProblem = 5
    private static let longestGap = Duration.milliseconds(QuickExits.longestGapMilliseconds)

    private var records: [ServiceID: Record] = [:]

    package init() {}

    /// Continues an earlier leader's problem of a service, from the ended tasks that the store still has.
    package mutating func inherit(_ id: ServiceID, _ store: ReplicatedStore, at now: Moment, time: Timestamp) {
        guard let service = store.service(id), service.restartsByDefault else { return }
        let newestFirst = store.tasks(of: id).sorted { $0.meta?.specRevision ?? .zero > $1.meta?.specRevision ?? .zero }
        var record = Record(revision: service.meta?.specRevision ?? .zero)
        for (position, tasks) in Dictionary(grouping: newestFirst, by: \.position)
        where QuickExits.count(among: tasks, of: service, at: time) > 0 {
            record.runs[position] = Run(count: Self.exitsForProblem, since: time, until: now + Self.longestGap)
        }
        records[id] = record
    }

    /// Counts a task that has just ended.
    package mutating func noteEnd(of task: StoredTask, _ store: ReplicatedStore, at now: Moment, time: Timestamp) {
        if task.interruptsQuickExits { records[task.serviceID]?.runs[task.position] = nil }
        guard task.isQuickExit, let service = store.service(task.serviceID), !service.earlier.ignoresQuickExits,
            service.restartsByDefault, service.isRun(by: task, task.status)
        else { return }
        let revision = service.meta?.specRevision ?? .zero
        if records[service.id]?.revision != revision { records[service.id] = Record(revision: revision) }
        var run = records[service.id]?.runs[task.position] ?? Run()
        if run.until <= now { run = Run() }
        run.count += 1
        run.until = now + Self.longestGap
        if run.count == Self.exitsForProblem { run.since = time }
        records[service.id]?.runs[task.position] = run
    }

    /// Drops the records that can no longer cause a problem.
    package mutating func forgetOld(at now: Moment) {
        records = records.compactMapValues { record in
            let runs = record.runs.filter { now < $0.value.until }
            return runs.isEmpty ? nil : Record(revision: record.revision, runs: runs)
        }
    }

    package func problems(in store: ReplicatedStore, at now: Moment) -> [Problem] {
        records.sorted { $0.key < $1.key }.compactMap { id, record in
            let long = record.runs.values.filter { $0.count >= Self.exitsForProblem && now < $0.until }
            guard let since = long.map(\.since).min(), let service = store.service(id),
                service.meta?.specRevision == record.revision
            else { return nil }
            var fault: Fault =
                "service \(service.name) keeps exiting with 0, and is started again each time, since it has no restart policy"
            fault.subject = "\(record.revision)"
            return Problem(
                .serviceKeepsEnding, ProblemObject(service), since: since, fault, try: QuickExits.advice(for: service))
        }
    }
}
