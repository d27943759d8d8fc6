import Bytes
import Meanings
import Model
import Testing
import Wire

@testable import Worker

@Suite struct AgentTests {
    @Test func `an agent dials a manager when it starts, and registers once connected`() {
        var bench = Bench()
        #expect(bench.step(.started(adopted: [], managers: [Bench.manager(1)])).names == ["dial"])
        #expect(bench.step(.connected).names == ["register"])
    }

    @Test func `a task with an address leaves names and ports before it gets its stop signal`() {
        var bench = Bench()
        bench.activate()
        var task = bench.task(1)
        task.networks = [TaskNetwork { $0.address = 7 }]
        bench.run(task)
        #expect(bench.agent.task(task.id)?.networked?.stage == .ready)
        task.desired = .shutdown
        #expect(!bench.step(bench.assignment(2, .incremental, [bench.change(task)])).names.contains("stop"))
        #expect(bench.agent.task(task.id)?.networked?.stage == .unready)
        bench.now = bench.now + .seconds(2)
        #expect(bench.step(.wake).names.contains("stop"))
    }

    @Test func `a task is prepared only once its value is open`() {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1)
        let first = bench.step(bench.assignment(1, .complete, [bench.value(task), bench.change(task)]))
        #expect(first.names == ["open", "report"])
        let second = bench.step(.opened(task.id, bench.secret, version: 1, Bench.secretBox()))
        #expect(second.names == ["prepare", "acknowledge"])
    }

    @Test func `a value that can not be opened keeps its task from starting and says so`() {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1)
        _ = bench.step(bench.assignment(1, .complete, [bench.value(task), bench.change(task)]))
        let effects = bench.step(.opened(task.id, bench.secret, version: 1, nil))
        #expect(effects.names == ["acknowledge"])
        guard case .acknowledge(let applied) = effects[0] else {
            Issue.record("the first effect is not an acknowledgement")
            return
        }
        #expect(applied.held.map(\.stage) == [.failed])
    }

    @Test func `a value replaces different bytes with the same version number, but not identical ones`() {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1)
        bench.run(task)
        let again = bench.assignment(1, .complete, [bench.value(task), bench.change(task)])
        #expect(bench.step(again).names == ["open"])
        #expect(bench.step(.opened(task.id, bench.secret, version: 1, Bench.secretBox())).names == ["acknowledge"])
        // As from a restored cluster, which issued version 1 a second time.
        _ = bench.step(bench.assignment(1, .complete, [bench.value(task), bench.change(task)]))
        let other = SecretBox(SecretBytes(copying: [43]))
        #expect(bench.step(.opened(task.id, bench.secret, version: 1, other)).names.contains("publish"))
        #expect(bench.agent.task(task.id)?.values.map(\.value) == [other])
    }

    @Test func `a running task gets a new version as one new generation`() {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1)
        bench.run(task)
        #expect(bench.step(bench.assignment(2, .incremental, [bench.value(task, version: 2)])).names == ["open"])
        let effects = bench.step(.opened(task.id, bench.secret, version: 2, Bench.secretBox()))
        #expect(effects.names == ["publish", "acknowledge"])
        _ = bench.step(.runner(task.id, .published(generation: 2)))
        #expect(bench.agent.task(task.id)?.files.shown.map(\.version) == [2])
    }

    @Test func `values of one assignment are shown together`() {
        var bench = Bench()
        bench.activate()
        let one = bench.task(1)
        bench.run(one)
        let two = bench.task(2)
        let effects = bench.step(
            bench.assignment(2, .incremental, [bench.value(one, version: 2), bench.value(two), bench.change(two)]))
        #expect(effects.names.filter { $0 == "open" }.count == 2)
        let half = bench.step(.opened(one.id, bench.secret, version: 2, Bench.secretBox()))
        #expect(!half.names.contains("publish"))
        let whole = bench.step(.opened(two.id, bench.secret, version: 1, Bench.secretBox()))
        #expect(whole.names.contains("publish") && whole.names.contains("prepare"))
    }

    @Test func `parts of an assignment are applied together`() {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1)
        #expect(bench.step(bench.assignment(1, .complete, [bench.value(task)], more: true)).names == [])
        #expect(bench.step(bench.assignment(1, .complete, [bench.change(task)])).names == ["open", "report"])
    }

    @Test func `an incremental assignment with a gap ends the connection`() {
        var bench = Bench()
        bench.activate()
        _ = bench.step(bench.assignment(1, .complete, []))
        #expect(bench.step(bench.assignment(3, .incremental, [])).names == ["hangUp"])
    }

    @Test func `a complete assignment ends the tasks that it does not name`() {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1)
        bench.run(task)
        let effects = bench.step(bench.assignment(1, .complete, []))
        #expect(effects.names.contains("stop"))
        #expect(bench.step(.runner(task.id, .program(.ended(code: 0, reason: "")))).names.contains("cleanUp"))
        #expect(bench.step(.runner(task.id, .cleaned)).names.contains("forget"))
        #expect(bench.agent.task(task.id) == nil)
    }

    @Test func `files are wiped after the program ended and never before`() {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1)
        bench.run(task)
        let stop = bench.step(bench.assignment(2, .incremental, [bench.change(bench.task(1, desired: .shutdown))]))
        #expect(stop.names.contains("stop") && !stop.names.contains("cleanUp"))
        #expect(bench.agent.task(task.id)?.values.count == 1)
        let end = bench.step(.runner(task.id, .program(.ended(code: 143, reason: ""))))
        #expect(end.names.contains("cleanUp"))
        #expect(bench.agent.task(task.id)?.values.isEmpty == true)
        #expect(bench.agent.task(task.id)?.status.state == .shutdown)
    }

    @Test func `an unrequested exit is complete or failed, depending on its code`() {
        for (code, state) in [(Int32(0), TaskState.complete), (Int32(3), .failed)] {
            var bench = Bench()
            bench.activate()
            let task = bench.task(1)
            bench.run(task)
            _ = bench.step(.runner(task.id, .program(.ended(code: code, reason: ""))))
            #expect(bench.agent.task(task.id)?.status.state == state)
            #expect(bench.agent.task(task.id)?.status.exitCode == code)
        }
    }

    @Test func `a task that can't be prepared is rejected, and one that can't start fails, each with the reason`() {
        for (isPrepared, state) in [(false, TaskState.rejected), (true, .failed)] {
            var bench = Bench()
            bench.activate()
            let task = bench.task(1, secrets: 0)
            _ = bench.step(bench.assignment(1, .complete, [bench.change(task)]))
            if isPrepared { _ = bench.step(.runner(task.id, .prepared(PreparedTask()))) }
            #expect(
                bench.step(.runner(task.id, .program(.failed(reason: "no such program")))).names.contains("cleanUp"))
            #expect(bench.agent.task(task.id)?.status.state == state)
            #expect(bench.agent.task(task.id)?.status.error == "no such program")
        }
    }

    @Test func `a task that is named again is neither prepared nor started twice`() {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1, secrets: 0)
        #expect(bench.step(bench.assignment(1, .complete, [bench.change(task)])).names.contains("prepare"))
        #expect(!bench.step(bench.assignment(2, .incremental, [bench.change(task)])).names.contains("prepare"))
        #expect(bench.step(.runner(task.id, .prepared(PreparedTask()))).names.contains("start"))
        #expect(!bench.step(.runner(task.id, .prepared(PreparedTask()))).names.contains("start"))
        _ = bench.step(.runner(task.id, .program(.started(pid: 7))))
        let again = bench.step(bench.assignment(1, .complete, [bench.change(task)]))
        #expect(!again.names.contains("prepare") && !again.names.contains("start"))
        #expect(bench.agent.task(task.id)?.status.state == .running)
    }

    @Test func `a task that is to be removed is stopped if it is alive, and not twice`() {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1)
        bench.run(task)
        let first = bench.step(bench.assignment(2, .incremental, [bench.change(bench.task(1, desired: .remove))]))
        #expect(first.names.filter { $0 == "stop" }.count == 1)
        let second = bench.step(bench.assignment(3, .incremental, [bench.change(bench.task(1, desired: .remove))]))
        #expect(!second.names.contains("stop"))
        // The desired state never goes back.
        _ = bench.step(bench.assignment(4, .incremental, [bench.change(task)]))
        #expect(bench.agent.task(task.id)?.task.desired == .remove)
        _ = bench.step(.runner(task.id, .program(.ended(code: 0, reason: ""))))
        let ended = bench.step(bench.assignment(5, .incremental, [bench.change(bench.task(1, desired: .remove))]))
        #expect(!ended.names.contains("stop") && !ended.names.contains("cleanUp"))
    }

    @Test func `an assignment of another session is refused and ends the connection`() {
        var bench = Bench()
        bench.activate()
        let assignment = Assignment {
            $0.session = SessionID(high: 8, low: 8)
            $0.kind = .complete
            $0.number = 1
            $0.changes = [bench.change(bench.task(1, secrets: 0))]
        }
        #expect(bench.step(.assigned(assignment)).names == ["hangUp"])
        #expect(bench.agent.liveTasks.isEmpty)
    }

    @Test func `the next registration makes up for a lost report, with the newest states`() {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1, secrets: 0)
        _ = bench.step(bench.assignment(1, .complete, [bench.change(task)]))
        _ = bench.step(.runner(task.id, .prepared(PreparedTask())))
        _ = bench.step(.lost)
        _ = bench.step(.runner(task.id, .program(.started(pid: 9))))
        bench.now = bench.now + .seconds(1)
        #expect(bench.step(.wake).names.contains("dial"))
        guard case .register(let register)? = bench.step(.connected).first else {
            Issue.record("the agent does not register")
            return
        }
        #expect(register.tasks.map { $0.status?.state } == [.running])
    }

    @Test func `a lost connection keeps tasks and lease`() {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1)
        bench.run(task)
        _ = bench.step(.lost)
        #expect(bench.agent.holdsLease(at: bench.now))
        #expect(bench.agent.liveTasks == [task.id])
    }

    @Test func `a lapsed lease stops only the tasks whose service says so`() {
        var bench = Bench()
        bench.activate()
        var stopping = bench.task(1)
        stopping.spec?.onPartition = .stop
        let keeping = bench.task(2)
        _ = bench.step(
            bench.assignment(
                1, .complete,
                [bench.value(stopping), bench.value(keeping), bench.change(stopping), bench.change(keeping)]))
        for task in [stopping, keeping] {
            _ = bench.step(.opened(task.id, bench.secret, version: 1, Bench.secretBox()))
        }
        for task in [stopping, keeping] {
            _ = bench.step(.runner(task.id, .prepared(PreparedTask())))
            _ = bench.step(.runner(task.id, .program(.started(pid: 1))))
        }
        _ = bench.step(.lost)
        bench.now = Moment(milliseconds: 4_000)
        let stops = bench.step(.wake).filter { if case .stop = $0 { true } else { false } }
        #expect(stops.count == 1)
        guard case .stop(let id, _)? = stops.first else {
            Issue.record("no task is stopped")
            return
        }
        #expect(id == stopping.id)
    }

    @Test func `the lease runs from when it was asked for`() {
        var bench = Bench()
        _ = bench.step(.started(adopted: [], managers: [Bench.manager(1)]))
        _ = bench.step(.connected)
        bench.now = Moment(milliseconds: 1_900)
        let registered = Registered {
            $0.session = bench.session
            $0.leaseMilliseconds = 3_000
        }
        _ = bench.step(.registered(registered))
        #expect(bench.agent.holdsLease(at: Moment(milliseconds: 3_799)))
        #expect(!bench.agent.holdsLease(at: Moment(milliseconds: 3_800)))
    }

    @Test func `a late answer to an earlier registration gives no lease, and the right answer is still taken`() {
        var bench = Bench()
        _ = bench.step(.started(adopted: [], managers: [Bench.manager(1)]))
        _ = bench.step(.connected)
        bench.now = bench.now + Agent.answerTimeout
        #expect(bench.step(.wake).names == ["hangUp"])
        bench.now = bench.now + .seconds(60)
        _ = bench.step(.wake)
        _ = bench.step(.connected)
        var registered = Registered { ($0.session, $0.leaseMilliseconds, $0.number) = (bench.session, 3_000, 1) }
        #expect(bench.step(.registered(registered)).names == [])
        #expect(bench.step(bench.assignment(1, .complete, [])).names == [])
        #expect(!bench.agent.holdsLease(at: bench.now))
        (registered.session, registered.number) = (SessionID(high: 7, low: 7), 2)
        _ = bench.step(.registered(registered))
        #expect(bench.agent.holdsLease(at: bench.now))
    }

    @Test func `a heartbeat comes shortly before a third of the lease is over, at a different moment for each agent`() {
        var moments: Set<UInt64> = []
        for seed in 1...50 as ClosedRange<UInt64> {
            var bench = Bench(seed: seed)
            bench.activate()
            moments.insert(bench.agent.nextHeartbeat.map { ($0 - bench.now).milliseconds } ?? 0)
        }
        #expect(moments.allSatisfy { (900...1000).contains($0) }, "\(moments.sorted())")
        #expect(moments.count > 20)
    }

    @Test func `each failed dial doubles the pause, up to a bound, and a session resets it`() {
        var bench = Bench()
        _ = bench.step(.started(adopted: [], managers: [Bench.manager(1)]))
        func pause() -> UInt64 { bench.agent.redial.map { ($0 - bench.now).milliseconds } ?? 0 }
        var longest = Agent.firstPause
        for _ in 0..<12 {
            _ = bench.step(.lost)
            #expect((longest / 2...longest).contains(pause()), "\(pause()) of \(longest)")
            longest = min(longest * 2, Agent.longestPause)
            bench.now = bench.now + .milliseconds(pause())
            #expect(bench.step(.wake).names == ["dial"])
        }
        #expect(longest == Agent.longestPause)
        _ = bench.step(.connected)
        let registered = Registered {
            $0.session = bench.session
            $0.leaseMilliseconds = 3_000
        }
        _ = bench.step(.registered(registered))
        _ = bench.step(.lost)
        #expect(pause() <= Agent.firstPause)
    }

    @Test func `a leader that falls silent is asked last, and a redirect to it lengthens no pause`() {
        var bench = Bench()
        bench.activate()
        func dialled() -> String? {
            bench.now = bench.now + .milliseconds(Agent.longestPause)
            for case .dial(let manager) in bench.step(.wake) { return manager.address }
            return nil
        }
        let managers = [1, 2, 3].map(Bench.manager)
        _ = bench.step(.redirected(Redirect { ($0.leader, $0.managers) = (managers[1], managers) }))
        #expect(dialled() == managers[1].address && bench.agent.dialBackoff.pause == Agent.firstPause)
        _ = bench.step(.lost)
        #expect(dialled() == managers[2].address)
    }

    @Test func `a redirected agent dials the leader at once, and the other managers if it does not answer`() {
        var bench = Bench()
        bench.activate()
        let redirect = Redirect {
            $0.leader = Bench.manager(3)
            $0.managers = [Bench.manager(1), Bench.manager(2), Bench.manager(3)]
        }
        #expect(bench.step(.redirected(redirect)).names == ["remember", "hangUp"])
        func dialled() -> String? {
            for case .dial(let manager) in bench.step(.wake) { return manager.address }
            return nil
        }
        #expect(dialled() == Bench.manager(3).address)
        for number in [1, 2, 3, 1] as [UInt64] {
            _ = bench.step(.lost)
            bench.now = bench.now + .milliseconds(Agent.longestPause)
            #expect(dialled() == Bench.manager(number).address)
        }
    }

    @Test func `the agent hangs up on a manager that does not answer a registration or a heartbeat`() {
        var bench = Bench()
        _ = bench.step(.started(adopted: [], managers: [Bench.manager(1)]))
        _ = bench.step(.connected)
        bench.now = bench.now + Agent.answerTimeout
        #expect(bench.step(.wake).names == ["hangUp"])
        var active = Bench()
        active.activate()
        active.now = active.now + .seconds(1)
        #expect(active.step(.wake).names == ["heartbeat"])
        active.now = active.now + Agent.answerTimeout
        #expect(active.step(.wake).names == ["hangUp"])
        // The session is over.
        #expect(!active.agent.isActive)
    }

    @Test func `a value is given only to the task that it was sent for`() {
        var bench = Bench()
        bench.activate()
        let (mine, other) = (bench.task(1), bench.task(2))
        _ = bench.step(bench.assignment(1, .complete, [bench.value(mine), bench.change(mine), bench.change(other)]))
        let effects = bench.step(.opened(mine.id, bench.secret, version: 1, Bench.secretBox()))
        #expect(effects.names.filter { $0 == "prepare" }.count == 1)
        #expect(bench.agent.task(other.id)?.phase == .accepted)
        #expect(bench.agent.task(other.id)?.values.isEmpty == true)
    }

    @Test func `a complete assignment drops the configs that it does not name, and keeps those that it does`() {
        var bench = Bench()
        bench.activate()
        let config = ConfigID(high: 6, low: 1)
        var task = bench.task(1, secrets: 0)
        let reference = ConfigReference {
            $0.configID = config
            $0.configName = "motd"
        }
        task.spec?.program?.configs = [reference]
        let assigned = AssignedConfig {
            $0.configID = config
            ($0.data, $0.revision) = ([1], Index(1))
        }
        func assigning(_ task: StoredTask) -> [AssignmentChange] {
            [bench.change(task), Bench.versions(task.id, [SourceVersion(.config(config), 1)])]
        }
        var change = AssignmentChange()
        change.thing = .config(assigned)
        // The config arrives before the task that needs it, and stays for later tasks.
        #expect(bench.step(bench.assignment(1, .complete, [change] + assigning(task))).names.contains("prepare"))
        task.id = TaskID(high: 5, low: 2)
        #expect(bench.step(bench.assignment(2, .incremental, assigning(task))).names.contains("prepare"))
        (task.id, task.slot) = (TaskID(high: 5, low: 3), 3)
        #expect(!bench.step(bench.assignment(1, .complete, assigning(task))).names.contains("prepare"))
        #expect(bench.step(bench.assignment(2, .incremental, [change])).names.contains("prepare"))
    }

    @Test func `adopted tasks keep running, or are reported with their exit codes`() {
        var bench = Bench()
        let running = AdoptedTask(task: bench.task(1), found: .program(.started(pid: 5)), shown: [])
        let ended = AdoptedTask(task: bench.task(2), found: .program(.ended(code: 9, reason: "")), shown: [])
        let effects = bench.step(.started(adopted: [running, ended], managers: [Bench.manager(1)]))
        #expect(effects.names == ["cleanUp", "dial"])
        let connected = bench.step(.connected)
        guard case .register(let register)? = connected.first else {
            Issue.record("no register in \(connected.names)")
            return
        }
        #expect(register.tasks.map { $0.status?.state } == [.running, .failed])
        #expect(register.tasks[1].status?.exitCode == 9)
    }

    @Test func `an adopted task that had already ended keeps its status and is cleaned up again`() {
        var bench = Bench()
        var task = bench.task(1)
        task.status = TaskStatus {
            $0.state = .shutdown
            $0.exitCode = 143
        }
        let effects = bench.step(
            .started(adopted: [AdoptedTask(task: task, found: .over, shown: [])], managers: [Bench.manager(1)]))
        #expect(effects.names == ["cleanUp", "dial"])
        #expect(bench.agent.unfinishedTasks == [task.id])
        #expect(bench.agent.task(task.id)?.status.state == .shutdown)
        #expect(bench.agent.task(task.id)?.status.exitCode == 143)
        _ = bench.step(.runner(task.id, .cleaned))
        #expect(bench.agent.unfinishedTasks.isEmpty)
    }

    @Test func `a task that was asked to end before it ran did not fail`() {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1, secrets: 0)
        _ = bench.step(bench.assignment(1, .complete, [bench.change(task)]))
        _ = bench.step(.runner(task.id, .prepared(PreparedTask())))
        _ = bench.step(.leave)
        _ = bench.step(.runner(task.id, .program(.failed(reason: "killed"))))
        #expect(bench.agent.task(task.id)?.status.state == .shutdown)
        #expect(bench.agent.task(task.id)?.status.error == "")
    }

    @Test func `one report is under way at a time`() {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1, secrets: 0)
        let first = bench.step(bench.assignment(1, .complete, [bench.change(task)]))
        #expect(first.report?.number == 1)
        #expect(bench.step(.runner(task.id, .prepared(PreparedTask()))).report == nil)
        let next = bench.step(.reported(ReportTasksAnswer { $0.number = 1 }))
        #expect(next.report?.number == 2)
        #expect(next.report?.tasks.map { $0.status?.state } == [.starting])
    }

    @Test func `a value that opens late does not replace a newer one`() {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1)
        bench.run(task)
        _ = bench.step(bench.assignment(2, .incremental, [bench.value(task, version: 2)]))
        _ = bench.step(bench.assignment(3, .incremental, [bench.value(task, version: 3)]))
        _ = bench.step(.opened(task.id, bench.secret, version: 3, Bench.secretBox()))
        _ = bench.step(.opened(task.id, bench.secret, version: 2, Bench.secretBox()))
        // The first is still in the task's file.
        #expect(bench.agent.task(task.id)?.values.map(\.version) == [1, 3])
    }

    @Test func `no task starts without a lease, and a waiting task starts once the lease is renewed`() {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1)
        _ = bench.step(bench.assignment(1, .complete, [bench.value(task), bench.change(task)]))
        _ = bench.step(.opened(task.id, bench.secret, version: 1, Bench.secretBox()))
        bench.now = bench.now + .milliseconds(2_000)
        _ = bench.step(.wake)
        bench.now = bench.now + .milliseconds(1_000)
        #expect(!bench.step(.runner(task.id, .prepared(PreparedTask()))).names.contains("start"))
        let answer = HeartbeatAnswer {
            $0.session = bench.session
            $0.leaseMilliseconds = 3_000
        }
        #expect(bench.step(.heartbeatAnswered(answer)).names.contains("start"))
    }

    @Test func `no task starts in a new session before its first assignment`() {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1)
        _ = bench.step(bench.assignment(1, .complete, [bench.value(task), bench.change(task)]))
        _ = bench.step(.opened(task.id, bench.secret, version: 1, Bench.secretBox()))
        _ = bench.step(.lost)
        bench.now = bench.now + .seconds(9)
        _ = bench.step(.wake)
        _ = bench.step(.connected)
        let registered = Registered {
            $0.session = bench.session
            $0.leaseMilliseconds = 3_000
        }
        _ = bench.step(.registered(registered))
        // Meanwhile its slot may have moved to another node.
        #expect(!bench.step(.runner(task.id, .prepared(PreparedTask()))).names.contains("start"))
        #expect(bench.step(bench.assignment(1, .complete, [bench.change(task)])).names.contains("start"))
    }

    @Test func `a value that is opened after its task has ended is dropped`() {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1)
        bench.run(task)
        _ = bench.step(bench.assignment(2, .incremental, [bench.value(task, version: 2)]))
        _ = bench.step(.runner(task.id, .program(.ended(code: 1, reason: ""))))
        _ = bench.step(.runner(task.id, .cleaned))
        let effects = bench.step(.opened(task.id, bench.secret, version: 2, Bench.secretBox()))
        #expect(effects.names.contains("acknowledge"))
        #expect(bench.agent.task(task.id)?.values.isEmpty == true)
    }

    // MARK: - Health

    private static func watched(_ bench: Bench, _ number: UInt64 = 1) -> StoredTask {
        var task = bench.task(number)
        task.spec?.program?.health = HealthCheck {
            $0.test = ["CMD", "probe"]
            $0.intervalMilliseconds = 1_000
            $0.retries = 1
        }
        return task
    }

    private static func state(_ bench: Bench, _ task: StoredTask) -> TaskState? {
        bench.agent.task(task.id)?.status.state
    }

    @Test func `a task runs only once its check succeeded`() {
        var bench = Bench()
        bench.activate()
        let task = Self.watched(bench)
        bench.run(task)
        #expect(Self.state(bench, task) == .starting)
        bench.now = bench.now + .seconds(1)
        #expect(bench.step(.wake).names.contains("check"))
        _ = bench.step(.checked(task.id, number: 1, .passed))
        #expect(Self.state(bench, task) == .running)
        #expect(bench.agent.task(task.id)?.isHealthy == true)
    }

    @Test func `an unhealthy task is stopped, and fails with the reason`() {
        var bench = Bench()
        bench.activate()
        let task = Self.watched(bench)
        bench.run(task)
        bench.now = bench.now + .seconds(1)
        _ = bench.step(.wake)
        #expect(bench.step(.checked(task.id, number: 1, .failed("exit code 1: no database"))).names.contains("stop"))
        bench.now = bench.now + .seconds(5)
        #expect(!bench.step(.wake).names.contains("check"))
        _ = bench.step(.runner(task.id, .program(.ended(code: 143, reason: ""))))
        #expect(Self.state(bench, task) == .failed)
        #expect(bench.agent.task(task.id)?.status.error == "task: unhealthy: exit code 1: no database")
    }

    @Test func `an adopted task that was healthy keeps running, and is checked again`() {
        var bench = Bench()
        let task = Self.watched(bench)
        let well = AdoptedTask(task: task, found: .program(.started(pid: 7)), shown: [], isHealthy: true)
        let unknown = AdoptedTask(task: Self.watched(bench, 2), found: .program(.started(pid: 8)), shown: [])
        bench.activate(adopted: [well, unknown])
        #expect(Self.state(bench, task) == .running)
        #expect(Self.state(bench, unknown.task) == .starting)
        bench.now = bench.now + .seconds(1)
        #expect(bench.step(.wake).names.filter { $0 == "check" }.count == 2)
    }

    @Test func `an adopted task that was healthy stays healthy when its engine answers late`() {
        var bench = Bench()
        let task = Self.watched(bench)
        var well = Self.watched(bench, 2)
        well.status = TaskStatus()
        well.status?.state = .running
        bench.activate(adopted: [
            AdoptedTask(task: task, found: .unknown, shown: []),
            AdoptedTask(task: well, found: .unknown, shown: [], isHealthy: true),
        ])
        // A task that was running stays running: its start time matters for restarts.
        #expect(Self.state(bench, task) == .starting && Self.state(bench, well) == .running)
        for id in [task.id, well.id] { _ = bench.step(.runner(id, .program(.started(pid: 7)))) }
        #expect(Self.state(bench, task) == .starting && Self.state(bench, well) == .running)
    }

    @Test func `the image's health check applies when the service has none`() {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1)
        _ = bench.step(bench.assignment(1, .complete, [bench.value(task), bench.change(task)]))
        _ = bench.step(.opened(task.id, bench.secret, version: 1, Bench.secretBox()))
        var prepared = PreparedTask()
        prepared.containerID = "c1"
        prepared.imageDigest = "sha256:1"
        prepared.imageFetched = true
        prepared.health = Self.watched(bench).spec?.program?.health
        _ = bench.step(.runner(task.id, .prepared(prepared)))
        _ = bench.step(.runner(task.id, .program(.started(pid: 77))))
        #expect(Self.state(bench, task) == .starting)
        #expect(bench.agent.task(task.id)?.status.containerID == "c1")
        #expect(bench.agent.task(task.id)?.status.imageDigest == "sha256:1")
        #expect(bench.agent.task(task.id)?.status.imageFetched == true)
    }

    // MARK: - Images

    @Test func `a registry's credentials are held until the image is fetched, and never shown`() throws {
        var bench = Bench()
        bench.activate()
        var task = bench.task(1, secrets: 0)
        var container = ContainerSpec()
        container.image = "app"
        var registry = SecretReference()
        registry.secretID = bench.secret
        registry.secretName = "registry"
        container.registry = registry
        task.spec?.container = container
        let waiting = bench.step(bench.assignment(1, .complete, [bench.value(task), bench.change(task)]))
        #expect(!waiting.names.contains("prepare"))
        let effects = bench.step(.opened(task.id, bench.secret, version: 1, Bench.secretBox()))
        for case .prepare(_, let files, let credentials) in effects {
            #expect(files.isEmpty)
            #expect(credentials == Bench.secretBox())
        }
        #expect(effects.names.contains("prepare"))
        _ = bench.step(.runner(task.id, .prepared(PreparedTask())))
        #expect(bench.agent.task(task.id)?.values.isEmpty == true)
        #expect(bench.agent.task(task.id)?.files.shown.isEmpty == true)
        // A later version is of no use to a task that has its image.
        _ = bench.step(.runner(task.id, .program(.started(pid: 77))))
        _ = bench.step(bench.assignment(2, .incremental, [bench.value(task, version: 2)]))
        let later = bench.step(.opened(task.id, bench.secret, version: 2, Bench.secretBox()))
        #expect(!later.names.contains("publish"))
        #expect(bench.agent.task(task.id)?.values.isEmpty == true)
    }

    @Test func `a node whose description changes registers again on the same link, and loses no task`() {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1)
        bench.run(task)
        var description = bench.agent.description
        #expect(bench.step(.described(description)).names.isEmpty)
        description.runners = ["container"]
        let effects = bench.step(.described(description))
        for case .register(let register) in effects {
            #expect(register.description?.runners == ["container"])
            #expect(register.tasks.first?.status?.state == .running)
        }
        #expect(effects.names == ["register"])

        // A further change waits for the answer, and a late assignment of the old session is not a protocol error.
        description.runners = []
        #expect(bench.step(.described(description)).names.isEmpty)
        let late = Assignment { $0.session = bench.agent.lastSession }
        #expect(bench.step(.assigned(late)).names.isEmpty)
        var answer = Registered()
        answer.session = SessionID(high: 9, low: 9)
        answer.leaseMilliseconds = 15_000
        #expect(bench.step(.registered(answer)).names == ["register"])
        #expect(bench.step(.registered(answer)).names.isEmpty)
    }

    @Test func `a task that is starting is not shown half of an assignment`() {
        var bench = Bench()
        bench.activate()
        var task = bench.task(1)
        let other = SecretID(high: 77, low: 1)
        var reference = task.spec!.program!.secrets[0]
        (reference.secretID, reference.secretName) = (other, "other")
        task.spec!.program!.secrets.append(reference)
        func values(_ version: UInt64) -> [AssignmentChange] {
            [bench.secret, other].map { secret in
                var change = bench.value(task, version: version)
                guard case .value(var value)? = change.thing else { return change }
                value.secretID = secret
                change.thing = .value(value)
                return change
            }
        }
        _ = bench.step(bench.assignment(1, .complete, values(1) + [bench.change(task)]))
        for secret in [bench.secret, other] {
            _ = bench.step(.opened(task.id, secret, version: 1, Bench.secretBox()))
        }
        #expect(bench.step(.runner(task.id, .prepared(PreparedTask()))).names.contains("start"))
        _ = bench.step(bench.assignment(2, .incremental, values(2)))
        _ = bench.step(.opened(task.id, bench.secret, version: 2, Bench.secretBox()))
        // Not even when the rest comes in another session.
        bench.renewSession()
        #expect(!bench.step(.runner(task.id, .program(.started(pid: 7)))).names.contains("publish"))
        _ = bench.step(bench.assignment(1, .complete, values(2) + [bench.change(task)]))
        #expect(!bench.step(.opened(task.id, bench.secret, version: 2, Bench.secretBox())).names.contains("publish"))
        #expect(bench.step(.opened(task.id, other, version: 2, Bench.secretBox())).names.contains("publish"))
    }

    @Test func `a task's changes while its node registers are reported`() {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1)
        bench.run(task)
        bench.renewSession { bench in _ = bench.step(.runner(task.id, .program(.ended(code: 1, reason: "")))) }
        let report = bench.reported
        #expect(report?.tasks.first?.status?.state == .failed)
    }

    @Test func `an assignment may have any number except zero`() {
        var bench = Bench()
        bench.activate()
        _ = bench.step(bench.assignment(.max, .complete, []))
        #expect(bench.step(bench.assignment(0, .incremental, [])).names.contains("hangUp"))
    }
}

