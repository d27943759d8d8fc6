import Model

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
            services = Set(store.services.map(\.key))
        }
        let finder = ProblemFinder(store, ProblemFinder.Observations(tasks: observed), at: time)
        services = services.filter { store.services.read($0) { !finder.isSettled($0) } ?? false }
        updated = store.index
        return services.sorted()
    }
}
