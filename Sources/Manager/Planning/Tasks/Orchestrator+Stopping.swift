import Model
import Store
import Wire

// When a user stops a stack, an application must still reach its database while it shuts down. So the services stop in the
// reverse order of their dependencies.

extension Orchestrator {
    /// Plans a service of a stopped stack: stops its tasks once the services that depend on it have ended. A migration
    /// that has begun runs to its end. `false`: the batch is full.
    mutating func planStoppedService(_ service: Service) -> Bool {
        guard let spec = service.spec?.task else { return true }
        let hasPlacedTask = view.store.sharedTasks(of: service.id).contains { $0.value.isPlaced }
        let isNeeded = hasPlacedTask && hasLiveDependent(service)
        // The end of another service's task causes no plan for this service, so look again soon.
        if isNeeded { plan.wake(at: view.time.adding(milliseconds: PlanLimits.stopOrderMilliseconds)) }
        let isUnwanted = service.spec?.replicated?.replicas == 0
        let positions = occupiedPositions(service, spec) { task in
            let mayStopNow = !isNeeded && !task.isBegunMigration
            return task.nodeID == .none || isUnwanted || mayStopNow
        }
        return positions != nil && endHandovers(of: service)
    }

    /// Whether a stopped service that depends on this one, directly or not, still has a task. The services of a cycle,
    /// which no stack file has, don't wait for each other.
    private func hasLiveDependent(_ service: Service) -> Bool {
        var dependencies: [String: [String]] = [:]
        var dependents: [String: [String]] = [:]
        for other in view.store.services(in: service.stack) where other.isStopped {
            for dependency in other.spec?.dependencies ?? [] {
                dependencies[other.name, default: []].append(dependency.service)
                dependents[dependency.service, default: []].append(other.name)
            }
        }
        let awaited = Self.names(reachedFrom: service.name, by: dependents)
            .subtracting(Self.names(reachedFrom: service.name, by: dependencies))
        return awaited.compactMap(view.store.service(named:)).contains { other in
            view.store.sharedTasks(of: other.id).contains { $0.value.isAlive }
        }
    }

    private static func names(reachedFrom start: String, by edges: [String: [String]]) -> Set<String> {
        var reached: Set<String> = []
        var ahead = edges[start] ?? []
        while let name = ahead.popLast() {
            if reached.insert(name).inserted { ahead += edges[name] ?? [] }
        }
        return reached
    }
}
