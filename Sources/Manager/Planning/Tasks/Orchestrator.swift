import Meanings
import Model
import Queries
import Store
import Wire

/// Compares the tasks that a service has with those that it should have, and plans the difference.
///
/// For example, if a service wants three replicas and one has crashed, the orchestrator creates a task to replace it.
/// It also stops the tasks that were scaled away, are outdated, or can't stay on their node. The `Scheduler` then
/// chooses nodes for the new tasks.
///
/// It thinks in *positions*. Those of a replicated service are its slots, numbered from 1; those of a global service
/// are the nodes that suit it. A position has one task, and gets the next only when that has ended or the update order
/// allows two:
///
///     empty ──create──▶ active ──scaled, drained, replaced──▶ stopping ──ended──▶ create
///                          └──ended by itself──▶ restart policy ──▶ create with a delay, or rest
struct Orchestrator {
    /// Why a task must leave its node.
    struct Displacement {
        /// `nil`: nothing has failed.
        var reason: Fault?
    }

    let view: PlanView
    let history: Int
    let crowdedOut: Set<TaskID>
    var generator: any RandomNumberGenerator & Sendable
    var plan = Plan()
    /// Tasks that the plan creates, for the scheduler.
    var created: [StoredTask] = []
    /// The created tasks that replace an outdated task, and so have the first claim to the room that it has freed.
    private(set) var replacements: Set<TaskID> = []
    /// Whether the service that was planned last is waiting for its tasks to make progress.
    var awaitsTasks = false
    /// The one task that the service waits for, if it need not watch them all. Otherwise every report during a large
    /// service's first start would cost a plan.
    var awaitedTask: TaskID?
    /// How many more folders of grants each node can take, counting those that the plan creates.
    var folderRooms: [NodeID: FolderRoom] = [:]
    /// Whether any service reads Docker's API, as a proxy does to find tasks; `nil`: this plan has not needed to know.
    var hasProxy: Bool?
    /// What the new tasks of the service that is being planned have in common; `nil`: it has got none yet.
    var newTask: NewTaskTraits?
    /// Whether the service that was planned last also depends on the room that other services' tasks leave.
    var awaitsRoom = false
    /// Whether the service that is being planned is in an update, and no program of its new spec has begun.
    var isSpecUntried = false
    /// The tasks that must leave their node but serve on for now.
    private(set) var displaced: [TaskID: Displacement] = [:]

    /// - Parameter crowdedOut: tasks for which their node no longer has room.
    init(_ view: PlanView, crowdedOut: Set<TaskID>, generator: any RandomNumberGenerator & Sendable) {
        self.view = view
        self.crowdedOut = crowdedOut
        self.generator = generator
        history = (view.store.cluster?.spec ?? ClusterSpec()).effectiveTaskHistory
    }

    /// Plans one service; false: the batch is full, and the service must be planned again.
    mutating func planService(_ id: ServiceID) -> Bool {
        awaitsTasks = false
        awaitsRoom = false
        awaitedTask = nil
        newTask = nil
        guard let service = view.store.service(id) else { return clearRemovedService(id) }
        if service.isStopped { return planStoppedService(service) }
        if service.hold != nil { return planHeldService(service) }
        if service.isWithdrawn { return planWithoutNewTasks(service) }
        switch service.kind {
        case .grant: return planGrant(service)
        case .job:
            pinImage(service)
            return JobSupervisor(service, view).map { planJob($0) } ?? true
        case .service:
            pinImage(service)
            return UpdateSupervisor(service, view).map { planReplicas(of: service, $0) } ?? true
        }
    }

    /// Plans a service that is neither a job nor a grant: prunes its history, scales it, fills its vacant positions and
    /// advances its update. `false`: the batch is full.
    mutating func planReplicas(of service: Service, _ supervisor: UpdateSupervisor) -> Bool {
        let firstChange = plan.changes.count
        defer {
            drainStoppedTasks(of: service, from: firstChange)
            handOverStoppedTasks(of: service, from: firstChange)
        }
        guard var positions = occupiedPositions(service, supervisor.spec) else { return false }
        for occupied in positions.values.filter(\.hasPast).sorted(by: { $0.position < $1.position }) {
            let needed = [supervisor.firstAttempt(occupied)].compactMap(\.self) + tasksForReturn(occupied, supervisor)
            for task in TaskReaper.tasksToRemove(
                occupied, keeping: history, and: needed, isCurrent: supervisor.isCurrent)
            where !keepsRecord(of: task) {
                guard !plan.isFull else { return false }
                plan.editChange(task.id) { $0.remove = true }
            }
        }
        guard let wanted = wantedPositions(service, supervisor.spec, &positions) else { return false }
        isSpecUntried = isUntried(supervisor, positions.values)
        for position in wanted {
            guard !plan.isFull else { return false }
            if !displaced.isEmpty { replaceDisplacedTasks(&positions[position, default: Occupied(position)], service) }
            fillPosition(&positions[position, default: Occupied(position)], service, supervisor)
        }
        let filled = wanted.compactMap { positions[$0] }
        recordHomes(filled, service)
        return advanceUpdate(filled, service, supervisor)
    }

