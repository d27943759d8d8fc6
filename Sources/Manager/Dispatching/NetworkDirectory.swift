import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

/// All rows of the nodes' views of the networks, kept up to date row by row.
///
/// A row follows from the store and from the agents' reports, so a new leader derives the same directory.
struct NetworkDirectory {
    typealias RowChange = (key: NetworkRow.Key, old: NetworkRow?, new: NetworkRow?)

    private(set) var rows: [NetworkRow.Key: NetworkRow] = [:]
    /// The number of services with a port that every node answers.
    private(set) var publishers = 0
    /// The services that drivers connect to, and the store's names from which they were found.
    private(set) var reached: Set<ServiceID> = []
    private(set) var bindings: [String: Set<SecretID>] = [:]
    /// The rows that must be derived again.
    private var stale: Set<NetworkRow.Key> = []
    /// Whether the nodes have rows. A cluster without networks spends nothing on them.
    private var listsPeers = false
    private var nodePool: Subnet
    /// The services with names that may be private, and the store's `sharingState` by which that was decided.
    private var withDeployersNames: Set<ServiceID> = []
    private(set) var sharingState: [Int]
    private var holds = HoldTable()

    init(_ store: ReplicatedStore) {
        nodePool = store.nodePool
        sharingState = store.sharingState
        bindings = store.boundServices
        reached = store.rotationQueries.reachedServices
        guard !store.networks.isEmpty else { return }
        stale.formUnion(store.networks.map { .network($0.key) })
        stale.formUnion(store.services.map { .service($0.key) })
        for (_, task) in store.tasks { noticeTask(task) }
    }

    mutating func noticeTask(_ task: StoredTask) {
        if !task.networks.isEmpty || task.handover != nil { stale.insert(.task(task.id)) }
    }

    mutating func noticeChanges(_ objects: [Change.Object], _ store: ReplicatedStore) {
        if !bindings.isEmpty || !store.boundServices.isEmpty {
            bindings = store.boundServices
            reached = store.rotationQueries.reachedServices
        }
        let isPoolNew = exchange(&nodePool, with: store.nodePool) != nodePool
        if exchange(&sharingState, with: store.sharingState) != sharingState {
            for id in withDeployersNames {
                stale.insert(.service(id))
                for task in store.tasks(of: id) { noticeTask(task) }
            }
        }
        guard listsPeers || !store.networks.isEmpty else { return }
        if isPoolNew { stale.formUnion(store.nodes.map { .peer($0.key) }) }
        for object in objects {
            switch object {
            case .network(let id): stale.insert(.network(id))
            case .service(let id): stale.insert(.service(id))
            case .task(let id): stale.insert(.task(id))
            case .node(let id):
                stale.insert(.peer(id))
                for task in store.tasks(on: id) { noticeTask(task) }
            default: break
            }
        }
    }

    /// Derives the stale rows again, and returns those that have changed, in order.
    ///
    /// - Parameter state: whether a task takes traffic; `nil`: it has no row.
    mutating func refreshRows(
        _ store: ReplicatedStore, state: (StoredTask) -> EndpointState?
    ) -> [RowChange] {
        guard !stale.isEmpty else { return [] }
        if !listsPeers { stale.formUnion(store.nodes.map { .peer($0.key) }) }
        listsPeers = true
        refreshHolds(store, state)
        return exchange(&stale, with: []).sorted().compactMap { key in
            let old = rows[key]
            let new = row(key, store, state)
            if case .service(let id) = key {
                let hasNames = store.service(id)?.deployersNames.isEmpty == false
                if hasNames { withDeployersNames.insert(id) } else { withDeployersNames.remove(id) }
            }
            guard old != new else { return nil }
            rows[key] = new
            publishers +=
                (new?.service?.ports.isEmpty == false ? 1 : 0) - (old?.service?.ports.isEmpty == false ? 1 : 0)
            return (key, old, new)
        }
    }

    /// A hold must reach the nodes together with the row that takes its task out, and end with the one that brings the next.
    private mutating func refreshHolds(_ store: ReplicatedStore, _ state: (StoredTask) -> EndpointState?) {
        for case .task(let id) in stale where holds.lists(id) || store.sharedTask(id)?.value.handover != nil {
            let waiting = store.task(id).flatMap { state($0) == .ready ? nil : $0 }
            if let service = holds.update(id, waiting) { stale.insert(.service(service)) }
        }
    }

