import CommandLine
import DockerJSON
import Model
import Testing
import Wire

@testable import conclave

private func network(_ name: String, made: UInt64 = 0, labels: StringMap = [:], tasks: UInt64 = 0, users: [String] = [])
    -> ShownNetwork
{
    var network = Network { $0.meta = Meta { $0.created = Timestamp(seconds: made) } }
    network.spec = NetworkSpec { ($0.name, $0.labels) = (name, labels) }
    return ShownNetwork { ($0.network, $0.tasks, $0.services) = (network, tasks, users) }
}

private let networks = [
    network("conclave_ingress"), network("used", users: ["web"]), network("ending", tasks: 1),
    network("old", made: 10, labels: ["keep": "yes"]), network("new", made: 30),
]

private func selected(_ verb: String, _ filters: String...) throws -> [String] {
    let session = try session(["network", verb] + filters.flatMap { ["--filter", $0] })
    let selection =
        verb == "ls"
        ? try NetworkSelection(listing: try session.filters())
        : try NetworkSelection(pruning: try session.filters()) { (text) throws(Failure) in
            try session.moment(text, of: "filter")
        }
    return networks.filter(selection.includes).compactMap(\.network?.name)
}

@Test func `a network's options go into its spec, and the driver stays open`() throws {
    let words = "network create --internal --attachable --subnet 10.9.0.0/24 --label a=b -o encrypted back"
    let spec = try NetworkCreate.spec(try session(words.split(separator: " ").map(String.init)))
    #expect(spec.name == "back" && spec.driver == "" && spec.isInternal && spec.isAttachable)
    #expect(spec.subnet == "10.9.0.0/24" && spec.labels == ["a": "b"] && spec.options == ["encrypted": ""])
    let twice = try session(["network", "create", "--subnet", "10.1.0.0/24", "--subnet", "10.2.0.0/24", "x"])
    #expect(complaint { _ = try NetworkCreate.spec(twice) }.hasSuffix("a network has one subnet"))
    #expect(complaint { _ = try session(["network", "create", "--ipv6", "x"]) }.contains("only IPv4"))
}

@Test func `prune selects only unused networks, and never the built-in one`() throws {
    #expect(try selected("prune") == ["old", "new"])
    #expect(try selected("prune", "until=20") == ["old"])
    #expect(try selected("prune", "label!=keep") == ["new"])
    #expect(try selected("prune", "label!=keep=no") == ["old", "new"])
    #expect(complaint { _ = try selected("prune", "name=old") } == "invalid filter 'name'")
}

@Test func `a list can be filtered by use and type`() throws {
    #expect(try selected("ls", "dangling=true") == ["old", "new"])
    #expect(try selected("ls", "dangling=0", "type=custom") == ["used", "ending"])
    #expect(complaint { _ = try selected("ls", "type=other") } == "invalid filter 'type=other'")
}

@Test func `ports are added, changed and removed, and repeating a command changes nothing`() throws {
    func ports(_ spec: ServiceSpec) -> [String] { spec.task?.ports.map { "\($0.publishedText)>\($0.target)" } ?? [] }
    let spec = try created("-p", "8080:80", "-p", "53:53/udp", "--publish", "published=443,target=443,mode=host", "app")
    #expect(ports(spec) == ["8080/tcp>80", "53/udp>53", "443/tcp>443"])
    #expect(try changed(spec, "--publish-add", "8080:80") == spec)
    #expect(ports(try changed(spec, "--publish-add", "8080:81")) == ["53/udp>53", "443/tcp>443", "8080/tcp>81"])
    #expect(ports(try changed(spec, "--publish-rm", "443", "--publish-rm", "53/udp")) == ["8080/tcp>80"])
    #expect(try changed(spec, "--publish-rm", "53", "--publish-rm", "9090:80") == spec)
    #expect(try changed(spec, "--endpoint-mode", "dnsrr").usesDNSRoundRobin)
    #expect(complaint { _ = try created("-p", "70000:80", "app") } == "invalid port \"70000:80\"")
}

@Test func `a taken port is found on the nodes that must open it`() throws {
    func node(_ number: UInt64, _ state: NodeState, _ problem: String) -> Node {
        Node {
            ($0.id, $0.name) = (NodeID(high: 1, low: number), "n\(number)")
            $0.status = NodeStatus { $0.state = state }
            $0.description = NodeDescription { $0.network = NodeNetwork { $0.problems = [problem] } }
        }
    }
    let ports = try created("-p", "80:80", "-p", "published=443,target=443,mode=host", "app").task?.ports ?? []
    let nodes = [
        node(1, .ready, "port 80/tcp is taken"), node(2, .down, "port 80/tcp is taken"),
        node(3, .ready, "port 8080/tcp is taken"), node(4, .ready, "port 443/tcp is taken"),
        node(5, .ready, "port 443/tcp is taken"),
    ]
    let task = StoredTask { ($0.nodeID, $0.ports, $0.desired) = (nodes[4].id, ports, .running) }
    let found = PortObstacle.all(of: Service { $0.ports = ports }, [task], on: nodes)
    #expect(found.map(\.node) == ["n1", "n5"])
    #expect(
        PortObstacle.failure(found, service: "web")?.message
            == "service web runs, but port 80/tcp is not open on node n1; 1 more node has such a problem")
}

@Test func `runtime options can be set, and taken back without a trace`() throws {
    let spec = try created(
        "--dns", "192.0.2.1", "--dns-search", "a.test", "--dns-option", "ndots:2", "--sysctl", "net.a=1", "--device",
        "/dev/a:/dev/b:r", "--shm-size", "1m", "--oom-score-adj", "-5", "--log-driver", "syslog", "--log-opt", "tag=x",
        "app")
    let page = ServicePage.text(Service { $0.spec = spec }.dockerJSON, now: 0)
    for line in [
        " DNS:\t\t192.0.2.1 \n DNS search:\ta.test \n DNS options:\tndots:2 ", " Shm size:\t1MiB\n OOM score adj:\t-5",
        " Device:\t/dev/a:/dev/b:r\nSysCtls:\n net.a: 1", "Log Driver:\n Name:\t\tsyslog\n LogOpts:\n  tag:       x",
    ] {
        #expect(page.contains(line + "\n"), "\(line)")
    }
    #expect(try changed(spec, "--log-opt", "a=b").task?.logging?.options == ["a": "b", "tag": "x"])
    let plain = try changed(
        spec, "--dns-rm", "192.0.2.1", "--dns-search-rm", "a.test", "--dns-option-rm", "ndots:2", "--sysctl-rm",
        "net.a",
        "--device-rm", "/dev/a", "--shm-size", "0", "--oom-score-adj", "0", "--log-driver", "")
    #expect(plain == (try created("app")))
    #expect(complaint { _ = try created("--sysctl", "net.a", "app") }.hasSuffix("write it as NAME=value"))
    #expect(complaint { _ = try created("--oom-score-adj", "1001", "app") }.hasSuffix("from -1000 to 1000"))
}
