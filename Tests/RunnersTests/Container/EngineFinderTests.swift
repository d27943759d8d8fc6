import Glibc
import Linux
import Model
import Platform
import TestSupport
import Testing

@testable import ContainerRunning

@Suite(.enabled(if: canSandbox, "mounts need root")) struct EngineFinderTests {
    private func search(_ sockets: [String], _ scratch: Scratch, _ host: TestHost) -> EngineFinder {
        var options = ContainerRunner.Options(stateDirectory: scratch.path)
        options.sockets = sockets.map { .unix(path: $0) }
        let finder = EngineFinder(host: host, options: options)
        var isKnown = false
        finder.whenKnown { isKnown = true }
        finder.startPolling()
        wait(on: host) { isKnown }
        return finder
    }

    private func wait(on host: TestHost, until condition: () -> Bool) {
        let isMet = host.linux.loop.run(until: condition, limit: scaled(Duration.seconds(30)))
        #expect(isMet)
    }

    @Test func `a node waits for the engine that has its volumes, unless it is given another`() throws {
        let (scratch, host) = (Scratch(), TestHost(cgroups: NoCgroups()))
        let podman = FakeEngine.Answer.status(200, #"{"ApiVersion":"1.41","Components":[{"Name":"Podman Engine"}]}"#)
        var answer = FakeEngine.version
        let first = try FakeEngine(host, scratch.folder("first")) { _ in answer }
        let second = try FakeEngine(host, scratch.folder("second")) { _ in podman }
        let both = [first.socket, second.socket]
        try search(both, scratch, host).rememberEngine()

        answer = podman
        #expect(search(both, scratch, host).reason?.hasSuffix("Podman answers there") == true)
        answer = .nothing
        let finder = search(both, scratch, host)
        #expect(finder.reason?.hasPrefix("waiting for Docker") == true)
        #expect(second.requests.isEmpty)
        answer = FakeEngine.version
        wait(on: host) { finder.reason == nil }
        #expect(finder.socket == .unix(path: first.socket))

        try search([second.socket], scratch, host).rememberEngine()
        #expect(search(both, scratch, host).contact?.engine.isPodman == true)
        withExtendedLifetime((first, second)) {}
    }

    @Test func `an engine is remembered with its first container, and then only pinged`() throws {
        let (node, engine) = try fakeNode { _ in nil }
        #expect(RememberedEngine(in: node.state) == nil)
        try node.prepare(node.launch("true"))
        #expect(RememberedEngine(in: node.state)?.socket == .unix(path: engine.socket))
        node.wait { engine.asked("GET /_ping").count >= 3 }
        #expect(engine.asked("GET /version").count == 1)
        #expect(engine.asked("GET /v1.41/info").count == 1)
    }

    @Test func `a rootless engine is refused`() throws {
        let (node, _) = try fakeNode {
            $0.line.hasSuffix("/info") ? .status(200, #"{"SecurityOptions":["name=rootless"]}"#) : nil
        }
        #expect(node.runner.unavailable?.hasSuffix("it must run as root") == true)
    }

    @Test func `under socket activation the limits are those of the process that answers`() throws {
        let (scratch, host) = (Scratch(), TestHost(cgroups: NoCgroups()))
        let script = #"""
            import contextlib, os, resource, socket, sys
            listener = socket.create_server(sys.argv[1], family=socket.AF_UNIX)
            if os.fork():
                os.wait()
                sys.exit()
            resource.setrlimit(resource.RLIMIT_NPROC, (4321, 4321))
            listener.settimeout(120)
            while True:
                with listener.accept()[0] as client, contextlib.suppress(OSError):
                    client.recv(4096)
                    client.sendall(b'HTTP/1.1 200 OK\r\nContent-Length: 21\r\n\r\n{"ApiVersion":"1.41"}')
            """#
        let path = "\(scratch.path)/engine.sock"
        let owner = try host.processes.spawn(
            SpawnRequest(
                program: "/usr/bin/python3", arguments: ["/usr/bin/python3", "-c", script, path], environment: []))
        let finder = search([path], scratch, host)
        wait(on: host) { finder.reason == nil }
        #expect(finder.contact?.limits.processes == 4321)
        var isOver = false
        owner.onExit { _ in isOver = true }
        owner.killWithGroup()
        wait(on: host) { isOver }
    }
}