    // MARK: - Rows

    private func row(
        _ key: NetworkRow.Key, _ store: ReplicatedStore, _ state: (StoredTask) -> EndpointState?
    ) -> NetworkRow? {
        var row = NetworkRow()
        switch key {
        case .peer(let id): row.peer = store.node(id).flatMap(store.networkPeer)
        case .network(let id): row.network = store.networks[id].flatMap { $0.isLocal ? nil : $0.forNodes }
        case .service(let id):
            guard let service = store.service(id) else { return nil }
            row.service = Self.endpoint(of: service, store)
            row.service?.hold = hold(of: service)
        case .task(let id):
            guard let task = store.task(id), !task.addresses.isEmpty, let state = state(task) else { return nil }
            row.task = Self.endpoint(of: task, state, store)
        }
        return row.key == nil ? nil : row
    }

    private func hold(of service: Service) -> ConnectionHold? {
        guard let until = holds.end(of: service.id) else { return nil }
        var hold = ConnectionHold()
        hold.until = until
        hold.hasHealthCheck = service.spec?.task?.program?.health?.isOn == true
        return hold
    }

    private static func endpoint(of service: Service, _ store: ReplicatedStore) -> ServiceEndpoint? {
        var endpoint = ServiceEndpoint()
        endpoint.serviceID = service.id
        endpoint.name = service.name
        endpoint.stack = service.stack
        endpoint.links = service.spec?.links ?? []
        if let hostname = service.spec?.task?.program?.hostname, !Placeholders.isTemplate(hostname) {
            endpoint.hostname = hostname
        }
        // A template is listed whatever it gives, so that the stack's tasks search their own names first.
        endpoint.privateNames = service.deployersNames.filter {
            Placeholders.isTemplate($0) || isPrivate($0, of: service, store)
        }
        endpoint.ports = service.ports.filter { !$0.isHostMode }
        for attachment in service.spec?.task?.networks ?? [] {
            guard let network = store.network(named: attachment.network), !network.isLocal else { continue }
            var names = ServiceNames()
            names.networkID = network.id
            names.virtualAddress = service.virtualAddresses.first { $0.networkID == network.id }?.address ?? 0
            names.names = [service.name] + attachment.aliases + (service.spec?.aliases ?? [])
            endpoint.networks.append(names)
        }
        return endpoint.ports.isEmpty && endpoint.networks.isEmpty ? nil : endpoint
    }

    private static func endpoint(of task: StoredTask, _ state: EndpointState, _ store: ReplicatedStore) -> TaskEndpoint
    {
        var endpoint = TaskEndpoint()
        endpoint.taskID = task.id
        endpoint.serviceID = task.serviceID
        endpoint.nodeID = task.nodeID
        endpoint.addresses = task.addresses
        endpoint.ports = task.ports.filter { !$0.isHostMode }
        endpoint.state = state
        let hostname = hostname(of: task, store)
        endpoint.names = ["\(task.name).\(task.id)", hostname]
        // The task of a removed service may take a long time to stop.
        if task.desired == .remove, task.meta?.stack.isEmpty == false {
            endpoint.privateNames = [hostname.lowercased()]
        }
        if let written = task.spec?.program?.hostname, !written.isEmpty, let service = store.service(task.serviceID),
            service.deployersNames.contains(written.lowercased()), isPrivate(hostname.lowercased(), of: service, store)
        {
            endpoint.privateNames = [hostname.lowercased()]
        }
        return endpoint
    }

    private static func isPrivate(_ name: String, of service: Service, _ store: ReplicatedStore) -> Bool {
        !StackBounds(of: service.stack, in: store).mayShare(name: name)
    }

    /// Members of a database cluster find each other by host names such as `db{{.Task.Slot}}`.
    private static func hostname(of task: StoredTask, _ store: ReplicatedStore) -> String {
        let written = task.spec?.program?.hostname ?? ""
        guard !written.isEmpty else { return task.id.short }
        var bare = task
        var allowance = 0
        bare.spec?.program = ProgramSpec { $0.hostname = written }
        return (try? bare.filled(store, charging: &allowance))?.spec?.program?.hostname ?? task.id.short
    }
}
