import Bytes
import Meanings
import Model
import NameService

/// The desired network state of a node's host: a pure function of the node's view and its own tasks.
///
/// A network is one subnet on all nodes. A task believes that all of it is on its link; the host answers ARP for what is
/// elsewhere, and routes it into the tunnel, where each task's address selects its node.
package struct NetworkPlan: Equatable, Sendable {
    /// A network that has tasks on this node.
    struct Attached: Equatable, Sendable {
        var id: NetworkID
        var subnet: Subnet
        var isInternal: Bool
        var isAttachable: Bool
        var isIngress: Bool
        /// `nil`: it has only host programs here.
        var bridge: String?
    }

    /// One address of a task of this node, and the host's link that leads to it.
    struct Member: Equatable, Sendable {
        var address: IPv4Address
        var subnet: Subnet
        var link: String
    }

    struct OwnTask: Equatable, Sendable {
        var task: NetworkedTask
        var members: [Member]
        /// Whether it may reach what is outside its networks.
        var isOutward: Bool
    }

    /// The inputs of a plan, other than the view and the tasks.
    package struct Circumstances: Equatable, Sendable {
        /// The nodes that a check of the paths has named, with this one; `nil`: there was no check of late.
        package var checked: [NetworkPeer]?
        /// By this node's clock, for the ends of holds.
        package var time = Timestamp.zero

        package init() {}
    }

    package struct Peer: Equatable, Sendable {
        package var number: UInt32
        var nodeID: NodeID
        var name: String
        var publicKey: Bytes
        var endpoint: String
        /// Its host's own addresses.
        var hosts: [IPv4Address] = []
        /// Its tasks' addresses in the attached networks.
        package var addresses: [IPv4Address] = []
        /// Whether this node needs a path to it.
        var isNeeded = false
    }

    package struct Backend: Hashable, Sendable {
        package var address: IPv4Address
        package var port: UInt32
        /// The number of its node; `nil`: this one.
        package var node: UInt32?
    }

    package struct Published: Equatable, Sendable {
        package var port: HeldPort
        package var service: String
        package var backends: [Backend]
        /// Whether new connections wait for a task, instead of being refused.
        package var isHeld = false
    }

    let node: NodeID
    /// 0: the view does not have it.
    private(set) var number: UInt32 = 0
    private(set) var name = ""
    package private(set) var pool = NodePool()
    /// Whether the host has its links for a check of the paths.
    let isChecked: Bool
    /// Whether a task is assigned to this node. Other nodes probe it from then on, also while it fetches an image.
    private var expectsTasks = false
    /// Whether there is a port that every node answers.
    private(set) var sharesPorts = false
    private(set) var attached: [Attached] = []
    private(set) var tasks: [OwnTask] = []
    /// The subnets that the host routes: the attached ones, and those that a published port or a driver leads into.
    private(set) var subnets: [Subnet] = []
    package private(set) var peers: [Peer] = []
    /// The tasks behind each virtual address of the attached networks.
    package private(set) var virtuals: [IPv4Address: [IPv4Address]] = [:]
    /// The virtual addresses without a task whose new TCP connections wait, instead of being refused.
    package private(set) var heldVirtuals: Set<IPv4Address> = []
    /// When the first hold ends, and the plan must be made again even if no leader says so.
    package private(set) var expiry: Timestamp?
    package private(set) var ports: [Published] = []
    package private(set) var names = NameTable()
    /// The addresses of all tasks that may still run.
    private(set) var addresses: Set<IPv4Address> = []

    /// The addresses of the tasks that this manager's drivers connect to, and that its host has a route to.
    package private(set) var reached: Set<IPv4Address> = []

    /// Whether a service needs anything of ours on the host.
    package var isNeeded: Bool { !tasks.isEmpty || expectsTasks || !ports.isEmpty || !reached.isEmpty }
    /// Whether the host needs nothing of ours.
    package var isEmpty: Bool { !isNeeded && !isChecked }
    /// Whether the host passes packets on, and does not only send its own.
    package var forwards: Bool { !tasks.isEmpty || expectsTasks || !ports.isEmpty || isChecked }
    var address: IPv4Address { pool.address(ofNode: number) }

    /// - Parameter own: the node's description, with the host's own routes and whether it has a tunnel.
    package init(
        _ view: NetworkView, _ ownTasks: [NetworkedTask], node: NodeID, own: NodeNetwork,
        _ circumstances: Circumstances = Circumstances()
    ) {
        self.node = node
        isChecked = circumstances.checked != nil
        let visitors = (circumstances.checked ?? []).filter { view.rows[.peer($0.nodeID)] == nil }
        var reachable = choosePeers(view.peers + visitors, hasTunnel: own.tunnelUnavailable.isEmpty)
        attach(ownTasks, view)
        expectsTasks = view.rows.values.contains { $0.task?.nodeID == node }
        reachable[node] = number
        let endpoints = Self.endpoints(view, ownTasks, node: node).filter { reachable[$0.nodeID] != nil }
        let servers = Set(view.services.filter(\.isReached).map(\.serviceID))
        reached = Set(
            endpoints.filter { servers.contains($0.serviceID) }.compactMap(\.addresses.first).map {
                IPv4Address($0.address)
            })
        assignAddresses(endpoints, reachable)
        let byService = Dictionary(grouping: endpoints, by: \.serviceID)
        var zones = Zones(
            attached, view.networks + ownTasks.flatMap(\.networks).compactMap(\.network), view.services, ownTasks)
        for endpoint in endpoints { zones.addTask(endpoint) }
        for service in view.services {
            let serving = Self.serving(byService[service.serviceID] ?? [])
            var service = service
            if let until = service.hold?.until, circumstances.time < until {
                expiry = min(expiry ?? until, until)
            } else {
                service.hold = nil
            }
            addVirtualAddresses(of: service, serving, &zones)
            publishPorts(of: service, serving, reachable)
        }
        sharesPorts = !ports.isEmpty
        findNeededPeers()
        publishHostPorts(ownTasks)
        names = zones.table(for: tasks, attached)
        let used = reached.union(ports.flatMap(\.backends).map(\.address))
        let far = view.networks.compactMap(\.subnet).filter { subnet in
            used.contains(where: subnet.contains) && own.route(overlapping: subnet) == nil
                && !attached.contains { $0.subnet.overlaps(subnet) }
        }
        subnets = (attached.map(\.subnet) + far).sorted()
        reached = reached.filter { [subnets] address in subnets.contains { $0.contains(address) } }
    }
}

