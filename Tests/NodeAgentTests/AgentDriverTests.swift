import Bytes
import Meanings
import Model
import Platform
import TestSupport
import Testing
import Wire

@testable import NodeAgent

@Suite struct AgentDriverTests {
    @Test func `a task gets its values, runs, sees a new version and leaves nothing`() throws {
        let bench = AgentBench()
        #expect(bench.register())
        let task = AgentBench.task(1)
        bench.assign(1, task, value: (1, "first"))
        #expect(bench.wait { bench.state(task.id) == .running })
        #expect(bench.files.shown[task.id] == ["db=first 400"])
        #expect(bench.files.owners[task.id] == [1_900_000_007])
        let launch = try #require(bench.fake.prepared.first)
        #expect(launch.uid == 1_900_000_007)
        #expect(launch.name == "web.1")
        #expect(launch.hostname == task.id.short)
        #expect(launch.environment.contains(LaunchPlan.path))
        #expect(launch.secretsDirectory == "/m/\(task.id)/secrets")
        #expect(bench.exists("tasks/\(task.id)/task"))
        #expect(bench.link.last(.assignmentApplied, AssignmentApplied.self)?.number == 1)

        bench.assign(2, value: (2, "second"), for: task.id)
        #expect(bench.wait { bench.files.shown[task.id] == ["db=second 400"] })
        #expect(!bench.fake.log.contains("stop 10000"))

        bench.assign(3, removed: task.id)
        #expect(bench.wait { !bench.exists("tasks/\(task.id)") })
        #expect(bench.files.wiped == [task.id])
        #expect(Array(bench.fake.log.suffix(2)) == ["stop 10000", "cleanUp"])
    }

    @Test func `a failed write of a new version is retried`() throws {
        let (bench, task) = try AgentBench.running()
        bench.files.failures = 1
        bench.assign(2, task, value: (2, "second"))
        func isShown() -> Bool { bench.files.shown[task.id]?.contains { $0.contains("second") } == true }
        #expect(bench.wait { isShown() })
    }

    @Test func `a task's record that the disk refused is written later`() throws {
        let (bench, task) = try AgentBench.running()
        try #require(bench.wait { bench.driver.records.isIdle })
        var notices: [String] = []
        bench.driver.notice = { notices.append($0) }
        // A file can't be renamed over a folder.
        let (files, path) = (bench.environment.files, bench.folder["tasks/\(task.id)/task"])
        try files.remove(path)
        try files.makeDirectory(path, mode: 0o700)
        bench.assign(2, value: (2, "second"), for: task.id)
        try #require(bench.wait { !notices.isEmpty })
        try files.removeTree(path)
        #expect(bench.wait { bench.record(of: task.id)?.shown.map(\.version) == [2] })
        #expect(notices.count == 1 && notices[0].hasPrefix("the record of task \(task.id) was not written"))
    }

    @Test func `the next agent notifies a task whose record the disk refused`() throws {
        let bench = AgentBench()
        try #require(bench.register())
        var task = AgentBench.task(1)
        task.spec?.program?.secrets[0].reaction = Reaction { $0.signal = "HUP" }
        bench.assign(1, task, value: (1, "first"))
        try #require(bench.wait { bench.state(task.id) == .running && bench.record(of: task.id)?.shown.count == 1 })
        try #require(bench.wait { bench.driver.records.isIdle })
        let (files, path) = (bench.environment.files, bench.folder["tasks/\(task.id)/task"])
        try files.makeDirectory(bench.folder["run"], mode: 0o700)
        try files.rename(path, to: path + ".old")
        try files.makeDirectory(path, mode: 0o700)
        bench.assign(2, value: (2, "second"), for: task.id)
        try #require(bench.wait { bench.fake.log.contains("signal 1") && bench.driver.records.isIdle })
        try files.removeTree(path)
        try files.rename(path + ".old", to: path)

        bench.fake.log = []
        bench.fake.adopted[task.id] = .started(pid: 77)
        bench.replaceAgent()
        try #require(bench.register())
        bench.assign(1, task, value: (1, "first"))
        #expect(bench.wait { bench.fake.log.contains("signal 1") })
        #expect(bench.wait { (try? files.list(bench.folder["run"])) == [] })
    }