    /// Clears a removed service: removes its ended tasks, and orphans those on lost nodes. Apply asked all of them to
    /// stop.
    private mutating func clearRemovedService(_ id: ServiceID) -> Bool {
        for task in view.store.tasks(of: id) where task.hasEnded || view.loss(task) == .gone {
            guard !plan.isFull else { return false }
            if task.hasEnded { plan.editChange(task.id) { $0.remove = true } } else { orphan(task) }
        }
        return true
    }
}

// MARK: - Existing tasks

extension Orchestrator {
    /// Sorts the service's tasks into their positions. Tasks that can't stay on their node are asked to stop, or
    /// orphaned if the node is lost. `nil`: the batch is full.
    ///
    /// - Parameter mustStop: chooses further tasks that are asked to stop.
    mutating func occupiedPositions(
        _ service: Service, _ spec: TaskSpec, stopping mustStop: (StoredTask) -> Bool = { _ in false }
    ) -> [Position: Occupied]? {
        var positions: [Position: Occupied] = [:]
        let constraints = spec.constraints
        let rows = view.store.sharedTasks(of: service.id)
        positions.reserveCapacity(rows.count)
        for row in rows {
            guard !plan.isFull else { return nil }
            var task = row.value
            plan.lookedTasks += 1
            if !task.hasEnded { evictIfNeeded(&task, service, spec, constraints) }
            if task.isActive, mustStop(task) { stopTask(&task) }
            let position = Position(task)
            positions[position, default: Occupied(position)].addTask(task)
        }
        return positions
    }

    /// Takes a task off its node if the node is lost, drained or no longer suitable, or if the task is taking too long
    /// to start.
    private mutating func evictIfNeeded(
        _ task: inout StoredTask, _ service: Service, _ spec: TaskSpec, _ constraints: [Constraint]
    ) {
        switch view.loss(task) {
        case .gone: return orphan(&task)
        case .drained: return displace(&task, service)
        case nil: break
        }
        guard task.desired <= .running, let node = view.store.sharedNode(task.nodeID) else { return }
        if ConstraintEnforcer.violates(task, constraints, of: spec, on: node.value) || crowdedOut.contains(task.id) {
            return displace(&task, service, because: Fault(text: ConstraintEnforcer.reason))
        }
        switch TimeLimits.checkTimeLimit(task, view) {
        case .overrun(let text):
            stopTask(&task, because: Fault(node.value.fault(hindering: task.spec)?.reason ?? .unspecified, text: text))
        case .inTime(let end): plan.wake(at: end)
        case nil: break
        }
    }

    private mutating func displace(_ task: inout StoredTask, _ service: Service, because reason: Fault? = nil) {
        guard mayAwaitSuccessor(task, service) else { return stopTask(&task, because: reason) }
        displaced[task.id] = Displacement(reason: reason)
    }
}

// MARK: - Wanted positions

extension Orchestrator {
    /// The positions that should have a task, in order; all others are on their way out. `nil`: the batch is full.
    private mutating func wantedPositions(
        _ service: Service, _ spec: TaskSpec, _ positions: inout [Position: Occupied]
    ) -> [Position]? {
        service.spec?.global == nil ? wantedSlots(service, &positions) : wantedNodes(spec, &positions)
    }

    /// The positions that planning a service would add and remove, however many plans that takes.
    func previewPositions(_ service: Service) -> (added: [Position], removed: Set<Position>) {
        var positions: [Position: Occupied] = [:]
        for task in view.store.tasks(of: service.id) {
            positions[Position(task), default: Occupied(Position(task))].addTask(task)
        }
        let held = positions.values.filter { !$0.isLeaving }.sorted { $0.position < $1.position }
        if service.spec?.global != nil, let spec = service.spec?.task {
            let wanted = view.suitingNodes(spec, positions)
            return (wanted.filter { positions[$0]?.active.isEmpty != false }, Set(positions.keys).subtracting(wanted))
        }
        let count = Int(clamping: service.spec?.replicated?.replicas ?? 0)
        guard held.count <= count else {
            return ([], Set(surplusSlots(held, held.count - count, service).map(\.position)))
        }
        let free = Self.slotOrder(after: keptSlots(of: service)).lazy.filter { [positions] in
            positions[$0].map { $0.isLeaving && $0.isVacant } ?? true
        }
        return (Array(free.prefix(count - held.count)), [])
    }

