import TestTraits
import Testing

// The tours that need no systemd. Each suite is a process, and the suites run side by side.

@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "hosts need root"))
struct FirstPagesTests {
    @Test func `the pages on scripts and on the report work`() throws {
        let hosts = try WholeHosts(1)
        defer { hosts.tearDown() }
        try Tour.scripts.followPages(on: hosts)
    }
}

@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "hosts need root"))
struct ProgramPagesTests {
    @Test func `the page for application developers works`() throws {
        let hosts = try WholeHosts(1)
        defer { hosts.tearDown() }
        try Tour.applications.followPages(on: hosts)
    }

    @Test func `the page on host programs works`() throws {
        let hosts = try WholeHosts(1)
        defer { hosts.tearDown() }
        try Tour.hostPrograms.followPages(on: hosts)
    }
}

@Suite(.ownProcess, .enabled(if: isRoot, "hosts need root"))
struct RotationPagesTests {
    @Test func `the page on rotation works`() throws {
        let hosts = try WholeHosts(1)
        defer { hosts.tearDown() }
        try Tour.rotation.followPages(on: hosts)
    }
}

@Suite(.ownProcess, .enabled(if: RealEngine.canRun, "Docker is needed"))
struct ContainerPagesTests {
    @Test func `a stack moves over from a real Swarm, and the pages on services work`() throws {
        let hosts = try WholeHosts(1)
        defer { hosts.tearDown() }
        let tools = hosts.tools(1)
        defer {
            _ = try? hosts.run(
                1, "conclave swarm leave -f --discard; docker swarm leave -f; \(tools)/engine stop ~/engine")
        }
        try hosts.must(
            1, "{ echo ann s3cret; sleep infinity; } | \(tools)/Fixtures/registry 5000 registry.log >registry.out &")
        try hosts.must(1, "\(tools)/engine start swarm ~/engine && ln -s ~/engine/engine.sock /run/docker.sock")
        // Conclave recognises an engine's bridge by its default name, which this bridge does not have.
        try hosts.must(1, "docker tag centos busybox && ip -4 address flush label 'cce*' && cp ../conclave-net .")
        try hosts.waitFor(1, "grep ready registry.out")
        try Tour.containers.followPages(on: hosts)
    }
}

@Suite(.ownProcess, .enabled(if: RealEngine.canRun, "Docker is needed"))
struct NetworkPagesTests {
    @Test func `the pages on ports and networks work on two hosts`() throws {
        let hosts = try Rig("pages", ["m1": "docker", "w1": "docker"], flags: ["--networking", "off"])
        defer { hosts.tearDown() }
        try hosts.control("image", ["busybox", "\(Rig.stacks)/Image"])
        // A network from the time when the nodes had no networks between them.
        try hosts.must(1, "conclave service create --detach --name old --network legacy --replicas 0 busybox")
        for node in hosts.nodes { try hosts.control("daemon", [node]) }
        try hosts.waitFor(1, "conclave status | grep 'network move'")
        try Tour.networks.followPages(on: hosts)
    }
}

@Suite(.ownProcess, .enabled(if: RealEngine.canRun, "Docker is needed"))
struct GatewayPagesTests {
    @Test func `the pages on Docker's clients work`() throws {
        let hosts = try WholeHosts(1)
        defer { hosts.tearDown() }
        let tools = hosts.tools(1)
        defer { _ = try? hosts.run(1, "conclave swarm leave -f --discard; \(tools)/engine stop ~/engine") }
        try hosts.must(1, "\(tools)/engine start swarm ~/engine && ln -s ~/engine/engine.sock /run/docker.sock")
        try hosts.must(1, "docker tag centos busybox && cp ../conclave-net .")
        try hosts.startDaemon(1)
        try hosts.must(1, "conclave swarm init --advertise-addr 10.0.0.11")
        try Tour.gateway.followPages(on: hosts)
    }
}

@Suite(.ownProcess, .enabled(if: RealEngine.canRun, "Docker is needed"))
struct VolumePagesTests {
    @Test func `the page on volumes works, and what an engine or an image says counts`() throws {
        let hosts = try ConsumerHosts("data", ["m1": "docker", "w1": "docker"])
        defer { hosts.rig.tearDown() }
        for host in [1, 2] { try hosts.must(host, "docker tag centos busybox") }
        try Tour.data.followPages(on: hosts)

        let settings = #"{"log-driver": "syslog", "log-opts": {"syslog-address": "udp://127.0.0.1:5514"}}"#
        try hosts.must(1, "cat >~/engine/daemon.json", input: settings)
        try hosts.controlEngine(1, "kill", "again")
        try hosts.must(1, "docker commit -c 'HEALTHCHECK --interval=1s CMD true' $(docker create centos true) checked")
        try hosts.waitFor(1, "\(backUpCluster) && conclave status --check")
        try hosts.must(1, "conclave service create --name app --constraint node.role==manager --init checked sleep 1d")
        #expect(
            try hosts.must(1, "docker inspect -f '{{.HostConfig.LogConfig.Type}}' $(docker ps -q)").contains("syslog"))
        try hosts.must(
            1,
            "setsid conclave-gateway --listen unix://$HOME/api.sock -H $CONCLAVE_HOST >~/gateway.log 2>&1 </dev/null &")
        try hosts.waitFor(1, "docker -H unix://$HOME/api.sock ps | grep -F '(healthy)'")
    }
}
