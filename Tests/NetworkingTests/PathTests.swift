import Bytes
import Model
import NameService
import Testing
import Text
import Wire

@testable import Networking

@Suite struct PathTests {
    var scene = Scene()
    var host = ObservedHost(links: ["conclave0"])
    var watch = PathWatch()

    init() { populate() }

    private mutating func populate() {
        scene.addService(2, ["web"], ports: [Scene.web])
        scene.setTask(20, of: 2, on: 2)
        scene.setOwnTask(10, of: 9)
    }

    /// Takes a turn every five seconds, and returns the faults at the end.
    private mutating func run(_ times: ClosedRange<UInt64>, trace: String = "", losing: (PathProbe) -> Bool) -> [Fault]
    {
        for now in stride(from: times.lowerBound, through: times.upperBound, by: 5) {
            guard var survey = watch.beginTurn(scene.plan, host, at: now) else { continue }
            let searches = watch.searchesCauses(at: now)
            survey.takeAnswers(survey.openProbes.filter { !losing($0) })
            if searches {
                survey.measureSizes()
                survey.takeAnswers(survey.openProbes.filter { !losing($0) })
                survey.drops = FirewallDrop.all(inTrace: trace, port: 7377)
            }
            watch.finishTurn(survey, hasSearched: searches, at: now)
        }
        return watch.faults(at: times.upperBound)
    }

    private static func isFar(_ probe: PathProbe) -> Bool { probe.address != NodePool().ownAddress.rawValue }

    @Test mutating func `a path is broken once it has failed for a while, and no longer when it works`() {
        #expect(run(0...15, losing: Self.isFar) == [])
        let faults = run(20...30, losing: Self.isFar)
        #expect(faults.map(\.reason) == [.peerSilent] && faults.first?.subject == "\(Scene.node(2))")
        #expect(faults.first?.text.contains("no answer from n2 (192.0.2.2:7377); UDP port 7377") == true)
        #expect(run(35...35) { _ in false } == [])
    }

    /// Takes a turn every ten seconds, in which probes to the peer are lost at first with this chance.
    private mutating func lose(percent: UInt64, during times: Range<UInt64>, _ generator: inout SplitMix)
        -> [FaultReason]
    {
        for now in stride(from: times.lowerBound, to: times.upperBound, by: 10) {
            guard var survey = watch.beginTurn(scene.plan, host, at: now) else { continue }
            let probes = survey.openProbes
            survey.takeAnswers(probes, repeated: probes.filter { Self.isFar($0) && generator.next() % 100 < percent })
            watch.finishTurn(survey, hasSearched: false, at: now)
        }
        return watch.faults(at: times.upperBound).map(\.reason)
    }

