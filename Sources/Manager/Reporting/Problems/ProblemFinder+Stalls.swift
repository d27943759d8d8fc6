import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

// Problems with changes that stand still.
//
// The other problems each look for a known cause. A change can also hang for a reason that no rule has foreseen, and
// nobody would be told. So this file judges a task's stop, a migration, an update or a rollout only by time: it has
// *stalled* if it has made no progress for 15 minutes beyond the delays that its settings ask for. A change that
// another problem explains is not reported again.

extension ProblemFinder {
    private static let stallMilliseconds: UInt64 = 15 * 60_000

    /// The problems that say why a service's tasks are not replaced.
    private static let explainingCodes: [ProblemCode?] = [
        .serviceBelowReplicas, .serviceCannotRestart, .updatePaused, .deployHeld, .changeStalled, .safeMode,
    ]

    /// At most one problem for each service and each active rollout.
    ///
    /// - Parameter known: all other problems. One cause should give one problem.
    func stalledChanges(beside known: [Problem]) -> [Problem] {
        var explained = Set(known.filter { Self.explainingCodes.contains($0.knownCode) }.compactMap(\.object?.id))
        let held = store.heldServices.compactMap(store.service).filter { explained.contains($0.id.description) }
        let awaited = Set(held.compactMap { DeployOrder(store, observed, at: time).reason(toHold: $0)?.service })
        let suspects = observed.suspects ?? Set(store.allServiceIDs + store.allTasks.map(\.serviceID)).sorted()
        let ofServices = suspects.compactMap { id -> Problem? in
            guard !explained.contains(id.description) else { return nil }
            let live = store.sharedTasks(of: id).filter { $0.value.isAlive }
            let service = store.service(id)
            if let problem = live.lazy.compactMap({ stalledStop(of: $0.value, service) }).first { return problem }
            guard let service, !awaited.contains(service.name) else { return nil }
            return live.lazy.compactMap { stalledMigration($0.value, of: service) }.first ?? stalledUpdate(of: service)
        }
        explained.formUnion(ofServices.compactMap(\.object?.id))
        explained.formUnion(awaited.compactMap { store.service(named: $0)?.id.description })
        let failing = known.filter { [.rotationFailed, .rotationOverdue, .driverHeld].contains($0.knownCode) }
        explained.formUnion(failing.compactMap(\.object?.id))
        let rollouts = store.activeRollouts.compactMap { store.rollouts[$0] }
        return ofServices + rollouts.compactMap { stalledRollout($0, explained: explained) }
    }

    /// Whether the last progress is so long ago that the change counts as stalled.
    ///
    /// - Parameter allowed: the delays that somebody has asked for.
    private func hasStalled(since progress: Timestamp, allowing allowed: UInt64...) -> Bool {
        allowed.reduce(progress) { $0.adding(milliseconds: $1) }.adding(milliseconds: Self.stallMilliseconds) <= time
    }

    private func nodeName(of task: StoredTask) -> String { store.node(task.nodeID).map(store.shownName) ?? "" }

    // MARK: Tasks

    /// Reports a task that was asked to stop and has not ended, since every removal and every move waits for that. A
    /// task whose node has a known fault is omitted; that of a node that is down is given up automatically.
    private func stalledStop(of task: StoredTask, _ service: Service?) -> Problem? {
        guard !task.isActive, task.kind != .grant, let asked = task.meta?.updated,
            hasStalled(since: asked, allowing: task.graceMilliseconds, task.drainMilliseconds),
            store.fault(of: task.nodeID, hindering: task.spec) == nil
        else { return nil }
        let node = nodeName(of: task)
        return Problem(
            .changeStalled,
            service.map { ProblemObject($0) }
                ?? ProblemObject("service", task.serviceName, id: task.serviceID.description),
            since: asked, "task \(task.name) was asked to stop, and still has not ended on node \(node)",
            try: "find what holds its process there, such as a hung mount, or restart that host; "
                + "to give the node up: conclave node rm --force \(node)")
    }

    /// Reports a migration that runs on and on. It never fails, so nothing else would show it.
    private func stalledMigration(_ task: StoredTask, of service: Service) -> Problem? {
        guard task.isBegunMigration, task.isActive, case let since = observed.status(of: task).since,
            hasStalled(since: since)
        else { return nil }
        // `--force` would start a migration that was rolled back again. Scaling any other would let a deploy go on without it.
        let cure =
            service.isWithdrawn && service.spec?.replicated != nil
            ? "to stop it until the next deploy: conclave service scale \(service.name)=0"
            : "to stop this run and begin another: conclave service update --force \(service.name)"
        return Problem(
            .changeStalled, ProblemObject(service), since: since,
            "migration \(task.name) has been running on node \(nodeName(of: task)) for more than 15 minutes",
            try: "conclave logs \(service.name); \(cure)")
    }

    // MARK: Updates

    /// When a task of the service was last created, stopped or changed its state. Retries after a failure are no
    /// progress. The time that a task may take to start or to stop is added, so the result can lie in the future.
    private func lastProgress(of id: ServiceID) -> Timestamp {
        store.tasks(of: id).filter { $0.failures == 0 }.reduce(.zero) { latest, task in
            let status = observed.status(of: task)
            let health = status.state == .starting ? status.health ?? task.spec?.program?.health : nil
            let stopping = task.isAlive && !task.isActive ? task.graceMilliseconds : 0
            let listening = status.reason == .awaitsListening ? task.handover?.listenMilliseconds : nil
            return max(
                latest, status.since.adding(milliseconds: listening ?? health?.startPeriodMilliseconds ?? 0),
                (task.meta?.updated ?? .zero).adding(milliseconds: stopping))
        }
    }

