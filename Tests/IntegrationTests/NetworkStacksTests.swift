import Foundation
import Synchronization
import TestSupport
import TestTraits
import Testing

/// The ten stacks of `Stacks` on three hosts with both engines, seen from outside and from their tasks.
@Suite(.ownProcess, .serialized, .enabled(if: RealEngine.canRun, "needs root, docker.io, podman and busybox-static"))
struct NetworkStacksTests {
    /// The service behind each TCP port that every node answers, and the secrets that it reads.
    private static let ports: [(port: Int, service: String, secrets: String)] = [
        (8000, "wordpress_wordpress", "s3cret"), (5000, "voting_vote", ""), (30000, "voting_redis", ""),
        (80, "proxy_traefik", "s3cret"), (81, "proxy_traefik", "s3cret"), (443, "proxy_traefik", "s3cret"),
        (9090, "monitoring_prometheus", ""), (53, "resolver_pihole", ""), (8300, "programs_app", "s3cret"),
        (5432, "migration_db", ""),
    ]

    /// The hosts of all tests, which end with the process.
    private static let shared = Mutex<Result<Rig, any Error>?>(nil)

    private let rig: Rig

    init() throws {
        rig = try Self.shared.withLock { shared in
            if shared == nil {
                atexit { try? NetworkStacksTests.shared.withLock { $0 }?.get().tearDown() }
                shared = Result { try Self.deploy() }
            }
            return try shared!.get()
        }
    }

    private static func deploy() throws -> Rig {
        let rig = try Rig("stacks", ["m1": "docker", "w1": "podman", "w2": "docker"])
        do {
            try rig.addStandIn()
            let resolver = "dnsmasq --conf-file=/dev/null --no-resolv --no-hosts --pid-file --local=/#/"
            try rig.must(on: "outside", "\(resolver) --host-record=mail.example.test,192.0.2.25")
            try rig.must(on: "m1", "conclave network create --driver overlay public")
            let files = try FileManager.default.contentsOfDirectory(atPath: Rig.stacks).filter { $0.hasSuffix(".yml") }
            try #require(files.count == 10)
            for file in files.sorted() {
                try rig.must(on: "m1", "conclave stack deploy --detach -c \(Rig.stacks)/\(file) \(file.dropLast(4))")
            }
            let unfinished = "conclave service ls --format '{{.Name}} {{.Replicas}}' | grep -vE '([1-9])/\\1'"
            guard try eventually(within: 90, { try rig.run(on: "m1", unfinished).output.isEmpty }) else {
                let tasks = try rig.must(on: "m1", "conclave service ps --no-trunc $(\(unfinished) | cut -d ' ' -f 1)")
                throw TestFailure("the stacks did not converge:\n\(tasks)")
            }
            // A node hears of the last task a moment after the manager does.
            for node in rig.nodes {
                for (port, _, _) in ports {
                    _ = try eventually { try rig.fetch("\(rig.address(node)):\(port)") != nil }
                }
            }
        } catch {
            rig.tearDown()
            throw error
        }
        return rig
    }

    // MARK: - Ports

    @Test func `every port answers on every node, and the task sees the client's address`() throws {
        for node in rig.nodes {
            for (port, service, secrets) in Self.ports {
                let answer = try #require(try rig.fetch("\(rig.address(node)):\(port)"), "\(node):\(port)")
                #expect([answer.service, answer.client, answer.secrets] == [service, Rig.client, secrets], "\(node)")
            }
        }
    }

    @Test func `a UDP port answers on every node, at both of its addresses`() throws {
        func ask(_ address: String) throws -> StandInAnswer? {
            let reply = "head -n 1 <(echo | socat -t \(scaled(5)) - \(address):53 2>/dev/null)"
            return StandInAnswer(try rig.must(on: "outside", reply))
        }
        for node in rig.nodes {
            let answer = try ask("UDP4:\(rig.address(node))")
            #expect(answer?.service == "resolver_pihole" && answer?.client == Rig.client, "\(node)")
            #expect(try ask("UDP6:[\(rig.ipv6Address(node))]")?.service == "resolver_pihole", "\(node)")
        }
    }

    @Test func `a port answers at a node's IPv6 address, at its loopback, and to a task`() throws {
        for node in rig.nodes {
            #expect(try rig.fetch("[\(rig.ipv6Address(node))]:8000")?.service == "wordpress_wordpress", "\(node)")
            for address in ["127.0.0.1", "[::1]"] + rig.nodes.map(rig.address) {
                #expect(try rig.fetch("\(address):8000", from: node)?.service == "wordpress_wordpress", "\(node)")
            }
        }
        let urls = rig.nodes.flatMap { ["\(rig.address($0)):8000", "\(rig.address($0)):80"] }
        for task in ["wordpress_wordpress.1", "voting_db.1"] {
            #expect(try rig.fetch(urls, in: task).keys.sorted() == urls.sorted(), "\(task)")
        }
    }

