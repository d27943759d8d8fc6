import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

/// The places of all services, on which the nodes report, and the unnamed volumes that they mount by name.
struct PlaceList {
    private struct OfService: Equatable {
        var places: [String] = []
        var shared: [String] = []
        var named: [String] = []
    }

    private var byService: [ServiceID: OfService] = [:]
    private(set) var watched = WatchedPlaces { $0.listsNamedVolumes = true }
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
            let own = store.service(id).map {
                OfService(
                    places: store.dataPlaces.watchedPlaces(of: $0), shared: store.sharedWatchedPlaces(of: $0),
                    named: $0.namedVolumes)
            }
            guard own ?? OfService() != byService[id] ?? OfService() else { continue }
            byService[id] = own == OfService() ? nil : own
            hasChanged = true
        }
        guard hasChanged else { return false }
        let list = makeList()
        return exchange(&watched, with: list) != list
    }

    private func makeList() -> WatchedPlaces {
        var list = WatchedPlaces()
        let places = Set(byService.values.flatMap(\.places))
        var room = StoreLimits.watchedPlacesBytes
        list.names = Self.take(places, into: &room)
        list.isCut = list.names.count < places.count
        room = min(room, StoreLimits.sharedPlacesBytes)
        list.names += Self.take(Set(byService.values.flatMap(\.shared)).subtracting(places), into: &room)
        list.names.sort()
        let named = Set(byService.values.flatMap(\.named)).sorted()
        list.namedVolumes = Array(named.prefix(StoreLimits.namedVolumes))
        list.listsNamedVolumes = list.namedVolumes.count == named.count
        return list
    }

    private static func take(_ names: Set<String>, into room: inout Int) -> [String] {
        names.sorted().filter { name in
            guard name.utf8.count < room else { return false }
            room -= name.utf8.count
            return true
        }
    }
}

extension Dispatcher {
    mutating func noticePlaces(among objects: [Change.Object], _ store: ReplicatedStore) {
        for case .node(let id) in objects {
            guard let asked = store.sharedNode(id)?.value.askedAt, asked != .zero else { continue }
            if asked != sessions[id]?.places?.asked { markDirty(id) }
        }
        // A higher level may bring new rules for the data of services that have not changed.
        let isRaised = exchange(&places.level, with: store.level) != store.level
        let changed = objects.compactMap { if case .service(let id) = $0 { id } else { nil } }
        guard places.update(isRaised ? store.allServiceIDs : changed, store) || isRaised else { return }
        for node in order { markDirty(node) }
    }

    func takePlaces(_ session: inout WorkerSession, of node: NodeID, _ store: ReplicatedStore) -> [AssignmentPlan.Item]
    {
        var list = places.watched
        // A question that has been answered is no reason to send the list again.
        list.asked = max(store.sharedNode(node)?.value.askedAt ?? .zero, session.places?.asked ?? .zero)
        guard exchange(&session.places, with: list) != list else { return [] }
        return [.ready(AssignmentChange(.watchedPlaces(list)))]
    }
}
