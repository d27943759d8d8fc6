import Bytes
import Model
import Testing
import Wire

@testable import Dispatching
@testable import Queries
@testable import Store

@Suite struct DispatcherTests {
    @Test func `a registration makes the node ready and is answered with a complete assignment`() {
        var bench = Bench()
        let (_, effects) = bench.register(bench.one, 1)
        #expect(effects.changedPresences == [bench.one])
        #expect(bench.correction(of: bench.one)?.status?.state == .ready)
        #expect(effects.assignments.map(\.kind) == [.complete])
        let places = WatchedPlaces { $0.listsNamedVolumes = true }
        #expect(effects.assignments[0].changes == [AssignmentChange(.watchedPlaces(places))])
    }

    @Test func `a complete assignment holds the node's own tasks and only their values`() {
        var bench = Bench()
        let mine = bench.addTask(1, on: bench.one)
        _ = bench.addTask(2, on: bench.two)
        let (_, effects) = bench.register(bench.one, 1)
        #expect(effects.assignments.isEmpty)
        #expect(effects.sealRequests.map(\.task) == [mine])
        let sent = bench.seal(effects).assignments
        #expect(sent.map(\.kinds) == [["value", "task", "versions"]])
        #expect(bench.dispatcher.trace.deliveries.map(\.node) == [bench.one])
    }

    @Test func `a node without a task that names the secret is never sent it`() {
        var bench = Bench()
        _ = bench.addTask(1, on: bench.one, uses: false)
        _ = bench.addTask(2, on: bench.two)
        let (_, effects) = bench.register(bench.one, 1)
        #expect(effects.sealRequests.isEmpty)
        #expect(effects.assignments.map(\.kinds) == [["task"]])
        _ = bench.step(.sourcesChanged([.secret(bench.secret)]))
        #expect(bench.dispatcher.trace.deliveries.isEmpty)
    }

    @Test func `a new version is sent to every task that follows the secret, without resending the task`() {
        var bench = Bench()
        _ = bench.addTask(1, on: bench.one)
        let (_, effects) = bench.register(bench.one, 1)
        _ = bench.seal(effects)
        bench.updateSecret()
        let sent = bench.seal(bench.step(.sourcesChanged([.secret(bench.secret)]))).assignments
        #expect(sent.map(\.kind) == [.incremental])
        #expect(sent.map(\.kinds) == [["value", "versions"]])
        #expect(sent[0].appliesTo == 1 && sent[0].number == 2)
    }

    @Test func `a pinned reference stays at its version`() {
        var bench = Bench()
        let task = bench.addTask(1, on: bench.one)
        bench.change(task) { $0.spec?.program?.secrets[0].version = 1 }
        let (_, effects) = bench.register(bench.one, 1)
        _ = bench.seal(effects)
        bench.updateSecret()
        #expect(bench.step(.sourcesChanged([.secret(bench.secret)])).sealRequests.isEmpty)
    }

    @Test func `a value is not sent when its task went away while it was sealed`() {
        var bench = Bench()
        let task = bench.addTask(1, on: bench.one)
        let (_, effects) = bench.register(bench.one, 1)
        bench.remove(task)
        let sent = bench.seal(effects).assignments
        #expect(sent.map(\.kinds) == [["versions"]])
        #expect(bench.dispatcher.trace.deliveries.isEmpty)
    }

    @Test func `a task that ended is taken off the assignment`() {
        var bench = Bench()
        let task = bench.addTask(1, on: bench.one, uses: false)
        _ = bench.register(bench.one, 1)
        var status = TaskStatus()
        status.state = .complete
        bench.change(task) { $0.status = status }
        let effects = bench.step(.changed([bench.one]))
        #expect(effects.assignments.map(\.kinds) == [["removedTask"]])
    }

    @Test func `a lapsed lease makes the node down and a heartbeat in time does not`() {
        var bench = Bench()
        let (session, _) = bench.register(bench.one, 1)
        bench.mark(bench.one, .ready)
        bench.now = Moment(milliseconds: 3_000)
        var heartbeat = Heartbeat()
        heartbeat.session = session
        _ = bench.step(.heartbeat(bench.one, 1, heartbeat))
        bench.now = Moment(milliseconds: 6_000)
        #expect(bench.expireLeases().isEmpty)
        bench.now = Moment(milliseconds: 6_300)
        #expect(bench.expireLeases() == [bench.one])
        #expect(bench.correction(of: bench.one)?.status?.state == .down)
    }

