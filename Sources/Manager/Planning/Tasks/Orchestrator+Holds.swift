import Model
import Queries
import SharedRules
import Store
import Wire

// A deploy holds a service back while something that it depends on is not ready. For example, an application's new version
// must wait for its database's migration. Meanwhile the old version is kept running, and is restarted if it crashes.

extension Orchestrator {
    /// Plans a service whose deploy is held back: ends the hold, or keeps the old version running.
    mutating func planHeldService(_ service: Service) -> Bool {
        guard view.deployOrder.reason(toHold: service) != nil else {
            plan.updates.append(
                UpdateProgress {
                    $0.serviceID = service.id
                    $0.specRevision = service.meta?.specRevision ?? .zero
                    $0.endsHold = true
                })
            return true
        }
        // Time alone can end a hold, since a dependency's replica is no longer waited for once it has long been missing.
        plan.wake(at: view.time.adding(milliseconds: PlanLimits.holdMilliseconds))
        guard let running = service.whileHeld else { return true }
        if running.kind == .service, service.kind == .service {
            return UpdateSupervisor(running, view).map { planReplicas(of: running, $0) } ?? true
        }
        if running.spec?.job?.isScheduled == true, service.spec?.job?.isScheduled == true {
            return JobSupervisor(running, view).map { planJob($0) } ?? true
        }
        return planWithoutNewTasks(running)
    }

    /// Plans a service that must start no task. Its present tasks may finish, unless it is scaled to 0.
    mutating func planWithoutNewTasks(_ service: Service) -> Bool {
        let isUnwanted = service.spec?.replicated?.replicas == 0
        return service.spec?.task.map { occupiedPositions(service, $0) { _ in isUnwanted } != nil } ?? true
    }
}

extension PlanView {
    var deployOrder: DeployOrder {
        DeployOrder(store, Observations(tasks: observed, begun: begun), at: time)
    }
}
