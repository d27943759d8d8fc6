import Meanings
import Model
import SharedRules
import Store

// A deploy *holds back* a service until its dependencies are healthy or have completed, and until drivers have given
// its secrets their values. This file finds what a held service still waits for, following dependencies that are held
// themselves. The planner ends the hold when there is no reason left. A reason that has failed is reported before one
// that only takes time.

extension DeployOrder {
    /// After this many failures in a row, a program that is restarted without limit counts as failed.
    private static let failures: UInt32 = 3
    /// Stack files have no cycles, but other clients may send them, and each level of recursion uses stack space.
    private static let longestChain = 64

    /// The services on the way to the one that is being examined, and the reasons that are known.
    private struct Walk {
        var path: [ServiceID] = []
        var known: [ServiceID: HoldReason?] = [:]
    }

    /// Why the service's deploy must still wait; `nil`: it may go on.
    package func reason(toHold service: Service) -> HoldReason? {
        var walk = Walk()
        return reason(toHold: service, &walk)
    }

    private func reason(toHold service: Service, _ walk: inout Walk) -> HoldReason? {
        guard service.hold != nil, holdsAnything(service) else { return nil }
        if let known = walk.known[service.id] { return known }
        guard !walk.path.contains(service.id), walk.path.count < Self.longestChain else {
            return HoldReason("\(service.name) waits for itself, through other services", service.name, hasFailed: true)
        }
        walk.path.append(service.id)
        let heads = (service.spec?.task).secretIDs.compactMap { store.secrets[$0] }.filter(\.isObtained)
        let reasons =
            reasons(toAwaitDependenciesOf: service, &walk)
            + heads.compactMap { reason(toAwait: $0, for: service, &walk) }
        walk.path.removeLast()
        let found = reasons.first(where: \.hasFailed) ?? reasons.first
        walk.known[service.id] = .some(found)
        return found
    }

    /// Whether the hold keeps anything from the service. It doesn't if the spec is the one that runs, as after a
    /// rollback, and no new file is on its way.
    private func holdsAnything(_ service: Service) -> Bool {
        service.replacesTasks(of: service.whileHeld)
            || (service.hold?.sources ?? []).compactMap { store.versioned($0.source) }.contains { object in
                store.activeRollout(of: object)?.state.isForward == true
                    || (object as? Secret).map { store.head(of: $0).rotation?.owed ?? .zero != .zero } == true
            }
    }

    // MARK: - Services

    /// A deploy waits for every dependency. The start of a stopped stack only keeps the order, and passes over a
    /// dependency that has failed, is missing or has no replicas: the service has run beside that before, or would
    /// after a reboot, and an operator could not mend that.
    private func reasons(toAwaitDependenciesOf service: Service, _ walk: inout Walk) -> [HoldReason] {
        guard service.hold?.isOfStart == true else {
            return (service.spec?.dependencies ?? []).compactMap { reason(toAwait: $0, &walk) }
        }
        let reasons = dependencies(atStartOf: service).compactMap { reason(toAwait: $0, &walk) }
        // A cycle is reported back to the service with which it began, so that this one goes first.
        let callers = walk.path.dropLast().compactMap { store.services[$0]?.name }
        return reasons.filter { !$0.hasFailed || callers.contains($0.service) }
    }

    /// The dependencies that a start waits for. A completed migration does not run again, so its own dependencies count
    /// instead.
    private func dependencies(atStartOf service: Service) -> [Dependency] {
        var ahead = service.spec?.dependencies ?? []
        var seen: Set = [service.id]
        var found: [Dependency] = []
        while let dependency = ahead.popLast() {
            guard let other = store.service(named: dependency.service), seen.insert(other.id).inserted else { continue }
            var hasRunOnce: Bool { other.spec?.runsOnce == true && hasCompleted(other) }
            let isDone = other.isWithdrawn || hasRunOnce
            if isDone { ahead += other.spec?.dependencies ?? [] } else { found.append(dependency) }
        }
        return found.reversed()
    }

    private func reason(toAwait dependency: Dependency, _ walk: inout Walk) -> HoldReason? {
        guard let other = store.service(named: dependency.service) else {
            return HoldReason("service \(dependency.service) does not exist", "", hasFailed: true)
        }
        guard !other.isStopped else {
            return HoldReason("service \(other.name) is stopped", other.name, hasFailed: true)
        }
        let waiting = HoldReason(
            "\(other.name) \(dependency.awaitsCompletion ? "has not completed" : "is not healthy") yet", other.name)
        guard other.hold == nil else {
            return reason(toHold: other, &walk).flatMap { $0.hasFailed ? $0 : nil } ?? waiting
        }
        if let silence = silentRun(of: other) { return silence }
        let positions = currentPositions(of: other)
        if let failure = failedUpdate(of: other) ?? failure(of: other, positions, mustEnd: dependency.awaitsCompletion)
        {
            return HoldReason(failure, other.name, hasFailed: true)
        }
        if dependency.awaitsCompletion { return hasCompleted(other) ? nil : earlierRun(of: other) ?? waiting }
        guard wantedReplicas(of: other) != 0 else {
            return HoldReason("service \(other.name) has no replicas", other.name, hasFailed: true)
        }
        // A replica that has long been missing does not stop the deploys of others.
        let isSettled = positions.allSatisfy { $0.serves || $0.lacksTask || $0.active == nil } && !isUpdating(other)
        return isSettled && positions.contains(where: \.serves) ? nil : waiting
    }