    @Test func `a node is silent after half a lease, or without a link`() {
        var bench = Bench()
        _ = bench.register(bench.one, 1)
        #expect(!bench.dispatcher.silentNodes(at: bench.now + .milliseconds(1500))(bench.one))
        #expect(bench.dispatcher.silentNodes(at: bench.now + .milliseconds(1501))(bench.one))
        _ = bench.step(.channelLost(bench.one, 1))
        #expect([bench.one, bench.two].allSatisfy { bench.dispatcher.silentNodes(at: bench.now)($0) })
    }

    @Test func `nodes that the last leader saw have two leases to come back`() {
        var bench = Bench(ready: true)
        bench.now = Moment(milliseconds: 5_999)
        #expect(bench.expireLeases().isEmpty)
        #expect(bench.dispatcher.presence(of: bench.one) == .awaited && bench.correction(of: bench.one) == nil)
        bench.now = Moment(milliseconds: 6_000)
        #expect(bench.expireLeases() == [bench.one, bench.two])
    }

    @Test func `thousands of nodes are awaited while some still arrive, but not for ever`() {
        var bench = Bench(ready: true)
        let nodes = (0..<998).map { NodeID(high: 5, low: $0) }
        for node in nodes { bench.copyNode(bench.one, as: node) }
        bench.dispatcher = bench.another()
        var stalled = bench
        for second in 1...15 {
            bench.now = Moment(milliseconds: UInt64(second) * 1000)
            #expect(!bench.expireLeases().contains(bench.one))
            _ = bench.register(nodes[second], UInt64(second))
            if second == 8 { stalled = bench }
        }
        bench.now = Moment(milliseconds: 16_000)
        #expect(bench.expireLeases().contains(bench.one))
        stalled.now = Moment(milliseconds: 11_000)
        #expect(stalled.expireLeases().contains(bench.one))
    }

    @Test(arguments: [true, false])
    func `a demoted node that asks for its certificate may be silent for longer, once`(hasSession: Bool) {
        var bench = Bench(ready: true)
        if hasSession { _ = bench.register(bench.one, 1) }
        bench.demote(bench.one)
        var dead = bench
        _ = bench.step(.renewing(bench.one))
        _ = bench.step(.renewing(bench.two))
        bench.now = Moment(milliseconds: 47_999)
        #expect(bench.expireLeases() == [bench.two])
        _ = bench.step(.renewing(bench.one))
        bench.now = Moment(milliseconds: 48_000)
        #expect(bench.expireLeases() == [bench.one])
        dead.now = Moment(milliseconds: 6_000)
        #expect(dead.expireLeases() == [bench.one, bench.two])
    }

    @Test func `a node that has sent a heartbeat since is given time for its next change of role`() {
        var bench = Bench(ready: true)
        let (session, _) = bench.register(bench.one, 1)
        bench.demote(bench.one)
        _ = bench.step(.renewing(bench.one))
        _ = bench.step(.heartbeat(bench.one, 1, Heartbeat { $0.session = session }))
        bench.now = Moment(milliseconds: 1_000)
        _ = bench.step(.renewing(bench.one))
        bench.now = Moment(milliseconds: 48_999)
        #expect(bench.expireLeases() == [bench.two])
    }

    @Test func `the nodes of a restored cluster have a minute to find it`() {
        var bench = Bench(ready: true)
        bench.store.index = Index(3_000_000_002)
        bench.dispatcher = bench.another()
        bench.now = Moment(milliseconds: 59_999)
        #expect(bench.expireLeases().isEmpty)
        bench.now = Moment(milliseconds: 60_000)
        #expect(bench.expireLeases() == [bench.one, bench.two])
    }

    @Test func `a worker's report of another node's task is ignored`() {
        var bench = Bench()
        let theirs = bench.addTask(1, on: bench.two, uses: false)
        let (session, _) = bench.register(bench.one, 1)
        let effects = bench.step(.reported(bench.one, 1, Bench.report(theirs, .failed, session: session)))
        #expect(effects.commits.isEmpty)
        #expect(bench.dispatcher.observed[theirs] == nil)
    }

