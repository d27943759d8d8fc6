import Meanings
import Model
import Queries
import SharedRules
import Store

// Problems with services, jobs and grants that don't run as their specs ask.
//
// Tasks come and go in every update, so a missing task is not a problem at once. The rules here look at *positions*
// instead: a replica's slot, or a node for a global service. `PositionHistory` says whether a position has lacked a
// task for long enough, and why.

extension ProblemFinder {
    /// A cluster may have thousands of services. If the leader has named the suspects, only those are examined,
    /// together with the services that have unnamed volumes.
    var workloadProblems: [Problem] {
        let suspects = observed.suspects.map { volumeKeepers.union($0).sorted() } ?? store.allServiceIDs
        return suspects.lazy.compactMap(store.service).flatMap {
            service -> [Problem] in
            switch service.kind {
            case _ where service.isWithdrawn: []
            case .service:
                [missingReplicas(of: service), pausedUpdate(of: service)].compactMap(\.self)
                    + volumeProblems(of: service)
            case .job: problems(ofJob: service) + [unfinishedRuns(of: service)].compactMap(\.self)
            case .grant: problems(ofGrant: service)
            }
        } + store.heldServices.compactMap(store.service).compactMap(heldDeploy)
    }

    /// A migration that hangs never fails, so a deploy that waits for this long is a problem too.
    private static let longestHoldMilliseconds: UInt64 = 15 * 60_000

    /// Reports a service whose deploy waits for a dependency that has failed, or has waited for too long.
    private func heldDeploy(of service: Service) -> Problem? {
        guard let reason = DeployOrder(store, observed, at: time).reason(toHold: service),
            reason.hasFailed || time >= (service.hold?.since ?? time).adding(milliseconds: Self.longestHoldMilliseconds)
        else { return nil }
        let state = service.hold?.spec == nil ? "has not started" : "keeps its old version"
        return Problem(
            .deployHeld, ProblemObject(service), since: service.hold?.since ?? .zero,
            (reason.fault ?? Fault()).prefixed("\(service.workload) \(state), since "), try: reason.advice(for: service)
        )
    }

    // MARK: - Services

    /// Reports a service with fewer serving tasks than it should have. A global service should have one on each node
    /// that suits it. While a deploy is held, the spec that still runs counts.
    private func missingReplicas(of service: Service) -> Problem? {
        let service = service.whileHeld ?? service
        guard let spec = service.spec?.task else { return nil }
        let replicas = service.spec?.global == nil ? Int(clamping: service.spec?.replicated?.replicas ?? 0) : nil
        if replicas != nil, store.hasAllReplicas(service, observed, at: time) { return nil }
        let constraints = spec.constraints
        let positions = histories(of: store.tasks(of: service.id)).filter { position in
            guard replicas == nil, !position.serves else { return true }
            return store.node(position.last.boundNode).map {
                GlobalNodes.includes($0, spec, constraints, task: position.active)
            } == true
        }
        return problem(of: service, lacking: positions.filter(\.lacksTask), among: positions, wanted: replicas)
    }

    private func problem(
        of service: Service, lacking: [PositionHistory], among all: [PositionHistory], wanted: Int? = nil
    )
        -> Problem?
    {
        let serving = all.count(where: \.serves)
        let wanted = wanted ?? all.count
        guard serving < wanted, let since = lacking.map(\.vacantSince).min() else { return nil }
        let text = "\(service.kind.rawValue) \(service.name) runs \(serving) of \(wanted) tasks"
        return Problem(
            .serviceBelowReplicas, ProblemObject(service), since: since,
            lacking.lazy.compactMap(\.presentFault).first?.prefixed("\(text): ") ?? Fault(text: text),
            try: Service.causeCommand(service.name))
    }

    private func pausedUpdate(of service: Service) -> Problem? {
        guard let status = service.updateStatus, status.isPaused else { return nil }
        let failed = TaskID(status.fault?.subject ?? "").flatMap(store.task)?.status
        let cure = status.state == .paused ? ", or conclave service rollback \(service.name)" : ""
        return Problem(
            .updatePaused, ProblemObject(service), since: service.meta?.updated ?? .zero,
            (failed?.fault ?? status.fault ?? Fault()).prefixed("the update of \(service.name) is paused: "),
            try: "\(Service.causeCommand(service.name)); then correct it with conclave service update\(cure)")
    }

    // MARK: - Jobs and grants

    /// Reports a job whose latest run has failed, or else one whose tasks can't start.
    private func problems(ofJob job: Service) -> [Problem] {
        let replicas = job.spec?.replicated?.replicas ?? 0
        let positions = histories(of: store.tasks(of: job.id).filter { job.isOfLatestRun($0) && $0.slot <= replicas })
        let open = positions.filter { $0.last.state != .complete }
        let failed = open.filter(\.hasFailedTask).filter { $0.lacksTask || job.openRun == nil }
        // A scheduled job's next run does not end the problem before it has succeeded.
        let earlier = job.spec?.job?.isScheduled == true ? job.jobStatus?.record?.failedSince.unlessZero : nil
        guard let since = (failed.map(\.vacantSince) + [earlier].compactMap(\.self)).min() else {
            let waiting = open.filter { $0.active != nil && $0.lacksTask }
            return problem(of: job, lacking: waiting, among: open).map { [$0] } ?? []
        }
        let text =
            failed.isEmpty
            ? "job \(job.name) has failed, and no run has succeeded since"
            : "job \(job.name) has failed in \(failed.count) of \(positions.count) tasks"
        return [
            Problem(
                .jobFailed, ProblemObject(job), since: min(since, time),
                failed.lazy.compactMap(\.fault).first?.prefixed("\(text): ") ?? Fault(text: text),
                try: "\(Service.causeCommand(job.name)); to run it again: conclave service update --force \(job.name)")
        ]
    }

    /// Reports a scheduled job whose runs never finish. None of them fails, so `job-failed` would not show it.
    private func unfinishedRuns(of job: Service) -> Problem? {
        guard let spec = job.spec?.job, spec.isScheduled, let record = job.jobStatus?.record, record.stuckSince != .zero
        else { return nil }
        let why =
            spec.skipsWhileRunning ? "its runs were skipped for one that hangs" : "each run was stopped by the next"
        let more = spec.skipsWhileRunning ? "" : " (if it only needs more time, with --skip-running)"
        return Problem(
            .jobNotFinishing, ProblemObject(job), since: min(record.stuckSince, time),
            "job \(job.name) does not finish: \(why), and none has succeeded since",
            try:
                "conclave logs \(job.name), fix the cause, and run it again\(more): conclave service update --force \(job.name)"
        )
    }

    /// Reports a grant with a failed folder.
    private func problems(ofGrant grant: Service) -> [Problem] {
        let failed = store.tasks(of: grant.id).filter { $0.failureStart != nil }
        guard let task = failed.last else { return [] }
        let words = "a folder of \(grant.workload) has failed on \(store.node(task.nodeID)?.name ?? ""): "
        return [
            Problem(
                .grantFolderFailed, ProblemObject(grant), since: failed.compactMap(\.failureStart).min() ?? .zero,
                (task.status?.fault ?? Fault()).prefixed(words), try: "conclave grant ps \(grant.workload.name)")
        ]
    }

    private func histories(of tasks: [StoredTask]) -> [PositionHistory] {
        PositionHistory.all(of: tasks, observed, at: time)
    }
}