    @Test func `a report carries the wall-clock time of the state and the process ID`() throws {
        let bench = AgentBench()
        #expect(bench.register())
        let task = AgentBench.task(1)
        bench.assign(1, task, value: (1, "first"))
        #expect(bench.wait { bench.state(task.id) == .running })
        let report = try #require(bench.link.last(.reportTasks, ReportTasks.self))
        let status = try #require(report.tasks.last?.status)
        #expect(status.since > .zero)
        #expect(status.pid == 77)
    }

    @Test func `nothing stays in the driver of a task that is forgotten, even if a late callback names it`() throws {
        let (bench, task) = try AgentBench.running()
        weak let entry = bench.driver.driven[task.id]
        #expect(entry?.launch?.task == task.id)
        bench.assign(2, removed: task.id)
        try #require(bench.wait { bench.driver.driven.isEmpty })
        // The node's last read of the log may still need the task's values.
        #expect(bench.wait { entry == nil })
        bench.driver.retryLater(in: task.id) { _ in }
        bench.driver.handleTaskEvent(task.id, .ended(code: 1, reason: ""))
        bench.driver.recordChange(of: task.id)
        #expect(bench.driver.driven.isEmpty)
    }

    @Test func `user 0 is refused with the reason unless allowed`() throws {
        let bench = AgentBench()
        #expect(bench.register())
        var task = AgentBench.task(1)
        task.spec?.program?.user = "root"
        bench.assign(1, task, value: (1, "first"))
        #expect(bench.wait { bench.state(task.id) == .rejected })
        #expect(bench.fake.prepared.isEmpty)
        #expect(bench.files.shown.isEmpty)
        let reports = bench.link.sent.filter { $0.type == .reportTasks }.compactMap { try? ReportTasks.decode($0.body) }
        #expect(reports.last?.tasks.last?.status?.error.contains("--allow-root-tasks") == true)
    }

    @Test func `the next agent adopts a running task without wiping its values`() {
        let bench = AgentBench()
        #expect(bench.register())
        let task = AgentBench.task(1)
        bench.assign(1, task, value: (1, "first"))
        #expect(bench.wait { bench.state(task.id) == .running })
        bench.replaceAgent()
        bench.fake.adopted[task.id] = .started(pid: 78)
        #expect(bench.register())
        let register = bench.link.last(.register, Register.self)
        #expect(register?.tasks.first?.status?.state == .running)
        #expect(register?.tasks.first?.status?.pid == 78)
        #expect(register?.held.first?.version == 1)
        #expect(bench.files.wiped.isEmpty)
        #expect(bench.files.kept.last == [task.id])
        bench.assign(1, task, value: (2, "second"))
        #expect(bench.wait { bench.files.shown[task.id] == ["db=second 400"] })
    }

    @Test func `the next agent reports the outcome of a task that ended before the restart`() {
        let bench = AgentBench()
        #expect(bench.register())
        let task = AgentBench.task(1)
        bench.assign(1, task, value: (1, "first"))
        #expect(bench.wait { bench.state(task.id) == .running })
        bench.fake.events[task.id]?(.ended(code: 0, reason: ""))
        #expect(bench.wait { bench.files.wiped == [task.id] && bench.state(task.id) == .complete })
        bench.replaceAgent()
        #expect(bench.register())
        let status = bench.link.last(.register, Register.self)?.tasks.first?.status
        #expect(status?.state == .complete)
        #expect(status?.exitCode == 0)
    }

    @Test func `a task folder without a readable record is cleaned up and removed`() throws {
        let bench = AgentBench()
        let id = TaskID(high: 5, low: 9)
        let files = bench.environment.files
        try files.makeDirectory(bench.folder["tasks"], mode: 0o700)
        try files.makeDirectory(bench.folder["tasks/\(id)"], mode: 0o700)
        try files.replace(bench.folder["tasks/\(id)/task"], with: [0xFF, 0xFF], mode: 0o600)
        #expect(bench.register())
        #expect(bench.wait { !bench.exists("tasks/\(id)") })
        #expect(bench.files.wiped == [id])
        #expect(bench.link.last(.register, Register.self)?.tasks.isEmpty == true)
    }

