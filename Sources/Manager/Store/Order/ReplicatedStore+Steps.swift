import Model
import Wire

// A *step* is a service or job whose completion another service awaits, such as a migration.

extension ReplicatedStore {
    /// Whether another service's deploys wait for this one to complete, as for a migration.
    package func isAwaited(_ service: Service) -> Bool {
        services.contains { _, other in other.awaitedSteps.contains(service.name) }
    }

    /// Whether a service or job runs once as a step of a deploy, and has yet to complete.
    func isOpenStep(_ service: Service) -> Bool {
        guard service.spec?.runsOnce == true else { return false }
        return service.hold != nil
            || isAwaited(service) && !DeployOrder(self, Observations(), at: .zero).hasCompleted(service)
    }

    /// Runs the steps of a deploy again whose last run has failed, or whose files have changed, or that a changed service
    /// awaits. A step that runs again has changed too, for the steps that it awaits itself.
    ///
    /// - Parameter moving: the secrets and configs that the deploy changes.
    mutating func repeatSteps(
        among named: [ServiceID], moving: Set<Source>, after before: ReplicatedStore, _ at: ApplyContext
    ) throws(Failure) {
        let deployed = named.compactMap { services[$0] }
        let awaited = Set(deployed.flatMap(\.awaitedSteps))
        var changed = deployed.filter { service in
            service.replacesTasks(of: before.services[service.id])
                || (service.spec?.task).follows(moving)
                || awaited.contains(service.name) && hasFailedForGood(service, at: at.time)
        }
        var seen = Set(changed.map(\.id))
        let places = Dictionary(grouping: deployed.indices) { deployed[$0].name }
        while let service = changed.popLast() {
            if awaited.contains(service.name), !service.replacesTasks(of: before.services[service.id]) {
                try runAgain(service, at)
            }
            let steps = service.awaitedSteps.flatMap { places[$0] ?? [] }.sorted().map { deployed[$0] }
            changed += steps.filter { seen.insert($0.id).inserted }
        }
    }

    /// Only a forced update ends a step halfway; the planner lets it finish.
    mutating func stopBegunSteps(of service: ServiceID, _ at: ApplyContext) {
        for var task in tasks(of: service) where task.isBegunStep && task.isActive {
            task.desired = .shutdown
            put(task, at)
        }
    }

    /// Below level 12, only a step that has failed for good runs again, with each deploy that waits for it.
    mutating func repeatFailedJobs(
        awaitedBy named: [ServiceID], after before: ReplicatedStore, _ at: ApplyContext
    ) throws(Failure) {
        let held = named.compactMap { services[$0] }.filter { $0.hold != nil }
        let names = Set(held.flatMap(\.awaitedSteps))
        for job in names.sorted().compactMap(service(named:)) where named.contains(job.id) && job.hold == nil {
            if !job.replacesTasks(of: before.services[job.id]), hasFailedForGood(job, at: at.time) {
                try runAgain(job, at)
            }
        }
    }

    package func hasFailedForGood(_ job: Service, at time: Timestamp) -> Bool {
        DeployOrder(self, Observations(), at: time).hasGivenUp(job)
    }

    mutating func runAgain(_ job: Service, _ at: ApplyContext) throws(Failure) {
        var spec = job.spec
        spec?.task?.forceUpdate &+= 1
        _ = try updateService(UpdateService { ($0.id, $0.spec) = (job.id, spec) }, at)
    }
}

extension Service {
    /// The names of the services whose completion this one awaits.
    package var awaitedSteps: [String] { (spec?.dependencies ?? []).filter(\.awaitsCompletion).map(\.service) }
}
