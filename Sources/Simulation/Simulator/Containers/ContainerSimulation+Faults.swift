// MARK: - Faults

extension ContainerSimulation {
    package enum Fault: CaseIterable, Sendable {
        // Of one request. A late request is carried out after the daemon has given it up.
        case refusal, lostRequest, lateRequest, lostAnswer, lateAnswer, garbledAnswer
        // Of the host.
        case engineCrash, engineCrashInStart, daemonCrash, crashBetweenEffects, reboot, fullDisk
        // Of one container or network.
        case leftover, wrongMount, pausedByHand, removedByHand, rivalNetwork
        // Of the agent, which does not wait for the start or for the end.
        case earlyStop, earlyCleanUp

        /// The fault strikes at one in this many occasions.
        fileprivate var odds: UInt64 {
            switch self {
            case .rivalNetwork: 3
            case .leftover, .pausedByHand, .earlyStop, .earlyCleanUp: 8
            case .daemonCrash, .fullDisk, .wrongMount, .removedByHand, .engineCrash, .engineCrashInStart: 15
            case .refusal, .lostRequest, .lateRequest, .lostAnswer, .lateAnswer, .garbledAnswer, .reboot: 50
            case .crashBetweenEffects: 300
            }
        }
    }

    /// Decides whether `fault` happens at this occasion.
    func strikes(_ fault: Fault) -> Bool {
        guard faults.contains(fault), below(fault.odds) == 0 else { return false }
        struck[fault, default: 0] += 1
        note("fault: \(fault)")
        return true
    }

    /// Gives an occasion to each fault that no request or effect sets off.
    func injectFaults() {
        if engine.isUp, !engine.containers.isEmpty {
            let container = pick(engine.containers)
            if container.program == .alive, strikes(.pausedByHand) { container.isPaused = true }
            if container.program != .unstarted, strikes(.removedByHand) { engine.removeByHand(container) }
        }
        if engine.isUp, strikes(.engineCrash) { crashEngine(endingPrograms: below(4) == 0) }
        if strikes(.daemonCrash) { restartDaemon() }
        if strikes(.reboot) {
            boot = "at-\(milliseconds)"
            restartDaemon()
            crashEngine(endingPrograms: true)
        }
    }

    /// Some outages last longer than the core's timeout.
    func crashEngine(endingPrograms: Bool) {
        if endingPrograms { for container in engine.containers { container.destroyProgram() } }
        guard engine.isUp else { return }
        engine.isUp = false
        after(pick([100, 1000, 3000, 25_000])) { [self] in
            note("the engine is back")
            engine.isUp = true
        }
    }
}