    /// The delays of the service's present change: those for a rollback, or those for an update.
    private func pace(of service: Service) -> UpdateConfig {
        (service.updateStatus?.state == .rollbackStarted ? service.spec?.rollback : service.spec?.update)
            ?? UpdateConfig()
    }

    /// Reports an update or a rollback that stands still, unless it waits on purpose: for a dependency, or a stopped
    /// stack.
    private func stalledUpdate(of service: Service) -> Problem? {
        guard let status = service.updateStatus, [.updating, .rollbackStarted].contains(status.state),
            service.hold == nil, !service.isStopped,
            hasStalled(since: status.started)
        else { return nil }
        let progress = max(status.started, lastProgress(of: service.id))
        let pace = pace(of: service)
        guard hasStalled(since: progress, allowing: max(pace.delayMilliseconds, pace.effectiveMonitorMilliseconds))
        else {
            return nil
        }
        let isUpdate = status.state == .updating
        let cure =
            isUpdate && service.canRollBack
            ? "to go back: conclave service rollback" : "or change it: conclave service update"
        return Problem(
            .changeStalled, ProblemObject(service), since: progress,
            (reasonToWait(of: service) ?? Fault()).prefixed(
                "the \(isUpdate ? "update" : "rollback") of \(service.name) stands still: "),
            try: "\(Service.causeCommand(service.name)); \(cure) \(service.name)")
    }

    /// The first thing that a replacement of the service's tasks is known to wait for.
    private func reasonToWait(of service: Service) -> Fault? {
        let active = store.tasks(of: service.id).filter(\.isActive).sorted { $0.slot < $1.slot }
        if let task = active.first(where: { observed.status(of: $0).state != .running }) {
            let status = observed.status(of: task)
            return (status.fault ?? Fault(text: status.message)).prefixed("task \(task.name) does not run yet: ")
        }
        return active.lazy.compactMap { reasonToKeep($0, of: service) }.first
    }

    private func reasonToKeep(_ task: StoredTask, of service: Service) -> Fault? {
        RestartCheck(of: service, in: store).reasonToKeep(task, observed.status(of: task))
    }

    // MARK: Rollouts

    /// Reports a rollout that stands still, unless it waits on purpose, or its secret or all the services that it waits
    /// for have a problem already. `explained` has the IDs of the objects with such a problem.
    private func stalledRollout(_ rollout: Rollout, explained: Set<String>) -> Problem? {
        guard ![.paused, .staged].contains(rollout.state), let updated = rollout.meta?.updated,
            hasStalled(since: updated), store.keyProgress.runningOverlap(before: rollout, at: time) == nil,
            !awaitsStart(rollout), hasStalled(since: lastStart(before: rollout))
        else { return nil }
        let services = store.deliveries.followingServices(of: rollout)
        let restarting = rollout.steps.flatMap { store.deliveries.restartingServices(for: $0.source) }.compactMap(
            store.service)
        let progress = restarting.map { lastProgress(of: $0.id) }.reduce(updated, max)
        let delay = restarting.map { pace(of: $0).delayMilliseconds }.max() ?? 0
        let own = max(rollout.pace.delayMilliseconds, rollout.pace.effectiveMonitorMilliseconds)
        guard hasStalled(since: progress, allowing: max(own, delay)),
            !rollout.steps.contains(where: { explained.contains($0.source.idText) })
        else { return nil }
        let lagging = laggingTasks(of: rollout, among: services)
        let concerned = lagging.isEmpty ? services : lagging.map(\.task.serviceID)
        let unexplained = lagging.first { !explained.contains($0.task.serviceID.description) }
        guard unexplained != nil || !concerned.contains(where: { explained.contains($0.description) }) else {
            return nil
        }
        let why = unexplained.map { task, fault in
            store.service(task.serviceID).flatMap { reasonToKeep(task, of: $0) }
                ?? fault.prefixed("task \(task.name): ")
        }
        let keyWait = rollout.isAnnouncing && rollout.state == .running ? rollout.fault : nil
        let command = command(for: rollout)
        let cure =
            rollout.state.isForward && !rollout.isIrreversible
            ? "to go back: \(command) abort \(rollout.id.short)"
            : "to replace its tasks: conclave service update --force \(unexplained?.task.serviceName ?? "SERVICE")"
        return Problem(
            .changeStalled, object(of: rollout), since: progress,
            (why ?? keyWait ?? Fault(text: "it is \(rollout.state.word)")).prefixed(
                "the rollout of \(rollout.name) stands still: "),
            try: "\(command) inspect --pretty \(rollout.id.short); \(cure)")
    }

    /// The tasks that the rollout still waits for, each with the reason.
    private func laggingTasks(of rollout: Rollout, among services: [ServiceID]) -> [(task: StoredTask, fault: Fault)] {
        let sources = Set(rollout.steps.map(\.source))
        return services.flatMap { store.tasks(of: $0) }.filter { $0.isActive && $0.spec.follows(sources) }.compactMap {
            task in
            switch store.deliveries.deliveryStatus(
                of: sources, by: task, observed.status(of: task), ledger: observed.ledger[task.id] ?? [])
            {
            case .behind(let lag): (task, Fault(text: lag.text))
            case .obstructed(let fault): (task, fault)
            case .confirmed, .failed: nil
            }
        }
    }
}
