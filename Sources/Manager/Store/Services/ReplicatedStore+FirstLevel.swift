import Model
import Wire

// The rules of level 1, where they differ from today's. One manager replays entries that another has in a snapshot, so
// an entry must do today what it did when it was written (S1). `proto/README.md`, "Levels".

extension ApplyContext {
    var isOfFirstLevel: Bool { level == 1 }
}

extension ReplicatedStore {
    /// The first ID of the range from which level 1 gave services their users.
    package static let firstUserBase: UInt32 = 200_000

    /// Whether the cluster was created at level 1, and no later leader has listed its keys or recreated it.
    ///
    /// Level 1 hashed the texts of failures, so such a store has no state hash: all managers begin theirs together.
    var isOfFirstLevel: Bool { statedLevel == 1 && cluster?.keyState == nil && !wasRecreated }

    /// Brings a store that level 1 saved to the state that its entries give today.
    mutating func finishFirstLevelSnapshot() {
        stateHash = 0
        // Only level 1 saved no time.
        guard time == .zero else { return }
        for (id, _) in services { services[id]?.userBase = Self.firstUserBase }
        for (id, _) in tasks { tasks[id]?.userBase = Self.firstUserBase }
        if configuration.voters.isEmpty {
            configuration = Configuration(voters: allNodes.filter { $0.memberState == .voter }.map(\.member))
        }
    }

    /// Takes back the records that level 1 did not keep, and gives new services that level's users.
    mutating func finishFirstLevelEntry() {
        exposures = OrderedMap()
        cluster?.managersRevision = .zero
        for change in changes where change.action != .removed {
            switch change.object {
            case .cluster: cluster?.tokens.sort { $0.role.rawValue < $1.role.rawValue }
            case .node(let id):
                nodes[id]?.moved = false
                nodes[id]?.roleSince = .zero
            case .service(let id): services[id]?.userBase = Self.firstUserBase
            case .config(let id):
                guard var config = configs[id], let data = config.newest?.data else { continue }
                config.versions = [
                    StoredVersion {
                        $0.number = 1
                        $0.created = config.meta?.updated ?? .zero
                        $0.data = data
                    }
                ]
                putSilently(config)
            default: break
            }
        }
    }

    /// The services whose previous specs name `source` while they are updated; level 1 counted those as users even if
    /// no rollback was possible.
    func firstLevelUsers(of source: Source, _ at: ApplyContext) -> [Service] {
        guard at.isOfFirstLevel else { return [] }
        return services.values.filter { service in
            service.updateStatus?.state == .updating
                && (service.previousSpec?.task).references.contains { $0.source == source }
        }
    }
}
