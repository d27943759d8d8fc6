import Model

/// A task that has left names and ports, and still serves those who have its address.
struct LeavingTask {
    let task: TaskID
    var stop: Moment
    /// The bound of `stop`, which moves while proxies may be unable to learn that the task leaves.
    var latest: Moment
}

extension Agent {
    /// How long proxies may go without a fresh view after a new leader has registered this node.
    private static let settlingTime = Duration.seconds(5)
    /// How much longer a drain may last for want of a leader; less than an update waits for a task to stop.
    private static let maxDrainExtension = Duration.seconds(45)

    /// Stops a program; one that takes traffic first leaves names and ports.
    mutating func stopProgram(_ id: TaskID, drain: Duration = .zero, at now: Moment, _ effects: inout [Effect]) {
        guard let held = tasks[id] else { return }
        guard held.status.state == .running, !held.task.addresses.isEmpty || drain > .zero else {
            return effects.append(.stop(id, graceMilliseconds: held.graceMilliseconds))
        }
        guard held.status.reason != .leaving else { return }
        setTaskState(id, .running, "", .leaving)
        let stop = now + max(drain, Self.leavingTime)
        scheduleStop(LeavingTask(task: id, stop: stop, latest: drain > .zero ? stop + Self.maxDrainExtension : stop))
    }

    /// Cuts a drain short, or begins it again in a new session: a proxy that polled without a leader got its old view.
    mutating func resetDrain(of id: TaskID, to drain: Duration, at now: Moment) {
        guard let place = leaving.firstIndex(where: { $0.task == id }) else { return }
        var task = leaving.remove(at: place)
        if drain == .zero { task.latest = min(task.stop, now + Self.leavingTime) }
        if applied == 0 { task.stop = now + drain + Self.settlingTime }
        scheduleStop(task)
    }

    mutating func stopLeavingTasks(at now: Moment, _ effects: inout [Effect]) {
        while var next = leaving.first, next.stop <= now {
            leaving.removeFirst()
            guard let held = tasks[next.task], held.isLive else { continue }
            if now < next.latest, !isActive || applied == 0 {
                next.stop = next.latest
                scheduleStop(next)
            } else {
                effects.append(.stop(next.task, graceMilliseconds: held.graceMilliseconds))
            }
        }
    }

    private mutating func scheduleStop(_ task: LeavingTask) {
        var task = task
        task.stop = min(task.stop, task.latest)
        leaving.insert(task, at: leaving.lastIndex { $0.stop <= task.stop }.map { $0 + 1 } ?? 0)
    }
}
