import Model
import Testing
import Wire

@testable import conclave

/// A service with tasks in given states, as the daemon shows it.
private struct Shown {
    var service = ShownService()
    var tasks: [ShownTask] = []

    init(replicas: UInt64, update: UpdateState = .unspecified, message: String = "") {
        var spec = ServiceSpec()
        spec.name = "web"
        spec.replicated = ReplicatedMode()
        spec.replicated?.replicas = replicas
        spec.task = TaskSpec()
        var inner = Service()
        inner.spec = spec
        inner.meta = Meta()
        inner.meta?.specRevision = Index(7)
        if update != .unspecified {
            inner.updateStatus = UpdateStatus()
            inner.updateStatus?.state = update
            inner.updateStatus?.message = message
        }
        service.service = inner
        service.desired = replicas
    }

    mutating func add(
        _ slot: UInt64, _ state: TaskState, desired: TaskState = .running, error: String = "",
        revision: Index = Index(7)
    ) {
        let task = StoredTask {
            $0.id = TaskID(high: 1, low: UInt64(tasks.count))
            $0.serviceName = "web"
            $0.slot = slot
            $0.spec = TaskSpec()
            $0.spec?.forceUpdate = revision == Index(7) ? 0 : 1
            $0.serviceRevision = revision
            $0.desired = desired
            $0.status = TaskStatus()
            $0.status?.state = state
            $0.status?.error = error
        }
        tasks.append(ShownTask { $0.task = task })
    }

    func progress(wasAsked: Bool = false) -> ServiceProgress {
        ServiceProgress(service, tasks, wasAsked: wasAsked, now: 0)
    }

    func section(_ note: String = "", name: String = "", isOver: Bool = false) -> ProgressDisplay.Section {
        ProgressDisplay.Section(name: name, progress: progress(), note: note, isOver: isOver)
    }
}

@Test func `a service counts as running when all its tasks run, and is then monitored`() {
    var shown = Shown(replicas: 2)
    shown.add(1, .running)
    shown.add(2, .preparing)
    #expect(shown.progress().done == 1 && shown.progress().total == 2)
    #expect(shown.progress().outcome == .underWay)
    shown.tasks.removeLast()
    shown.add(2, .running)
    #expect(shown.progress().outcome == .running(verifyMilliseconds: 5000))
    // A task of the old spec does not count for the new one.
    shown.tasks.removeLast()
    shown.add(2, .running, revision: Index(3))
    #expect(shown.progress().outcome == .underWay)
}

@Test func `a pull shows while it runs, and as the cause of a rollback`() {
    var shown = Shown(replicas: 1, update: .updating)
    shown.service.service?.spec?.task?.container = ContainerSpec { $0.image = "app:2" }
    shown.add(1, .running, revision: Index(3))
    shown.tasks[0].task?.spec?.container = ContainerSpec { $0.image = "app:1" }
    #expect(shown.progress().lines.map(\.text) == ["running: its node is pulling the new image"])
    shown.tasks[0].task?.status?.nextRevision = Index(7)
    shown.tasks[0].task?.status?.nextError = "no such tag"
    #expect(shown.progress().lines.map(\.text) == ["running"])
    shown.service.service?.spec?.task = shown.tasks[0].task?.spec
    shown.service.service?.meta?.specRevision = Index(8)
    shown.service.service?.updateStatus?.state = .rollbackCompleted
    #expect(shown.progress().outcome == .rolledBack("update rolled back due to a failed pull: no such tag"))
}

@Test func `a task that outlived a newer one counts, and is listed first`() {
    var shown = Shown(replicas: 1, update: .rollbackCompleted, message: "rollback completed")
    shown.add(1, .failed, desired: .shutdown, error: "exit 3", revision: Index(3))
    shown.add(1, .running)
    let cause = "update rolled back due to failure or early termination of task \(TaskID(high: 1, low: 0)): exit 3"
    #expect(shown.progress().outcome == .rolledBack(cause))
    #expect(TaskListing.activeFirst(shown.tasks).map(\.task?.status?.state) == [.running, .failed])
}

@Test(arguments: [0, 3] as [UInt64])
func `a task that ended for good ends the wait, in a global service and after a gap in the slots`(slot: UInt64) {
    var shown = Shown(replicas: 1)
    shown.service.service?.spec?.task?.restart = RestartPolicy()
    shown.service.service?.spec?.task?.restart?.condition = .onFailure
    shown.add(slot, .complete, desired: .shutdown)
    #expect(shown.progress().outcome == .running(verifyMilliseconds: 5000))
}