    @Test func `a task with an unreadable record is prepared again only after it is cleaned up`() throws {
        let bench = AgentBench()
        let task = AgentBench.task(1)
        let files = bench.environment.files
        try files.makeDirectory(bench.folder["tasks"], mode: 0o700)
        try files.makeDirectory(bench.folder["tasks/\(task.id)"], mode: 0o700)
        bench.fake.cleanUpFailures = 1
        #expect(bench.register())
        bench.assign(1, task, value: (1, "first"))
        #expect(bench.wait { bench.state(task.id) == .running })
        #expect(bench.fake.log == ["adopt", "kill", "cleanUp", "kill", "cleanUp", "prepare", "start"])
        #expect(bench.exists("tasks/\(task.id)/task"))
        #expect(bench.files.shown[task.id] == ["db=first 400"])
    }

    @Test func `files stay while the runner can't clean up`() {
        let bench = AgentBench()
        #expect(bench.register())
        let task = AgentBench.task(1)
        bench.assign(1, task, value: (1, "first"))
        #expect(bench.wait { bench.state(task.id) == .running })
        bench.fake.cleanUpFailures = 1
        bench.assign(2, removed: task.id)
        #expect(bench.wait { bench.fake.log.last == "cleanUp" })
        #expect(bench.files.wiped.isEmpty)
        #expect(bench.wait { bench.files.wiped == [task.id] })
    }

    @Test func `leaving stops all tasks, wipes their values and removes their records`() {
        let bench = AgentBench()
        #expect(bench.register())
        let task = AgentBench.task(1)
        bench.assign(1, task, value: (1, "first"))
        #expect(bench.wait { bench.state(task.id) == .running })
        var isDone = false
        bench.driver.leaveCluster { isDone = true }
        #expect(bench.wait { isDone })
        #expect(bench.files.wiped == [task.id])
        #expect(!bench.exists("tasks/\(task.id)"))
        #expect(bench.files.kept.last == [])
    }

    @Test func `a lost link is dialled again, and an invalid message closes the link`() {
        let bench = AgentBench()
        #expect(bench.register())
        bench.driver.linkLost()
        #expect(bench.wait { bench.link.dialled.count == 2 })
        bench.driver.linkConnected()
        bench.receive(.registered, stream: 1, body: [0xFF])
        #expect(bench.link.hangUps == 1)
        #expect(bench.wait { bench.link.dialled.count == 3 })
    }

    @Test func `the description lists the node's resources, platform and runners`() {
        let bench = AgentBench()
        let description = bench.driver.description
        #expect(description.cpuNano >= 1_000_000_000)
        #expect(description.memoryBytes > 1 << 20)
        #expect(!description.hostname.isEmpty)
        #expect(description.os == "linux" && description.attributes["distribution"]?.isEmpty == false)
        #expect(description.runners == ["fake"])
        #expect(description.attributes["cgroup"] == "none")
        #expect(description.protection == .secure)
    }

    @Test(
        arguments: [
            ("", 15), ("SIGINT", 2), ("usr1", 10), ("9", 9), ("SIGRTMIN", 34), ("SIGRTMIN+3", 37), ("rtmax-14", 50),
            ("RTMAX", 64),
        ] as [(String, Int32)])
    func `signals have names and numbers`(_ text: String, _ number: Int32) {
        #expect(SignalName.number(text) == number)
        for none in ["SIGNOTHING", "RTMIN+31", "RTMIN-1", "RTMAX+1", "RTMIN+", "RTMIN+-3", "RTMIN3", "TERM+1"] {
            #expect(SignalName.number(none) == nil, "\(none)")
        }
        #expect(SignalName.number("65") == nil)
    }

    /// A node with a task whose health is checked continuously, and which fails at its first failed check.
    private static func checked(_ test: [String], timeout: UInt64 = 0) -> (AgentBench, StoredTask) {
        let bench = AgentBench()
        #expect(bench.register())
        var task = AgentBench.task(1)
        var check = HealthCheck()
        check.test = test
        check.intervalMilliseconds = 1
        check.timeoutMilliseconds = timeout
        check.retries = 1
        task.spec?.program?.health = check
        bench.assign(1, task, value: (1, "first"))
        return (bench, task)
    }

