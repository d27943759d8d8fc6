import Bytes
import Meanings
import Model
import TestSupport
import Testing
import Wire

@testable import Applying
@testable import Queries
@testable import Reporting
@testable import Store
@testable import StoreSupport

extension StoreFixture {
    fileprivate mutating func describeNode(_ edit: (inout NodeNetwork) -> Void = { _ in }) {
        var observation = NodeObservation { $0.id = NodeID(high: 1, low: 0) }
        observation.status = NodeStatus { $0.state = .ready }
        observation.description = NodeDescription { $0.network = NodeNetwork(edit) }
        run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
    }

    @discardableResult
    fileprivate mutating func network(_ name: String, subnet: String = "") -> Outcome {
        number += 1
        var command = CreateNetwork { $0.id = NetworkID(high: 6, low: number) }
        command.spec = NetworkSpec { $0.name = name }
        command.spec?.subnet = subnet
        return run(.createNetwork(command))
    }

    fileprivate func container(_ name: String, in networks: [String] = [], ports: [PortConfig] = []) -> ServiceSpec {
        var spec = spec(name)
        spec.task?.container = ContainerSpec { $0.image = "app" }
        spec.task?.networks = networks.map { name in NetworkAttachment { $0.network = name } }
        spec.task?.ports = ports
        return spec
    }

    /// A new task of the service's current spec.
    fileprivate mutating func newTask(of name: String) throws -> StoredTask? {
        let id = try task(of: name)
        return store.task(id)
    }

    /// Applies a command as a cluster of level 6 did.
    fileprivate mutating func runEarlier(_ command: Command) {
        let proposal = Proposal { $0.command = command }
        var entry = Entry(term: Term(1), index: store.index.next, body: proposal.encoded(), sealed: Bytes())
        entry.minLevel = 6
        apply(entry)
    }

    fileprivate func subnet(_ name: String) -> String? { store.network(named: name)?.subnet.map { "\($0)" } }
}

private func port(_ published: UInt32, host: Bool = false, at address: String = "", target: UInt32 = 80) -> PortConfig {
    var port = PortConfig { $0.target = target }
    port.published = published
    port.isHostMode = host
    port.address = address
    return port
}

@Suite struct NetworkTests {
    var fixture = StoreFixture()

    init() {
        fixture.run(.raiseLevel(RaiseLevel { $0.level = 7 }))
        fixture.describeNode { $0.routes = ["10.192.0.0/24 eth0"] }
    }

    @Test mutating func `a subnet overlaps neither another network nor a route of a node`() {
        fixture.network("a")
        fixture.network("b")
        #expect(["a", "b"].map(fixture.subnet) == ["10.192.32.0/19", "10.192.64.0/19"])
        #expect(fixture.network("c", subnet: "10.192.33.0/24").failure?.message.contains("overlaps network a") == true)
        let message = fixture.network("c", subnet: "10.192.0.0/20").failure?.message
        #expect(message?.hasPrefix("network c (10.192.0.0/20) overlaps 10.192.0.0/24 on eth0 of node") == true)
        for bad in ["10.0.0.0/30", "fd00::/64", "127.0.0.0/24", "198.18.3.0/24", "10.0.0/24"] {
            #expect(fixture.network("c", subnet: bad).failure?.code == .invalid, "\(bad)")
        }
    }