@Test func `only the newest task of a slot counts, and none of a slot that was scaled away`() {
    var shown = Shown(replicas: 1)
    shown.add(1, .running)
    shown.add(1, .failed, desired: .shutdown, error: "boom")
    shown.add(2, .running, desired: .remove)
    #expect(shown.progress().done == 1)
    #expect(shown.progress().lines.map(\.head) == ["1/1"])
    #expect(shown.progress().outcome == .running(verifyMilliseconds: 5000))
}

@Test(arguments: [2, 3] as [UInt64])
func `no line has a number beyond the total while slots are scaled away`(replicas: UInt64) {
    var shown = Shown(replicas: replicas)
    for slot in [1, 4, 6] as [UInt64] { shown.add(slot, .running) }
    #expect(shown.progress().lines.map(\.head) == ["1/3", "2/3", "3/3"])
}

@Test func `a global task that waits for its retry is shown under its node's name`() {
    var shown = Shown(replicas: 1)
    shown.add(0, .pending)
    shown.add(0, .failed, desired: .shutdown)
    for index in 0...1 { shown.tasks[index].task?.boundNode = NodeID(high: 1, low: 1) }
    shown.tasks[1].task?.nodeID = NodeID(high: 1, low: 1)
    shown.tasks[1].nodeName = "w1"
    #expect(shown.progress().lines.map(\.head) == ["w1"])
}

@Test func `the state of the update decides the outcome`() {
    func outcome(_ state: UpdateState, wasAsked: Bool = false) -> ServiceProgress.Outcome {
        var shown = Shown(replicas: 1, update: state, message: "why")
        shown.add(1, .running)
        return shown.progress(wasAsked: wasAsked).outcome
    }
    #expect(outcome(.updating) == .underWay)
    #expect(outcome(.completed) == .running(verifyMilliseconds: 0))
    #expect(outcome(.paused) == .failed("service update paused: why", why: ""))
    #expect(outcome(.rollbackStarted) == .underWay)
    #expect(outcome(.rollbackPaused) == .failed("service rollback paused: why", why: ""))
    #expect(outcome(.rollbackCompleted) == .rolledBack("why"))
    #expect(outcome(.rollbackCompleted, wasAsked: true) == .running(verifyMilliseconds: 0))
}

@Test func `a task that failed for good ends the wait`() {
    var shown = Shown(replicas: 1)
    shown.add(1, .failed, desired: .shutdown, error: "exit code 1")
    #expect(shown.progress().outcome == .underWay)
    shown.service.service?.spec?.task?.restart = RestartPolicy()
    shown.service.service?.spec?.task?.restart?.condition = .none
    #expect(shown.progress().outcome == .failed("task web.1 ended and is not restarted", why: "exit code 1"))
}

private let pendingHint =
    "a pending task starts as soon as a node suits it: change the nodes, or use \"conclave service update\""

/// Everything that a display wrote.
private final class Paper {
    var text = ""
}

@Test func `without a terminal each change is written once, as a line`() {
    let paper = Paper()
    var display = ProgressDisplay(terminal: { nil }) { paper.text += $0 }
    var shown = Shown(replicas: 2)
    shown.add(1, .pending, error: "no suitable node")
    for _ in 0..<3 { display.showProgress([shown.section()]) }
    shown.tasks = []
    shown.add(1, .running)
    shown.add(2, .running)
    for second in [5, 4, 3] {
        display.showProgress([shown.section("Waiting \(second) seconds to verify that tasks are stable...")])
    }
    for _ in 0..<2 { display.showProgress([shown.section("Service web converged", isOver: true)]) }
    #expect(
        paper.text == """
            overall progress: 0 out of 2 tasks
            1/2: pending: no suitable node
            hint: \(pendingHint)
            hint: Ctrl-C stops waiting; the service stays
            overall progress: 2 out of 2 tasks
            1/2: running
            2/2: running
            verify: Waiting 5 seconds to verify that tasks are stable...
            verify: Service web converged

            """)
}

