import Bytes
import Meanings
import Model
import NameService
import Wire

@testable import Networking

/// The view of node 1 of three. Network 1 is 10.1.0.0/24, and task or service N has the address 10.1.0.N.
struct Scene {
    var view = NetworkView()
    var tasks: [NetworkedTask] = []
    var own = NodeNetwork()
    var circumstances = NetworkPlan.Circumstances()

    static func node(_ number: UInt64) -> NodeID { NodeID(high: 1, low: number) }
    static func address(_ last: UInt64, in network: UInt32 = 1) -> IPv4Address {
        IPv4Address(10 << 24 | network << 16 | UInt32(last))
    }

    static func network(_ number: UInt32 = 1, isInternal: Bool = false) -> Network {
        var network = Network { $0.id = NetworkID(high: 2, low: UInt64(number)) }
        network.spec = NetworkSpec { $0.name = "net\(number)" }
        network.spec?.isInternal = isInternal
        network.base = address(0, in: number).rawValue
        network.prefix = 24
        return network
    }

    static let web = PortConfig {
        $0.published = 8080
        $0.target = 80
    }

    init(nodes: UInt64 = 3) {
        let peers = (1...nodes).map { (number: UInt64) in
            var peer = NetworkPeer { $0.nodeID = Self.node(number) }
            peer.number = UInt32(number)
            peer.name = "n\(number)"
            peer.publicKey = Bytes([UInt8](repeating: UInt8(number), count: 32))
            peer.endpoint = "192.0.2.\(number):7377"
            return NetworkRow { $0.peer = peer }
        }
        view.takeRows(peers + [NetworkRow { $0.network = Self.network() }, NetworkRow()], beginsSession: true)
    }

    var plan: NetworkPlan { NetworkPlan(view, tasks, node: Self.node(1), own: own, circumstances) }

    mutating func addService(_ number: UInt64, _ names: [String], ports: [PortConfig] = [], isVirtual: Bool = true) {
        var joined = ServiceNames { $0.networkID = Self.network().id }
        joined.names = names
        joined.virtualAddress = isVirtual ? Self.address(number).rawValue : 0
        var service = ServiceEndpoint { $0.serviceID = ServiceID(high: 3, low: number) }
        service.name = names[0]
        service.networks = [joined]
        service.ports = ports
        view.takeRows([NetworkRow { $0.service = service }], beginsSession: false)
    }

    static func row(_ number: UInt64, of service: UInt64, on node: UInt64, _ state: EndpointState) -> NetworkRow {
        var task = TaskEndpoint { $0.taskID = TaskID(high: 4, low: number) }
        task.serviceID = ServiceID(high: 3, low: service)
        task.nodeID = Self.node(node)
        task.addresses = [NetworkAddress { $0.networkID = network().id }]
        task.addresses[0].address = address(number).rawValue
        task.ports = [web]
        task.state = state
        task.names = ["task\(number)"]
        return NetworkRow { $0.task = task }
    }

    mutating func setTask(_ number: UInt64, of service: UInt64, on node: UInt64, _ state: EndpointState = .ready) {
        view.takeRows([Self.row(number, of: service, on: node, state)], beginsSession: false)
    }

    mutating func setOwnTask(
        _ number: UInt64, of service: UInt64, _ stage: NetworkedTask.Stage = .ready,
        in networks: [Network] = [network()],
        isContainer: Bool = true
    ) {
        setTask(number, of: service, on: 1)
        var task = StoredTask { $0.id = TaskID(high: 4, low: number) }
        task.spec = TaskSpec { $0.container = isContainer ? ContainerSpec() : nil }
        task.networks = networks.map { network in
            var joined = TaskNetwork { $0.network = network }
            joined.address = network.base + UInt32(number)
            return joined
        }
        tasks.removeAll { $0.id == task.id }
        tasks.append(NetworkedTask(task, stage))
    }

    /// The last bytes of the addresses that port 8080 leads to.
    var behindPort: [UInt32] { plan.ports.flatMap(\.backends).map { $0.address.rawValue & 255 } }

    func answer(_ name: String) -> [UInt32]? { plan.names.zones.first?.records[name]?.map { $0 & 255 } }
}

extension [HostAction] {
    /// Each command with its input, or each setting, as one text.
    var text: String {
        map { action in
            switch action {
            case .run(let command, _): command.words.joined(separator: " ") + "\n" + command.input
            case .runOr(let first, _, _): first.words.joined(separator: " ") + "\n" + first.input
            case .runInTurn(let commands, let subject): commands.map { HostAction.run($0, subject: subject) }.text
            case .set(let path, let value): "\(path)=\(value)\n"
            }
        }.joined()
    }
}