    @Test func `the counts for status follow the reports`() {
        var bench = Bench()
        let task = bench.addTask(1, on: bench.one)
        let (session, _) = bench.register(bench.one, 1)
        var report = Bench.report(task, .running, session: session)
        report.held = [HeldVersion()]
        (report.held[0].taskID, report.held[0].secretID, report.held[0].shown) = (task, bench.secret, 1)
        for _ in 0..<2 { _ = bench.step(.reported(bench.one, 1, report)) }
        #expect(bench.dispatcher.runningCount == 1 && !bench.dispatcher.mayHaveTasksBehind(bench.store))
        bench.updateSecret()
        #expect(bench.dispatcher.mayHaveTasksBehind(bench.store))
        _ = bench.step(.reported(bench.one, 1, Bench.report(task, .failed, session: session)))
        #expect(bench.dispatcher.runningCount == 0 && bench.dispatcher.holdings.isEmpty)
    }

    @Test func `a program's read reaches the ledger and the planner, but is no change for a rollout`() {
        var bench = Bench()
        let task = bench.addTask(1, on: bench.one)
        let (session, _) = bench.register(bench.one, 1)
        var applied = AssignmentApplied { $0.session = session }
        applied.held = [
            HeldVersion { ($0.taskID, $0.secretID, $0.version, $0.confirmed) = (task, bench.secret, 1, true) }
        ]
        _ = bench.step(.applied(bench.one, 1, applied))
        #expect(bench.dispatcher.takeChangedTasks() == [task])
        applied.held[0].opened = 1
        #expect(bench.step(.applied(bench.one, 1, applied)).contains { if case .replan = $0 { true } else { false } })
        #expect(bench.dispatcher.takeChangedTasks().isEmpty && bench.dispatcher.held[task]?.first?.opened == 1)
    }

    @Test func `a service is a suspect until its task runs, and again once that has ended`() {
        var bench = Bench()
        var service = Service { ($0.id, $0.spec) = (ServiceID(high: 4, low: 1), ServiceSpec { $0.name = "web" }) }
        service.spec?.replicated = ReplicatedMode { $0.replicas = 1 }
        bench.store.transact(bench.context) { $0.put(service) }
        let task = bench.addTask(1, on: bench.one, of: service.id)
        let (session, _) = bench.register(bench.one, 1)
        func suspects() -> [ServiceID] { bench.dispatcher.suspectServices(in: bench.store, at: bench.time) }
        #expect(suspects() == [service.id] && suspects() == [service.id])
        _ = bench.step(.reported(bench.one, 1, Bench.report(task, .running, session: session)))
        #expect(suspects().isEmpty)
        _ = bench.step(.reported(bench.one, 1, Bench.report(task, .failed, session: session)))
        #expect(suspects() == [service.id])
        bench.store.transact(bench.context) { $0.remove(service) }
        #expect(suspects().isEmpty)
    }

    @Test func `a worker can't fill the leader's tables with oversized reports`() {
        var bench = Bench()
        let task = bench.addTask(1, on: bench.one)
        let (session, _) = bench.register(bench.one, 1)
        let long = String(repeating: "é", count: 20_000)
        var report = Bench.report(task, .running, session: session)
        report.tasks[0].status?.error = long
        report.tasks[0].status?.containerID = long
        for low in 1...100 {
            var held = HeldVersion()
            held.taskID = task
            held.secretID = SecretID(high: 2, low: UInt64(low))
            held.error = long
            report.held.append(held)
        }
        _ = bench.step(.reported(bench.one, 1, report))
        // The task uses only one of the reported secrets.
        let held = bench.dispatcher.held[task] ?? []
        #expect(held.map(\.secretID) == [bench.secret])
        let status = bench.dispatcher.observed[task]
        #expect(held.first?.error.utf8.count == Limits.sentenceBytes / 2)
        for text in [status?.error, status?.containerID] {
            #expect((1000...Limits.sentenceBytes).contains(text?.utf8.count ?? 0))
        }
    }

    @Test func `a state never goes back within a session, and states that a node may not report are ignored`() {
        var bench = Bench()
        let task = bench.addTask(1, on: bench.one, uses: false)
        let (session, _) = bench.register(bench.one, 1)
        for state in [TaskState.running, .starting, .assigned, .remove, .orphaned, TaskState(rawValue: 9999)] {
            let effects = bench.step(.reported(bench.one, 1, Bench.report(task, state, session: session)))
            #expect(effects.commits.isEmpty)
            #expect(bench.dispatcher.observed[task]?.state == .running, "\(state)")
        }
        // A new session starts from the states in its registration.
        _ = bench.register(bench.one, 2)
        #expect(bench.dispatcher.observed[task] == nil)
    }