@Test func `a failed update shows the error of the task that ended it`() {
    let id = TaskID(high: 1, low: 2)
    for state in [UpdateState.paused, .rollbackPaused, .rollbackStarted] {
        var shown = Shown(replicas: 1, update: state, message: "due to failure or early termination of task \(id)")
        shown.add(1, .failed, desired: .shutdown, error: "task: non-zero exit (3)")
        shown.tasks[0].task?.id = id
        switch shown.progress().outcome {
        case .failed(_, let why): #expect(why == "task: non-zero exit (3)")
        default: #expect(shown.progress().rollback.hasSuffix(" of task \(id): task: non-zero exit (3)"))
        }
    }
}

@Test func `on a terminal the block is redrawn in place`() {
    let paper = Paper()
    var display = ProgressDisplay(terminal: { Terminal(columns: 100, rows: 30) }) { paper.text += $0 }
    var shown = Shown(replicas: 1)
    shown.add(1, .preparing)
    display.showProgress([shown.section()])
    #expect(paper.text.hasPrefix("\u{1B}[2Koverall progress: 0 out of 1 tasks\n\u{1B}[2K1/1: preparing"))
    paper.text = ""
    display.showProgress([shown.section()])
    #expect(paper.text == "")
    shown.tasks = []
    shown.add(1, .running)
    display.showProgress([shown.section()])
    #expect(paper.text.hasPrefix("\u{1B}[2A\u{1B}[2Koverall progress: 1 out of 1 tasks\n\u{1B}[2K1/1: running"))
}

@Test(arguments: [(80, true), (67, true), (66, false)])
func `bars are shown only when a whole bar fits`(columns: Int, hasBar: Bool) {
    let paper = Paper()
    var display = ProgressDisplay(terminal: { Terminal(columns: columns, rows: 24) }) { paper.text += $0 }
    var shown = Shown(replicas: 1)
    shown.add(1, .running)
    display.showProgress([shown.section()])
    let bar = "   [" + String(repeating: "=", count: 49) + ">]"
    #expect(paper.text == "\u{1B}[2Koverall progress: 1 out of 1 tasks\n\u{1B}[2K1/1: running\(hasBar ? bar : "")\n")
}

@Test func `with several services each line names its service`() {
    let paper = Paper()
    var display = ProgressDisplay(terminal: { nil }) { paper.text += $0 }
    var web = Shown(replicas: 1)
    let peer = Shown(replicas: 1)
    web.add(1, .pending, error: "no suitable node")
    display.showProgress([web.section(name: "web"), peer.section(name: "peer")])
    web.tasks = []
    web.add(1, .running)
    display.showProgress([web.section("Service web converged", name: "web", isOver: true), peer.section(name: "peer")])
    #expect(
        paper.text == """
            web: overall progress: 0 out of 1 tasks
            web: 1/1: pending: no suitable node
            web: hint: \(pendingHint)
            web: hint: Ctrl-C stops waiting; the service stays
            peer: overall progress: 0 out of 1 tasks
            web: overall progress: 1 out of 1 tasks
            web: 1/1: running
            web: verify: Service web converged

            """)
}

@Test func `the block is no taller than the screen, and finished services are dropped first`() {
    let paper = Paper()
    var display = ProgressDisplay(terminal: { Terminal(columns: 100, rows: 30) }) { paper.text += $0 }
    var shown = Shown(replicas: 1)
    shown.add(1, .running)
    let names = (1...30).map { "web\($0)" }
    display.showProgress(names.map { shown.section("Service \($0) converged", name: $0, isOver: $0 != "web30") })
    #expect(paper.text == "\u{1B}[2Kweb30: overall progress: 1 out of 1 tasks\n")
    paper.text = ""
    display.showProgress(names.map { shown.section(name: $0) })
    #expect(paper.text.split(separator: "\n").count == ProgressDisplay.maxLines)
}

@Test func `many tasks are only counted`() {
    let paper = Paper()
    var display = ProgressDisplay(terminal: { Terminal(columns: 100, rows: 30) }) { paper.text += $0 }
    var shown = Shown(replicas: 21)
    for slot in 1...21 as ClosedRange<UInt64> { shown.add(slot, .running) }
    display.showProgress([shown.section()])
    #expect(paper.text == "\u{1B}[2Koverall progress: 21 out of 21 tasks\n")
}

