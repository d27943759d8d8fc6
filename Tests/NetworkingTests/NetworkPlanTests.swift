import Bytes
import Meanings
import Model
import NameService
import Testing
import Wire

@testable import Networking

@Suite struct NetworkPlanTests {
    var scene = Scene()

    init() {
        scene.addService(2, ["shop_web", "Web"], ports: [Scene.web])
        scene.setTask(20, of: 2, on: 2)
        scene.setTask(30, of: 2, on: 3)
    }

    @Test mutating func `a port leads to the node's own ready tasks, and else to those of other nodes`() {
        #expect(scene.plan.ports.first?.backends.map(\.node) == [2, 3])
        scene.setOwnTask(10, of: 2, .starting)
        #expect(scene.behindPort == [20, 30])
        scene.setOwnTask(10, of: 2)
        #expect(scene.behindPort == [10])
        // The leader still believes that the task is ready.
        scene.setOwnTask(10, of: 2, .unready)
        #expect(scene.behindPort == [20, 30])
    }

    @Test mutating func `names answer with the virtual address, and tasks names with the ready tasks`() {
        #expect(scene.plan.names.zones.isEmpty)
        scene.setOwnTask(10, of: 9)
        scene.setTask(30, of: 2, on: 3, .unready)
        scene.addService(3, ["db"], isVirtual: false)
        scene.setTask(21, of: 3, on: 2)
        #expect(["shop_web", "web", "tasks.web", "db", "task30"].map(scene.answer) == [[2], [2], [20], [21], [30]])
        #expect(scene.plan.virtuals == [Scene.address(2): [Scene.address(20)]])
        #expect(scene.plan.peers.map(\.addresses) == [[Scene.address(20), Scene.address(21)], [Scene.address(30)]])
    }

    @Test mutating func `a service's name leads to the task of that host name until one is ready`() {
        scene.setOwnTask(10, of: 9)
        scene.addService(3, ["task21"])
        scene.setTask(21, of: 3, on: 2, .unready)
        #expect(scene.answer("task21") == [21] && scene.answer("tasks.task21") == [])
        scene.setTask(21, of: 3, on: 2)
        #expect(scene.answer("task21") == [3])
    }

    @Test mutating func `a manager without tasks routes only to the servers of its drivers, and forwards nothing`() {
        scene.addService(2, ["shop_web"])
        #expect(scene.plan.isEmpty)
        var server = ServiceEndpoint { ($0.serviceID, $0.isReached) = (ServiceID(high: 3, low: 3), true) }
        server.name = "shop_db"
        scene.view.takeRows([NetworkRow { $0.service = server }], beginsSession: false)
        scene.setTask(21, of: 3, on: 2)
        #expect(scene.plan.reached == [Scene.address(21)] && !scene.plan.forwards)
        #expect(scene.plan.peers.map(\.addresses) == [[Scene.address(21)], []])
    }

    @Test mutating func `a new leader that has not heard of a task changes nothing`() {
        scene.setTask(30, of: 2, on: 3, .unready)
        let before = scene.plan
        let others = scene.view.rows.values.filter { $0.task == nil }
        scene.view.takeRows(others, beginsSession: true)
        #expect(scene.plan == before)
        let tasks = [Scene.row(20, of: 2, on: 2, .unspecified), Scene.row(30, of: 2, on: 3, .unspecified)]
        scene.view.takeRows(tasks + [NetworkRow()], beginsSession: false)
        #expect(scene.plan == before)
        scene.view.takeRows(others + [NetworkRow()], beginsSession: true)
        #expect(scene.behindPort == [])
    }

    @Test mutating func `the task of a lost node takes traffic only while no other does`() {
        scene.setTask(20, of: 2, on: 2, .lost)
        #expect(scene.behindPort == [30])
        scene.setTask(30, of: 2, on: 3, .unready)
        scene.setTask(30, of: 2, on: 3, .lost)
        #expect(scene.behindPort == [20])
    }

    @Test func `a view is the same after a restart of the daemon`() throws {
        #expect(try NetworkView(encoded: scene.view.encoded) == scene.view)
    }

    @Test mutating func `a task leaves its networks only if one of them is not internal`() {
        scene.setOwnTask(10, of: 9, in: [Scene.network(5, isInternal: true)])
        scene.setOwnTask(11, of: 9, in: [Scene.network(), Scene.network(5, isInternal: true)])
        #expect(scene.plan.names.clients.map(\.forwards) == [false, true, true])
        #expect(RuleSet(scene.plan, held: []).text.contains("outward { 10.1.0.11, 10.5.0.11 }"))
    }

    @Test mutating func `a node without a tunnel leads nowhere else`() {
        scene.own.tunnelUnavailable = "no WireGuard"
        #expect(scene.plan.peers.isEmpty && scene.behindPort.isEmpty)
    }

    @Test mutating func `a subnet is not routed over a route of the host`() {
        #expect(scene.plan.subnets.map { "\($0)" } == ["10.1.0.0/24"])
        scene.own.routes = ["10.1.0.0/16 eth0"]
        #expect(scene.plan.subnets.isEmpty && scene.behindPort == [20, 30])
    }

    @Test mutating func `no text of a user or of another node reaches a rule or a command`() throws {
        let text = "x\"; flush ruleset\n[Peer]"
        scene.addService(2, [text], ports: [Scene.web])
        scene.setOwnTask(10, of: 2)
        var peer = try #require(scene.view.rows[.peer(Scene.node(2))])
        peer.peer?.endpoint = text
        scene.view.takeRows([peer], beginsSession: false)
        var reconciler = HostReconciler(privateKey: "k", port: 7377)
        let host = ObservedHost(links: ["conclave0", HostNames.tunnel(of: Scene.node(1))])
        let all = RuleSet(scene.plan, held: [HeldPort(Scene.web)]).text + reconciler.settings(scene.plan, host).text
        #expect(all.contains("tcp . 8080 . 0-9999 : 10.1.0.10 . 80") && all.contains("Endpoint = 192.0.2.3:7377"))
        #expect(!all.contains("flush ruleset"))
    }

    @Test func `a port that is not held gets no rule`() {
        #expect(!RuleSet(scene.plan, held: []).text.contains("8080"))
    }
}