    @Test func `a report of many tasks is committed in parts that fit into an entry, and answered after the last`() {
        var bench = Bench()
        let (session, _) = bench.register(bench.one, 1)
        var report = ReportTasks()
        report.session = session
        report.number = 7
        let count = 300
        for number in 1...count {
            let task = bench.addTask(UInt64(number), on: bench.one, uses: false)
            var one = Bench.report(task, .failed, session: session).tasks[0]
            let long = String(repeating: "x", count: 20_000)
            one.status?.error = long
            one.status?.message = long
            one.status?.containerID = long
            one.status?.imageDigest = long
            report.tasks.append(one)
        }
        var parts: [(report: UInt64, changes: [TaskChange])] = []
        for case .commit(_, _, let report, let changes) in bench.step(.reported(bench.one, 1, report)) {
            parts.append((report, changes))
        }
        #expect(parts.map(\.report) == [0, 0, 7])
        #expect(parts.map(\.changes.count).reduce(0, +) == count)
        for part in parts {
            var command = ChangeTasks()
            command.changes = part.changes
            #expect(command.encodedSize < 1_400_000)
        }
    }

    @Test func `a failed commit closes the channel, so that the agent reports again in a new session`() {
        var bench = Bench()
        let task = bench.addTask(1, on: bench.one, uses: false)
        let (session, _) = bench.register(bench.one, 1)
        _ = bench.step(.reported(bench.one, 1, Bench.report(task, .failed, session: session)))
        #expect(!bench.step(.notCommitted(bench.one, SessionID(high: 9, low: 9))).close(1))
        #expect(bench.step(.notCommitted(bench.one, session)).close(1))
        // The lease continues meanwhile, and nothing more is sent on that channel.
        #expect(bench.dispatcher.sessions[bench.one] != nil && bench.dispatcher.channel(of: bench.one) == nil)
        #expect(!bench.step(.notCommitted(bench.one, session)).close(1))
    }

    @Test func `a terminal state is committed before the report is answered`() {
        var bench = Bench()
        let task = bench.addTask(1, on: bench.one, uses: false)
        let (session, _) = bench.register(bench.one, 1)
        let report = Bench.report(task, .failed, session: session, number: 4)
        let effects = bench.step(.reported(bench.one, 1, report))
        #expect(effects.commits.map(\.id) == [task])
        let isAnswered = effects.contains { if case .send(_, .reportAnswer) = $0 { true } else { false } }
        #expect(!isAnswered)
        let later = bench.step(.committed(bench.one, session, report: 4))
        let answers = later.filter { if case .send(_, .reportAnswer) = $0 { true } else { false } }
        #expect(answers.count == 1)
    }

    @Test func `an unknown session is answered with unregistered`() {
        var bench = Bench()
        var heartbeat = Heartbeat()
        heartbeat.session = SessionID(high: 7, low: 7)
        let effects = bench.step(.heartbeat(bench.one, 1, heartbeat))
        let answers = effects.filter { if case .send(_, .unregistered) = $0 { true } else { false } }
        #expect(answers.count == 1)
    }

    @Test func `a value that can not be opened rejects its task with the reason`() {
        var bench = Bench()
        let task = bench.addTask(1, on: bench.one)
        let (session, effects) = bench.register(bench.one, 1)
        #expect(effects.sealRequests.count == 1)
        let failed = bench.step(.sealed(bench.one, session, []))
        #expect(failed.commits.map(\.id) == [task])
        #expect(failed.commits[0].status?.state == .rejected)
    }
}

/// How the leader timestamps the states that agents report.
@Suite struct StampTests {
    private var bench = Bench()
    private let task: TaskID

    init() { task = bench.addTask(1, on: bench.one, uses: false) }

    /// Reports a state and returns the resulting status: an observation, or a change to be committed.
    private mutating func report(
        _ state: TaskState, _ session: SessionID, at seconds: UInt64, agent: UInt64, number: UInt64 = 1
    ) -> TaskStatus? {
        bench.time = Timestamp(seconds: seconds)
        let report = Bench.report(task, state, session: session, number: number, since: agent)
        let effects = bench.step(.reported(bench.one, 1, report))
        return effects.commits.first?.status ?? bench.dispatcher.observed[task]
    }

    /// Like `report`, for a state in a registration.
    private mutating func register(
        _ state: TaskState, at seconds: UInt64, since: UInt64, started: UInt64 = 0
    ) -> TaskStatus? {
        bench.time = Timestamp(seconds: seconds)
        var report = Bench.report(task, state, session: .none, since: since)
        report.tasks[0].status?.started = Timestamp(seconds: started)
        let effects = bench.register(bench.one, 1, report.tasks).1
        return effects.commits.first?.status ?? bench.dispatcher.observed[task]
    }

