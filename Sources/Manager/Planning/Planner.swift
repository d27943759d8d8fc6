import Meanings
import Model
import Queries
import Schedules
import SharedRules
import Store

/// Keeps the cluster's tasks as its users have asked for them, while specs change, programs crash and nodes come and
/// go.
///
/// Each call of `plan` lets the `Orchestrator` decide which tasks should exist, the `Scheduler` where they run, and the
/// `RolloutSupervisor` which of them get a new version next. This type itself decides which services need to be
/// examined. It examines only those that a change or a deadline concerns, so a call costs little even in a large
/// cluster.
///
/// All of its state is derived from the store, and a new leader starts with an empty planner. Call `plan` after changes
/// of services, nodes, tasks or observations, and at `wakeAt`. Commit the result, and call again only once that is
/// applied, or the same changes would be planned twice (apply skips stale changes, so nothing would break).
package struct Planner: Sendable {
    private var generator: any RandomNumberGenerator & Sendable
    /// The index up to which the store's changes were processed; `nil`: none yet.
    private var seen: Index?
    /// When this planner first planned.
    package internal(set) var begun: Timestamp?
    /// The services to be examined.
    private var due: Set<ServiceID> = []
    /// The next deadline of each service that has one.
    private var wakes: [ServiceID: Timestamp] = [:]
    /// The services that are examined whenever one of their tasks reports, for example because they are being updated.
    private var watched: Set<ServiceID> = []
    /// The services that are examined whenever any task changes, since their next tasks need room that other tasks may
    /// take or free.
    private var awaitingRoom: Set<ServiceID> = []
    /// Services that wait for the status of a single task.
    private var awaitedTasks: [ServiceID: TaskID] = [:]
    /// The nodes' demands at the last plan.
    private var demands: [NodeID: GrantDemands] = [:]
    private var loads = NodeLoads()
    /// Tasks for which their node no longer has room.
    private var crowdedOut: Set<TaskID> = []
    /// Tasks that have no node yet.
    private var waiting = WaitingTasks()
    private var leaving = LeavingTasks()
    /// The feature level at the last plan. A higher one brings new rules, so all services are examined again.
    private var level: UInt32 = 0
    /// The service that the last plan had no time for: the next plan starts there, so that each service gets its turn.
    private var resumeAt = ServiceID.none

    /// The rollout that the last plan had no time for.
    var nextRollout = RolloutID.none
    var rolloutWaits: [RolloutID: RolloutWait] = [:]
    private let quarantine: CrashQuarantine

    package init(generator: any RandomNumberGenerator & Sendable, quarantine: CrashQuarantine = CrashQuarantine()) {
        self.quarantine = quarantine
        self.generator = generator
    }

    /// Returns the changes that are due now.
    ///
    /// - Parameters:
    ///   - observed: the statuses that agents reported for tasks that have not ended; newer than the store.
    ///   - changedTasks: the tasks whose status or lines of the ledger changed since the last call; `nil`: any may have.
    ///   - zones: the time zones of schedules; `nil`: only UTC.
    ///   - time: the wall clock, the one that entries are stamped with.
    package mutating func plan(
        _ store: ReplicatedStore, observed: [TaskID: TaskStatus], ledger: [TaskID: [HeldVersion]] = [:],
        demands: [NodeID: GrantDemands] = [:], changedTasks: Set<TaskID>? = nil, zones: (any ZoneDatabase)? = nil,
        isSilent: @escaping (NodeID) -> Bool = { _ in false }, at time: Timestamp
    ) -> Plan {
        noticeStoreChanges(store)
        noticeObservations(changedTasks, observed, store)
        due.formUnion(GrantSupervisor.grants(concernedBy: demands, after: self.demands, in: store))
        self.demands = demands
        for (service, wake) in wakes where wake <= time { due.insert(service) }
        // Held services wait for other objects, so any change may concern them.
        due.formUnion(store.heldServices)
        let begun = self.begun ?? time
        self.begun = begun
        let view = PlanView(
            store: store, observed: observed, time: time, begun: begun, ledger: ledger, loads: loads, zones: zones,
            demands: demands, isSilent: isSilent)
        var orchestrator = Orchestrator(view, crowdedOut: crowdedOut, generator: generator)
        planDueServices(&orchestrator)
        generator = orchestrator.generator
        var plan = orchestrator.plan
        scheduleWaitingTasks(orchestrator, view, &plan)
        planRollouts(view, created: orchestrator.created, changedTasks: changedTasks, &plan)
        planReleases(view, &plan)
        for wake in wakes.values { plan.wake(at: wake) }
        precondition(
            !plan.isEmpty || plan.isPartial || due.isEmpty, "P3: the planner rests while \(due.count) services are due")
        return plan
    }

    private mutating func planDueServices(_ orchestrator: inout Orchestrator) {
        let services = due.sorted()
        for service in services.filter({ $0 >= resumeAt }) + services.filter({ $0 < resumeAt }) {
            guard !orchestrator.plan.isFull, orchestrator.plan.lookedTasks < PlanLimits.lookedTasks else {
                orchestrator.plan.isPartial = true
                return resumeAt = service
            }
            planDueService(at: service, &orchestrator)
        }
        resumeAt = .none
    }

    /// Plans one service. If that yields changes, the service stays due: what follows depends on their outcome.
    private mutating func planDueService(at service: ServiceID, _ orchestrator: inout Orchestrator) {
        let before = (orchestrator.plan.changes.count, orchestrator.plan.updates.count, orchestrator.plan.runs.count)
        let others = orchestrator.plan.wakeAt
        orchestrator.plan.wakeAt = nil
        let workItem = orchestrator.view.store.workItem(.planning, for: service)
        let isWhole = quarantine.performUnlessOmitted(workItem) { orchestrator.planService(service) } ?? true
        wakes[service] = orchestrator.plan.wakeAt
        if orchestrator.awaitsTasks { watched.insert(service) } else { watched.remove(service) }
        if orchestrator.awaitsRoom { awaitingRoom.insert(service) } else { awaitingRoom.remove(service) }
        awaitedTasks[service] = orchestrator.awaitedTask
        orchestrator.plan.wakeAt = others
        if !isWhole { orchestrator.plan.isPartial = true }
        if isWhole,
            before == (orchestrator.plan.changes.count, orchestrator.plan.updates.count, orchestrator.plan.runs.count)
        {
            due.remove(service)
        }
    }
}

