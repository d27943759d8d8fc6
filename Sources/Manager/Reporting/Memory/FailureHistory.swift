import Meanings
import Model
import SharedRules
import Store
import Wire

/// Notices a service whose tasks keep failing, although each is restarted successfully.
///
/// A program that dies every few minutes is running whenever somebody looks, so the state alone does not show it. The
/// leader therefore remembers recent failures in memory. Five within 15 minutes are a problem, and so are two kills for
/// lack of memory within an hour. The problem ends after as long without a failure, or with a new spec.
package struct FailureHistory {
    private struct Record {
        /// Another spec gets a new record.
        let revision: Index
        var failures: [(at: Moment, isForMemory: Bool)] = []
        var latest = Fault()
        /// While the service is a problem: since when, and until when without another failure.
        var open: (since: Timestamp, until: Moment)?

        func count(within window: Duration, at now: Moment, onlyMemory: Bool = false) -> Int {
            failures.count { failure in
                let isOfWantedKind = failure.isForMemory || !onlyMemory
                return isOfWantedKind && now - failure.at < window
            }
        }
    }

    private static let crashes = (count: 5, window: Duration.seconds(900))
    private static let memoryKills = (count: 2, window: Duration.seconds(3600))
    private static let mostFailures = 100

    private var records: [ServiceID: Record] = [:]

    package init() {}

    /// Continues an earlier leader's problem of a service, from the ended tasks that the store still has.
    package mutating func inherit(_ service: ServiceID, _ store: ReplicatedStore, at now: Moment, time: Timestamp) {
        let ended = store.tasks(of: service).map { (task: $0, end: min($0.status?.since ?? time, time)) }
        for (task, end) in ended.sorted(by: { $0.end < $1.end }) {
            let age = (time.rawValue - end.rawValue) / 1_000_000
            noteEnd(of: task, store, at: Moment(milliseconds: now.rawValue - min(age, now.rawValue)), time: end)
            guard let last = records[service]?.failures.last, records[service]?.open == nil else { continue }
            records[service]?.open = (end, last.at + (last.isForMemory ? Self.memoryKills.window : Self.crashes.window))
        }
    }

    /// Counts a task that has just ended, if its own program has failed and no update or rollout is judging that.
    package mutating func noteEnd(of task: StoredTask, _ store: ReplicatedStore, at now: Moment, time: Timestamp) {
        guard task.state == .failed, task.kind == .service, !task.isStep, let status = task.status,
            let fault = status.fault, !fault.reason.isOfNode, status.exitCode ?? -1 != -1,
            store.node(task.nodeID)?.status?.state != .down, !store.versionChoice.isOutdated(task),
            let service = store.service(task.serviceID), !Self.isBeingJudged(task, of: service, store)
        else { return }
        let revision = service.meta?.specRevision ?? .zero
        var record = records[service.id].flatMap { $0.revision == revision ? $0 : nil } ?? Record(revision: revision)
        let isForMemory = fault.reason == .outOfMemory
        record.failures = record.failures.suffix(Self.mostFailures - 1) + [(now, isForMemory)]
        // The fault's own words may be an engine's, so only its kind is kept.
        record.latest =
            isForMemory
            ? .outOfMemory
            : fault.reason == .unhealthy
                ? Fault(.unhealthy, text: "it failed its health check")
                : "it ended with exit code \(status.exitCode ?? 0)"
        if record.open?.until ?? .zero <= now { record.open = nil }
        var until = record.open?.until ?? .zero
        if record.open != nil || record.count(within: Self.crashes.window, at: now) >= Self.crashes.count {
            until = max(until, now + Self.crashes.window)
        }
        if isForMemory,
            record.count(within: Self.memoryKills.window, at: now, onlyMemory: true) >= Self.memoryKills.count
        {
            until = now + Self.memoryKills.window
        }
        if until > now { record.open = (record.open?.since ?? time, until) }
        records[service.id] = record
    }

    /// Whether an update or a rollout is watching the task. It reacts to the failure itself, and reports it.
    private static func isBeingJudged(_ task: StoredTask, of service: Service, _ store: ReplicatedStore) -> Bool {
        if [.updating, .rollbackStarted].contains(service.updateStatus?.state) { return true }
        return task.spec.files.contains { file in
            let state = store.versioned(file.source).flatMap { store.activeRollout(of: $0) }?.state
            return state.map { $0 != .paused && $0 != .staged } ?? false
        }
    }

    /// Drops the records that can no longer cause a problem.
    package mutating func forgetOld(at now: Moment) {
        records = records.filter { $0.value.count(within: Self.memoryKills.window, at: now) > 0 }
    }

    package func problems(in store: ReplicatedStore, at now: Moment) -> [Problem] {
        records.filter { now < $0.value.open?.until ?? .zero }.sorted { $0.key < $1.key }.compactMap { id, record in
            guard let service = store.service(id), service.meta?.specRevision == record.revision else { return nil }
            let count = record.count(within: Self.memoryKills.window, at: now)
            let isForMemory = record.latest.reason == .outOfMemory
            let times = count == 1 ? "once" : "\(count == Self.mostFailures ? "at least " : "")\(count) times"
            let last = isForMemory ? "it was killed for lack of memory" : record.latest.text
            var fault: Fault =
                "the tasks of \(service.name) keep failing, \(times) in the last hour; the last time, \(last)"
            fault.subject = "\(record.revision)"
            return Problem(
                .tasksKeepFailing, ProblemObject(service), since: record.open?.since ?? .zero, fault,
                try: Self.advice(for: service, after: record.latest.reason))
        }
    }

    /// After a kill for lack of memory, the advice suggests twice the present limit.
    private static func advice(for service: Service, after reason: FaultReason) -> String {
        let name = service.name
        let limit = service.spec?.task?.limits?.memoryBytes ?? 0
        let file = service.stack.isEmpty ? "" : ", and change its stack file likewise"
        guard reason == .outOfMemory else {
            return
                "read the cause with \(Service.causeCommand(name)), and correct it with conclave service update\(file)"
        }
        return limit == 0
            ? "it has no memory limit, so its host has run out: conclave stats shows which tasks use the memory"
            : "conclave service update --limit-memory \((limit >> 19) + (limit % (1 << 19) == 0 ? 0 : 1))M \(name)\(file)"
    }
}