    /// Scales a replicated service to its number of replicas, and returns the slots that it then has. `nil`: the batch
    /// is full.
    private mutating func wantedSlots(_ service: Service, _ positions: inout [Position: Occupied]) -> [Position]? {
        let count = Int(clamping: service.spec?.replicated?.replicas ?? 0)
        var held = positions.values.filter { !$0.isLeaving }.sorted { $0.position < $1.position }
        if held.count > count {
            let surplus = surplusSlots(held, held.count - count, service)
            for occupied in surplus {
                guard !plan.isFull else { return nil }
                vacatePosition(occupied, &positions)
            }
            let gone = Set(surplus.map(\.position))
            held.removeAll { gone.contains($0.position) }
        }
        var wanted = held.map(\.position)
        let waiting = held.count { $0.active.first?.nodeID == NodeID.none }
        let limit = min(count, held.count - waiting + PlanLimits.waitingTasks)
        let keptSlots = wanted.count < limit ? keptSlots(of: service) : []
        for next in Self.slotOrder(after: keptSlots) {
            // Adds no more slots than fit into a batch: the rest follow in the next one.
            guard wanted.count < min(limit, held.count + PlanLimits.changes) else { break }
            let occupied = positions[next]
            // A single replica may take its slot again while one task is still stopping there. With stop-first, the
            // scheduler holds the new task back until that one has ended, and start-first allows two tasks (P1).
            let hasRoom = occupied?.stopping.count == 1
            let mayOverlap = count == 1 && hasRoom && !hasSlotVolumes(service)
            let isFree = occupied?.isVacant == true || mayOverlap
            let isReused = occupied?.isLeaving == true && isFree
            if occupied == nil || isReused {
                // The slot counts as new: its earlier tasks are ignored.
                positions[next] = Occupied(next)
                wanted.append(next)
            } else if occupied?.isLeaving == true,
                count == 1 || hasSlotVolumes(service) || keptSlots.contains(next.slot)
            {
                // Another number would mean other volumes, unnamed ones too, so the slot waits for its tasks to end.
                wanted.append(next)
            }
        }
        if wanted.count < limit { plan.isPartial = true }
        return wanted.sorted()
    }

    /// The `count` slots to remove.
    private func surplusSlots(_ held: [Occupied], _ count: Int, _ service: Service) -> [Occupied] {
        if let chosen = surplusSlotsByVolumes(held, count, service) { return chosen }
        // A slot with a kept volume goes last, and the one whose volume was used last stays longest.
        let keeping = keptSlots(of: service).compactMap { slot in held.first { $0.position.slot == slot } }
        let others = held.filter { occupied in !keeping.contains { $0.position == occupied.position } }
        guard count <= others.count else { return others + keeping.suffix(count - others.count) }
        return surplusSlotsByLoad(others, count)
    }

    /// Chooses slots to remove: first those without a running task, then those on the nodes that run the most tasks of
    /// this service.
    private func surplusSlotsByLoad(_ held: [Occupied], _ count: Int) -> [Occupied] {
        var surplus: [Occupied] = []
        var running: [NodeID: [Occupied]] = [:]
        for occupied in held {
            if let task = occupied.active.last(where: view.runs) {
                running[task.nodeID, default: []].append(occupied)
            } else {
                surplus.append(occupied)
            }
        }
        // The highest slots first.
        surplus = Array(surplus.suffix(count).reversed())
        // Slots that do not fit into this batch are removed in the next one.
        while surplus.count < min(count, PlanLimits.changes) {
            let fullest = running.max {
                ($0.value.count, $0.value.last?.position ?? Position())
                    < ($1.value.count, $1.value.last?.position ?? Position())
            }
            guard let node = fullest?.key, let occupied = running[node]?.popLast() else { break }
            surplus.append(occupied)
        }
        return surplus
    }