    // The optimiser of Swift 6.3 crashes on the function above if these are part of it.

    @inline(never)
    private func earlierRun(of migration: Service) -> HoldReason? {
        guard
            store.tasks(of: migration.id).contains(where: {
                $0.isBegunMigration && $0.isActive && !isCurrent($0, of: migration)
            })
        else { return nil }
        return HoldReason(
            "an earlier run of \(migration.name) has not ended yet; to stop it: conclave service update --force \(migration.name)",
            migration.name)
    }

    /// A migration that waits for a silent node has not failed.
    @inline(never)
    private func silentRun(of migration: Service) -> HoldReason? {
        let waiting = store.tasks(of: migration.id).filter { $0.isActive && $0.nodeID == .none }
        return waiting.compactMap(\.status?.fault).first { $0.reason == .nodeSilent }.map {
            HoldReason($0.prefixed("\(migration.name) waits: "), migration.name)
        }
    }

    @inline(never)
    private func isUpdating(_ service: Service) -> Bool {
        if service.updateStatus?.state == .updating { return true }
        return store.tasks(of: service.id).contains { $0.isActive && !isCurrent($0, of: service) }
    }

    /// An update that has paused, or that this deploy began and that was rolled back automatically.
    @inline(never)
    private func failedUpdate(of service: Service) -> Fault? {
        guard let status = service.updateStatus else { return nil }
        let hasGoneBack = [.rollbackStarted, .rollbackCompleted].contains(status.state) && service.previousSpec == nil
        guard status.isPaused || hasGoneBack else { return nil }
        return Fault(text: "the update of \(service.name) \(status.isPaused ? "is paused" : "was rolled back")")
    }

    /// Why a dependency counts as failed; `nil`: it doesn't. Unless it must run to its end, one serving task is enough.
    private func failure(of service: Service, _ positions: [PositionHistory], mustEnd: Bool) -> Fault? {
        guard mustEnd || !positions.contains(where: \.serves) else { return nil }
        let failed = positions.first { position in
            guard position.last.state != .complete else { return false }
            if position.isGivenUp || position.last.failures >= Self.failures { return true }
            return position.lacksTask && position.fault != nil
        }
        return failed.map { ($0.fault ?? Fault()).prefixed("\(service.name) has failed: ") }
    }

    // MARK: - Values

    /// Why the service must wait for a secret that a driver supplies; `nil`: its value is there.
    private func reason(toAwait secret: Secret, for service: Service, _ walk: inout Walk) -> HoldReason? {
        let head = store.head(of: secret)
        let isServer = store.rotationState.isServed(secret.source, by: service.name)
        if isServer {
            // The server starts with the first value before that is prepared, or each would wait for the other.
            guard secret.versions.isEmpty else { return nil }
        } else {
            let isDeployed = service.hold?.sources[secret.source] != nil
            let isComing =
                head.rotation?.asked ?? .zero != .zero || head.rotation?.fault != nil
                || store.activeRollout(of: head)?.state == .preparing
            let awaitsNewValue = isDeployed && isComing
            guard !store.rotationState.hasValidValue(secret) || awaitsNewValue else { return nil }
        }
        if let fault = head.rotation?.fault, head.rotation?.asked == .zero,
            store.activeRollout(of: head)?.state != .preparing
        {
            return HoldReason(fault.prefixed("secret \(head.name) got no value: "), "", hasFailed: true)
        }
        // The first value needs no server, so a primary and its replica don't wait for each other.
        let servers = isServer ? [] : head.boundServices(in: head.programOptions).compactMap(store.service(boundAs:))
        for server in servers where server.id != service.id {
            if let reason = reason(toHold: server, &walk), reason.hasFailed { return reason }
        }
        return HoldReason("secret \(head.name) has no value yet", "")
    }
}

extension HoldReason {
    fileprivate init(_ fault: Fault, _ service: String, hasFailed: Bool = false) {
        self.init()
        self.fault = fault
        self.service = service
        self.hasFailed = hasFailed
    }
}
