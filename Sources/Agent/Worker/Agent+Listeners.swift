import Meanings
import Model

/// The ports on which a task's predecessor listened, and on which the task does not listen yet.
struct ListenWatch: Sendable {
    var ports: [UInt32]
    let started: Moment
    /// After this, the task counts as ready and no port is held.
    let end: Moment

    /// Each look costs a walk through the kernel's table of all connections, so a slow program is looked at less often.
    private static let pauses = Duration.milliseconds(20)...Duration.milliseconds(500)

    func pause(at now: Moment) -> Duration {
        min(max((now - started) / 10, Self.pauses.lowerBound), Self.pauses.upperBound)
    }
}

// MARK: - A task's ports, before and after its replacement

extension Agent {
    /// Looks where a task listens once its handover asks for that.
    mutating func followHandover(of task: StoredTask, _ effects: inout [Effect]) {
        guard task.owesListeners, let held = tasks[task.id], held.phase == .running, held.health == nil,
            held.task.handover != task.handover
        else { return }
        tasks[task.id]?.task.handover = task.handover
        effects.append(.readListeners(task.id, after: .zero))
    }

    /// Begins the wait of a program that has just started for the ports of its predecessor.
    ///
    /// - Returns: whether it waits. A task that an earlier agent has found ready does not.
    mutating func awaitListening(of id: TaskID, at now: Moment, _ effects: inout [Effect]) -> Bool {
        guard let held = tasks[id], held.status.state < .running, let handover = held.task.handover,
            handover.stage == .arriving, !handover.ports.isEmpty, !held.task.addresses.isEmpty
        else { return false }
        let time = Duration.milliseconds(min(handover.listenMilliseconds, 86_400_000))
        let watch = ListenWatch(ports: Listeners(among: handover.ports).ports, started: now, end: now + time)
        tasks[id]?.listenWatch = watch
        setTaskState(id, .starting, "", .awaitsListening)
        effects.append(.readListeners(id, after: watch.pause(at: now)))
        return true
    }

    /// - Parameter found: `nil`: this node can't see the task's sockets, so there is nothing to wait for.
    mutating func listenersRead(of id: TaskID, _ found: [UInt32]?, at now: Moment, _ effects: inout [Effect]) {
        guard let held = tasks[id], held.phase == .running else { return }
        if held.task.owesListeners {
            // The task may be replaced before it has opened all of its own predecessor's ports.
            let listeners = Listeners(among: (found ?? []) + (held.listenWatch?.ports ?? []))
            tasks[id]?.status.listeners = listeners
            if listeners != held.status.listeners, !dirty.contains(id) { dirty.append(id) }
        }
        guard var watch = held.listenWatch, !held.isStopping else { return }
        let before = watch.ports.count
        let isOver = now >= watch.end
        watch.ports.removeAll { isOver || found?.contains($0) != false }
        tasks[id]?.listenWatch = watch.ports.isEmpty ? nil : watch
        if !watch.ports.isEmpty { effects.append(.readListeners(id, after: watch.pause(at: now))) }
        guard watch.ports.count < before, held.status.state < .running else { return }
        setTaskState(id, .running, "started")
        advanceTask(id, at: now, &effects)
    }
}
