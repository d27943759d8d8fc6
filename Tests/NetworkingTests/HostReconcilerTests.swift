import Bytes
import Meanings
import Model
import TestSupport
import Testing
import Text
import Wire

@testable import Networking

extension ObservedHost {
    /// A host with these links, all up, and with routes and rules as `ip` prints them.
    init(links names: [String], routes: String = "", rules: String = "") {
        let links = names.enumerated().map {
            #"{"ifindex":\#($0 + 2),"ifname":"\#($1)","flags":["UP"],"mtu":1420,"link_type":"ether"}"#
        }
        self.init(listing: "[\(links.joined(separator: ","))]\n[\(routes)]\n[\(rules)]\n")!
        forwards = true
    }
}

@Suite struct HostReconcilerTests {
    var scene = Scene()
    var reconciler = HostReconciler(privateKey: "key", port: 7377)
    let tunnel = HostNames.tunnel(of: Scene.node(1))

    init() {
        scene.addService(2, ["web"], ports: [Scene.web])
        scene.setTask(20, of: 2, on: 2)
        scene.setOwnTask(10, of: 9)
    }

    @Test mutating func `the table is loaded when it changes, when it is gone, and after a failure`() {
        var host = ObservedHost(links: [])
        host.hasTable = true
        #expect([reconciler.table("a", host), reconciler.table("a", host)].map(\.count) == [1, 0])
        #expect(reconciler.table("a", ObservedHost(links: [])).count == 1)
        reconciler.finishPass(failed: [HostReconciler.tableSubject])
        #expect(reconciler.table("a", host).count == 1)
    }

    @Test func `only Podman's bridges are made here`() {
        let bridge = HostNames.bridge(of: Scene.network().id)
        let host = ObservedHost(links: ["conclave0", tunnel, "conclave-vx"])
        #expect(reconciler.links(scene.plan, host, makesBridges: false).isEmpty)
        #expect(reconciler.links(scene.plan, host, makesBridges: true).text.contains("link add \(bridge) "))
    }

