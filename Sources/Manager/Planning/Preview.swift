import Bytes
import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

/// Answers `--dry-run`: what a command would do to objects and tasks.
///
/// The caller carries the command out on a copy of the store. This type compares the two stores, and asks the planner's own
/// supervisors which tasks they would start, replace or stop.
package struct Preview {
    private let before: ReplicatedStore
    private let view: PlanView
    private var preview = ChangePreview()
    private var after: ReplicatedStore { view.store }

    private static let maxRows = 2048

    /// - Parameters:
    ///   - after: the store after the command at `time`, which has made `changes`.
    ///   - observed: the tasks' states as the leader last heard them.
    package static func describe(
        _ changes: [Change], from before: ReplicatedStore, to after: ReplicatedStore, at time: Timestamp,
        observed: [TaskID: TaskStatus]
    ) -> ChangePreview {
        var preview = Preview(before: before, view: PlanView(store: after, observed: observed, time: time, begun: time))
        var seen: Set<Change.Object> = []
        for change in changes where seen.insert(change.object).inserted { preview.addChange(change) }
        return preview.preview
    }

    private mutating func addChange(_ change: Change) {
        switch change.object {
        case .secret(let id): addSource(.secret(id))
        case .config(let id): addSource(.config(id))
        case .network: addObject("network", change.name, change.action.word)
        case .service(let id) where Workload(storedName: change.name).kind == .grant: addGrant(id)
        case .service(let id): addService(id, named: change.name)
        case .rollout(let id): if let rollout = after.rollouts[id], !rollout.state.hasEnded { addRollout(rollout) }
        default: break
        }
    }

    private mutating func addSource(_ source: Source) {
        guard let new = after.versioned(source) else { return }
        let servers = (new as? Secret).map { awaitedServers(of: after.secret(named: $0.head) ?? $0) } ?? []
        let running = servers.map { "\($0.service) runs" }
        guard let old = before.versioned(source) else {
            return addObject(source.kind, new.name, "create", after: running)
        }
        // A rollout names its own steps.
        guard after.activeRollout(of: new).map({ $0.attempt <= before.index }) != false else { return }
        let isSame = old.completed == new.completed
        addObject(
            source.kind, new.name, isSame ? "change settings" : "v\(old.completed) → v\(new.completed)", after: running,
            keepsValue: isSame)
    }

    /// The services that must run before a secret's driver can; not one that starts with the value.
    private func awaitedServers(of secret: Secret) -> [BoundService] {
        guard secret.rotation?.asked ?? .zero > before.index else { return [] }
        return secret.boundServices(in: secret.programOptions).filter { bound in
            after.service(boundAs: bound).map { !after.rotationQueries.startsWithValue($0, of: secret) } ?? true
        }
    }

    /// What the deploy of a service will wait for.
    private func awaited(by service: Service) -> [String] {
        guard let hold = service.hold else { return [] }
        let heads = (service.spec?.task).secretIDs.compactMap(after.secret).filter {
            let awaitsValue = $0.versions.isEmpty || hold.sources[$0.source] != nil
            return $0.spec?.driver != nil && awaitsValue
        }
        return (service.spec?.dependencies ?? []).map(\.conditionText) + heads.map { "\($0.name) has a value" }
    }

    private mutating func addRollout(_ rollout: Rollout) {
        guard rollout.attempt > before.index else { return }
        let isBack = rollout.state == .rollingBack
        for step in rollout.steps {
            let hook = after.versioned(step.source)?.hook ?? ""
            let from = isBack ? step.to : step.from
            let to = isBack ? step.from : step.to
            addObject(
                step.source.kind, step.name, "v\(from) → v\(to)" + (hook.isEmpty ? "" : ", with the hooks \(hook)"))
        }
        var unbegun = rollout
        unbegun.reachesAll = false
        unbegun.reached = []
        let replaced = Set(after.deliveries.followingServices(of: rollout).filter(hasNewTaskSpec))
        let slots = RolloutSupervisor(unbegun, view).dirtySlots.filter {
            isBack ? rollout.batch(of: $0.position) != nil : !replaced.contains($0.position.serviceID)
        }
        let sources = Set(rollout.steps.map(\.source))
        for (number, slot) in slots.enumerated() {
            guard let task = slot.tasks.last(where: \.isPlaced) else { continue }
            let batch = Batches.number(
                of: number, parallelism: after.rolloutPace.parallelism(of: rollout), canary: rollout.spec?.canary ?? 0)
            addTask(
                task,
                view.isUnattended(task)
                    ? "swap (no consumer)"
                    : Self.actions(for: after.templateUse.reactingFiles(of: task.spec, following: sources)),
                batch: isBack ? 0 : batch)
        }
    }

    /// Whether the service's own update replaces its tasks, and so brings them their versions.
    private func hasNewTaskSpec(_ id: ServiceID) -> Bool {
        after.service(id)?.replacesTasks(of: before.service(id)) ?? false
    }

    private static func actions(for references: [SourceReference]) -> String {
        let reactions = references.compactMap(\.reaction)
        if reactions.contains(where: { $0.restart && !$0.verify.isEmpty }) { return "verify, restart" }
        guard !reactions.contains(where: \.restart) else { return "restart" }
        let words =
            (reactions.contains { !$0.verify.isEmpty } ? ["verify"] : []) + ["swap"]
            + Set(reactions.filter(\.notifies).map(\.onChangeText)).sorted()
        return words.joined(separator: ", ").prefix(bytes: 200)
    }

    private mutating func addService(_ id: ServiceID, named name: String) {
        let active = before.tasks(of: id).filter(\.isActive).sorted { Position($0) < Position($1) }
        // The tasks are shown as they will change once the deploy goes on.
        var released = after.service(id)
        let awaited = released.map(awaited(by:)) ?? []
        released?.hold = nil
        guard let service = released, let supervisor = UpdateSupervisor(service, view) else {
            addObject("service", name, "remove")
            return active.forEach { addTask($0, "stop") }
        }
        let old = before.service(id)
        let isStarted = old?.isStopped == true && !service.isStopped
        let action = old == nil ? "create" : isStarted && old?.spec == service.spec ? "start" : "update"
        addObject("service", name, action, after: awaited)
        guard !service.isStopped else { return }
        if let job = JobSupervisor(service, view) { return addJob(job) }
        let (wanted, surplus) = Orchestrator(view, crowdedOut: [], generator: SplitMix(seed: 0)).previewPositions(
            service)
        for task in active where surplus.contains(Position(task)) { addTask(task, "stop") }
        let isReplaced = hasNewTaskSpec(id)
        let outdated = active.filter {
            // A task that is restarted only for a version is listed with its rollout.
            let isOfRollout = !isReplaced && after.versionChoice.isOutdated($0)
            return !surplus.contains(Position($0)) && !supervisor.isCurrent($0) && !isOfRollout
        }
        let ordered = outdated.filter { !view.runs($0) } + outdated.filter(view.runs)
        for (number, task) in ordered.enumerated() {
            let batch = Batches.number(of: number, parallelism: supervisor.config.effectiveParallelism)
            addTask(task, supervisor.startsFirst ? "replace, start first" : "replace", batch: batch)
        }
        for position in wanted { addStart(of: name, at: position) }
        guard isReplaced || isStarted else { return }
        // A position whose program has ended, as a migration's has, runs a new spec too.
        let earlier = after.tasks(of: id).filter { $0.slot > 0 && $0.desired != .remove }
        let lasts = Dictionary(grouping: earlier.byAge) { Position($0) }.compactMapValues(\.last)
        let ended = Set(lasts.filter { isReplaced || $0.value.isBygone }.keys)
            .subtracting(active.map { Position($0) }).subtracting(surplus).subtracting(wanted)
        for position in ended.sorted() { addStart(of: name, at: position) }
    }

    private mutating func addGrant(_ id: ServiceID) {
        addObject("grant", after.service(id)?.spec?.name ?? "", "update")
        for old in before.tasks(of: id).filter(\.isActive).sorted(by: { Position($0) < Position($1) }) {
            guard let new = after.task(old.id), !new.isActive || new.spec?.program != old.spec?.program else {
                continue
            }
            addTask(old, new.isActive ? "change in place" : "wipe")
        }
    }

    private mutating func addJob(_ supervisor: JobSupervisor) {
        let service = supervisor.service
        var positions: [Position: Occupied] = [:]
        for task in after.tasks(of: service.id) {
            positions[Position(task), default: Occupied(Position(task))].addTask(task)
        }
        let wanted = supervisor.wantedPositions(positions)
        let unsuited = Set(positions.keys.filter { $0.slot == 0 }).subtracting(wanted)
        let isReplaced = hasNewTaskSpec(service.id)
        var staying: Set<Position> = []
        for task in positions.keys.sorted().flatMap({ positions[$0]?.active ?? [] }) {
            // A task that is restarted only for a version is listed with its rollout.
            let isOfRollout = !isReplaced && service.isOfLatestRun(task) && after.versionChoice.isOutdated(task)
            let isStoppedByUpdate = supervisor.mustStop(task) && !isOfRollout
            if isStoppedByUpdate || unsuited.contains(Position(task)) {
                addTask(task, "stop")
            } else {
                staying.insert(Position(task))
            }
        }
        for position in wanted
        where !staying.contains(position) && supervisor.nextTask(at: positions[position]) != .never {
            addStart(of: service.name, at: position)
        }
    }

    private mutating func addStart(of service: String, at position: Position) {
        addTask(
            StoredTask {
                $0.serviceName = service
                $0.slot = position.slot
                $0.boundNode = position.node
                $0.nodeID = position.node
            }, "start")
    }

    private mutating func addObject(
        _ kind: String, _ name: String, _ action: String, after awaited: [String] = [], keepsValue: Bool = false
    ) {
        guard preview.objects.count < Self.maxRows else { return }
        preview.objects.append(
            PlannedObject {
                $0.kind = kind
                $0.name = name
                $0.action = action
                $0.after = Array(awaited.prefix(16))
                $0.keepsValue = keepsValue
            })
    }

    private mutating func addTask(_ task: StoredTask, _ action: String, batch: UInt64 = 0) {
        preview.taskCount += 1
        guard preview.tasks.count < Self.maxRows else { return }
        let node = after.node(task.nodeID).map(after.shownName) ?? ""
        preview.tasks.append(
            PlannedTask {
                $0.service = task.serviceName
                $0.task = task.name
                $0.node = node
                $0.action = action
                $0.batch = batch
            })
    }
}
