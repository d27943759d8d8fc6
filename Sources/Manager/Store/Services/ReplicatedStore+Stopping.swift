import Model
import Wire

// A stopped service keeps its spec, and its ended tasks keep their slots, nodes and logs. So it has the same volumes and homes
// when it starts again, which scaling to 0 would not promise.

extension ReplicatedStore {
    /// All or nothing, like a deploy.
    mutating func steerStack(_ command: SteerStack, _ at: ApplyContext) throws(Failure) -> Outcome {
        guard !command.stack.isEmpty else { throw Failure(.invalid, "a stack must have a name") }
        // A command of `service run` belongs to the user who waits for it.
        let own = services(in: command.stack).filter { $0.kind != .grant && $0.spec?.job?.isOneOff != true }
        guard !own.isEmpty else {
            throw Failure(.notFound, "nothing found in stack: \(command.stack.quoted)", try: "conclave stack ls")
        }
        var draft = self
        switch command.action {
        case .stop: for service in own where !service.isStopped { draft.stopService(service, at) }
        case .start: draft.startServices(of: command.stack, at)
        case .restart:
            for service in restartedServices(among: own, at) { try draft.restartService(service, at) }
            draft.startServices(of: command.stack, at)
        default: throw Failure(.invalid, "a stack can be stopped, started or restarted")
        }
        self = draft
        return Outcome { $0.revision = at.index }
    }

    // MARK: - Stopping

    /// The planner ends the tasks, in the reverse order of their dependencies.
    private mutating func stopService(_ running: Service, _ at: ApplyContext) {
        var service = running
        service.isStopped = true
        // A restart that was still waiting for its turn must not bring the old tasks back first.
        if service.hold?.isOfStart == true { service.hold?.spec = nil }
        if service.spec?.job?.isScheduled == true, service.openRun != nil { service.jobStatus?.ended = at.time }
        put(service, at)
    }

    // MARK: - Starting

    mutating func startServices(of stack: String, _ at: ApplyContext) {
        for service in services(in: stack) where service.isStopped { startService(service, at) }
    }

    private mutating func startService(_ stopped: Service, _ at: ApplyContext) {
        var service = stopped
        let earlier = tasks(of: service.id)
        service.isStopped = false
        if service.hold == nil, service.spec?.dependencies.isEmpty == false, !earlier.contains(where: \.isPlaced) {
            service.hold = Hold(keeping: stopped, at)
            service.hold?.isOfStart = true
        }
        service.hold?.since = at.time
        // The runs that came due meanwhile were not wanted, so none of them is made up for.
        if service.spec?.job?.isScheduled == true { service.jobStatus?.scheduled = at.time }
        put(service, at)
        for var task in earlier where !task.isActive && !task.precedesStart && !task.isFailedRun {
            task.precedesStart = true
            put(task, at)
        }
        for id in (boundServices[service.name.folded] ?? []).sorted() { resumePrograms(of: id, at) }
    }

    /// The time for which a secret's server was stopped counts neither as an outage nor as a delay of its rotation.
    private mutating func resumePrograms(of id: SecretID, _ at: ApplyContext) {
        guard var secret = secrets[id] else { return }
        secret.rotation?.serverStarted = at.time
        if secret.lastCheck?.outcome == .away { secret.lastCheck?.since = at.time }
        putSilently(secret)
    }

    // MARK: - Restarting

    /// Jobs, migrations and programs that have done their work don't run again.
    private func restartedServices(among own: [Service], _ at: ApplyContext) -> [Service] {
        let steps = Set(own.flatMap(\.awaitedSteps))
        let order = DeployOrder(self, Observations(), at: at.time)
        return own.filter { service in
            guard service.kind == .service, !service.isStopped, !service.isWithdrawn else { return false }
            return service.spec?.runsOnce != true || !steps.contains(service.name) && !order.hasCompleted(service)
        }
    }

    /// A forced update, which waits for the restarts of the service's dependencies.
    private mutating func restartService(_ old: Service, _ at: ApplyContext) throws(Failure) {
        try runAgain(old, at)
        guard var service = services[old.id], service.hold == nil, service.spec?.dependencies.isEmpty == false else {
            return
        }
        service.hold = Hold(keeping: old, at)
        service.hold?.isOfStart = true
        try checkFootprint(of: service, at)
        put(service, at)
    }

    // MARK: - Drivers

    /// Whether a service that the secret's driver or hooks connect to is stopped.
    package func hasStoppedServer(_ secret: Secret) -> Bool {
        guard !boundServices.isEmpty else { return false }
        let head = head(of: secret)
        return head.boundServices(in: head.programOptions).contains { service(boundAs: $0)?.isStopped == true }
    }
}

extension StoredTask {
    /// Whether the task is a job's or a migration's, and has failed. A start does not repeat it: a deploy does.
    fileprivate var isFailedRun: Bool {
        (kind == .job || isStep) && (state == .failed || state == .rejected || isLostWithHost)
    }
}
