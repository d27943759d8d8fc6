import Bytes
import Glibc
import Meanings
import Model
import Platform
import Testing
import Wire

@testable import ContainerRunning
@testable import Supervision

/// The container runner with engines that misbehave.
@Suite(.enabled(if: canSandbox, "mounts need root")) struct EngineFailureTests {
    @Test func `without an engine the node says where it looked`() throws {
        let node = try ContainerNode(socket: "/var/tmp/nobody-listens-here.sock")
        #expect(node.runner.unavailable?.contains("/var/tmp/nobody-listens-here.sock") == true)
        let task = try node.launch("true")
        #expect(complaint { try node.prepare(task) }.contains("no container engine answers"))
        // Nothing was created, so nothing needs to be removed.
        if case .failure(let error) = node.cleanUp(task) { Issue.record("\(error)") }
    }

    @Test func `an engine that is turned off is not looked for`() {
        let host = TestHost(cgroups: NoCgroups())
        var options = ContainerRunner.Options(stateDirectory: "/nowhere")
        options.sockets = []
        let runner = ContainerRunner(host: host, options: options)
        var isChanged = false
        runner.startRunner(keeping: []) { isChanged = true }
        #expect(runner.unavailable?.contains("--engine none") == true)
        #expect(!isChanged)
    }

    @Test(arguments: [
        "HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nnope", "SSH-2.0\r\n\r\n", "HTTP/1.1 200 OK\r\n\r\n{}", "",
        "HTTP/1.1 301 Moved\r\nLocation: /v1.41/version\r\nContent-Length: 0\r\n\r\n",
        "HTTP/1.1 101 UPGRADED\r\n\r\n{\"ApiVersion\":\"1.41\"}",
        "HTTP/1.1 200 OK\r\nContent-Length: 40\r\n\r\n{\"ApiVersion\":\"1.41\"}",
    ])
    func `a socket that does not answer like an engine is unavailable`(_ text: String) throws {
        let (node, _) = try fakeNode { request in request.line == "GET /version" ? .raw(text) : nil }
        #expect(node.runner.unavailable != nil)
    }

    @Test func `an engine that is too old is refused`() throws {
        let (old, _) = try fakeNode { $0.line == "GET /version" ? .status(200, #"{"ApiVersion":"1.30"}"#) : nil }
        #expect(old.runner.unavailable?.contains("1.41") == true)
    }

    @Test(arguments: [("1.24", "1.44", "1.44"), ("1.44", "1.60", "1.51"), ("1.55", "1.60", "1.55")])
    func `an engine is asked in the newest API version that both know, or else in its oldest`(
        oldest: String, newest: String, spoken: String
    ) throws {
        let (node, engine) = try fakeNode { request in
            if request.line == "GET /version" {
                return .status(200, #"{"ApiVersion":"\#(newest)","MinAPIVersion":"\#(oldest)"}"#)
            }
            return request.line.hasPrefix("GET /v\(spoken)/images") ? .status(500, #"{"message":"so far"}"#) : nil
        }
        let task = try node.launch("true")
        #expect(complaint { try node.prepare(task) }.contains("so far"))
        #expect(engine.asked("GET /v\(spoken)/images").count == 1)
    }

    @Test func `an image is pulled once, and only the pull carries the credentials`() throws {
        var isThere = false
        let (node, engine) = try fakeNode { request in
            if request.line.hasPrefix("POST /v1.41/images/create") {
                isThere = true
                return .status(200, #"{"status":"Pull complete"}"#)
            }
            if request.line.hasPrefix("GET /v1.41/images/") {
                return isThere
                    ? .status(200, #"{"Id":"sha256:12","RepoDigests":["h/app@sha256:9"]}"#) : .status(404, "")
            }
            return nil
        }
        let task = try node.launch("true", image: "h/app:2")
        try node.prepare(task, credentials: box("eyJ1IjoiYSJ9"))
        #expect(node.facts[task.task]?.imageDigest == "h/app@sha256:9")
        #expect(node.facts[task.task]?.imageFetched == true)
        let again = try node.launch("true", image: "h/app:2")
        try node.prepare(again)
        #expect(node.facts[again.task]?.imageDigest == "h/app@sha256:9")
        #expect(node.facts[again.task]?.imageFetched == false)
        let pulls = engine.asked("POST /v1.41/images/create?fromImage=h%2Fapp&tag=2")
        #expect(pulls.count == 1)
        #expect(pulls.first?.headers.contains("X-Registry-Auth: eyJ1IjoiYSJ9") == true)
        #expect(engine.requests.filter { $0.headers.contains { $0.hasPrefix("X-Registry-Auth") } }.count == 1)
    }

    @Test
    func `a tag lookup pulls even a local image, and falls back to the local image without a registry`()
        throws
    {
        var hasRegistry = true
        var digest = "8"
        let (node, engine) = try fakeNode { request in
            if request.line.hasPrefix("POST /v1.41/images/create") {
                guard hasRegistry else { return .status(500, #"{"message":"no route"}"#) }
                digest = "9"
                return .status(200, #"{"status":"Pull complete"}"#)
            }
            guard request.line.hasPrefix("GET /v1.41/images/") else { return nil }
            return .status(200, #"{"Id":"sha256:12","RepoDigests":["h/app@sha256:\#(digest)"]}"#)
        }
        var task = try node.launch("true", image: "h/app:2")
        task.spec.container?.lookup = 1
        try node.prepare(task)
        #expect(node.facts[task.task]?.imageDigest == "h/app@sha256:9")
        #expect(node.facts[task.task]?.imageFetched == true)
        hasRegistry = false
        var cutOff = try node.launch("true", image: "h/app:2")
        cutOff.spec.container?.lookup = 1
        try node.prepare(cutOff)
        #expect(node.facts[cutOff.task]?.imageFetched == false)
        // A digest always names the same image.
        var pinned = try node.launch("true", image: "h/app@sha256:9")
        pinned.spec.container?.lookup = 1
        try node.prepare(pinned)
        #expect(engine.asked("POST /v1.41/images/create").count == 2)
    }

    @Test func `a tag is pinned to the digest that its pull reports`() throws {
        let digest = "sha256:" + String(repeating: "9", count: 64)
        let (node, _) = try fakeNode { request in
            if request.line.hasPrefix("POST /v1.41/images/create") {
                return .status(200, #"{"status":"Digest: \#(digest)"}"#)
            }
            guard request.line.hasPrefix("GET /v1.41/images/") else { return nil }
            return .status(200, #"{"Id":"sha256:12","RepoDigests":["h/app@sha256:8","h/app@\#(digest)"]}"#)
        }
        var task = try node.launch("true", image: "h/app:2")
        task.spec.container?.lookup = 1
        try node.prepare(task)
        #expect(node.facts[task.task]?.imageDigest == "h/app@\(digest)")
        let pinned = try node.launch("true", image: "h/app@sha256:7")
        try node.prepare(pinned)
        #expect(node.facts[pinned.task]?.imageDigest == "h/app@sha256:7")
        #expect(node.facts[pinned.task]?.imageFetched == false)
    }

    @Test func `an error of the engine in a container's output ends the reading with its text`() throws {
        let (node, _) = try fakeNode {
            $0.line.contains("/logs") ? .status(200, "\u{3}\0\0\0\0\0\0\u{8}damaged\n") : nil
        }
        var reason: String?
        let logs = EngineLogs(try #require(node.runner.engine), "c1", LogQuery(), terminal: false) { event in
            if case .failed(let error) = event { reason = "\(error)" } else { reason = "" }
        }
        node.wait { reason != nil }
        logs.stopReading()
        #expect(reason == "damaged")
    }

    @Test func `credentials that could end the header are refused before any request`() throws {
        let (node, engine) = try fakeNode { _ in nil }
        let task = try node.launch("true")
        let told = complaint { try node.prepare(task, credentials: box("abc\r\nX-Evil: 1")) }
        #expect(told.contains("X-Registry-Auth") && !told.contains("Evil"), "\(told)")
        #expect(engine.asked("GET /v1.41/images").isEmpty)
    }

    // MARK: - Silent engines

    @Test func `a silent engine times out, even when it should hand over a connection`() throws {
        let (node, _) = try fakeNode(isHurried: true) { request in
            if request.line.hasSuffix("/exec") { return .status(201, #"{"Id":"e1"}"#) }
            return request.line.contains("/start") || request.line.contains("/logs") ? .silence : nil
        }
        let engine = try #require(node.runner.engine)
        var ends: [EngineCall.Event] = []
        func keepEnd(_ event: EngineCall.Event) {
            // The request itself was sent.
            if case .drained = event { return }
            ends.append(event)
        }
        let calls = [
            engine.startExec("e1", terminal: true, events: keepEnd),
            engine.logs(of: "c1", follow: false, since: .zero, tail: nil, events: keepEnd),
        ]
        node.wait { ends.count == calls.count }
        for end in ends {
            guard case .failed(let error) = end else {
                Issue.record("a call to a silent engine did not fail: \(end)")
                continue
            }
            #expect("\(error)".contains("no response for 60 s"))
        }
    }

    @Test func `a silent program does not count as a silent engine`() throws {
        let (node, _) = try fakeNode(isHurried: true) { request in
            request.line.contains("/start") ? .held("HTTP/1.1 101 UPGRADED\r\n\r\n") : nil
        }
        var isHandedOver = false
        var isOver = false
        let call = try #require(node.runner.engine).startExec("e1", terminal: true) { event in
            switch event {
            case .head: isHandedOver = true
            case .drained: break
            case .body, .ended, .failed: isOver = true
            }
        }
        node.wait { isHandedOver }
        pass(.seconds(180), node)
        #expect(!isOver)
        call.cancel()
    }

    @Test func `paused output does not count as a silent engine`() throws {
        let (node, _) = try fakeNode(isHurried: true) { request in
            request.line.contains("/logs") ? .held("HTTP/1.1 200 OK\r\n\r\n") : nil
        }
        var isOver = false
        let call = try #require(node.runner.engine).logs(of: "c1", follow: false, since: .zero, tail: nil) { event in
            if case .failed = event { isOver = true }
        }
        call.pause()
        pass(.seconds(180), node)
        #expect(!isOver)
        call.resume()
        node.wait { isOver }
    }

    /// Waits until `duration` has passed on the node's clock.
    private func pass(_ duration: Duration, _ node: ContainerNode) {
        var isOver = false
        node.host.time.after(duration) { isOver = true }
        node.wait { isOver }
    }

    @Test func `every change in an engine's availability is reported`() throws {
        var isAway = false
        let (node, _) = try fakeNode { _ in isAway ? .nothing : nil }
        #expect(node.availabilities == [true])
        isAway = true
        node.wait { node.runner.unavailable != nil }
        isAway = false
        node.wait { node.runner.unavailable == nil }
        #expect(node.availabilities == [true, false, true])
    }

    @Test func `output is read only as fast as its reader consumes it`() throws {
        let count = 40_000
        let line = "2026-11-27T22:16:25Z " + String(repeating: "x", count: 78) + "\n"
        let frame = "\u{1}\0\0\0\0\0\0" + String(UnicodeScalar(UInt8(line.utf8.count))) + line
        let (node, _) = try fakeNode { request in
            guard request.line.hasPrefix("GET /v1.41/containers/c1/logs") else { return nil }
            return .raw("HTTP/1.1 200 OK\r\n\r\n" + String(repeating: frame, count: count))
        }
        var (lines, pieces, isOver) = (0, 0, false)
        var logs: EngineLogs?
        logs = EngineLogs(try #require(node.runner.engine), "c1", LogQuery(), terminal: false) { event in
            switch event {
            case .lines(let more):
                lines += more.count
                pieces += 1
                logs?.pause()
            case .ended: isOver = true
            case .failed(let error): Issue.record("\(error)")
            }
        }
        node.wait { pieces == 1 }
        // Runs the loop for a while; nothing more may be delivered.
        var turns = 0
        node.wait {
            turns += 1
            node.host.time.after(.milliseconds(1)) {}
            return turns > 100
        }
        #expect(pieces == 1 && lines * line.utf8.count <= LogFile.pieceBytes)
        while !isOver {
            let before = pieces
            logs?.resume()
            node.wait { pieces > before || isOver }
        }
        #expect(lines == count)
    }

    private func box(_ text: String) -> SecretBox { SecretBox(SecretBytes(copying: Bytes(utf8: text))) }
}