    @Test func `a long answer arrives by every way to a port`() throws {
        for node in rig.nodes {
            let own = ["127.0.0.1", "[::1]"] + rig.nodes.map(rig.address)
            let ways =
                own.map { (node, $0) } + [rig.address(node), "[\(rig.ipv6Address(node))]"].map { ("outside", $0) }
            for (host, address) in ways {
                let fetch = "curl -sg --noproxy '*' -m \(scaled(5)) '\(address):8000/?long' | wc -c"
                #expect(try rig.must(on: host, fetch) == "200000", "from \(host) to \(address)")
            }
        }
    }

    @Test func `a node prefers its own task, and only a task's node answers in host mode`() throws {
        for node in ["w1", "w2"] {
            for _ in 1...8 { #expect(try rig.fetch("\(rig.address(node)):5000")?.node == node) }
            let answer = try #require(try rig.fetch("\(rig.address(node)):8443"))
            #expect([answer.service, answer.node, answer.client] == ["edge_haproxy", node, Rig.client])
            #expect(try rig.fetch("[\(rig.ipv6Address(node))]:8443")?.node == node)
        }
        #expect(try rig.fetch("\(rig.address("m1")):8443", within: 1) == nil)
    }

    @Test func `a port at the loopback is open there on every node, and nowhere else`() throws {
        for node in rig.nodes {
            #expect(try rig.fetch("127.0.0.1:8200", from: node)?.service == "backend_api", "\(node)")
            #expect(try rig.fetch("\(rig.address(node)):8200", within: 1) == nil, "\(node)")
            #expect(try rig.fetch("[\(rig.ipv6Address(node))]:8200", within: 1) == nil, "\(node)")
        }
    }

    /// The task is on `m1`; `w2` forwards.
    @Test(arguments: ["m1", "w2"])
    func `a DROP in DOCKER-USER closes a port, and no other`(_ node: String) throws {
        #expect(try rig.must(on: node, "iptables -S FORWARD").contains("-P FORWARD DROP"))
        let rule = "DOCKER-USER -i eth0 -p tcp -m conntrack --ctorigdstport 81 -j DROP"
        try rig.must(on: node, "iptables -I \(rule)")
        #expect(try rig.fetch("\(rig.address(node)):81", within: 1) == nil)
        #expect(try rig.fetch("\(rig.address(node)):80") != nil)
        try rig.must(on: node, "iptables -D \(rule)")
        #expect(try rig.fetch("\(rig.address(node)):81") != nil)
    }

    // MARK: - Names

    @Test(arguments: [
        ("wordpress_wordpress", "db:3306", "wordpress_db", "s3cret"),
        ("wordpress_db", "wordpress", "wordpress_wordpress", "s3cret"),
        ("voting_vote", "redis:6379", "voting_redis", ""), ("voting_worker", "redis:6379", "voting_redis", ""),
        ("voting_worker", "db:5432", "voting_db", ""), ("proxy_traefik", "api", "backend_api", ""),
        ("backend_api", "store", "backend_store", "s3cret"), ("backend_store", "api", "backend_api", ""),
        ("monitoring_prometheus", "exporter:9100", "monitoring_exporter", ""),
        ("cluster_member", "member:9300", "cluster_member", ""), ("programs_app", "cache:11211", "programs_cache", ""),
        ("programs_cache", "app:8080", "programs_app", "s3cret"),
        ("proxy_traefik", "traefik", "proxy_traefik", "s3cret"),
    ])
    func `a task reaches a service by each of its names`(from: String, url: String, service: String, secrets: String)
        throws
    {
        let long = service + url.drop { $0 != ":" }
        let urls = [url, long, "tasks.\(url)", "tasks.\(long)"]
        let answers = try rig.fetch(urls, in: "\(from).1")
        #expect(urls.map { answers[$0]?.service } == urls.map { _ in service })
        #expect(answers.values.allSatisfy { $0.secrets == secrets })
    }

    @Test func `a name is one virtual address, and with tasks or dnsrr the address of each task`() throws {
        let task = "monitoring_prometheus.1"
        let (virtual, exporters) = try (rig.resolve("exporter.", in: task), rig.resolve("tasks.exporter", in: task))
        #expect(virtual.count == 1 && Set(virtual + exporters).count == 4)
        #expect((virtual + exporters).allSatisfy { $0.hasPrefix("172.28.5.") })
        #expect(try rig.fetch(exporters.map { "\($0):9100" }, in: task).values.map(\.node).sorted() == rig.nodes)
        let spread = try rig.fetch((1...40).map { "exporter:9100/?\($0)" }, in: task)
        #expect(spread.count == 40 && Set(spread.values.map(\.node)).sorted() == rig.nodes)

        let members = try rig.resolve("member", in: "cluster_member.1")
        let answers = try rig.fetch(members.map { "\($0):9300" }, in: "cluster_member.1")
        #expect(answers.values.map(\.node).sorted() == rig.nodes)
        // Members know each other by address, so none may be translated.
        #expect(answers.values.allSatisfy { members.contains($0.client) })
    }

    @Test func `aliases and extra hosts resolve, and other names go on to the resolvers`() throws {
        #expect(try rig.fetch(["postgres:5432"], in: "voting_worker.1").values.map(\.service) == ["voting_db"])
        for task in ["wordpress_wordpress.1", "wordpress_db.1", "programs_app.1"] {
            #expect(try rig.resolve("mail.example.test", in: task) == ["192.0.2.25"], "\(task)")
        }
        let task = "monitoring_prometheus.1"
        #expect(try rig.resolve("mail", in: task) == ["192.0.2.25"])
        #expect(try rig.exec(in: task, "awk '$2 == \"pager\" {print $1}' /etc/hosts") == ["192.0.2.9"])
    }

    @Test(arguments: ["wordpress_wordpress.1", "wordpress_db.1"])
    func `both engines answer at Docker's address for names`(_ task: String) throws {
        #expect(try rig.resolve("db 127.0.0.11", in: task) == rig.resolve("db", in: task))
        #expect(try rig.resolve("db", in: task).count == 1)
    }

    @Test(arguments: ["w1", "w2"])
    func `a container that is no task finds the services of an attachable network`(_ node: String) throws {
        let limits = "--ulimit nproc=1000 --ulimit nofile=1000"
        let docker = "docker --host unix://\(try #require(rig.engines[node]).folder)/engine.sock"
        let line = "\(docker) run \(limits) --network monitoring_net standin wget -Y off -qO- exporter:9100"
        #expect(StandInAnswer(try rig.must(on: node, line))?.service == "monitoring_exporter")
    }

    @Test func `the migration has run once`() throws {
        #expect(try rig.exec(in: "migration_db.1", "wc -l </tmp/visits") == ["1"])
        let states = try rig.cluster.must("m1", "service", "ps", "migration_migrate", "--format", "{{.CurrentState}}")
        #expect(states.hasPrefix("Complete") && !states.contains("\n"), "\(states)")
    }

    // MARK: - What must not pass

    @Test func `a task of another network reaches a service neither by name nor by address`() throws {
        let member = "voting_worker.1"
        let addresses = try rig.resolve("db", in: member) + rig.resolve("tasks.db", in: member)
        let urls = (addresses + ["voting_db", "postgres"]).map { "\($0):5432" }
        #expect(try rig.fetch(urls, in: member).count == 4)
        // On the database's node, on nodes with and without its network, and a program of the host.
        for task in ["wordpress_db.1", "voting_vote.1", "voting_vote.2", "programs_app.1"] {
            #expect(try rig.fetch(urls, in: task, within: 2) == [:], "\(task)")
        }
        let route = "\(addresses[1]) via \(rig.address("m1"))"
        try rig.must(on: "outside", "ip route add \(route)")
        #expect(try rig.fetch(urls[1], within: 1) == nil)
        try rig.must(on: "outside", "ip route delete \(route)")
    }

    @Test func `a task of an internal network has no way out`() throws {
        try rig.must(on: "outside", "TASK=internet@outside TCP=8080 \(Rig.stacks)/Image/start >/dev/null 2>&1 &")
        let urls = ["\(Rig.client):8080", "\(rig.address("m1")):80", "\(rig.address("w1")):8000"]
        try #require(try eventually { try rig.fetch(urls[0]) != nil })
        let answers = try rig.fetch(urls, in: "backend_api.1")
        #expect(answers.count == 3 && answers[urls[0]]?.client == rig.address("w2"))
        #expect(try rig.fetch(urls, in: "backend_store.1", within: 2) == [:])
        #expect(try rig.resolve("mail.example.test", in: "backend_store.1") == [])
    }

    @Test func `traffic between nodes is encrypted`() throws {
        // Requests straight to `m1` show that the capture has begun, and that it has caught up.
        let script = """
            set -e
            socat -u INTERFACE:to-m1 CREATE:frames &
            trap "kill $!" EXIT
            mark() { until grep -qsa "?$1" frames; do curl -s --noproxy '*' "10.0.0.11/?$1" >/dev/null; done; }
            mark first
            curl -s --noproxy '*' '10.0.0.12/?canary'
            conclave --host \(rig.cluster.socket("m1")) exec wordpress_wordpress.1 wget -Y off -qO- 'db:3306/?canary'
            mark last
            grep -ca canary frames || true
            """
        let lines = try rig.must(on: "outside", script).components(separatedBy: "\n")
        #expect(lines.compactMap(StandInAnswer.init).map(\.node) == ["m1", "m1"])
        #expect(lines.last == "0")
    }
}