// MARK: - Changes since the last plan

extension Planner {
    /// Marks the services as due that the entries since the last plan concern.
    private mutating func noticeStoreChanges(_ store: ReplicatedStore) {
        defer {
            seen = store.index
            level = store.level
        }
        guard let seen, level == store.level, let changes = store.changes(after: seen) else { return noticeAll(store) }
        rolloutWaits.dropConcerned(by: changes)
        var isGlobalDue = false
        if changes.contains(where: { $0.object.kind == .task }) { due.formUnion(awaitingRoom) }
        var changedStacks: Set<String> = []
        for change in changes {
            switch change.object {
            case .task(let id):
                due.insert(change.service)
                noticeTask(id, store.task(id))
            case .service(let id):
                due.insert(id)
                changedStacks.insert(change.stack)
            case .node(let id):
                let node = store.node(id)
                let tasks = store.tasks(on: id)
                if let node { crowdedOut.formUnion(ConstraintEnforcer.crowdedOutTasks(on: node, tasks)) }
                for task in tasks where isConcerned(task, by: node, store) { due.insert(task.serviceID) }
                isGlobalDue = true
            case .rollout(let id):
                // Tasks that are restarted for a version are replaced by their service's update.
                guard let rollout = store.rollouts[id] else { break }
                for step in rollout.steps { due.formUnion(store.deliveries.restartingServices(for: step.source)) }
                // An update that was deployed with the rollout fails with it.
                guard !rollout.state.isForward else { break }
                // A completion changes nothing for services whose tasks all take their versions in place.
                let isInPlace =
                    rollout.state == .completed && !rollout.steps.contains { store.hasFixedVersions($0.source) }
                due.formUnion(
                    store.deliveries.followingServices(of: rollout).filter {
                        !isInPlace || store.service($0)?.kind == .grant
                    })
            case .secret(let id) where store.traits(of: .secret(id)).hasTwoRounds:
                // The end of an overlap changes the keys that tasks accept, without a rollout.
                due.formUnion(store.deliveries.restartingServices(for: .secret(id)))
            case .cluster: isGlobalDue = true
            default: break
            }
        }
        // A changed service may have given a pinned name another address.
        due.formUnion(store.servicesWithPinnedNames(in: changedStacks))
        guard isGlobalDue else { return }
        // An update may have waited for a sound node, or for one that is now declared lost.
        due.formUnion(watched)
        due.formUnion(store.globalServiceIDs)
    }

