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

    private func waitWithoutLoop(until condition: () -> Bool) throws {
        let deadline = ContinuousClock.now + scaled(Duration.seconds(30))
        while !condition() {
            try #require(ContinuousClock.now < deadline)
            usleep(5000)
        }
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

    /// An engine whose socket belongs to the returned process. A child of that answers, with this limit on processes.
    private func spawnEngine(at path: String, processes: Int, on host: TestHost) throws -> any ProcessHandle {
        let script = #"""
            import contextlib, os, resource, signal, socket, sys
            listener = socket.create_server(sys.argv[1], family=socket.AF_UNIX)
            signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})
            if child := os.fork():
                signal.sigtimedwait({signal.SIGTERM}, 300)
                os.kill(child, signal.SIGKILL)
                os.wait()
                os.remove(sys.argv[1])
                sys.exit()
            resource.setrlimit(resource.RLIMIT_NPROC, (int(sys.argv[2]),) * 2)
            listener.settimeout(120)
            while True:
                with listener.accept()[0] as client, contextlib.suppress(OSError):
                    client.recv(4096)
                    client.sendall(b'HTTP/1.1 200 OK\r\nContent-Length: 21\r\n\r\n{"ApiVersion":"1.41"}')
            """#
        let arguments = ["/usr/bin/python3", "-c", script, path, "\(processes)"]
        return try host.processes.spawn(SpawnRequest(program: arguments[0], arguments: arguments, environment: []))
    }

    private func end(_ engine: any ProcessHandle, on host: TestHost) throws {
        var isOver = false
        engine.onExit { _ in isOver = true }
        try engine.signal(SIGTERM)
        wait(on: host) { isOver }
    }

    @Test func `under socket activation the limits are those of the process that answers`() throws {
        let (scratch, host) = (Scratch(), TestHost(cgroups: NoCgroups()))
        let path = "\(scratch.path)/engine.sock"
        let engine = try spawnEngine(at: path, processes: 4321, on: host)
        let finder = search([path], scratch, host)
        wait(on: host) { finder.reason == nil }
        #expect(finder.contact?.limits.processes == 4321)
        try end(engine, on: host)
    }

    @Test func `an engine that was restarted between two polls is examined before its settings are used`() throws {
        let (scratch, host) = (Scratch(), TestHost(cgroups: NoCgroups()))
        let path = "\(scratch.path)/engine.sock"
        let first = try spawnEngine(at: path, processes: 4321, on: host)
        let finder = search([path], scratch, host)
        wait(on: host) { finder.reason == nil }
        var isCurrent = false
        finder.whenCurrent { isCurrent = true }
        #expect(isCurrent)

        // The loop stands still meanwhile, so no poll can notice the restart.
        try first.signal(SIGTERM)
        try waitWithoutLoop { unsafe access(path, F_OK) != 0 }
        let second = try spawnEngine(at: path, processes: 1234, on: host)
        try waitWithoutLoop { !host.processes.children(of: second.pid).isEmpty }
        var limits: EngineLimits?
        finder.whenCurrent { limits = finder.contact?.limits }
        wait(on: host) { limits != nil }
        #expect(limits?.processes == 1234)
        try end(second, on: host)
    }
}