    @Test func `a health check runs inside the task, and its output is the failure reason`() throws {
        let (bench, task) = Self.checked(["CMD-SHELL", "probe || exit 1"])
        #expect(bench.wait { bench.fake.execution != nil })
        #expect(bench.wait { bench.state(task.id) == .starting })
        #expect(bench.fake.execution?.launch.arguments == ["/bin/sh", "-c", "probe || exit 1"])
        let first = bench.fake.execution
        first?.events(.ended(code: 0))
        #expect(bench.wait { bench.state(task.id) == .running })
        #expect(bench.wait { bench.fake.execution !== first })
        bench.fake.execution?.events(.output(Bytes(utf8: "no database\nmore")))
        bench.fake.execution?.events(.ended(code: 1))
        #expect(bench.wait { bench.state(task.id) == .failed })
        #expect(bench.fake.log.contains("stop 10000"))
        let reports = bench.link.sent.filter { $0.type == .reportTasks }.compactMap { try? ReportTasks.decode($0.body) }
        let errors = reports.flatMap(\.tasks).compactMap { $0.status?.error }
        #expect(errors.contains("task: unhealthy: exit code 1: no database more"), "\(errors)")
    }

    @Test func `a task's record says that the task runs and is healthy`() {
        let (bench, task) = Self.checked(["CMD", "probe"])
        #expect(bench.wait { bench.fake.execution != nil })
        func note() -> TaskNote? { bench.record(of: task.id) }
        #expect(note()?.isHealthy != true)
        bench.fake.execution?.events(.ended(code: 0))
        #expect(bench.wait { note()?.isHealthy == true && note()?.task?.status?.state == .running })
    }

    @Test func `a check that takes too long is killed, and counts as failed`() {
        let (bench, task) = Self.checked(["CMD", "probe"], timeout: 100)
        // An unreachable engine says nothing about the task's health.
        #expect(bench.wait { bench.fake.execution != nil })
        let first = bench.fake.execution
        first?.events(.unreachable(reason: "the engine is away"))
        #expect(bench.wait { bench.fake.execution !== first })
        #expect(bench.state(task.id) != .failed)
        bench.fake.execution?.events(.started)
        let second = bench.fake.execution
        #expect(bench.wait { bench.state(task.id) == .failed })
        #expect(second?.log.contains("kill") == true)
    }

    @Test func `a check that can't be run though the task can be reached counts as failed`() {
        let (bench, task) = Self.checked(["CMD", "probe"])
        #expect(bench.wait { bench.fake.execution != nil })
        bench.fake.execution?.events(.failed(code: 125, reason: "cannot enter the working directory"))
        #expect(bench.wait { bench.state(task.id) == .failed })
    }

    @Test func `a container's files are world-readable, and its user is not looked up on the host`() throws {
        let bench = AgentBench()
        #expect(bench.register())
        var task = AgentBench.task(1)
        task.spec?.program?.user = "somebody-of-the-image"
        var container = ContainerSpec()
        container.image = "app"
        task.spec?.container = container
        bench.assign(1, task, value: (1, "first"))
        #expect(bench.wait { bench.state(task.id) == .running })
        #expect(bench.files.shown[task.id] == ["db=first 444"])
        #expect(bench.files.owners[task.id] == [0])
        #expect(bench.fake.prepared.first?.spec.container?.image == "app")
    }

    @Test func `a node registers again when a runner's availability changes`() {
        let bench = AgentBench()
        #expect(bench.register())
        bench.fake.unavailable = "the engine went away"
        var lines: [String] = []
        bench.driver.notice = { lines.append($0) }
        bench.driver.inform = bench.driver.notice
        bench.fake.changed()
        #expect(bench.wait { bench.link.count(.register) == 2 })
        #expect(bench.link.dialled.count == 1)
        let register = bench.link.last(.register, Register.self)
        #expect(register?.description?.runners == [])
        #expect(register?.description?.attributes["fake-unavailable"] == "the engine went away")
        bench.fake.unavailable = nil
        bench.fake.changed()
        #expect(lines == ["fake tasks can't be started: the engine went away", "fake tasks can be started"])
    }

    @Test func `the next agent knows the start time of a task that had only just started`() throws {
        let bench = AgentBench()
        #expect(bench.register())
        let task = AgentBench.task(1)
        bench.assign(1, task, value: (1, "first"))
        #expect(bench.wait { bench.state(task.id) == .running })
        let since = try #require(bench.link.last(.reportTasks, ReportTasks.self)?.tasks.last?.status?.since)
        bench.replaceAgent()
        bench.fake.adopted[task.id] = .started(pid: 77)
        #expect(bench.register())
        #expect(bench.link.last(.register, Register.self)?.tasks.first?.status?.since == since)
    }
}
