import Meanings
import Model
import Queries
import SharedRules
import Store

/// The services that may have a problem, so that a leader's status need not examine all the others again.
package struct SuspectServices: Sendable {
    /// The store's index at the last update; `nil`: every service is a suspect.
    private var updated: Index?
    private var services: Set<ServiceID> = []

    package init() {}

    /// Call this when a running task of the service gets another status, or loses it.
    package mutating func suspect(_ service: ServiceID) {
        guard updated != nil else { return }
        services.insert(service)
        // Nobody may ever ask for a status again.
        if services.count > StoreLimits.watchedChanges { self = SuspectServices() }
    }

    /// Adds the services that have changed, and drops those that are settled.
    ///
    /// - Returns: the suspects, in order.
    package mutating func update(_ store: ReplicatedStore, observed: [TaskID: TaskStatus], at time: Timestamp)
        -> [ServiceID]
    {
        if let changes = updated.flatMap(store.changes(after:)) {
            for change in changes {
                if case .service(let id) = change.object { services.insert(id) }
                if case .task = change.object { services.insert(change.service) }
            }
        } else {
            services = Set(store.allServiceIDs)
        }
        let observed = Observations(tasks: observed)
        services = services.filter { id in
            store.service(id).map { $0.mayHaveOtherProblem || !store.hasAllReplicas($0, observed, at: time) } == true
                || store.sharedTasks(of: id).contains { $0.value.isAlive && !$0.value.isActive }
        }
        updated = store.index
        return services.sorted()
    }
}

extension Service {
    /// Whether the service can have a problem although all its replicas run. Those of jobs, grants, global services and
    /// volumes also depend on the nodes.
    fileprivate var mayHaveOtherProblem: Bool {
        kind != .service || spec?.global != nil || hold != nil || hasMounts || !keptVolumes.isEmpty
            || updateStatus?.isPaused == true || [.updating, .rollbackStarted].contains(updateStatus?.state)
            || spec?.runsOnce == true
    }
}
