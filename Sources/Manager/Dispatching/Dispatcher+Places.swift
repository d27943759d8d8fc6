import Model
import Store
import Wire

/// The places of all services, on which the nodes report.
struct PlaceList {
    private var byService: [ServiceID: [String]] = [:]
    private(set) var watched = WatchedPlaces()
    /// The cluster's level when the list was made.
    var level: UInt32

    init(_ store: ReplicatedStore) {
        level = store.level
        _ = update(store.allServiceIDs, store)
    }

    /// - Returns: whether `watched` has changed.
    mutating func update(_ services: some Sequence<ServiceID>, _ store: ReplicatedStore) -> Bool {
        var hasChanged = false
        for id in services {
            let places = store.service(id).map(store.watchedPlaces) ?? []
            guard places != byService[id] ?? [] else { continue }
            byService[id] = places.isEmpty ? nil : places
            hasChanged = true
        }
        guard hasChanged else { return false }
        let all = Set(byService.values.joined()).sorted()
        var room = StoreLimits.watchedPlacesBytes
        let names = all.filter { name in
            guard name.utf8.count < room else { return false }
            room -= name.utf8.count
            return true
        }
        let list = WatchedPlaces { ($0.names, $0.isCut) = (names, names.count < all.count) }
        return exchange(&watched, with: list) != list
    }
}

extension Dispatcher {
    mutating func noticePlaces(among objects: [Change.Object], _ store: ReplicatedStore) {
        // A higher level makes places of mounts that were none.
        let isRaised = exchange(&places.level, with: store.level) != store.level
        let changed = objects.compactMap { if case .service(let id) = $0 { id } else { nil } }
        guard places.update(isRaised ? store.allServiceIDs : changed, store) || isRaised else { return }
        for node in order { markDirty(node) }
    }

    func takePlaces(_ session: inout WorkerSession, _ store: ReplicatedStore) -> [AssignmentPlan.Step] {
        guard store.level >= FeatureLevel.places, session.claims.description?.value.places != nil,
            exchange(&session.places, with: places.watched) != places.watched
        else { return [] }
        return [.ready(AssignmentChange(.watchedPlaces(places.watched)))]
    }
}