@Test func `a block fits the terminal's current size, and starts again below if the terminal became too narrow`() {
    let paper = Paper()
    var terminal = Terminal(columns: 100, rows: 30)
    var display = ProgressDisplay(terminal: { terminal }) { paper.text += $0 }
    var shown = Shown(replicas: 3)
    shown.add(1, .pending, error: "no suitable node (scheduling constraints not satisfied on 3 nodes)")
    display.showProgress([shown.section()])
    #expect(paper.text.contains("not satisfied on 3 nodes)\n"))
    paper.text = ""
    terminal.columns = 40
    display.showProgress([shown.section()])
    let lines = paper.text.replacing("\u{1B}[2K", with: "").split(separator: "\n")
    #expect(lines[1...2] == ["1/3: pending: no suitable node", "(scheduling constraints not satisfied on"])
    paper.text = ""
    terminal = Terminal(columns: 60, rows: 3)
    display.showProgress([shown.section()])
    #expect(paper.text == "\u{1B}[\(lines.count)A\u{1B}[2Koverall progress: 0 out of 3 tasks\n\u{1B}[J")
}

@Test func `a program that ends is shown as complete, with its next try and the option for a job`() {
    var shown = Shown(replicas: 1)
    shown.add(1, .pending)
    shown.tasks[0].task?.failures = 1
    shown.tasks[0].task?.startAfter = Timestamp(seconds: 19)
    shown.add(1, .complete, desired: .shutdown)
    #expect(shown.progress().lines.map(\.text) == ["complete: the program ended with exit code 0; next try in 19s"])
    #expect(shown.progress().hint.hasSuffix("use --mode replicated-job for a job"))
    shown.tasks[1].task?.status?.state = .failed
    shown.tasks[1].nodeName = "w1"
    #expect(shown.progress().lines[0].text.hasPrefix("failed on w1"))
    #expect(shown.progress().hint.contains("--restart-max-attempts") && !shown.progress().hint.contains("logs"))
    shown.tasks[1].task?.status?.exitCode = 3
    #expect(shown.progress().hint.contains("conclave logs web"))
    // `ps` shows the failed task while the next one waits, and no older one.
    shown.add(1, .failed, desired: .shutdown)
    #expect(TaskListing.current(shown.tasks).map(\.task?.id) == shown.tasks.prefix(2).map(\.task?.id))
    shown.tasks[0].task?.status?.state = .running
    #expect(TaskListing.current(shown.tasks).count == 1)
}

@Test func `a task that is tried again shows why the one before it failed`() {
    var shown = Shown(replicas: 1)
    shown.add(1, .pending)
    shown.tasks[0].task?.id = TaskID(high: 0, low: 3)
    shown.tasks[0].task?.failures = 2
    shown.add(1, .failed, desired: .shutdown, error: "task: non-zero exit (1)")
    shown.add(1, .failed, desired: .shutdown, error: "an older reason")
    #expect(shown.progress().lines.map(\.reason) == ["task: non-zero exit (1)"])
    shown.tasks[0].task?.status?.error = "no suitable node"
    #expect(shown.progress().lines.map(\.reason) == ["no suitable node"])
    shown.tasks[0].task?.status?.error = ""
    shown.tasks[0].task?.status?.state = .running
    #expect(shown.progress().lines.map(\.reason) == [""])
}

@Test(arguments: [UpdateState.unspecified, .updating], [true, false])
func `an update does not show the earlier spec's trouble as its own`(state: UpdateState, hasRetry: Bool) {
    var shown = Shown(replicas: 3, update: state)
    if hasRetry {
        shown.add(1, .pending, revision: Index(5))
        shown.tasks[0].task?.failures = 1
        shown.tasks[0].task?.startAfter = Timestamp(seconds: 2)
    }
    shown.add(1, .failed, desired: .shutdown, error: "task: non-zero exit (3)", revision: Index(5))
    shown.add(2, .pending, error: "no suitable node", revision: Index(5))
    shown.add(3, .running, revision: Index(5))
    #expect(shown.progress().lines.map(\.text) == ["pending", "pending", "running"])
    #expect(shown.progress().hint == "")
    // A rollback shows how the abandoned spec has failed.
    shown.service.service?.updateStatus = UpdateStatus { $0.state = .rollbackStarted }
    #expect(shown.progress().lines.map(\.reason) == ["task: non-zero exit (3)", "no suitable node", ""])
}