    @Test mutating func `a state in a report begins now, whatever the agent's clock says`() {
        let (session, _) = bench.register(bench.one, 1)
        #expect(report(.starting, session, at: 1000, agent: 100)?.since == Timestamp(seconds: 1000))
        #expect(report(.running, session, at: 1001, agent: 9000)?.since == Timestamp(seconds: 1001))
        // Reporting the same state again does not move its start.
        #expect(report(.running, session, at: 1009, agent: 100)?.since == Timestamp(seconds: 1001))
        let ended = report(.failed, session, at: 1011, agent: 100)
        #expect(ended?.since == Timestamp(seconds: 1011))
        #expect(ended?.started == Timestamp(seconds: 1001))
    }

    @Test mutating func `a registration's start time is clamped between the task's assignment and now`() {
        bench.change(task) { task in
            task.status = TaskStatus()
            task.status?.state = .assigned
            task.status?.since = Timestamp(seconds: 500)
        }
        for (told, taken) in [(600, 600), (100, 500), (9000, 1000), (0, 1000)] as [(UInt64, UInt64)] {
            bench.dispatcher = bench.another()
            #expect(register(.running, at: 1000, since: told)?.since == Timestamp(seconds: taken))
        }
        // A task that is still starting gets its full time again: the clocks may be far apart.
        bench.dispatcher = bench.another()
        #expect(register(.starting, at: 1000, since: 600)?.since == Timestamp(seconds: 1000))
    }

    @Test mutating func `a node that registers again does not reset its tasks' times`() {
        #expect(register(.starting, at: 1000, since: 0)?.since == Timestamp(seconds: 1000))
        #expect(register(.starting, at: 1050, since: 0)?.since == Timestamp(seconds: 1000))
        #expect(register(.running, at: 1051, since: 1051)?.since == Timestamp(seconds: 1051))
        let ended = register(.failed, at: 1100, since: 1090)
        #expect(ended?.started == Timestamp(seconds: 1051))
    }

    @Test mutating func `a new leader learns how long a task ran, by the agent's own clock`() {
        let ended = register(.failed, at: 1000, since: 700_100, started: 700_000)
        #expect(ended?.since == Timestamp(seconds: 1000))
        #expect(ended?.started == Timestamp(seconds: 900))
        bench.dispatcher = bench.another()
        #expect(register(.failed, at: 1000, since: 10)?.started == .zero)
        // It registers while it runs, with a clock that is ahead.
        bench.dispatcher = bench.another()
        #expect(register(.running, at: 990, since: 700_000)?.since == Timestamp(seconds: 990))
        #expect(register(.failed, at: 1000, since: 700_100, started: 700_000)?.started == Timestamp(seconds: 900))
    }

    @Test mutating func `only a leader's own time of assignment shortens the run that an agent reports`() {
        bench.change(task) { task in
            task.status = TaskStatus { $0.state = .assigned }
            task.status?.since = Timestamp(seconds: 980)
        }
        for (isInherited, started) in [(false, 980), (true, 900)] as [(Bool, UInt64)] {
            bench.store.index = isInherited ? bench.context.index : .zero
            bench.dispatcher = bench.another()
            #expect(register(.running, at: 990, since: 900)?.since == Timestamp(seconds: 980))
            #expect(register(.failed, at: 1000, since: 1000, started: 900)?.started == Timestamp(seconds: started))
        }
    }

    @Test mutating func `reports of a task that has ended are not kept`() {
        let (session, _) = bench.register(bench.one, 1)
        _ = report(.running, session, at: 1000, agent: 0)
        bench.end(task, .orphaned)
        #expect(report(.running, session, at: 1001, agent: 0) == nil)
        #expect(report(.shutdown, session, at: 1002, agent: 0) == nil)
    }
}

@Test func `the planner is told of each change once`() {
    var bench = Bench()
    bench.time = Timestamp(seconds: 10)
    let task = bench.addTask(1, on: bench.one, uses: false)
    let (session, _) = bench.register(bench.one, 7)
    for (number, news) in [(1, [task]), (2, [])] as [(UInt64, Set<TaskID>)] {
        _ = bench.step(.reported(bench.one, 7, Bench.report(task, .running, session: session, number: number)))
        #expect(bench.dispatcher.takeChangedTasks() == news)
        #expect(bench.dispatcher.takeChangedTasks() == [])
    }
}
