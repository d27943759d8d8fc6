import Model

/// The properties of one request: a row of the table in `Operation+Rows.swift`.
struct RequestRow {
    enum Effect: Equatable {
        /// Can be repeated at no risk.
        case reads
        /// Reads pages of objects, from any manager if the request is `stale`. Named objects keep the names' order.
        case lists(byName: Bool)
        case changes

        static func lists(_ list: ListObjects) -> Effect { .lists(byName: !list.references.isEmpty) }
    }

    let route: Request.Route
    let effect: Effect
    let permission: Permission
    let level: UInt32

    /// - Parameter level: `nil` if the previous release can carry the request out.
    init(
        _ route: Request.Route, _ effect: Effect, _ action: Permission.Action, _ object: Permission.Object,
        level: UInt32? = nil
    ) {
        self.route = route
        self.effect = effect
        permission = Permission(action, object)
        self.level = level ?? FeatureLevel.previous
    }
}

extension Request {
    /// Where a request is answered.
    package enum Route: Sendable {
        /// By the daemon that was asked: it concerns this process.
        case here
        /// By any manager, once it has applied everything that was committed when the request arrived.
        case anyManager
        /// By the leader: the request changes something, or needs the leader's observations.
        case leader
    }

    /// An operation of a later version could do anything, so it needs an administrator's permission.
    private var row: RequestRow { operation?.row ?? RequestRow(.here, .reads, .update, .cluster) }

    package var route: Route { if stale, case .lists = row.effect { .anyManager } else { row.route } }

    package var permission: Permission { isDiscovery ? Permission(.discover, row.permission.object) : row.permission }

    /// Whether a task asks for something that it may discover. Lists are whole: a filter could test hidden fields.
    package var isDiscovery: Bool {
        guard task != .none else { return false }
        switch operation {
        case .getStatus, .watchEvents: return true
        case .listNodes(let list), .listServices(let list), .listNetworks(let list), .listSecrets(let list),
            .listConfigs(let list):
            return list == ListObjects()
        case .listTasks(let list): return list == ListTasks()
        default: return false
        }
    }

    /// Whether the request changes something: a client that gets no answer to it does not know the current state.
    package var isChange: Bool { row.effect == .changes }

    /// Whether the request acts on the daemon that receives it, so that no other daemon may get it, and none twice.
    package var actsOnDaemon: Bool { permission.object == .daemon }
}

extension Operation {
    var namesObjects: Bool { row.effect == .lists(byName: true) }

    /// The lowest level at which a cluster carries out all that the operation asks for. The previous release would
    /// ignore the fields that it does not know, and report a success.
    package var level: UInt32 { row.level }

    /// A level below the previous release's counts as that one: either it is not known yet, or `OldClusterCheck` refuses it.
    ///
    /// - Throws: `unimplemented` if a cluster at the level `actual` can't carry the operation out.
    package func checkLevel(_ actual: UInt32) throws(Failure) {
        guard level > max(actual, FeatureLevel.previous) else { return }
        throw Failure(
            .unimplemented, "this cluster can't do that yet",
            why: "it works at a lower feature level until every manager offers level \(level)",
            try: "conclave status shows each manager's version and level")
    }
}