    @Test func `without the tunnel, a network's addresses lead to the anchor and not out of the host`() {
        let text = Routing(scene.plan, ObservedHost(links: ["conclave0"])).actions.text
        #expect(
            text.contains("route replace 10.1.0.0/25 dev conclave0") && text.contains("10.1.0.128/25 dev conclave0"))
    }

    @Test func `routes and rules that are there are left alone, and stale ones removed`() {
        let routes =
            #"{"dst":"10.1.0.0/25","dev":"conclave0","metric":100},{"dst":"10.7.0.0/25","dev":"conclave0","metric":100}"#
        let rules = #"{"priority":91,"table":"4194313","protocol":"73"},{"priority":32766,"table":"main"}"#
        let text = Routing(scene.plan, ObservedHost(links: ["conclave0"], routes: routes, rules: rules)).actions.text
        #expect(!text.contains("10.1.0.0/25") && text.contains("route delete 10.7.0.0/25"))
        #expect(text.contains("rule delete priority 91 fwmark 0x400009/0x7401fff") && !text.contains("priority 92"))
    }

    @Test func `a peer gets its route only once its other entries are made`() {
        let actions = Routing(scene.plan, ObservedHost(links: ["conclave0", tunnel, "conclave-vx"])).actions
        guard case .runInTurn(let steps, _)? = actions.last else {
            Issue.record("the peers' entries don't depend on each other")
            return
        }
        let kinds = steps.map { $0.input.split(separator: "\n").map { String($0.prefix { $0 != " " }) } }
        #expect(kinds == [["fdb", "fdb"], ["neighbour", "neighbour"], ["route", "route"]])
        #expect(!Array(actions.dropLast()).text.contains("onlink"))
    }

    @Test func `no node's mark has a bit for which Podman or Kubernetes masquerade or drop`() {
        let marks = Set((1...0xffff).map { Mark.steering(toNode: $0) })
        #expect(
            marks.count == 0xffff
                && marks.allSatisfy { $0 & (0xe000 | Mark.accepted | Mark.foreign | Mark.relayed) == 0 })
    }

    @Test mutating func `an endpoint that works is kept, until the peer moves`() throws {
        var host = ObservedHost(links: ["conclave0", tunnel])
        host.time = 1000
        host.readPeers(zip(scene.plan.peers, [990, 700]).map { "\(Base64.text($0.publicKey))\t\($1)\n" }.joined())
        let text = reconciler.settings(scene.plan, host).text
        reconciler.finishPass(failed: [])
        #expect(!text.contains("Endpoint = 192.0.2.2") && text.contains("Endpoint = 192.0.2.3"))
        var moved = try #require(scene.view.rows[.peer(Scene.node(2))])
        moved.peer?.endpoint = "192.0.2.9:7377"
        scene.view.takeRows([moved], beginsSession: false)
        #expect(reconciler.settings(scene.plan, host).text.contains("Endpoint = 192.0.2.9"))
    }

    @Test func `our rules are put first in iptables, and others' are never named`() {
        let accept = "FORWARD -m mark --mark 0x800000/0x800000 -m comment --comment conclave -j ACCEPT"
        let listing = "*filter\n:DOCKER-USER - [0:0]\n-A FORWARD -j DOCKER-USER\n-A \(accept)\n-A FORWARD -j DROP\n"
        let text = EngineFirewall(listing).actions(for: scene.plan).text
        #expect(text.contains("-D \(accept)\n-I \(accept)\n-I FORWARD -m mark --mark 0x200000/0x200000"))
        #expect(EngineFirewall(listing).actions(for: nil).text.hasSuffix("*filter\n-D \(accept)\nCOMMIT\n"))
        #expect(
            EngineFirewall("*filter\n-A \(accept)\n-A INPUT\(accept.dropFirst(7))\n").actions(for: scene.plan).isEmpty)
    }

    @Test func `a newer Docker's drops for an older bridge are passed, and the operator's rules above them are not`() {
        let drop = "-A PREROUTING -d 10.1.0.10/32 ! -i \(HostNames.bridge(of: Scene.network().id)) -j DROP\n"
        let operators = "*raw\n-A PREROUTING -s 192.0.2.9/32 -j DROP\n"
        let ours = HostNames.linkPrefixes.map {
            "PREROUTING -d 10.1.0.0/24 -i \($0)+ -m comment --comment conclave -j ACCEPT\n"
        }
        func changes(_ listing: String) -> String { EngineFirewall(listing).actions(for: scene.plan).text }
        #expect(changes(operators + drop).contains("-I PREROUTING 2 -d 10.1.0.0/24 -i conclave+"))
        let loaded = operators + ours.map { "-A " + $0 }.joined()
        #expect(!changes(loaded + drop).contains("*raw") && !changes(operators).contains("*raw"))
        #expect(changes(loaded).hasSuffix("*raw\n" + ours.map { "-D " + $0 }.joined() + "COMMIT\n"))
    }

    @Test func `our subnets get rules of their own only beside somebody else's rule`() {
        let host = ObservedHost(links: ["conclave0"], rules: #"{"priority":5270,"table":"52"}"#)
        #expect(
            Routing(scene.plan, host).actions.text.contains("rule add priority 92 to 10.1.0.0/24 lookup main proto 74"))
    }

    @Test mutating func `an endpoint that wg has refused is offered again`() throws {
        var host = ObservedHost(links: ["conclave0", tunnel])
        host.time = 1000
        host.readPeers(scene.plan.peers.map { "\(Base64.text($0.publicKey))\t990\n" }.joined())
        _ = reconciler.settings(scene.plan, host)
        reconciler.finishPass(failed: [])
        var moved = try #require(scene.view.rows[.peer(Scene.node(2))])
        moved.peer?.endpoint = "192.0.2.9:7377"
        scene.view.takeRows([moved], beginsSession: false)
        for _ in 1...2 {
            #expect(reconciler.settings(scene.plan, host).text.contains("Endpoint = 192.0.2.9"))
            reconciler.finishPass(failed: [HostReconciler.tunnelSubject])
        }
    }

    @Test mutating func `a new range for the nodes takes the former address from the host`() throws {
        let host = ObservedHost(links: ["conclave0", tunnel, HostNames.bridge(of: Scene.network().id)])
        #expect(reconciler.readdressing(scene.plan, host).isEmpty)
        var own = try #require(scene.view.rows[.peer(Scene.node(1))])
        own.peer?.poolBase = 172 << 24 | 31 << 16
        scene.view.takeRows([own], beginsSession: false)
        let text = reconciler.readdressing(scene.plan, host).text
        #expect(text.contains("link delete conclave0") && text.contains("address delete 198.18.0.2/32 dev cnb"))
        let after = RuleSet(scene.plan, held: []).text + reconciler.settings(scene.plan, host).text
        #expect(after.contains("172.31.0.2") && !after.contains("198.18."))
    }

    @Test mutating func `links are put into firewalld's zone unless the operator has placed them`() throws {
        let firewalld = try #require(
            Firewalld(listing: #"{"type":"a{sa{sas}}","data":[{"work":{"interfaces":["cnt+"]}}]}"#))
        var record = HostRecord()
        #expect(firewalld.actions(&record).count == 2 && record.zoned == ["conclave+", "cnb+"])
        #expect(firewalld.removal(record).isEmpty && HostRecord(record.text) == record)
    }

    @Test mutating func `a task that leaves keeps its established connections until it has ended`() {
        var flows = FlowCleaner()
        #expect(flows.actions(for: scene.plan).isEmpty)
        scene.setTask(20, of: 2, on: 2, .unready)
        #expect(
            flows.actions(for: scene.plan).text.hasSuffix(
                "10.1.0.20 -p udp\n-D --reply-src 10.1.0.20 -p tcp --state SYN_SENT\n"))
        flows.finishPass(hasFailed: false)
        scene.view.takeRows([NetworkRow(removing: .task(TaskID(high: 4, low: 20)))], beginsSession: false)
        #expect(flows.actions(for: scene.plan).text.hasSuffix("-\n-D --reply-src 10.1.0.20\n"))
        flows.finishPass(hasFailed: true)
        #expect(flows.actions(for: scene.plan).text.hasSuffix("-\n-D --reply-src 10.1.0.20\n"))
        flows.finishPass(hasFailed: false)
        #expect(flows.actions(for: scene.plan).isEmpty)
    }

    @Test mutating func `a host program's namespace has a name only until the program runs`() {
        let name = HostNames.namespace(of: TaskID(high: 4, low: 11), on: Scene.node(1))
        var host = ObservedHost(links: ["conclave0", tunnel, "conclave-vx"])
        scene.setOwnTask(11, of: 9, .starting, isContainer: false)
        #expect(reconciler.links(scene.plan, host, makesBridges: false).text.contains("netns add \(name)"))
        host.namespaces = [name, "other"]
        scene.setOwnTask(11, of: 9, isContainer: false)
        #expect(reconciler.links(scene.plan, host, makesBridges: false).text.hasSuffix("-\nnetns delete \(name)\n"))
    }

    @Test func `the host's own routes are read without ours, the default and single addresses`() {
        let table = """
            Iface Destination Gateway Flags RefCnt Use Metric Mask MTU
            eth0\t00000000\t0100000A\t0003\t0\t0\t0\t00000000\t0
            eth0\t0000000A\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0
            tun0\t0900080A\t00000000\t0005\t0\t0\t0\tFFFFFFFF\t0
            conclave0\t0000C00A\t00000000\t0001\t0\t0\t100\t00F0FFFF\t0
            """
        #expect(ObservedHost.ownRoutes(inKernelTable: table) == ["10.0.0.0/24 eth0"])
    }

    @Test(arguments: Effort.seeds(1...4))
    func `no output of a host's program breaks a reader, or puts a shell's syntax into advice`(seed: Int) {
        var random = SplitMix(seed: UInt64(seed))
        let samples = [
            "trace id 1 inet mine in packet: iif \"cnb-probe\" udp sport 1 udp dport 7380\ntrace id 1 inet mine in policy drop",
            "*raw\n-A PREROUTING -d 10.1.0.10/32 ! -i cnb000000000001 -j DROP", "table ip nat {\n chain DOCKER {",
            #"[]\#n[{"dst":"10.1.0.20","dev":"tun0","table":"52"}]\#n[{"priority":92,"protocol":"74","table":"9"}]"#,
            #"{"data":[{"a":{"interfaces":["b"]}}]}"#, "opened eth0\naddress 10.0.0.1", "key\t1\t2",
        ]
        var found = 0
        for _ in 0..<300 {
            var bytes = Array(samples.randomElement(using: &random)!.utf8)
            for _ in 0..<Int.random(in: 0...3, using: &random) {
                bytes[bytes.indices.randomElement(using: &random)!] = Array(" \n$;`9-".utf8).randomElement(
                    using: &random)!
            }
            let text = String(decoding: bytes, as: UTF8.self)
            let host = ObservedHost(listing: text) ?? ObservedHost(links: [])
            _ = (
                EngineChains(listing: text), Firewalld(listing: text), EngineFirewall(text).actions(for: scene.plan),
                Routing(scene.plan, host).actions
            )
            #expect(HostRecord(HostRecord(text).text) == HostRecord(text))
            var survey = PathSurvey(scene.plan, host, checking: [])
            survey.readRoutes(text)
            survey.readTransfer(text)
            survey.drops = FirewallDrop.all(inTrace: text, port: 7377)
            found += survey.drops.count
            let commands = survey.report.faults.compactMap { $0.advice.split(separator: ": ").last }
            #expect(!commands.joined().contains { "$;`\n".contains($0) }, "\(text)")
        }
        #expect(found > 0)
    }

    @Test(arguments: Effort.seeds(1...4))
    func `a subnet that is read from any text is written and read again as the same`(seed: Int) throws {
        var random = SplitMix(seed: UInt64(seed))
        let pieces = ["10", "0", "255", "256", "8", "33", ".", ".", ".", "/", "-", " ", "٣", "10.9.8.7", "10.9.8."]
        var read = 0
        for _ in 0..<3000 {
            let text = (0..<Int.random(in: 0...5, using: &random)).map { _ in pieces.randomElement(using: &random)! }
                .joined()
            _ = ObservedHost.ownRoutes(inKernelTable: "\n\(text) \(text) 0 0 0 0 0 \(text)")
            guard let subnet = Subnet(text) else { continue }
            read += 1
            #expect(Subnet("\(subnet)") == subnet && subnet.contains(subnet.last), "\(text)")
            #expect(subnet.assignable.isEmpty || subnet.contains(subnet.guests.base), "\(text)")
        }
        #expect(read > 0)
    }
}
