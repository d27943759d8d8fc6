import Foundation
import TestSupport
import TestTraits
import Testing

/// Networks and ports on real hosts when things break, when input is bad, and across an upgrade.
@Suite(.ownProcess, .serialized, .enabled(if: RealEngine.canRun, "needs root, docker.io, podman and busybox-static"))
struct NetworkFaultsTests {
    private static let create = "conclave service create \(Rig.standInOptions)"

    // MARK: - Healing and leaving

    /// Prints all that a daemon could leave on its host. An engine makes its own bridge and chains as it needs them.
    private static let traces = """
        ls /sys/class/net; ip rule; ip -4 route show table all; nft list tables | grep -v ' ip6\\? '
        iptables -S | grep -E 'conclave|mark 0x8|^-A DOCKER-USER'; pidof wireguard-go wireguard conclave-net; ss -Hlnu; true
        """

    @Test func `every fault is healed, and a node that leaves is left as it was`() throws {
        let rig = try Rig("healing", ["m1": "docker", "w1": "podman", "w2": "docker"])
        defer { rig.tearDown() }
        try rig.addStandIn()
        let before = try ["m1", "w1"].map { try rig.must(on: $0, Self.traces) }
        try rig.must(
            on: "m1",
            """
            set -e
            conclave network create --driver overlay net
            conclave node update --availability pause m1
            \(Self.create) --name front --network net -p 80:80 --constraint node.hostname==w1 standin
            \(Self.create) --name back --network net -p 81:80 --constraint node.hostname!=w1 standin
            """)
        try awaitTraffic(rig, "the start")
        for node in ["w1", "w2"] { try expectStartingPeerIsReached(rig, on: node) }
        let tasks = try rig.taskIDs()
        try breakHosts(rig)
        try killDaemons(rig)
        #expect(try rig.taskIDs() == tasks)

        try rig.control("reboot", ["w2"])
        try rig.control("daemon", ["w2"])
        try awaitTraffic(rig, "a reboot")
        try removeNode(rig)
        for (node, traces) in zip(["m1", "w1"], before).reversed() { try leave(rig, node, traces: traces) }
    }

    /// The requests that fail, of those that use every node's ports, its relay, its names and its tunnel.
    private func failures(_ rig: Rig, at nodes: [String]? = nil) throws -> [String] {
        let wanted = (nodes ?? rig.nodes).flatMap { node in
            let (ipv4, ipv6) = (rig.address(node), "[\(rig.ipv6Address(node))]")
            return [("\(ipv4):80/?via=back", "back"), ("\(ipv4):81/?via=front", "front"), ("\(ipv6):80", "front")]
        }
        return try wanted.filter { try rig.fetch($0.0, within: scaled(1))?.service != $0.1 }.map(\.0)
    }

    private func awaitTraffic(_ rig: Rig, _ event: String, at nodes: [String]? = nil) throws {
        var failed: [String] = []
        _ = try eventually(within: 40) {
            failed = try failures(rig, at: nodes)
            return failed.isEmpty
        }
        try #require(failed == [], "after \(event):\n\(rig.nodes.map { rig.cluster.log($0).suffix(1500) })")
    }

    /// As for a member of etcd, whose health check needs its peers; the client has name settings of its own.
    private func expectStartingPeerIsReached(_ rig: Rig, on node: String) throws {
        let create = "conclave service create -d --network net --constraint node.hostname==\(node) --init"
        try rig.must(
            on: "m1",
            """
            set -e
            \(create) --name peer --hostname peer --health-cmd false --health-start-period 1h \\
                -p published=8090,target=80,mode=host centos httpd -f -p 0.0.0.0:80 -h /etc
            \(create) --name asker --dns 10.0.0.1 --dns-option ndots:1 centos sleep 1d
            """)
        try rig.waitFor(1, "curl -sfm 1 \(rig.address(node)):8090/passwd")
        try rig.waitFor(1, "conclave exec asker.1 timeout 2 busybox wget -qO- peer/passwd")
        try rig.waitFor(
            1, "conclave exec asker.1 busybox nslookup -type=a peer. 127.0.0.11 | grep -A1 ^Name: | grep 10.19")
        try rig.must(1, "conclave exec asker.1 sh -c 'echo options rotate >>/etc/resolv.conf'")
        try rig.must(1, "conclave service rm peer asker")
    }

    private func breakHosts(_ rig: Rig) throws {
        // Each host has its own process IDs, so `pidof` finds only that host's programs.
        let faults = [
            "sysctl -qw net.ipv4.conf.all.rp_filter=1",
            "iptables -F && iptables -P FORWARD DROP", "nft flush ruleset",
            "kill -KILL $(pidof conclave-net wireguard-go wireguard)",
            "ip link delete $(ls /sys/class/net | grep conclave-wg) && ip link delete conclave0 && ip rule flush protocol 73",
        ]
        for fault in faults {
            for node in rig.nodes { try rig.must(on: node, fault) }
            try awaitTraffic(rig, fault)
        }
        // Docker puts its own chains first when it starts.
        for engine in rig.engines.values {
            try engine.kill()
            try engine.again()
        }
        try awaitTraffic(rig, "a restart of the engines")
    }

