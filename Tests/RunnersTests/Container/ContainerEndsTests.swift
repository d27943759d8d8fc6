import Bytes
import Glibc
import Meanings
import Model
import Platform
import Testing
import Wire

@testable import ContainerRunning

/// Containers whose start or end the engine does not report properly.
@Suite(.enabled(if: canSandbox, "mounts need root")) struct ContainerEndsTests {
    /// A process that a fake engine reports as its container.
    private final class Inside {
        let pid: Int32
        private(set) var isOver = false

        init(_ host: TestHost) throws {
            let request = SpawnRequest(program: "/bin/sleep", arguments: ["sleep", "1000"], environment: [])
            let handle = try host.processes.spawn(request)
            pid = handle.pid
            handle.onExit { [weak self] _ in self?.isOver = true }
        }

        deinit { if !isOver { kill(pid, SIGKILL) } }

        var state: FakeEngine.Answer {
            isOver
                ? .status(200, #"{"Id":"c1","State":{"Status":"exited","Running":false,"Pid":0,"ExitCode":137}}"#)
                : .status(200, #"{"Id":"c1","State":{"Status":"running","Running":true,"Pid":\#(pid)}}"#)
        }
    }

    @Test func `an unanswered start is resolved by inspecting the container`() throws {
        var inside: Inside?
        let (node, _) = try fakeNode { request in
            if request.line == "POST /v1.41/containers/c1/start" { return .nothing }
            return request.line == "GET /v1.41/containers/c1/json" ? inside?.state : nil
        }
        inside = try Inside(node.host)
        let task = try node.launch("true")
        try node.run(task)
        #expect(node.pid(task) == inside?.pid)
        node.runner.killTask(task.task)
        #expect(node.end(task) == .ended(code: 137, reason: ""))
    }

    @Test func `a task that is killed while starting ends even if the engine refuses to remove it`() throws {
        var inside: Inside?
        let (node, engine) = try fakeNode { request in
            if request.line.hasPrefix("DELETE /v1.41/containers/c1"), inside?.isOver == false {
                return .status(409, #"{"message":"container state improper"}"#)
            }
            return request.line == "GET /v1.41/containers/c1/json" ? inside?.state : nil
        }
        inside = try Inside(node.host)
        let task = try node.launch("true")
        try node.prepare(task)
        node.begin(task)
        node.runner.killTask(task.task)
        #expect(node.end(task) == .ended(code: 137, reason: ""))
        #expect(!engine.asked("DELETE /v1.41/containers/c1").isEmpty)
    }

    @Test func `a container's end is reported even if the engine never comes back`() throws {
        var inside: Inside?
        var isAway = false
        let (node, _) = try fakeNode(isHurried: true) { request in
            if isAway { return .nothing }
            return request.line == "GET /v1.41/containers/c1/json" ? inside?.state : nil
        }
        inside = try Inside(node.host)
        let task = try node.launch("true")
        try node.run(task)
        isAway = true
        node.runner.killTask(task.task)
        guard case .ended(-1, let reason) = node.end(task) else {
            Issue.record("\(node.events[task.task] ?? [])")
            return
        }
        #expect(reason.text.contains("the exit status is unknown") && reason.reason == .engineFailed)
        isAway = false
        if case .failure(let error) = node.cleanUp(task) { Issue.record("\(error)") }
    }

    @Test func `a container that is being removed is not reported as a clean exit`() throws {
        var inside: Inside?
        var looks = 0
        let (node, _) = try fakeNode { request in
            guard request.line == "GET /v1.41/containers/c1/json", let inside, inside.isOver else {
                return request.line == "GET /v1.41/containers/c1/json" ? inside?.state : nil
            }
            looks += 1
            return looks < 3
                ? .status(200, #"{"Id":"c1","State":{"Status":"removing","Running":false,"ExitCode":0}}"#)
                : .status(404, #"{"message":"no such container"}"#)
        }
        inside = try Inside(node.host)
        let task = try node.launch("true")
        try node.run(task)
        node.runner.killTask(task.task)
        #expect(node.end(task) == .ended(code: -1, reason: "the container was removed"))
    }

    @Test func `a container whose create request went unanswered is removed by its label`() throws {
        let (node, engine) = try fakeNode { request in
            if request.line.hasPrefix("POST /v1.41/containers/create") { return .nothing }
            if request.line.contains("conclave.task") { return .status(200, #"[{"Id":"c9"}]"#) }
            return request.line.hasPrefix("GET /v1.41/containers/c9/json") ? .status(200, #"{"Id":"c9"}"#) : nil
        }
        let task = try node.launch("true")
        #expect(complaint { try node.prepare(task) }.contains("does not answer"))
        if case .failure(let error) = node.cleanUp(task) { Issue.record("\(error)") }
        #expect(engine.asked("DELETE /v1.41/containers/c9").count == 1)
    }

    @Test func `a leftover container that holds the name is removed`() throws {
        var tries = 0
        let (node, engine) = try fakeNode { request in
            guard request.line.hasPrefix("POST /v1.41/containers/create") else { return nil }
            tries += 1
            return tries == 1 ? .status(409, #"{"message":"the name is in use"}"#) : nil
        }
        let task = try node.launch("true")
        try node.prepare(task)
        #expect(engine.asked("DELETE /v1.41/containers/web.1.\(task.task)").count == 1)
        #expect(tries == 2)
    }

    @Test func `a removal that is briefly refused is retried`() throws {
        var tries = 0
        let (node, _) = try fakeNode { request in
            guard request.line.hasPrefix("DELETE /v1.41/containers/c1") else { return nil }
            tries += 1
            return tries < 3 ? .status(409, #"{"message":"container state improper"}"#) : nil
        }
        let task = try node.launch("true")
        try node.prepare(task)
        if case .failure(let error) = node.cleanUp(task) { Issue.record("\(error)") }
        #expect(tries == 3)
    }

    @Test func `cleanup fails while the engine is unavailable`() throws {
        var isAway = false
        let (node, _) = try fakeNode { _ in isAway ? .nothing : nil }
        let task = try node.launch("true")
        try node.prepare(task)
        isAway = true
        guard case .failure(let error) = node.cleanUp(task) else {
            Issue.record("the cleanup succeeded without an engine")
            return
        }
        #expect("\(error)".contains("does not answer"))
        isAway = false
        if case .failure(let error) = node.cleanUp(task) { Issue.record("\(error)") }
    }

    @Test func `a container that the engine creates after the request was given up is removed`() throws {
        var isMade = false
        let (node, engine) = try fakeNode(isHurried: true) { request in
            if request.line.hasPrefix("POST /v1.41/containers/create") { return .nothing }
            guard request.line.hasPrefix("GET /v1.41/containers/json"), request.line.contains("conclave.node") else {
                return nil
            }
            return .status(200, isMade ? #"[{"Id":"c9","Labels":{}}]"# : "[]")
        }
        let task = try node.launch("true")
        #expect(complaint { try node.prepare(task) }.contains("does not answer"))
        if case .failure(let error) = node.cleanUp(task) { Issue.record("\(error)") }
        #expect(engine.asked("DELETE").isEmpty)
        isMade = true
        node.wait { !engine.asked("DELETE /v1.41/containers/c9").isEmpty }
    }
}
