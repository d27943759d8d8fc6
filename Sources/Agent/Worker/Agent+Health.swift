import Meanings
import Model

// MARK: - Health checks

extension Agent {
    /// Records the results of preparing a task, and drops the registry's credentials, which are no longer needed.
    mutating func recordPreparation(_ prepared: PreparedTask, of id: TaskID) {
        guard let held = tasks[id] else { return }
        tasks[id]?.status.containerID = prepared.containerID
        tasks[id]?.status.imageDigest = prepared.imageDigest
        tasks[id]?.status.imageFetched = prepared.imageFetched
        tasks[id]?.status.imageWarning = prepared.imageWarning
        tasks[id]?.status.volumeNotice = prepared.volumeNotice
        tasks[id]?.sharesKeptVolume = prepared.sharesKeptVolume
        tasks[id]?.keepsData = prepared.keepsData
        tasks[id]?.values.removeAll { held.files.references(to: .secret($0.secretID)).isEmpty }
        // A database that fills a new volume answers its check from a temporary server, which it then restarts.
        let mounts = held.task.spec?.program?.mounts ?? []
        tasks[id]?.isCheckedEarly = !prepared.hasImageVolume && !mounts.contains { $0.type == .volume }
        // The image's check is meant for its server, which a migration does not start.
        guard let image = prepared.health, !held.task.isStep else { return }
        tasks[id]?.task.spec?.program?.health = (held.task.spec?.program?.health ?? HealthCheck()).withDefaults(image)
    }

    /// Records that a task's program runs. A task with a health check counts as running only once a check has passed.
    mutating func programStarted(_ id: TaskID, isHealthy: Bool, at now: Moment, _ effects: inout [Effect]) {
        guard let check = tasks[id]?.task.spec?.program?.health, check.isOn else {
            if !awaitListening(of: id, at: now, &effects) { setTaskState(id, .running, "started") }
            return
        }
        let isEarly = tasks[id]?.isCheckedEarly == true
        tasks[id]?.health = HealthWatch(check, started: now, isHealthy: isHealthy, isCheckedEarly: isEarly)
        tasks[id]?.status.health = check.outline
        watched.append(id)
        if isHealthy {
            setTaskState(id, .running, "started")
        } else {
            setTaskState(id, .starting, "waiting for the health check")
        }
    }

    /// A version that waits for a check which the node can't carry out is held up by the node.
    private mutating func noteCheck(_ result: HealthWatch.Result, of id: TaskID) {
        guard var held = tasks[id], held.confirmingCheck != nil || !held.isReady else { return }
        if case .unknown(let fault) = result { held.files.obstacle = fault } else { held.files.obstacle = nil }
        storeTask(held)
    }

    /// Begins the checks that are due.
    mutating func beginHealthChecks(at now: Moment, _ effects: inout [Effect]) {
        for id in watched {
            guard let number = tasks[id]?.health?.beginCheck(at: now), let check = tasks[id]?.health?.check else {
                continue
            }
            effects.append(.check(id, number: number, check))
        }
    }

    mutating func healthChecked(
        _ id: TaskID, _ number: UInt64, _ result: HealthWatch.Result, at now: Moment, _ effects: inout [Effect]
    ) {
        guard tasks[id]?.folder == nil else { return consumersChecked(of: id, number, result) }
        guard let held = tasks[id], held.phase == .running, held.complaint == nil,
            let verdict = tasks[id]?.health?.checkFinished(number, result, at: now)
        else { return }
        noteCheck(result, of: id)
        if result == .passed, number >= held.confirmingCheck ?? .max, var held = tasks[id] {
            held.confirmingCheck = nil
            if held.change == nil { held.files.confirmShown() }
            storeTask(held)
        }
        switch verdict {
        case .unchanged: return
        case .healthy:
            guard !held.isStopping else { return }
            setTaskState(id, .running, "started")
            advanceTask(id, at: now, &effects)
        case .unhealthy(let why):
            watched.removeAll { $0 == id }
            guard !held.isStopping else { return resetDrain(of: id, to: .zero, at: now) }
            tasks[id]?.complaint = why.prefixed("task: unhealthy: ", as: .unhealthy)
            stopProgram(id, at: now, &effects)
        }
    }
}