    /// Traffic goes on without the manager, without any daemon, and while the daemons start again.
    private func killDaemons(_ rig: Rig) throws {
        for node in rig.nodes {
            try rig.control("kill", [node])
            #expect(try failures(rig) == [], "without \(node)")
        }
        for node in rig.nodes.reversed() {
            try rig.control("daemon", [node])
            for _ in 1...3 { #expect(try failures(rig) == [], "with \(node) again") }
        }
        try rig.cluster.waitReady("m1", rig.nodes)
        #expect(try failures(rig) == [])
    }

    private func removeNode(_ rig: Rig) throws {
        let key = try rig.must(on: "w2", "wg show $(wg show interfaces) public-key")
        func knowing() throws -> [String] {
            try ["m1", "w1"].filter { try rig.must(on: $0, "wg show $(wg show interfaces) peers").contains(key) }
        }
        #expect(try knowing() == ["m1", "w1"])
        try rig.control("kill", ["w2"])
        try rig.must(on: "m1", "conclave node update --availability active m1 && conclave node rm --force w2")
        #expect(try eventually { try knowing().isEmpty })
        try awaitTraffic(rig, "the removal of w2", at: ["m1", "w1"])
        // Its task still runs, and is no longer let into the network.
        #expect(try rig.fetch("\(rig.address("w2")):81")?.node == "w2")
        #expect(try rig.fetch("\(rig.address("w2")):81/?via=front", within: 2) == nil)
    }

    private func leave(_ rig: Rig, _ node: String, traces: String) throws {
        let others = "nft list table inet operator; iptables -C FORWARD -s 192.0.2.1 -j DROP; ip rule show pref 50"
        try rig.must(
            on: node,
            "nft add table inet operator && iptables -I FORWARD -s 192.0.2.1 -j DROP && ip rule add pref 50 to 192.0.2.1"
        )
        let kept = try rig.must(on: node, "set -e; \(others)")
        try rig.must(on: node, "conclave swarm leave --force")
        var left = ""
        _ = try eventually {
            left = try rig.must(on: node, "{ \(Self.traces); } | grep -vE 'operator|192.0.2.1'")
            return left == traces
        }
        #expect(left == traces)
        #expect(try rig.must(on: node, "set -e; \(others)") == kept)
    }

    // MARK: - Bad input

    @Test func `bad input gets an error that names the thing, and disturbs nothing`() throws {
        let rig = try Rig("input", ["m1": "none", "w1": "none"])
        defer { rig.tearDown() }
        let program = "--mount type=bind,source=\(Rig.stacks)/Image,target=/mnt,readonly --process -- /mnt/start"
        let text = #""; flush ruleset; $(touch /srv/run) #"#
        try rig.must(
            on: "m1",
            """
            set -e
            conclave network create --label 'note=\(text)' net
            \(Self.create) --name web --label 'note=\(text)' --network net --constraint node.hostname==m1 \
                --publish 80:8080 --env TCP=8080 \(program)
            """)
        try #require(try eventually { try rig.fetch(rig.address("w1")) != nil })
        let tasks = try rig.taskIDs()

        try expectRefusal(rig, "conclave network create --subnet 10.0.0.0/16 lan", naming: "10.0.0.0/24", "eth0")
        try expectRefusal(rig, "conclave network create '\(text)'", naming: "name")
        try expectRefusal(rig, "\(Self.create) --name big -p 70000:80 --process -- true", naming: "70000")
        try expectRefusal(rig, "\(Self.create) --name twin -p 80:80 --process -- true", naming: "80", "web")
        try expectRefusal(rig, "conclave network rm net", naming: "net", "web")
        let diagnosis = try rig.run(on: "w1", "conclaved diagnose --config /dev/null --state-dir /srv 10.0.0.11").output
        #expect(diagnosis.contains(/udp +open/), "\(diagnosis)")
        try fillSubnet(rig)
        try fillRunFolder(rig)
        try holdPort(rig, program: program)
        #expect(try rig.taskIDs() == tasks)
        for node in rig.nodes { #expect(try rig.fetch(rig.address(node))?.service == "web") }

        try rig.must(on: "w1", "mount --bind /dev/null /usr/bin/wg")
        try rig.control("daemon", ["w1"])
        try expectReport(rig, "conclave status", naming: "w1", "WireGuard")
        try rig.must(on: "m1", "\(Self.create) --name far --network net --constraint node.hostname==w1 \(program)")
        try expectReport(rig, "conclave service ps --no-trunc far", naming: "WireGuard")
        #expect(try rig.fetch(rig.address("m1"))?.service == "web")
        for node in rig.nodes { try rig.must(on: node, "test ! -e /srv/run") }
    }

    private func fillSubnet(_ rig: Rig) throws {
        try rig.must(on: "m1", "conclave network create --subnet 192.168.9.0/28 small")
        try rig.must(on: "m1", "\(Self.create) --name many --network small --replicas 14 --process -- sleep 1000000")
        try expectReport(rig, "conclave service ps --no-trunc many", naming: "small (192.168.9.0/28) has no free")
        try rig.must(on: "m1", "conclave service rm many")
    }

    /// A node that can write nothing keeps its ports open, also when its daemon restarts.
    private func fillRunFolder(_ rig: Rig) throws {
        // One page stays free for the daemon's entry in /run/conclave.d, without which it does not start.
        let fill = """
            set -e
            daemon=$(cat \(rig.cluster.folder("w1").path)/pid)
            kill $daemon
            tail --pid $daemon -s 0.05 -f /dev/null
            mount -o remount,size=8m /run
            cat /dev/zero >/run/fill || true
            truncate -s -$(getconf PAGESIZE) /run/fill
            """
        try expectReport(rig, "conclave status", naming: "w1", "space") {
            // A write that was under way frees a page after the fill, and one page is enough to replace any file.
            if try rig.run(on: "w1", "test $(stat -f -c %a /run) -gt 0").code == 0 {
                try rig.must(on: "w1", fill)
                try rig.control("daemon", ["w1"])
            }
        }
        #expect(try rig.fetch(rig.address("w1"))?.service == "web")
        try rig.must(on: "w1", "rm /run/fill")
    }

    /// The host's program keeps its port, and the service gets the port once the program has ended.
    private func holdPort(_ rig: Rig, program: String) throws {
        let url = "\(rig.address("w1")):8400"
        let server = "TASK=own@w1 busybox httpd -f -p 0.0.0.0:8400 -h \(Rig.stacks)/Image/www"
        let pid = try rig.must(on: "w1", "\(server) >/dev/null 2>&1 & echo $!")
        try #require(try eventually { try rig.fetch(url) != nil })
        try rig.must(on: "m1", "\(Self.create) --name late -p 8400:8080 --env TCP=8080 \(program)")
        try expectReport(rig, "conclave status", naming: "w1", "8400")
        #expect(try eventually { try rig.fetch("\(rig.address("m1")):8400")?.service == "late" })
        #expect(try rig.fetch(url)?.service == "own")
        try rig.must(on: "w1", "kill \(pid)")
        #expect(try eventually { try rig.fetch(url)?.service == "late" })
        try rig.must(on: "m1", "conclave service rm late")
    }

    private func expectRefusal(_ rig: Rig, _ line: String, naming words: String...) throws {
        let refused = try rig.run(on: "m1", line)
        #expect(refused.code != 0 && words.allSatisfy(refused.output.contains), "\(line): \(refused.all)")
    }

    /// - Parameter ensureFault: runs before each look.
    private func expectReport(
        _ rig: Rig, _ line: String, naming words: String..., ensureFault: () throws -> Void = {}
    ) throws {
        var output = ""
        let isReported = try eventually {
            try ensureFault()
            output = try rig.run(on: "m1", line).output
            return words.allSatisfy(output.contains)
        }
        #expect(isReported, "\(line): \(output)")
    }

    // MARK: - Local networks

    @Test func `a local network survives new settings and each update, and moves as a whole`() throws {
        let rig = try Rig("upgrade", ["m1": "docker", "w1": "podman"], flags: ["--networking", "off"])
        defer { rig.tearDown() }
        try rig.addStandIn()
        for name in ["app", "db"] {
            try rig.must(
                on: "m1", "\(Self.create) --name \(name) --network old --constraint node.role==manager standin")
            try rig.cluster.waitRunning("m1", name, 1)
        }
        func reachedNode() throws -> String? { try rig.fetch(["db"], in: "app.1")["db"]?.node }
        #expect(try reachedNode() == "m1")
        let tasks = try rig.taskIDs()

        for node in rig.nodes { try rig.control("daemon", [node]) }
        try expectReport(rig, "conclave status", naming: "conclave network move old")
        #expect(try rig.taskIDs() == tasks)
        for name in ["db", "app"] {
            try rig.must(on: "m1", "conclave service update --force --update-monitor 100ms \(name)")
            #expect(try reachedNode() == "m1", "after the update of \(name)")
        }
        #expect(try rig.must(on: "m1", "ls /sys/class/net").contains("conclave") == false)

        let updated = try rig.taskIDs()
        try rig.must(on: "m1", "conclave network move old")
        #expect(try eventually(within: 40) { try Set(rig.taskIDs()).subtracting(updated).count == 2 })
        try rig.must(
            on: "m1", "conclave service update --constraint-rm node.role==manager --constraint-add node.role==worker db"
        )
        try rig.cluster.waitRunning("m1", "app", 1)
        #expect(try eventually { try reachedNode() == "w1" })
        #expect(try !rig.must(on: "m1", "conclave status").contains("network move"))
    }
}