    /// Stops a global service's tasks on the nodes that no longer suit it, and returns the nodes that do. `nil`: the
    /// batch is full.
    private mutating func wantedNodes(_ spec: TaskSpec, _ positions: inout [Position: Occupied]) -> [Position]? {
        let wanted = view.suitingNodes(spec, positions)
        let isWanted = Set(wanted)
        let unwanted = positions.values.filter { !isWanted.contains($0.position) && !($0.isVacant && $0.isLeaving) }
        for occupied in unwanted.sorted(by: { $0.position < $1.position }) {
            let node = view.store.node(occupied.position.node)
            if node != nil, occupied.active.isEmpty { continue }
            guard !plan.isFull else { return nil }
            vacatePosition(occupied, &positions, forgets: node == nil)
        }
        return wanted
    }

    /// Asks all tasks of a position to stop and, if `forgets`, marks them for removal.
    private mutating func vacatePosition(
        _ occupied: Occupied, _ positions: inout [Position: Occupied], forgets: Bool = true
    ) {
        let desired = forgets ? TaskState.remove : .shutdown
        for task in occupied.tasks where task.desired < desired {
            let isRemoved = forgets && !task.isAlive && !keepsRecord(of: task)
            plan.editChange(task.id) { change in
                change.desired = desired
                change.remove = isRemoved
            }
        }
        positions[occupied.position] = nil
    }

    /// Creates the next task of a vacant position, if the restart policy allows it.
    private mutating func fillPosition(_ occupied: inout Occupied, _ service: Service, _ supervisor: UpdateSupervisor) {
        guard occupied.isVacant else { return giveUpStrandedSuccessor(occupied, supervisor) }
        guard !returnToEarlierSpec(&occupied, supervisor) else { return }
        guard let last = occupied.tasks.decisiveTask(isCurrent: supervisor.isCurrent), supervisor.isCurrent(last) else {
            let leftRoom = occupied.tasks.last.map { $0.nodeID != .none } ?? false
            createTask(service, &occupied)
            if leftRoom { replacements.formUnion(occupied.active.map(\.id)) }
            return
        }
        restartTask(last, &occupied, service, supervisor)
    }

    private mutating func restartTask(
        _ last: StoredTask, _ occupied: inout Occupied, _ service: Service, _ supervisor: UpdateSupervisor
    ) {
        let policy = supervisor.spec.restart ?? RestartPolicy()
        switch RestartSupervisor.successor(after: last, policy, at: view.time) {
        case .never: break
        case .create(let start, let failures): createTask(service, &occupied, failures, after: start)
        }
    }
}

// MARK: - Updates

extension Orchestrator {
    /// Carries out what the `UpdateSupervisor` decides: records the update's progress, and replaces the tasks whose
    /// turn it is. `false`: the batch is full.
    private mutating func advanceUpdate(
        _ positions: [Occupied], _ service: Service, _ supervisor: UpdateSupervisor
    ) -> Bool {
        let doubled = positions.filter { $0.active.count > 1 && !$0.active.contains { displaced[$0.id] != nil } }
        let positions = positions.filter { occupied in
            occupied.position.slot > 0
                || view.store.sharedNode(occupied.position.node)?.value.spec?.availability != .pause
        }
        let decision = supervisor.decideUpdate(positions)
        for occupied in doubled {
            guard !plan.isFull else { return false }
            awaitsTasks = true
            stopExtraTasks(occupied, supervisor, isOnTrial: decision.isOnTrial)
        }
        precondition(!supervisor.isPaused || decision.replace.isEmpty, "P2: a paused update replaces tasks")
        if decision.awaitsTasks { awaitsTasks = true }
        awaitsRoom = decision.awaitsRoom
        for (task, node) in decision.successorNodes where !plan.isFull {
            plan.editChange(task) { $0.successorNode = node }
        }
        var batches = decision.batches
        let progress = decision.progress ?? supervisor.reportConvergence(positions, &batches, awaited: &awaitedTask)
        if let wake = batches.wakeAt { plan.wake(at: wake) }
        if let progress { plan.updates.append(progress) }
        if supervisor.startsFirst, !supervisor.isPaused, decision.progress == nil {
            retryNewTasks(positions, service, supervisor)
        }
        let replaced = Set(decision.replace)
        for var occupied in positions where replaced.contains(occupied.position) {
            guard !plan.isFull else { return false }
            if positions.count == 1, awaitsHeldClients(at: occupied, of: service) { continue }
            if supervisor.startsFirst {
                if knowsListeners(at: occupied, of: service) { createTask(service, &occupied) }
            } else {
                for task in occupied.active where !supervisor.isCurrent(task) { stopTask(task) }
            }
        }
        return true
    }

