import Bytes
import Meanings
import Model
import Testing

@testable import Dispatching
@testable import Store

/// Behaviours of SwarmKit's `dispatcher_test.go` and `assignments_test.go` that are not in `DispatcherTests`.
@Suite struct SessionTests {
    private func heartbeat(_ session: SessionID) -> Heartbeat {
        var heartbeat = Heartbeat()
        heartbeat.session = session
        return heartbeat
    }

    @Test func `a node that registers again has one session, the new one, and its old channel is closed`() {
        var bench = Bench()
        let (old, _) = bench.register(bench.one, 1)
        let (new, effects) = bench.register(bench.one, 2)
        #expect(new != old)
        #expect(effects.close(1))
        #expect(effects.assignments.map(\.kind) == [.complete])
        #expect(bench.step(.heartbeat(bench.one, 2, heartbeat(old))).refuseSession)
        #expect(!bench.step(.heartbeat(bench.one, 2, heartbeat(new))).refuseSession)
    }

    @Test func `each answer names the current managers`() {
        var bench = Bench()
        let (session, effects) = bench.register(bench.one, 1)
        func managers(_ effects: [Dispatcher.Effect]) -> [[NodeID]] {
            effects.compactMap { effect in
                switch effect {
                case .send(_, .registered(let answer)): answer.managers.map(\.nodeID)
                case .send(_, .heartbeatAnswer(let answer)): answer.managers.map(\.nodeID)
                default: nil
                }
            }
        }
        #expect(managers(effects) == [[]])
        bench.makeManager(bench.two)
        #expect(managers(bench.step(.heartbeat(bench.one, 1, heartbeat(session)))) == [[bench.two]])
    }

