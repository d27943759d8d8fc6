import Bytes
import DriverContract
import Logging
import Meanings
import Model
import Platform
import Reporting
import Store
import Wire

/// The leader's watch over problems: it remembers the slow faults, logs each problem, and sends messages and heartbeats.
final class ProblemWatch {
    private unowned let manager: Manager
    private unowned let leadership: Leadership
    private let messenger: Messenger
    private var heartbeats: DeliveryPacer
    private var failures = FailureHistory()
    private var exits = ExitHistory()
    private(set) var lossBlame: LossBlame
    let images: ImageWatch
    private var restarts = RestartWatch()
    /// When the problems were last listed, and as of which entry.
    private var scanned: (at: Moment, index: Index)
    private var nextTick = Moment.zero
    private var isRecording = false
    /// The last test that this leader has begun.
    private var tested = Index.zero

    /// A cluster in which nothing changes is examined less often, since only time can give it a problem.
    private static let scanPauses = (busy: Duration.seconds(5), idle: Duration.seconds(30))
    /// For one scan; the loop writes them, and consensus waits for the loop.
    private static let mostLines = 200

    init(_ manager: Manager, _ leadership: Leadership) {
        self.manager = manager
        self.leadership = leadership
        let store = manager.store
        let inherited = manager.store.cluster?.notifications?.problems ?? []
        func services(with code: ProblemCode) -> [ServiceID] {
            inherited.filter { $0.code == code.rawValue }.compactMap { ServiceID($0.object?.id ?? "") }
        }
        messenger = Messenger(manager, inherited: inherited)
        heartbeats = DeliveryPacer(pause: .seconds(300), receiver: store.heartbeatReceiver)
        images = ImageWatch(manager, inherited: services(with: .imageUnavailable))
        lossBlame = LossBlame(inherited: inherited, at: manager.now)
        scanned = (manager.now, .zero)
        for id in services(with: .serviceCannotRestart) {
            restarts.inherit(id, at: manager.now, time: manager.wallClock)
        }
        for id in services(with: .serviceKeepsEnding) {
            exits.inherit(id, store, at: manager.now, time: manager.wallClock)
        }
        for id in services(with: .tasksKeepFailing) {
            failures.inherit(id, store, at: manager.now, time: manager.wallClock)
        }
    }

    /// The problems that only this leader's memory shows.
    var problems: [Problem] {
        let store = manager.store
        let deliveries = [messenger.pacer, heartbeats].compactMap { $0.problem(in: store) }
        let ends = failures.problems(in: store, at: manager.now) + exits.problems(in: store, at: manager.now)
        return ends + restarts.problems(in: store, at: manager.now) + images.problems + deliveries
    }

    func taskChanged(_ id: TaskID) {
        guard let row = manager.store.sharedTask(id), row.value.hasEnded else { return }
        exits.noteEnd(of: row.value, manager.store, at: manager.now, time: manager.wallClock)
        failures.noteEnd(of: row.value, manager.store, at: manager.now, time: manager.wallClock)
    }

    func tickWatch() {
        let now = manager.now
        if let test = manager.store.cluster?.notifications?.test, test.sender.isEmpty, test.asked != tested {
            runTest(test)
        }
        guard now >= nextTick else { return }
        nextTick = now + .seconds(1)
        sendHeartbeatIfDue()
        let isBusy = scanned.index != manager.store.index || messenger.notifier.isUnsettled
        manager.environment.quarantine.performUnlessOmitted(WorkItem(.reporting)) {
            images.checkIfDue()
            if now - scanned.at >= (isBusy ? Self.scanPauses.busy : Self.scanPauses.idle) { scanProblems() }
        }
    }

    private func scanProblems() {
        scanned = (manager.now, manager.store.index)
        failures.forgetOld(at: manager.now)
        restarts.observe(manager.store, at: manager.now, time: manager.wallClock)
        exits.forgetOld(at: manager.now)
        let present = manager.leadersProblems
        lossBlame.observe(present, at: manager.now)
        let (began, ended) = messenger.notifier.observe(present, at: manager.now)
        let lines =
            began.map { line(.warning, "a problem began", $0) } + ended.map { line(.info, "a problem ended", $0) }
        for line in lines.prefix(Self.mostLines) { manager.logger.write(line) }
        if lines.count > Self.mostLines {
            manager.logger.warning("\(lines.count - Self.mostLines) more problems began or ended")
        }
        messenger.sendIfDue()
        recordOwed()
    }

    private func line(_ level: LogLevel, _ text: String, _ problem: Problem) -> Logger.Line {
        let fields = [
            ("code", problem.code), ("severity", problem.severity.word), ("object", problem.object?.text ?? ""),
        ]
        return Logger.Line(
            problem.accepted ? .info : level, text, fields + (level == .warning ? [("why", problem.sentence)] : []))
    }

    /// No message waits for this entry: a full disk must be reported too.
    private func recordOwed() {
        let store = manager.store
        guard !isRecording else { return }
        let owed = store.messageReceiver == nil ? [] : messenger.notifier.owed
        guard owed != store.cluster?.notifications?.problems ?? [] else { return }
        isRecording = true
        leadership.proposeCommand(.noteNotifications(NoteNotifications { $0.problems = owed })) { leadership, _ in
            leadership.watch.isRecording = false
        }
    }

    /// A cluster whose messages fail can raise an alarm only by missing its heartbeats. An operator may accept the failure.
    private var holdsHeartbeats: Bool {
        messenger.pacer.problem(in: manager.store)?.marked(by: manager.store.acceptances).accepted == false
    }

    private func sendHeartbeatIfDue() {
        let receiver = manager.store.heartbeatReceiver
        _ = heartbeats.follow(receiver)
        guard let receiver, heartbeats.isReady(at: manager.now), !holdsHeartbeats else { return }
        heartbeats.noteStart()
        manager.deliver(nil, to: receiver) { [weak self] end in
            guard let self else { return }
            _ = heartbeats.noteEnd(to: receiver, end.failure, at: manager.now, time: manager.wallClock)
        }
    }

    // MARK: - Tests

    private func runTest(_ asked: NotificationTest) {
        tested = asked.asked
        var test = asked
        test.sender = manager.identity.name
        var waiting = 2
        func finish(_ watch: ProblemWatch) {
            waiting -= 1
            guard waiting == 0, !watch.leadership.isStopped else { return }
            watch.leadership.proposeCommand(.noteNotifications(NoteNotifications { $0.test = test })) { _, _ in }
        }
        for (receiver, message) in [
            (manager.store.messageReceiver, Notification.test), (manager.store.heartbeatReceiver, nil),
        ] {
            guard let receiver else {
                finish(self)
                continue
            }
            manager.deliver(message, to: receiver) { [weak self] end in
                guard let self else { return }
                if message == nil {
                    test.heartbeatFault = end.failure?.bounded
                    if end.failure == nil { heartbeats.noteReached() }
                } else {
                    test.messageFault = end.failure?.bounded
                    test.format = Self.format(in: end)?.rawValue ?? ""
                    if end.failure == nil { messenger.pacer.noteReached() }
                }
                finish(self)
            }
        }
    }

    private static func format(in end: HookEnd) -> NotifyContract.Format? {
        NotifyContract.Format.allCases.first {
            end.files[Manager.formatFile] == SecretBox(text: $0.rawValue)
        }
    }
}