// MARK: - Nodes and tasks

extension NetworkPlan {
    /// - Returns: the number of each node that this one can send to.
    private mutating func choosePeers(_ all: [NetworkPeer], hasTunnel: Bool) -> [NodeID: UInt32] {
        if let own = all.first(where: { $0.nodeID == node }) {
            number = own.number
            name = own.name
            pool = NodePool(base: own.poolBase)
        }
        guard hasTunnel, number != 0 else { return [:] }
        // WireGuard knows a peer by its key, so a node that repeats another's key is left out.
        var keys = Set(all.filter { $0.nodeID == node }.map(\.publicKey))
        var numbers: [NodeID: UInt32] = [:]
        for peer in all where peer.publicKey.count == 32 && keys.insert(peer.publicKey).inserted {
            let endpoint = peer.endpoint.utf8.allSatisfy { "0123456789abcdefABCDEF.:[]".utf8.contains($0) }
            peers.append(
                Peer(
                    number: peer.number, nodeID: peer.nodeID, name: peer.name,
                    publicKey: peer.publicKey, endpoint: endpoint ? peer.endpoint : ""))
            peers[peers.count - 1].hosts = Set(peer.addresses.compactMap { IPv4Address($0) }).sorted()
            numbers[peer.nodeID] = peer.number
        }
        return numbers
    }

    private mutating func attach(_ ownTasks: [NetworkedTask], _ view: NetworkView) {
        for task in ownTasks.sorted(by: { $0.id < $1.id }) {
            var own = OwnTask(task: task, members: [], isOutward: task.hasOpenLocalNetwork)
            for (offset, joined) in task.networks.enumerated() {
                // The view has the network as it is now; the task has it as it was.
                guard let given = joined.network, let subnet = given.subnet else { continue }
                let network = view.rows[.network(given.id)]?.network ?? given
                guard let index = index(attaching: network, subnet) else { continue }
                let link = task.isContainer ? HostNames.bridge(of: given.id) : HostNames.link(of: task.id, offset)
                if task.isContainer { attached[index].bridge = link }
                own.members.append(Member(address: IPv4Address(joined.address), subnet: subnet, link: link))
                // The network for its ports opens no way out of a task's internal local networks.
                let isOpen = attached[index].isIngress ? !task.hasLocalNetwork : !attached[index].isInternal
                if isOpen { own.isOutward = true }
            }
            tasks.append(own)
        }
    }

    /// `nil`: a task that the managers have given up is still in a removed network with the same addresses.
    private mutating func index(attaching network: Network, _ subnet: Subnet) -> Int? {
        if let index = attached.firstIndex(where: { $0.subnet.overlaps(subnet) }) {
            return attached[index].id == network.id ? index : nil
        }
        attached.append(
            Attached(
                id: network.id, subnet: subnet, isInternal: network.spec?.isInternal == true,
                isAttachable: network.spec?.isAttachable == true, isIngress: network.name == Network.ingressName))
        return attached.count - 1
    }

    /// The view's tasks. This node knows its own better than the leader does, and also while there is no leader.
    private static func endpoints(_ view: NetworkView, _ ownTasks: [NetworkedTask], node: NodeID) -> [TaskEndpoint] {
        let stages = Dictionary(ownTasks.map { ($0.id, $0.stage) }) { first, _ in first }
        return view.tasks.compactMap { endpoint in
            guard endpoint.nodeID == node else { return endpoint }
            guard let stage = stages[endpoint.taskID] else { return nil }
            var endpoint = endpoint
            endpoint.state = stage == .ready ? .ready : .unready
            return endpoint
        }
    }

