import Bytes
import Containers
import Glibc
import Meanings
import Model
import Platform
import Testing
import Wire

@testable import ContainerRunning

@Suite(.enabled(if: geteuid() == 0, "mounts need root"))
struct ProofTests {
    private func checkGuardedSources(on node: RunnerNode<some Runner>) throws {
        let folder = node.scratch.folder("shared", mode: 0o755)
        _ = node.scratch.folder("private")
        func refusal(of name: String) -> String? {
            var launch = node.newTask()
            let mount = Mount { ($0.type, $0.source) = (.bind, "\(folder)/\(name)") }
            launch.spec.program = ProgramSpec { $0.mounts = [mount] }
            launch.bindGuard = BindGuard { ($0.sources, $0.writable) = ([mount.source], [folder]) }
            return node.proveMounts(of: launch)
        }
        #expect(refusal(of: "site")?.contains("does not exist") == true)
        _ = node.scratch.folder("shared/site")
        #expect(refusal(of: "site") == nil)
        let answers = try ["../private", "../nothing"].map { target in
            try #require(unsafe symlink(target, "\(folder)/link") == 0)
            defer { unsafe unlink("\(folder)/link") }
            return refusal(of: "link")
        }
        #expect(answers[0]?.contains("is a link") == true && answers[0] == answers[1])
    }

    @Test func `a proof does not tell a deployer whether the target of a planted link exists`() throws {
        try checkGuardedSources(on: fakeNode { _ in nil }.node)
        try checkGuardedSources(on: TestNode())
    }

    @Test(arguments: [true, false])
    func `a pull fails five minutes after its last progress, as the node's fault if the engine is silent`(answers: Bool)
        throws
    {
        var isPulling = false
        let (node, engine) = try fakeNode(isHurried: true) { request in
            if request.line.hasPrefix("POST /v1.41/images/create") {
                isPulling = true
                return .held("HTTP/1.1 200 OK\r\n\r\n")
            }
            if isPulling, !answers { return .nothing }
            return request.line.hasPrefix("GET /v1.41/images/") ? .status(404, "") : nil
        }
        let launch = try node.launch("true", image: "h/app:2")
        let begin = node.host.time.now
        node.host.time.after(.seconds(120)) {
            engine.continueHeld(#"{"status":"Downloading","id":"a","progressDetail":{"current":1}}"# + "\n")
        }
        let failure = try #require(node.prove(launch))
        let fault = failure.error.fault
        #expect(!failure.isNoPull)
        #expect(node.host.time.now > begin + .seconds(400))
        #expect(fault.text.contains("stalled for 300 s") == answers && fault.reason.isOfNode != answers, "\(fault)")
    }

    @Test func `a pull advances with each new byte, and is queued while it only waits for other pulls`() {
        var progress = PullProgress()
        func advances(_ status: String, _ layer: String, bytes: Int = 0) -> Bool {
            let line = #"{"status":"\#(status)","id":"\#(layer)","progressDetail":{"current":\#(bytes)}}"#
            return progress.parseProgress(Bytes(utf8: line + "\n"))
        }
        #expect(!advances("Waiting", "a") && !advances("Waiting", "b") && progress.isQueued)
        #expect(advances("Downloading", "a", bytes: 1) && !progress.isQueued)
        #expect(!advances("Downloading", "a", bytes: 1) && advances("Downloading", "a", bytes: 2))
        #expect(advances("Download complete", "a") && progress.isQueued)
    }

    @Test func `a container that vanishes after its start is not reported as one that never ran`() throws {
        let (node, _) = try fakeNode { $0.line == "GET /v1.41/containers/c1/json" ? .status(404, "") : nil }
        let task = try node.launch("true")
        try node.start(task)
        #expect(node.end(task) == .ended(code: -1, reason: "the container is gone"))
    }
}