    @Test mutating func `both ranges are settings, and refuse what can't work`() {
        func change(_ edit: (inout ChangeCluster) -> Void) -> String? {
            fixture.run(.changeCluster(ChangeCluster(edit))).failure?.message
        }
        fixture.store.cluster?.keyState = KeyState()
        fixture.network("old")
        #expect(change { $0.addressPools = ["172.30.0.0/23"] } == nil)
        #expect(["a", "b", "c"].map { fixture.network($0).failure?.code } == [nil, nil, .unavailable])
        #expect(["old", "a", "b"].map(fixture.subnet) == ["10.192.32.0/19", "172.30.0.0/24", "172.30.1.0/24"])
        #expect(change { $0.subnetPrefix = 20 }?.contains("smaller than one subnet") == true)
        for bad in ["", "fd00::/64", "127.0.0.0/16", "0.0.0.0/0", "10.192.0.0/24", "198.18.0.0/16"] {
            #expect(change { $0.addressPools = [bad] } != nil, "\(bad)")
        }
        // A network has the first, the second is too small, and the node's version knows no other range.
        for bad in ["172.30.0.0/16", "172.31.0.0/24", "172.31.0.0/16"] {
            #expect(change { $0.nodePool = bad } != nil, "\(bad)")
        }
        #expect(fixture.store.nodePool == .usualNodePool)
        #expect(throws: Failure.self) {
            try ClusterSpec { $0.nodePool = "10.0.0.0/16" }.checkPools(beside: ["::1", "10.0.0.13"])
        }
    }

    @Test mutating func `a site's wide route is avoided, but forbids no subnet`() {
        fixture.describeNode { $0.routes = ["10.0.0.0/8 tun0"] }
        fixture.network("a")
        fixture.network("b", subnet: "10.9.0.0/24")
        #expect(["a", "b"].map(fixture.subnet) == ["100.64.0.0/19", "10.9.0.0/24"])
    }

    @Test mutating func `a full subnet leaves a task unassigned and refuses a service, until a task ends`() throws {
        fixture.network("small", subnet: "10.9.0.0/28")
        #expect(fixture.service(fixture.container("web", in: ["small"])).failure == nil)
        let ids = try (1...10).map { try fixture.task(of: "web", slot: $0) }
        #expect(ids.map { fixture.store.task($0)?.addresses.first.map { $0.address & 255 } } == Array(3...11) + [nil])
        #expect(
            fixture.service(fixture.container("db", in: ["small"])).failure?.message
                == "network small (10.9.0.0/28) has no free address")
        fixture.change {
            $0.id = ids[4]
            $0.status = TaskStatus { $0.state = .failed }
        }
        fixture.change {
            $0.id = ids[9]
            $0.nodeID = NodeID(high: 1, low: 0)
        }
        #expect(fixture.store.task(ids[9])?.addresses == fixture.store.task(ids[4])?.addresses)
    }

    @Test mutating func `a virtual address and a chosen port stay through updates`() throws {
        _ = fixture.service(fixture.container("web", in: ["front"], ports: [port(0), port(0, target: 443)]))
        let before = try fixture.store.findService("web")
        #expect(
            before.ports.map(\.published) == [30000, 30001] && fixture.store.network(named: "front")?.isImplicit == true
        )
        _ = fixture.update("web", fixture.container("web", in: ["back", "front"], ports: [port(0, target: 443)]))
        let after = try fixture.store.findService("web")
        #expect(after.ports.map(\.published) == [30001] && after.virtualAddresses.last == before.virtualAddresses.first)
        #expect(try fixture.newTask(of: "web")?.ports == after.ports)
    }

    @Test mutating func `a port is refused if another service has it, unless both are in host mode`() {
        _ = fixture.service(fixture.container("a", ports: [port(80), port(81, host: true), port(82, at: "127.0.0.1")]))
        func refusal(_ ports: PortConfig...) -> String? {
            var trial = fixture
            return trial.service(trial.container("b", in: ["new"], ports: ports)).failure?.message
        }
        #expect(refusal(port(80, host: true))?.hasSuffix("as an ingress port") == true)
        #expect(refusal(port(81))?.hasSuffix("as a host-published port") == true)
        #expect(refusal(port(82)) != nil && refusal(port(82, at: "0.0.0.0")) != nil)
        #expect(refusal(port(81, host: true), port(82, at: "10.0.0.1")) == nil)
        #expect(refusal(port(90), port(90)) == "EndpointSpec: duplicate published ports provided")
        #expect(refusal(port(65536)) == "invalid port 65536" && refusal(port(90, target: 0)) == "invalid port 0")
    }

    @Test(arguments: [("bridge", false), ("overlay", true)])
    mutating func `a deploy makes a network internal only where that has an effect`(driver: String, isDone: Bool) {
        fixture.run(.raiseLevel(RaiseLevel { $0.level = FeatureLevel.own }))
        for isInternal in [false, true] {
            let deployment = DeploymentID(high: 9, low: isInternal ? 1 : 2)
            var create = CreateNetwork { $0.id = NetworkID(high: 6, low: 99) }
            create.spec = NetworkSpec { ($0.name, $0.driver, $0.isInternal) = ("shop_back", driver, isInternal) }
            create.spec?.labels[StackLabel.namespace] = "shop"
            fixture.run(.stagePiece(StagePiece { ($0.deployment, $0.piece) = (deployment, .network(create)) }))
            let publish = PublishStack { ($0.deployment, $0.stack, $0.pieces) = (deployment, "shop", 1) }
            #expect((fixture.run(.publishStack(publish)).failure == nil) == (isDone || !isInternal))
        }
        #expect(fixture.store.network(named: "shop_back")?.spec?.isInternal == isDone)
    }

    @Test mutating func `a network is removed only when nothing uses it`() throws {
        _ = fixture.service(fixture.container("web", in: ["front"]))
        let task = try fixture.task(of: "web")
        let id = try fixture.store.findNetwork("front").id
        let removal = Command.removeNetwork(RemoveNetwork { $0.id = id })
        #expect(fixture.run(removal).failure?.message == "network front is in use by service web")
        _ = fixture.removeService("web")
        #expect(fixture.run(removal).failure?.code == .conflict)
        fixture.change {
            $0.id = task
            $0.status = TaskStatus { $0.state = .shutdown }
        }
        #expect(fixture.run(removal).failure == nil && fixture.store.indexes.networks.addresses.isEmpty)
    }

    @Test mutating func `a network of an earlier level stays local until it is moved with all its services`() throws {
        for (number, name) in zip(UInt64(100)..., ["web", "db"]) {
            var create = CreateService { $0.id = ServiceID(high: 7, low: number) }
            create.spec = fixture.container(name, in: ["shop"])
            fixture.runEarlier(.createService(create))
        }
        _ = fixture.update("web", fixture.container("web", in: ["shop"], ports: [port(80)]))
        let local = try fixture.newTask(of: "web")
        #expect(local?.networks.map(\.network?.name) == [Network.ingressName])
        #expect(
            ProblemFinder(fixture.store, at: .zero).networkProblems.first?.warning.contains(
                "conclave network move shop")
                == true)
        #expect(fixture.network("shop").failure?.code == .conflict)
        var move = MoveNetwork { $0.name = "shop" }
        move.id = NetworkID(high: 6, low: 99)
        #expect(fixture.run(.moveNetwork(move)).failure == nil)
        #expect(
            fixture.store.allServices.map(\.virtualAddresses.count) == [1, 1]
                && ProblemFinder(fixture.store, at: .zero).networkProblems.isEmpty)
        #expect(try !fixture.store.findService("web").isRun(by: #require(local), nil))
    }

    @Test(arguments: [1, 2] as [UInt64])
    mutating func `the manager of a recreated cluster has a number in the tunnel`(_ id: UInt64) {
        let manager = Node { ($0.id, $0.name, $0.role) = (NodeID(high: id, low: 0), "m", .manager) }
        var (row, generator) = (manager, SplitMix(seed: 1))
        row.member = fixture.store.drawFounder(from: &generator)
        fixture.store.forceNewCluster(with: row, at: Timestamp(seconds: 2000))
        #expect(fixture.store.node(manager.id)?.networkNumber == 1)
    }

    @Test mutating func `the warning about an engine's network names the command that moves it`() throws {
        fixture.describeNode { $0.engineNetworks = ["own"] }
        _ = fixture.service(fixture.container("a", in: ["own"]))
        var store = fixture.store
        store.nodes[NodeID(high: 9, low: 0)] = Node { $0.id = NodeID(high: 9, low: 0) }
        let lines = Caveats(store).networkCaveats(try #require(store.network(named: "own")), isNew: true)
        #expect(lines.last?.hasSuffix("stop its other containers there, then run: conclave network move own") == true)
    }

    private func move(_ name: String, leavingEngine: Bool) -> Command {
        var move = MoveNetwork { $0.name = name }
        move.leavesEngineNetwork = leavingEngine
        return .moveNetwork(move)
    }

    @Test mutating func `tasks can leave an engine's network that they keep from being removed`() throws {
        var bootstrap = Bootstrap.founder
        bootstrap.cluster?.level = 12
        fixture = StoreFixture(clustered: false)
        fixture.run(.bootstrap(bootstrap))
        fixture.describeNode { $0.engineNetworks = ["own"] }
        _ = fixture.service(fixture.container("a", in: ["own"]))
        let early = fixture.run(move("own", leavingEngine: true)).failure
        #expect(early?.advice.hasPrefix("scale its services to 0, remove network own") == true)
        fixture.run(.raiseLevel(RaiseLevel { $0.level = 13 }))
        let unasked = fixture.run(move("own", leavingEngine: false)).failure
        #expect(unasked?.advice.hasPrefix("conclave network move --force own") == true)
        #expect(fixture.run(move("own", leavingEngine: true)).failure == nil)
        // The engine still reports its network, to which a young network would otherwise give way.
        fixture.describeNode { $0.engineNetworks = ["own", "other"] }
        let network = try #require(fixture.store.network(named: "own"))
        #expect(!network.isLocal && network.engineName != "own")
    }

    @Test mutating func `a network whose subnet the engine's network has says how to free it`() {
        fixture.describeNode {
            $0.engineNetworks = ["own"]
            $0.routes = ["172.28.0.0/24 br-1"]
        }
        fixture.network("own", subnet: "172.28.0.0/24")
        let failure = fixture.run(move("own", leavingEngine: true)).failure
        #expect(failure?.message.contains("overlaps") == true)
        #expect(failure?.advice.hasPrefix("scale its services to 0, remove network own") == true)
    }

    @Test mutating func `a network stays local if an engine has it, or if a node can't do more`() {
        _ = fixture.service(fixture.container("early", in: ["late"]))
        fixture.describeNode { $0.engineNetworks = ["own", "late"] }
        _ = fixture.service(fixture.container("a", in: ["own"]))
        fixture.describeNode { $0.unavailable = "nft is not installed" }
        _ = fixture.service(fixture.container("b", in: ["plain"]))
        #expect(["late", "own", "plain"].map { fixture.store.network(named: $0)?.isLocal } == [true, true, true])
        var program = fixture.spec("program")
        program.task?.networks = [NetworkAttachment { $0.network = "plain" }]
        #expect(fixture.service(program).failure?.why.hasSuffix("nft is not installed") == true)
    }
}