    private mutating func assignAddresses(_ endpoints: [TaskEndpoint], _ numbers: [NodeID: UInt32]) {
        let indices = Dictionary(zip(peers.map(\.number), peers.indices)) { first, _ in first }
        let joined = Set(attached.filter { !$0.isIngress }.map(\.id))
        addresses = Set(tasks.flatMap(\.members).map(\.address))
        for endpoint in endpoints {
            for each in endpoint.addresses where addresses.insert(IPv4Address(each.address)).inserted {
                guard joined.contains(each.networkID) || reached.contains(IPv4Address(each.address)),
                    let index = numbers[endpoint.nodeID].flatMap({ indices[$0] })
                else { continue }
                peers[index].addresses.append(IPv4Address(each.address))
            }
        }
    }

    /// The nodes that this one shares a network or a port with.
    private mutating func findNeededPeers() {
        let backends = ports.flatMap(\.backends)
        let serving = Set(backends.compactMap(\.node))
        let servesAll = backends.contains { $0.node == nil }
        for (index, peer) in peers.enumerated() where !peer.endpoint.isEmpty {
            let isUsed = !peer.addresses.isEmpty || serving.contains(peer.number)
            peers[index].isNeeded = isUsed || servesAll
        }
    }

    /// The ready tasks; without any, those of lost nodes, which may well still answer.
    private static func serving(_ endpoints: [TaskEndpoint]) -> [TaskEndpoint] {
        let ready = endpoints.filter { $0.state == .ready }
        return ready.isEmpty ? endpoints.filter { $0.state == .lost } : ready
    }
}

// MARK: - Services

extension NetworkPlan {
    private mutating func addVirtualAddresses(
        of service: ServiceEndpoint, _ serving: [TaskEndpoint], _ zones: inout Zones
    ) {
        for joined in service.networks where zones.has(joined.networkID) {
            let behind = serving.flatMap(\.addresses).filter { $0.networkID == joined.networkID }.map(\.address)
            zones.addService(service, on: joined, tasks: behind)
            guard joined.virtualAddress != 0 else { continue }
            virtuals[IPv4Address(joined.virtualAddress)] = behind.map { IPv4Address($0) }
            if behind.isEmpty, service.hold != nil { heldVirtuals.insert(IPv4Address(joined.virtualAddress)) }
        }
    }

    /// A port leads to this node's own tasks if there are any.
    private mutating func publishPorts(
        of service: ServiceEndpoint, _ serving: [TaskEndpoint], _ numbers: [NodeID: UInt32]
    ) {
        guard !service.ports.isEmpty else { return }
        var backends: [HeldPort: [Backend]] = [:]
        for endpoint in serving {
            guard let address = endpoint.addresses.first?.address else { continue }
            let far = endpoint.nodeID == node ? nil : numbers[endpoint.nodeID]
            for port in endpoint.ports {
                backends[HeldPort(port), default: []].append(
                    Backend(address: .init(address), port: port.target, node: far))
            }
        }
        for port in service.ports.map({ HeldPort($0) }) {
            let near = backends[port, default: []].filter { $0.node == nil }
            var published = Published(
                port: port, service: service.name, backends: near.isEmpty ? backends[port] ?? [] : near)
            published.isHeld = published.backends.isEmpty && !port.isUDP && service.hold != nil
            ports.append(published)
        }
    }

    /// Adds the ports that only this node answers, and drops each port that collides with an earlier one: for a moment,
    /// a task that is being stopped may have a port that is another service's by now.
    private mutating func publishHostPorts(_ ownTasks: [NetworkedTask]) {
        let sorted = ownTasks.sorted { $0.id < $1.id }
        for task in sorted.filter({ $0.stage != .unready }) + sorted.filter({ $0.stage == .unready }) {
            guard let address = task.networks.first?.address else { continue }
            for port in task.ports where port.isHostMode {
                let backend = Backend(address: IPv4Address(address), port: port.target, node: nil)
                // No other task could take its clients, and members of a cluster may need each other to get healthy.
                ports.append(Published(port: HeldPort(port), service: task.serviceName, backends: [backend]))
            }
        }
        var open: [UInt32: [PortConfig]] = [:]
        ports = ports.filter { published in
            let port = PortConfig(published.port)
            guard !open[port.indexKey, default: []].contains(where: port.collides) else { return false }
            open[port.indexKey, default: []].append(port)
            return true
        }
    }
}

extension HeldPort {
    package init(_ port: PortConfig) {
        let address = port.isOnAllAddresses ? "" : port.address
        self.init(isUDP: port.isUDP, port: UInt16(truncatingIfNeeded: port.published), address: address)
    }
}

extension PortConfig {
    package init(_ port: HeldPort) {
        self.init()
        isUDP = port.isUDP
        published = UInt32(port.port)
        address = port.address
    }
}
