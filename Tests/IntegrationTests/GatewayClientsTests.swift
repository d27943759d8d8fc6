import Foundation
import TestSupport
import TestTraits
import Testing

/// Runs one file of `Tests/Gateway`.
private func expectGatewayCases(_ cases: String) throws {
    let script = Repository.root.appending(path: "Tests/Gateway/run.py").path
    let finished = try run("/usr/bin/python3", [script, cases], environment: ["CONCLAVE_BIN": productsFolder.path])
    #expect(finished.code == 0, "\(finished.all)")
}

private let dockerRecordings = VectorFolder(external: "docker-api")

/// Installs Ansible. Only an unreachable PyPI gives `false`: any other failure is for the test to report.
private func canInstallAnsible() throws -> Bool {
    let root = Repository.root.path
    return try run(root + "/Tools/Support/with-pypi", [root + "/Tests/Gateway", "-c", ""]).code != 75
}

@Suite(.ownProcess, .enabled(if: isRoot, "namespaces need root"))
struct GatewayReplayTests {
    @Test(.enabled(if: dockerRecordings.exists, "\(dockerRecordings.skipReason)"))
    func `the recordings of a real Swarm replay`() throws { try expectGatewayCases("replay") }
}

/// A host's `conclave-gateway` with Docker's real clients.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "namespaces need root"))
struct GatewayClientsTests {
    @Test func `the docker command works unmodified`() throws { try expectGatewayCases("commands") }

    @Test(.enabled(if: try canInstallAnsible(), "PyPI can't be reached"))
    func `Ansible and the library for Python get back what they put`() throws { try expectGatewayCases("libraries") }
}

/// The cases that need no container engine.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "namespaces need root"))
struct GatewayRequestsTests {
    @Test func `the socket admits operators and names them`() throws { try expectGatewayCases("admission") }

    @Test func `a proxy removes only dead sockets, also from a folder that other PID namespaces share`() throws {
        let cluster = try TestCluster("proxies")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        let proxy = "\(productsFolder.path)/conclave --host unix://\(cluster.socket("m1")) proxy --"
        let script = """
            cd $XDG_RUNTIME_DIR/conclave
            python3 -c 'import socket; socket.socket(socket.AF_UNIX).bind("docker-dead.sock")'
            touch -d yesterday docker-*
            unshare --pid --fork --mount-proc \(proxy) true
            [ ! -e docker-dead.sock ]
            curl --silent --unix-socket ${DOCKER_HOST#unix://} http://docker/_ping
            """
        let ran = try cluster.conclave(
            "m1", arguments: ["proxy", "--", "sh", "-ec", script], environment: ["XDG_RUNTIME_DIR": cluster.base.path])
        #expect(ran.lines == ["OK"], "\(ran.all)")
    }

    @Test func `bad input costs other clients nothing`() throws { try expectGatewayCases("inputs") }

    @Test func `updates keep what Docker's JSON can't say`() throws { try expectGatewayCases("specs") }
}

/// The socket in a task.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "namespaces need root"))
struct GatewayDiscoveryTests {
    @Test func `a task reads the swarm and nothing private`() throws { try expectGatewayCases("discovery") }

    @Test func `events and the last view outlive the leader`() throws { try expectGatewayCases("outages") }

    @Test(.enabled(if: FetchedProgram.traefik != nil, "Traefik comes by micromamba"))
    func `Traefik loses no request`() throws { try expectGatewayCases("routing") }
}

/// The process behind the socket in a task.
@Suite(.ownProcess, .enabled(if: RealEngine.canRun, "needs root, docker.io, podman and busybox-static"))
struct TaskSocketTests {
    @Test func `a task's gateway is confined and lives as long as the task`() throws {
        try expectGatewayCases("task_socket")
    }
}
