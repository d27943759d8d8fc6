import Meanings
import Model
import NameService
import TestSupport
import Testing
import Wire

@testable import Networking

/// Holds the sets of each node's table, its tunnel's addresses and its names against `IsolationCase`. What the engines and
/// the rules make of them is tried in `IntegrationTests.NetworkIsolationTests`.
@Suite struct IsolationTests {
    private typealias Member = IsolationCase.Member

    private static func network(_ net: IsolationCase.Net) -> Network {
        var network = Scene.network(UInt32(net.number), isInternal: net.isInternal)
        network.isLocal = net.isLocal
        return network
    }

    private static func address(of service: Member, in network: Network) -> IPv4Address {
        IPv4Address(network.base + 10 + UInt32(service.number))
    }

    private static func task(of service: Member) -> StoredTask {
        var task = StoredTask { $0.id = TaskID(high: 4, low: UInt64(service.number)) }
        var networks = service.networks.map(network)
        let names = service.isCutOff ? ["none"] : networks.map(\.name)
        task.spec = TaskSpec { $0.container = ContainerSpec() }
        task.spec?.networks = names.map { name in NetworkAttachment { $0.network = name } }
        if service.publishesPort, networks.allSatisfy(\.isLocal) {
            networks.insert(Scene.network(9), at: 0)
            networks[0].spec?.name = Network.ingressName
        }
        task.networks = networks.map { network in
            TaskNetwork {
                ($0.network, $0.address) = (network, network.isLocal ? 0 : address(of: service, in: network).rawValue)
            }
        }
        return task
    }

    private static func plan(of node: Int, _ drawn: IsolationCase) -> NetworkPlan {
        var view = Scene().view
        var own: [NetworkedTask] = []
        for (service, task) in zip(drawn.services, drawn.services.map(task)) where !task.addresses.isEmpty {
            var row = TaskEndpoint { ($0.taskID, $0.addresses, $0.names) = (task.id, task.addresses, [service.name]) }
            (row.nodeID, row.state) = (Scene.node(UInt64(service.node) + 1), .ready)
            view.takeRows([NetworkRow { $0.task = row }], beginsSession: false)
            if service.node == node { own.append(NetworkedTask(task, .ready)) }
        }
        return NetworkPlan(
            view, own, node: Scene.node(UInt64(node) + 1), own: NodeNetwork(), NetworkPlan.Circumstances())
    }

    private static func elements(of set: String, in table: String) -> [String] {
        let prefix = "add element inet conclave \(set) { "
        return table.split(separator: "\n").filter { $0.hasPrefix(prefix) }
            .flatMap { $0.dropFirst(prefix.count).dropLast(2).split(separator: ", ") }.map { String($0) }
    }

    @Test(arguments: Effort.seeds(UInt64(1)...4))
    func `each task reaches and resolves what the model says, and nothing else`(seed: UInt64) throws {
        for round in 0..<25 {
            let drawn = IsolationCase(seed: seed * 100 + UInt64(round), services: 8)
            for node in 0...1 {
                let plan = Self.plan(of: node, drawn)
                let table = RuleSet(plan, held: []).text
                for own in plan.tasks { try expectModel(drawn.services[Int(own.task.id.low)], own, plan, table, drawn) }
            }
        }
    }

    private func expectModel(
        _ asker: Member, _ own: NetworkPlan.OwnTask, _ plan: NetworkPlan, _ table: String, _ drawn: IsolationCase
    ) throws {
        let (reach, outward) = (Self.elements(of: "reach", in: table), Self.elements(of: "outward", in: table))
        let client = try #require(plan.names.clients.first { $0.address == own.members[0].address.rawValue })
        let isOutward = IsolationCase.reachesOutside(asker)
        #expect(
            own.members.allSatisfy { outward.contains("\($0.address)") == isOutward } && client.forwards == isOutward,
            "\(asker.name) of \(drawn)")
        for server in drawn.services {
            let resolved = client.zones.flatMap { plan.names.zones[$0].records[server.name] ?? [] }
            for net in server.networks where !net.isLocal {
                let address = Self.address(of: server, in: Self.network(net))
                let isAllowed = own.members.contains { reach.contains("\"\($0.link)\" . 10.\(net.number).0.0/24") }
                let isRouted = server.node == asker.node || plan.peers.contains { $0.addresses.contains(address) }
                let expected = IsolationCase.reaches(asker, server, in: net)
                #expect(
                    [isAllowed, isAllowed && isRouted, resolved.contains(address.rawValue)] == [
                        expected, expected, expected,
                    ], "\(asker.name) to \(server.name) of \(drawn)")
            }
        }
    }
}