    /// Reduces a position with several tasks to one, if possible an up-to-date one. With start-first, one old task may
    /// serve on until the new one runs and has passed its trial.
    private mutating func stopExtraTasks(_ occupied: Occupied, _ supervisor: UpdateSupervisor, isOnTrial: Bool) {
        let current = occupied.active.filter(supervisor.isCurrent)
        let kept = current.first(where: view.runs) ?? current.last ?? occupied.active.first(where: view.runs)
        guard let kept = kept ?? occupied.active.last else { return }
        // A task that gets its predecessor's kept volume starts only once that has exited, whatever the order.
        let startsFirst = supervisor.startsFirst && view.status(kept).reason != .awaitsVolume
        let isNotReady = isOnTrial || !view.runs(kept)
        let mayWait = startsFirst && isNotReady && supervisor.isCurrent(kept)
        let old = occupied.active.filter { !supervisor.isCurrent($0) }
        let beside = mayWait ? old.first(where: view.runs) ?? old.last : nil
        for task in occupied.active where task.id != kept.id && task.id != beside?.id { stopTask(task) }
    }

    /// In a start-first update, starts another new task wherever the last one has failed and the old one still runs.
    private mutating func retryNewTasks(_ positions: [Occupied], _ service: Service, _ supervisor: UpdateSupervisor) {
        for var occupied in positions
        where occupied.hasRoomBeside && !occupied.active.contains(where: supervisor.isCurrent) {
            guard !plan.isFull, let last = supervisor.attempts(occupied).last, !last.isAlive else { continue }
            // Each try would stop the old task, whose kept volume the new one needs.
            let isCostly = view.store.successorProofs.stopsBeforeSuccessor(occupied.active[0], of: service)
            guard !isCostly || supervisor.failedStart(at: occupied) == nil else { continue }
            restartTask(last, &occupied, service, supervisor)
        }
    }
}

// MARK: - Changes of tasks

extension Orchestrator {
    /// Adds a task to the plan and to its position. The scheduler chooses its node afterwards.
    ///
    /// - Parameter model: a task of an earlier spec. The new task gets that spec instead of the service's.
    mutating func createTask(
        _ service: Service, _ occupied: inout Occupied, _ failures: UInt32 = 0, after start: Timestamp = .zero,
        like model: StoredTask? = nil
    ) {
        precondition(
            occupied.isVacant || occupied.hasRoomBeside, "P1: \(service.name) gets a third task at one position")
        var task = StoredTask()
        task.id = TaskID(random: &generator)
        task.serviceID = service.id
        task.slot = occupied.position.slot
        task.boundNode = occupied.position.node
        task.volume = occupied.position.volume
        task.serviceRevision = service.meta?.specRevision ?? .zero
        task.jobIteration = service.jobStatus?.iteration ?? 0
        task.failures = failures
        task.startAfter = start
        addTraits(to: &task, of: service, after: occupied.tasks)
        if let model { copySpec(of: model, to: &task, service) }
        passHandover(to: &task, of: service, at: occupied)
        plan.editChange(task.id) { $0.create = task }
        // Apply fills these in.
        task.spec = task.spec ?? service.spec?.task
        task.serviceName = service.name
        task.desired = .running
        created.append(task)
        occupied.tasks.append(task)
        occupied.active.append(task)
    }

    mutating func stopTask(_ task: StoredTask, because reason: Fault? = nil) {
        var task = task
        stopTask(&task, because: reason)
    }

    /// - Parameter reason: kept in the task's status; `nil`: nothing has failed.
    private mutating func stopTask(_ task: inout StoredTask, because reason: Fault? = nil) {
        guard task.desired < .shutdown else { return }
        task.desired = .shutdown
        // Apply does the same: the task's time to stop counts from here.
        task.meta?.updated = view.time
        plan.editChange(task.id) { $0.desired = max($0.desired, .shutdown) }
        guard let reason, var status = task.status else { return }
        status.fault = reason
        task.status = status
        plan.editChange(task.id) { $0.status = status }
    }

    /// Gives up a task whose node is lost. It counts as ended, although its program may still run there.
    mutating func orphan(_ task: StoredTask) {
        var task = task
        orphan(&task)
    }

    private mutating func orphan(_ task: inout StoredTask) {
        var status = TaskStatus()
        status.state = .orphaned
        status.since = view.time
        status.message = "node is down"
        task.status = status
        task.desired = max(task.desired, .shutdown)
        let desired = task.desired
        plan.editChange(task.id) { change in
            change.desired = desired
            change.status = status
        }
    }
}