    @Test func `a node may register several times in a burst, and is then rate-limited`() {
        var bench = Bench()
        var channel: UInt64 = 0
        func register() -> Bool {
            channel += 1
            return bench.register(bench.one, channel).0 != .none
        }
        for _ in 0..<Dispatcher.registrationsAtOnce { #expect(register()) }
        let session = bench.dispatcher.channel(of: bench.one)
        for _ in 0..<10 { #expect(!register()) }
        // A refused node keeps its session, and other nodes have their own limit.
        #expect(bench.dispatcher.channel(of: bench.one) == session)
        #expect(bench.register(bench.two, 100).0 != .none)
        bench.now = bench.now + Dispatcher.registrationPause
        #expect(register())
        #expect(!register())
    }

    @Test func `a node with an oversized description gets no session`() {
        var bench = Bench()
        func register(bytes: Int) -> Bool {
            var register = Register()
            register.sealKey = Bytes([UInt8](repeating: 1, count: 32))
            register.description = NodeDescription()
            register.description?.hostname = String(repeating: "x", count: bytes)
            return !bench.step(.registered(bench.one, 1, from: "", register)).close(1)
        }
        #expect(register(bytes: StoreLimits.descriptionBytes - 4))
        #expect(!register(bytes: StoreLimits.descriptionBytes))
    }

    @Test func `a node that is not in the cluster gets no session`() {
        var bench = Bench()
        let (session, effects) = bench.register(NodeID(high: 9, low: 9), 1)
        #expect(session == .none)
        #expect(effects.close(1))
    }

    @Test func `a session is valid only for its own node on its own channel`() {
        var bench = Bench()
        let task = bench.addTask(1, on: bench.one, uses: false)
        let (session, _) = bench.register(bench.one, 1)
        let (other, _) = bench.register(bench.two, 2)
        #expect(bench.step(.heartbeat(bench.two, 2, heartbeat(session))).refuseSession)
        #expect(bench.step(.heartbeat(bench.one, 3, heartbeat(session))).refuseSession)
        var report = ReportTasks()
        report.session = other
        report.number = 1
        report.tasks = [TaskReport()]
        report.tasks[0].taskID = task
        report.tasks[0].status = TaskStatus()
        report.tasks[0].status?.state = .failed
        let effects = bench.step(.reported(bench.one, 1, report))
        #expect(effects.refuseSession)
        #expect(effects.commits.isEmpty)
    }

    @Test func `a node that comes back after its lease is sent everything again`() {
        var bench = Bench()
        _ = bench.addTask(1, on: bench.one)
        _ = bench.seal(bench.register(bench.one, 1).1)
        _ = bench.step(.channelLost(bench.one, 1))
        bench.now = Moment(milliseconds: 3_300)
        #expect(bench.expireLeases() == [bench.one])
        _ = bench.step(.fenced([bench.one]))
        // Until that is applied its tasks are still its own, and afterwards another node's: it is sent none in between.
        #expect(bench.register(bench.one, 2).1.close(2))
        bench.mark(bench.one, .down)
        #expect(bench.register(bench.one, 2).1.close(2))
        _ = bench.step(.unfenced([bench.one]))
        #expect(bench.register(bench.one, 2).1.changedPresences == [bench.one])
        #expect(bench.correction(of: bench.one)?.status?.state == .ready)
        #expect(bench.dispatcher.awaitsNode(bench.store))
        bench.mark(bench.one, .ready)
        #expect(!bench.dispatcher.awaitsNode(bench.store))
        let sent = bench.seal(bench.step(.changed([bench.one]))).assignments
        #expect(sent.map(\.kind) == [.complete])
        #expect(sent.map(\.kinds) == [["value", "task", "versions"]])
    }

    @Test func `a node whose down status can't be committed may come back, or else is still to be marked down`() {
        var bench = Bench(ready: true)
        _ = bench.register(bench.one, 1)
        _ = bench.register(bench.two, 2)
        bench.now = Moment(milliseconds: 3_300)
        #expect(bench.expireLeases() == [bench.one, bench.two])
        _ = bench.step(.fenced([bench.one, bench.two]))
        _ = bench.step(.unfenced([bench.one, bench.two]))
        #expect(bench.register(bench.one, 3).0 != .none)
        #expect(bench.correction(of: bench.one)?.status?.state == .ready)
        #expect(bench.correction(of: bench.two)?.status?.state == .down)
    }

    @Test func `a node whose return can't be committed keeps its session, and is sent nothing`() {
        var bench = Bench()
        bench.mark(bench.one, .down)
        _ = bench.addTask(1, on: bench.one, uses: false)
        let effects = bench.register(bench.one, 1).1 + bench.step(.unfenced([bench.one]))
        #expect(effects.assignments.isEmpty && !effects.close(1))
        #expect(bench.dispatcher.channel(of: bench.one) == 1)
        #expect(bench.correction(of: bench.one)?.status?.state == .ready)
    }

    @Test func `a node's reports are forgotten once it is down, and the planner is told`() {
        var bench = Bench()
        let task = bench.addTask(1, on: bench.one, uses: false)
        let (session, _) = bench.register(bench.one, 1)
        _ = bench.step(.reported(bench.one, 1, Bench.report(task, .running, session: session)))
        #expect(bench.dispatcher.takeChangedTasks() == [task])
        bench.mark(bench.one, .ready)
        bench.now = Moment(milliseconds: 3_300)
        _ = bench.step(.wake)
        _ = bench.step(.fenced([bench.one]))
        // Until the store lists the node as down, the planner would conclude that its task never started.
        #expect(bench.dispatcher.observed[task]?.state == .running)
        bench.mark(bench.one, .down)
        _ = bench.step(.unfenced([bench.one]))
        #expect(bench.dispatcher.observed.isEmpty)
        #expect(bench.dispatcher.takeChangedTasks() == [task])
    }

    @Test func `a description is committed again when another one is on its way to the log`() {
        var bench = Bench()
        var register = Register()
        register.sealKey = Bytes([UInt8](repeating: 1, count: 32))
        register.description = NodeDescription()
        register.description?.memoryBytes = 7
        bench.describe(bench.one, memoryBytes: 7)
        bench.mark(bench.one, .ready)
        func claim(runners: [String]) -> [String]? {
            register.description?.runners = runners
            _ = bench.step(.registered(bench.one, 1, from: "", register))
            return bench.correction(of: bench.one)?.description?.runners
        }
        #expect(claim(runners: ["process"]) == ["process"])
        #expect(claim(runners: []) == nil)
        // The first claim is applied only now.
        bench.describe(bench.one, memoryBytes: 7, runners: ["process"])
        #expect(bench.correction(of: bench.one)?.description?.runners == [])
    }

    @Test func `the planner runs when a node registers or reports`() {
        var bench = Bench()
        let task = bench.addTask(1, on: bench.one, uses: false)
        let (session, registered) = bench.register(bench.one, 1)
        #expect(registered.replan)
        #expect(bench.step(.reported(bench.one, 1, Bench.report(task, .running, session: session))).replan)
        #expect(!bench.step(.heartbeat(bench.one, 1, heartbeat(session))).replan)
    }
}

@Suite struct AssignmentTests {
    @Test func `the first assignment omits ended tasks and other nodes' tasks, and their values and configs`() {
        var bench = Bench()
        let config = bench.addConfig()
        let ended = bench.addTask(1, on: bench.one, configs: [config])
        bench.end(ended)
        _ = bench.addTask(2, on: bench.two, configs: [config])
        _ = bench.addTask(3, on: .none, configs: [config])
        let (_, effects) = bench.register(bench.one, 1)
        #expect(effects.sealRequests.isEmpty)
        #expect(effects.assignments.map(\.kinds) == [[]])
    }

    @Test func `a task that is asked to stop is sent without its values and configs`() {
        var bench = Bench()
        let task = bench.addTask(1, on: bench.one, configs: [bench.addConfig()])
        bench.change(task) { $0.desired = .shutdown }
        let (_, effects) = bench.register(bench.one, 1)
        #expect(effects.sealRequests.isEmpty)
        #expect(effects.assignments.map(\.kinds) == [["task"]])
    }

    @Test func `a leader that was not listening declares no node down for its silence`() {
        var bench = Bench(ready: true)
        _ = bench.register(bench.one, 1)
        bench.now = bench.now + .seconds(100)
        bench.dispatcher.excusePause(at: bench.now)
        #expect(bench.expireLeases().isEmpty)
        bench.now = bench.now + .seconds(7)
        #expect(bench.expireLeases() == [bench.one, bench.two])
    }

    @Test func `a task is sent with its placeholders filled in for its node`() throws {
        var bench = Bench()
        let task = bench.addTask(1, on: bench.one, uses: false)
        bench.change(task) { task in
            task.serviceName = "web"
            task.slot = 4
            task.spec?.program?.environment = ["A={{.Service.Name}}.{{.Task.Slot}} on {{.Node.ID}}"]
        }
        let (_, effects) = bench.register(bench.one, 1)
        guard case .task(let sent)? = effects.assignments.first?.changes.first?.thing else {
            return #expect(Bool(false), "\(effects.assignments)")
        }
        #expect(sent.spec?.program?.environment == ["A=web.4 on \(bench.one)"])
        #expect(bench.store.task(task)?.spec?.program?.environment != sent.spec?.program?.environment)
    }

    @Test func `a task whose placeholders yield an invalid spec is rejected with the reason, and never sent`() {
        var bench = Bench()
        let bad = bench.addTask(1, on: bench.one)
        bench.change(bad) { $0.spec?.program?.hostname = "/{{.Node.ID}}" }
        _ = bench.addTask(2, on: bench.one, uses: false)
        let (_, effects) = bench.register(bench.one, 1)
        #expect(effects.commits.map(\.id) == [bad])
        #expect(effects.commits.first?.status?.state == .rejected)
        #expect(effects.commits.first?.status?.error.hasPrefix("invalid hostname format: /") == true)
        #expect(effects.assignments.map(\.kinds) == [["task"]])
        #expect(effects.sealRequests.isEmpty)
    }

    @Test func `large tasks are rejected a few at a time, and the task behind them is sent afterwards`() {
        var bench = Bench()
        let bad = [bench.addTask(1, on: bench.one), bench.addTask(2, on: bench.one), bench.addTask(3, on: bench.one)]
        for task in bad {
            bench.change(task) {
                $0.spec?.program?.hostname = "/{{.Node.ID}}"
                $0.spec?.program?.environment = ["A=" + String(repeating: "a", count: 600_000)]
            }
        }
        _ = bench.addTask(4, on: bench.one, uses: false)
        #expect(bench.register(bench.one, 1).1.commits.map(\.id) == [bad[0], bad[1]])
        for task in bad.prefix(2) { bench.end(task) }
        _ = bench.rest()
        let effects = bench.step(.changed([bench.one]))
        #expect(effects.commits.map(\.id) == [bad[2]])
        #expect(effects.assignments.map(\.kinds) == [["task"]])
    }

    @Test func `a running task keeps running although its placeholders can no longer be filled in`() {
        var bench = Bench()
        let task = bench.addTask(1, on: bench.one, uses: false)
        bench.change(task) { $0.spec?.program?.environment = ["T={{.Service.Labels.tier}}"] }
        let report = Bench.report(task, .running, session: .none).tasks
        let (_, effects) = bench.register(bench.one, 1, report)
        #expect(effects.commits.isEmpty && effects.assignments.map(\.kinds) == [["task"]])
        // A task that never started is refused.
        #expect(bench.register(bench.one, 2).1.commits.first?.status?.state == .rejected)
    }

    @Test func `a config is sent once for all tasks that use it, and removed with the last of them`() {
        var bench = Bench()
        let config = bench.addConfig()
        let first = bench.addTask(1, on: bench.one, uses: false, configs: [config])
        let (_, effects) = bench.register(bench.one, 1)
        #expect(effects.assignments.map(\.kinds) == [["config", "task", "versions"]])
        let second = bench.addTask(2, on: bench.one, uses: false, configs: [config])
        #expect(bench.step(.changed([bench.one])).assignments.map(\.kinds) == [["task", "versions"]])
        bench.end(first)
        #expect(bench.step(.changed([bench.one])).assignments.map(\.kinds) == [["removedTask"]])
        bench.end(second)
        #expect(bench.step(.changed([bench.one])).assignments.map(\.kinds) == [["removedTask", "removedConfig"]])
    }

    @Test func `each task gets a value of its own, which is dropped with the task`() {
        var bench = Bench()
        let first = bench.addTask(1, on: bench.one)
        _ = bench.seal(bench.register(bench.one, 1).1)
        let second = bench.addTask(2, on: bench.one)
        let effects = bench.step(.changed([bench.one]))
        #expect(effects.sealRequests.map(\.task) == [second])
        #expect(bench.seal(effects).assignments.map(\.kinds) == [["value", "task", "versions"]])
        bench.end(first)
        #expect(bench.step(.changed([bench.one])).assignments.map(\.kinds) == [["removedTask"]])
        #expect(bench.step(.sourcesChanged([.secret(bench.secret)])).sealRequests.isEmpty)
        bench.updateSecret()
        #expect(bench.step(.sourcesChanged([.secret(bench.secret)])).sealRequests.map(\.task) == [second])
    }

    @Test func `the changes of one turn make one assignment for each affected node`() {
        var bench = Bench()
        _ = bench.register(bench.one, 1)
        _ = bench.register(bench.two, 2)
        for number in 1...3 as ClosedRange<UInt64> { _ = bench.addTask(number, on: bench.one, uses: false) }
        let effects = bench.step(.changed([bench.one]))
        #expect(effects.assignments.map(\.kinds) == [["task", "task", "task"]])
        #expect(effects.assignments.map(\.kind) == [.incremental])
        #expect(bench.step(.flush).assignments.isEmpty)
    }

    @Test func `a new desired state sends the task again, but no value`() {
        var bench = Bench()
        let task = bench.addTask(1, on: bench.one)
        _ = bench.seal(bench.register(bench.one, 1).1)
        bench.change(task) { $0.desired = .shutdown }
        let effects = bench.step(.changed([bench.one]))
        #expect(effects.sealRequests.isEmpty)
        #expect(effects.assignments.map(\.kinds) == [["task"]])
    }

    @Test func `a value that is being sealed is not requested again`() {
        var bench = Bench()
        _ = bench.addTask(1, on: bench.one)
        let (_, effects) = bench.register(bench.one, 1)
        #expect(effects.sealRequests.count == 1)
        #expect(bench.step(.changed([bench.one])).sealRequests.isEmpty)
        #expect(bench.seal(effects).assignments.map(\.kinds) == [["value", "task", "versions"]])
    }
}