    @Test(arguments: 1...10)
    mutating func `heavy loss is a problem after a minute, until five minutes have been clean`(seed: UInt64) {
        var generator = SplitMix(seed: seed)
        for start: UInt64 in stride(from: 0, to: 1800, by: 60) {
            #expect(lose(percent: 2, during: start..<start + 60, &generator) == [])
        }
        #expect(
            lose(percent: 0, during: 1800..<1900, &generator) + lose(percent: 100, during: 1900..<1920, &generator)
                == [])
        for start: UInt64 in stride(from: 1920, to: 2100, by: 10) {
            #expect(lose(percent: 0, during: start..<start + 10, &generator) == [])
        }
        #expect(lose(percent: 40, during: 2100..<2150, &generator) == [])
        #expect(lose(percent: 40, during: 2150..<2400, &generator) == [.packetLoss])
        #expect(lose(percent: 0, during: 2400..<2640, &generator) == [.packetLoss])
        #expect(lose(percent: 0, during: 2640..<2710, &generator) == [])
    }

    @Test mutating func `a path that is repaired in the middle of a turn is not lossy`() {
        var generator = SplitMix(seed: 1)
        #expect(run(0...70) { $0.port == HostNames.ingressProbePort }.map(\.reason) == [.pathBroken])
        #expect(run(75...110, losing: Self.isFar).count == 1)
        #expect(lose(percent: 100, during: 115..<116, &generator) == [])
        #expect(lose(percent: 0, during: 125..<200, &generator) == [])
    }

    @Test(arguments: [
        ("", true), ("ct state established,related accept", true),
        ("meta mark & 0x00800000 != 0x00000000 accept", true),
        (#"iifname { "wg0", "cnb*" } accept"#, true), (#"oifname "cn*" accept"#, true),
        (#"iifname "br-*" accept"#, false),
        ("ip saddr 172.16.0.0/12 accept", false), (#"iifname != "eth0" accept"#, false), ("jump containers", false),
        ("ct state { established, new } accept", false), ("ct state vmap { invalid : drop, new : accept }", false),
    ])
    func `a forward chain stops local networks if none of its rules could accept their packets`(
        rule: String, stops: Bool
    ) throws {
        let listing = """
            table ip filter {\n\tchain FORWARD {\n\t\ttype filter hook forward priority filter; policy drop;\n\t}\n}
            table inet mine {\n\tchain pass {\n\t\ttype filter hook forward priority filter; policy drop;\n\t\t\(rule)\n\t}\n}
            """
        let chains = EngineChains(listing: listing).closedChains
        #expect(chains.map(\.name) == ["pass"])
        let advice = chains.first?.fault(listing: listing, bridges: ["br-0123"])?.advice
        #expect(advice?.contains(#"nft 'insert rule inet mine pass iifname "br-*" accept'"#) == (stops ? true : nil))
    }

    @Test mutating func `a lower MTU on the way is measured`() {
        host = ObservedHost(listing: #"[{"ifname":"eth0","mtu":1500}]\#n[]\#n[]\#n[{"dev":"eth0"}]"#)!
        let faults = run(0...30) { $0.bytes > 1400 - 60 }
        #expect(
            faults.map(\.reason) == [.packetsTooLarge]
                && faults.first?.advice.hasSuffix("ip link set eth0 mtu 1400") == true)
    }

    private static func trace(_ ports: String, link: String = "cnb-probe", through chains: [String], drop: String)
        -> String
    {
        let packet = "packet: iif \"\(link)\" ip saddr 198.18.255.254 \(ports) udp length 9"
        return (chains.map { "trace id 1 \($0) \(packet)" } + ["trace id 1 \(drop)"]).joined(separator: "\n")
    }

    @Test mutating func `the firewall's chain is named once, with the line that mends it`() {
        let drops = ["udp sport 4 udp dport 7380", "udp sport 4 udp dport 7379"].map {
            Self.trace(
                $0, through: ["inet conclave allow", "inet mine in"],
                drop: "inet mine in policy drop meta mark 0x00800000")
        }
        let faults = run(0...30, trace: drops.joined(separator: "\n")) { $0.port == 53 || $0.port == 7382 }
        #expect(
            faults.map(\.text) == [
                "tasks get no answer from the name responder; published ports don't lead to or from n2, since the host's firewall "
                    + "drops the packets in chain in of table inet mine"
            ])
        #expect(
            faults.first?.advice.hasSuffix(": nft 'insert rule inet mine in meta mark & 0x800000 != 0 accept'") == true)
    }

    @Test(arguments: [
        (["ip filter ufw-before-input"], "ip filter INPUT policy drop", "ufw allow 7377/udp"),
        (
            ["ip filter INPUT"], "ip filter INPUT rule counter drop (verdict drop)",
            "iptables -t filter -I INPUT -p udp --dport 7377 -j ACCEPT"
        ),
        (
            ["inet firewalld a"], "inet firewalld b rule reject (verdict drop)",
            "firewall-cmd --permanent --add-port=7377/udp"
        ),
    ])
    func `a closed port is opened in the firewall's own words`(chains: [String], drop: String, line: String) {
        let trace = Self.trace("udp sport 7377 udp dport 7377", link: "eth0", through: chains, drop: drop)
        #expect(FirewallDrop.all(inTrace: trace, port: 7377).map(\.commands.last) == [line])
    }

    @Test func `neither our own drops nor a name that a shell would read are told`() {
        for place in ["inet conclave check", "inet mine $(reboot)", "inet a';b in"] {
            let trace = Self.trace("udp sport 4 udp dport 7381", through: [place], drop: "\(place) policy drop")
            #expect(FirewallDrop.all(inTrace: trace, port: 7377) == [])
        }
    }

    @Test func `a rule that takes a network's addresses is found, though the probes pass`() {
        var survey = PathSurvey(scene.plan, host, checking: [])
        survey.takeAnswers(survey.openProbes)
        let routes = [
            #""dst":"10.1.0.10","dev":"cnb000000000001""#, #""dst":"198.18.0.3","dev":"conclave-wg""#,
            #""dst":"10.1.0.20","dev":"tun0","table":"52""#, #""dst":"10.1.0.20","dev":"conclave-vx","mark":4194306"#,
        ]
        survey.readRoutes("[]\n" + routes.map { "[{\($0)}]\n" }.joined())
        #expect(survey.report.paths.map(\.brokenStep) == ["", "route"])
        #expect(survey.report.faults.first?.advice.hasSuffix(": ip rule add priority 1 to 10.1.0.0/24 goto 90") == true)
    }

    @Test(arguments: [(UInt64(50), 1), (200, 4)])
    mutating func `a turn is bounded, and a few turns try every peer`(nodes: UInt64, turns: Int) throws {
        scene = Scene(nodes: nodes)
        scene.addService(2, ["web"], ports: [Scene.web])
        scene.setOwnTask(10, of: 2)
        var tried: Set<UInt32> = []
        for turn in 0..<turns {
            let next = watch.beginTurn(scene.plan, host, at: UInt64(turn) * 10)
            let survey = try #require(next)
            #expect(survey.openProbes.count <= ProbeList.mostProbes)
            tried.formUnion(survey.peers.map(\.number))
        }
        #expect(tried.count == nodes - 1)
    }

    @Test func `a node with nothing to do has links only for a check`() {
        var scene = Scene()
        let peers = scene.view.peers
        scene.view = NetworkView()
        #expect(scene.plan.isEmpty)
        scene.circumstances.checked = peers
        #expect(!scene.plan.isNeeded && scene.plan.hasIngress)
        #expect(
            PathSurvey(scene.plan, host, checking: peers.map(\.nodeID)).report.paths.map(\.name) == ["n1", "n2", "n3"])
    }
}