    /// Whether a task may have to leave a node that has changed, or be replaced or forgotten because of it.
    private func isConcerned(_ task: StoredTask, by node: Node?, _ store: ReplicatedStore) -> Bool {
        guard !task.hasEnded else { return task.state == .orphaned && !task.spec.secretIDs.isEmpty }
        guard let node, node.status?.state != .down, !node.isDrained, !crowdedOut.contains(task.id),
            let service = store.service(task.serviceID), let spec = service.spec?.task
        else { return true }
        // Whether a task of an earlier spec counts as up to date depends on its node.
        guard task.serviceRevision == service.meta?.specRevision || task.spec == spec else { return true }
        return ConstraintEnforcer.violates(task, spec.constraints, of: spec, on: node)
    }

    /// Rebuilds the planner's state from the whole store, when the changes since the last plan are not known.
    private mutating func noticeAll(_ store: ReplicatedStore) {
        loads = NodeLoads()
        waiting = WaitingTasks()
        leaving = LeavingTasks()
        wakes = [:]
        rolloutWaits = [:]
        watched = []
        awaitedTasks = [:]
        awaitingRoom = []
        due = Set(store.allServices.map(\.id))
        var busyNodes: Set<NodeID> = []
        for (id, task) in store.tasks {
            due.insert(task.serviceID)
            busyNodes.insert(task.nodeID)
            noticeTask(id, task)
        }
        crowdedOut = []
        for node in busyNodes.lazy.compactMap(store.node) {
            crowdedOut.formUnion(ConstraintEnforcer.crowdedOutTasks(on: node, store.tasks(on: node.id)))
        }
    }

    private mutating func noticeTask(_ id: TaskID, _ task: StoredTask?) {
        loads.recordTask(id, task)
        if task.map({ $0.hasEnded || $0.desired > .running }) ?? true { crowdedOut.remove(id) }
        waiting.recordTask(id, task)
        leaving.recordTask(id, task)
    }

    /// Marks the services as due that depend on what agents have reported since the last plan.
    private mutating func noticeObservations(
        _ changedTasks: Set<TaskID>?, _ observed: [TaskID: TaskStatus], _ store: ReplicatedStore
    ) {
        guard let changedTasks else {
            due.formUnion(store.allServices.map(\.id))
            return
        }
        // Ended tasks show up as changes of the store.
        for id in changedTasks {
            guard let task = store.sharedTask(id) else { continue }
            let service = task.value.serviceID
            let isNewImage = observed[id]?.fetchedDigest.map { $0 != store.service(service)?.imageDigest } ?? false
            let isAwaited = watched.contains(service) || awaitedTasks[service] == id
            if isNewImage || isAwaited || store.versionChoice.isOutdated(task.value) { due.insert(service) }
        }
    }
}

// MARK: - Scheduling

extension Planner {
    /// Finds nodes for the tasks without one. A task that replaces another goes first, so that no other takes the room
    /// that its predecessor has freed. Then come the tasks that have waited, and last the other new ones.
    private func scheduleWaitingTasks(_ orchestrator: Orchestrator, _ view: PlanView, _ plan: inout Plan) {
        guard !waiting.isEmpty || !orchestrator.created.isEmpty else { return }
        var stopped: Set<TaskID> = []
        for change in plan.changes where change.desired > .running { stopped.insert(change.id) }
        var scheduler = Scheduler(view, loads, leaving, created: orchestrator.created)
        func workItem(_ task: StoredTask) -> WorkItem { view.store.workItem(.planning, for: task.serviceID) }
        let stored = waiting.candidates { id in
            view.store.task(id).flatMap { task in
                quarantine.performUnlessOmitted(workItem(task)) { scheduler.isStuck(task) }
            }
                ?? true
        }
        func placeTasks(_ tasks: some Sequence<StoredTask>) {
            for task in tasks {
                guard plan.changes.count < 2 * PlanLimits.changes else { return plan.isPartial = true }
                quarantine.performUnlessOmitted(workItem(task)) { scheduler.placeTask(task, &plan) }
            }
        }
        placeTasks(orchestrator.created.filter { orchestrator.replacements.contains($0.id) })
        scheduler.forgetGroups()
        placeTasks(stored.filter { !stopped.contains($0) }.lazy.compactMap(view.store.task))
        placeTasks(orchestrator.created.filter { !orchestrator.replacements.contains($0.id) })
    }
}
