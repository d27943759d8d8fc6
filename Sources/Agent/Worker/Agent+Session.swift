import Bytes
import Model
import Wire

// MARK: - The session and its lease

extension Agent {
    mutating func managerConnected(at now: Moment, _ effects: inout [Effect]) {
        if session == .dialling { sendRegistration(at: now, &effects) }
    }

    private mutating func sendRegistration(at now: Moment, _ effects: inout [Effect]) {
        session = .registering
        owesDescription = false
        proofRetry = nil
        nextHeartbeat = nil
        asked = now
        answerDue = now + Self.answerTimeout
        registration += 1
        var register = Register()
        register.number = registration
        register.previous = lastSession
        register.description = description
        register.sealKey = sealKey
        register.demands = grants.demands
        register.guarded = guardedFiles
        grants.owesDemands = false
        grants.refusals = [:]
        // Statuses that do not fit, and later changes, are reported in the new session.
        // Live tasks go first: the dispatcher takes an unreported task for new, and may leave it out of the assignment.
        dirty = liveTasks + order.filter { tasks[$0]?.isLive == false }
        dirtyHeld = order.flatMap { tasks[$0]?.files.lines ?? [] }
        (register.tasks, register.held) = takeUnreported()
        effects.append(.register(register))
    }

    mutating func registrationAnswered(_ answer: Registered, at now: Moment, _ effects: inout [Effect]) {
        guard session == .registering, answer.session != .none else { return hangUpOnViolation(at: now, &effects) }
        lastSession = answer.session
        // A manager's link outlives a hang-up. The lease in a late answer began long before `asked` (D2).
        guard answer.number == registration || answer.number == 0 else { return }
        session = .active(answer.session)
        dialBackoff.reset()
        // A new session begins with a complete assignment; the last session's numbers no longer apply.
        applied = 0
        acknowledging = 0
        parts = []
        opening = []
        proofs = []
        withdrawn = []
        reporting = 0
        holdBackTasks(after: answer)
        extendLease(milliseconds: answer.leaseMilliseconds)
        updateManagers(answer.managers, &effects)
    }

    mutating func heartbeatAnswered(_ answer: HeartbeatAnswer, at now: Moment, _ effects: inout [Effect]) {
        guard session == .active(answer.session) else { return hangUpOnViolation(at: now, &effects) }
        extendLease(milliseconds: answer.leaseMilliseconds)
        updateManagers(answer.managers, &effects)
        reviewHeldBackTasks(after: answer)
        // Tasks that waited for the lease can start now.
        for id in order where tasks[id]?.phase == .ready { advanceTask(id, at: now, &effects) }
    }

    mutating func unregistered(_ answer: Unregistered, at now: Moment, _ effects: inout [Effect]) {
        guard session == .active(answer.session) else { return }
        effects.append(.hangUp)
        connectionLost(at: now, &effects)
    }

    mutating func redirected(_ redirect: Redirect, at now: Moment, _ effects: inout [Effect]) {
        leader = redirect.leader
        updateManagers(redirect.managers, &effects)
        effects.append(.hangUp)
        let backoff = dialBackoff
        connectionLost(at: now, &effects)
        // A leader that is known is dialled at once. No pause was made, so the next one is no longer.
        if leader != nil {
            redial = now
            dialBackoff = backoff
        }
    }

    /// The peer broke the protocol. That is input, not a bug: end the connection.
    mutating func hangUpOnViolation(at now: Moment, _ effects: inout [Effect]) {
        effects.append(.hangUp)
        connectionLost(at: now, &effects)
    }

    mutating func connectionLost(at now: Moment, _ effects: inout [Effect]) {
        session = .idle
        nextHeartbeat = nil
        answerDue = nil
        parts = []
        let half = dialBackoff.takePause() / 2
        redial = now + .milliseconds(half + UInt64.random(in: 0...half, using: &generator))
    }

    mutating func descriptionChanged(_ description: NodeDescription) {
        guard description != self.description, !isShuttingDown else { return }
        self.description = description
        owesDescription = true
    }

    /// Registers again, since only `Register` carries a description. The new session keeps the link and its streams.
    ///
    /// An outstanding answer is awaited first, since the lease runs from the one request that is under way (D2).
    mutating func sendDescription(at now: Moment, _ effects: inout [Effect]) {
        if owesDescription, isActive, answerDue == nil { sendRegistration(at: now, &effects) }
    }

    mutating func dialNext(at now: Moment, _ effects: inout [Effect]) {
        redial = nil
        let target: ManagerAddress
        if let leader {
            target = leader
            self.leader = nil  // Tried once; if it does not answer, the other managers are asked.
            putLast(target.nodeID)
        } else if !managers.isEmpty {
            target = managers[candidate % managers.count]
            candidate = (candidate + 1) % managers.count
        } else {
            redial = now + .milliseconds(Self.longestPause)
            return
        }
        session = .dialling
        dialled = target.nodeID
        effects.append(.dial(target))
    }

    /// Makes the other managers come first in the next search: one that has fallen silent would take much of a lease.
    private mutating func putLast(_ manager: NodeID) {
        if let index = managers.firstIndex(where: { $0.nodeID == manager }) { candidate = index + 1 }
    }

    mutating func handleDeadlines(at now: Moment, _ effects: inout [Effect]) {
        if let redial, redial <= now { dialNext(at: now, &effects) }
        if let answerDue, answerDue <= now, session != .idle {
            effects.append(.hangUp)
            connectionLost(at: now, &effects)
        }
        if let nextHeartbeat, nextHeartbeat <= now, case .active(let id) = session {
            let heartbeat = Heartbeat {
                $0.session = id
                $0.applied = applied
            }
            asked = now
            self.nextHeartbeat = nil
            answerDue = now + Self.answerTimeout
            effects.append(.heartbeat(heartbeat))
        }
        beginHealthChecks(at: now, &effects)
        stopLeavingTasks(at: now, &effects)
        retryProofs(at: now)
        if let lapse, lapse <= now {
            self.lapse = nil
            for id in order where tasks[id]?.task.spec?.onPartition == .stop { endTask(id, at: now, &effects) }
        }
    }

    private mutating func extendLease(milliseconds: UInt64) {
        lease = .milliseconds(milliseconds)
        answerDue = nil
        // The lease runs from the request, not from the grant, or the two ends could disagree about it.
        lapse = asked + max(.zero, lease - Self.leaseMargin)
        // Each heartbeat is early by a random amount, so that agents that registered together drift apart.
        let third = lease / 3
        let jitter = UInt64.random(in: 0...third.milliseconds / 10, using: &generator)
        nextHeartbeat = asked + (third - .milliseconds(jitter))
    }

    private mutating func updateManagers(_ fresh: [ManagerAddress], _ effects: inout [Effect]) {
        guard !fresh.isEmpty, fresh != managers else { return }
        managers = fresh
        candidate = 0
        putLast(dialled)
        effects.append(.remember(fresh))
    }

    func nextWake() -> [Effect] {
        let checks = watched.compactMap { tasks[$0]?.health?.due }
        let deadlines = [redial, answerDue, nextHeartbeat, lapse, leaving.first?.stop, shutdown.deadline, proofRetry]
        return (deadlines.compactMap(\.self) + checks).min().map { [.wakeAt($0)] } ?? []
    }
}