@Test func `statuses that do not fit into a registration follow in reports`() throws {
    var bench = Bench()
    let lost = (1...UInt64(600)).map { number in
        var task = bench.task(number)
        task.status = TaskStatus()
        task.status?.state = .running
        return AdoptedTask(
            task: task, found: .program(.failed(reason: Fault(text: String(repeating: "x", count: 5000)))), shown: [])
    }
    _ = bench.step(.started(adopted: lost, managers: [Bench.manager(1)]))
    var register = Register()
    for case .register(let sent) in bench.step(.connected) { register = sent }
    var registered = Registered()
    (registered.session, registered.leaseMilliseconds) = (bench.session, 3000)
    let rest = bench.step(.registered(registered)).report?.tasks ?? []
    #expect(register.encodedSize < Limits.messageBytes && !rest.isEmpty)
    #expect((register.tasks + rest).map(\.taskID) == lost.map(\.task.id))
}

@Test(arguments: [(TaskState.assigned, TaskState.shutdown), (.starting, .shutdown), (.running, .failed)])
func `a task whose start was cut short by the daemon stopping has not failed`(noted: TaskState, told: TaskState) {
    var bench = Bench()
    var task = bench.task(1)
    task.status = TaskStatus()
    task.status?.state = noted
    let lost = AdoptedTask(task: task, found: .program(.failed(reason: "no trace")), shown: [])
    _ = bench.step(.started(adopted: [lost], managers: [Bench.manager(1)]))
    _ = bench.step(.runner(task.id, .cleaned))
    var status: TaskStatus?
    for case .register(let sent) in bench.step(.connected) { status = sent.tasks.first?.status }
    #expect(status?.state == told && status?.error == (told == .failed ? "no trace" : ""))
}
