import Bytes
import Link
import Linux
import Logging
import Meanings
import Membership
import Model
import Platform
import Sealing
import Store
import TestSupport
import Testing
import Wire

@testable import Managing
@testable import Node
@testable import Transport

/// The manager's end of a channel whose other end is the test.
final class TestChannelEnd: ChannelEnd {
    struct Sent {
        var type: FrameType
        var stream: UInt32
        var flags: FrameFlags
        var body: Bytes
    }
    private(set) var sent: [Sent] = []
    var held: [UInt32: Int] = [:]
    private(set) var credits: [UInt32: Int] = [:]
    private(set) var closed: Set<UInt32> = []
    private(set) var farewell: Failure?
    /// Whether its other end has left too much unread.
    var isUnread = false
    var user: Credentials? = Credentials(uid: 0, gid: 0, pid: 1)
    private var next: UInt32 = 2

    /// - Parameter node: the peer's node; `.none` for a client of the control socket.
    init(_ node: NodeID = .none) {
        super.init()
        self.node = node
        role = node == .none ? .unspecified : .worker
        isOpen = true
    }

    override func openStream() -> UInt32 {
        defer { next += 2 }
        return next
    }
    override func sendFrame(_ type: FrameType, stream: UInt32, flags: FrameFlags, _ body: Bytes) {
        sent.append(Sent(type: type, stream: stream, flags: flags, body: body))
    }
    override var credentials: Credentials? { user }
    override var isFull: Bool { isUnread }
    override func returnCredit(_ bytes: Int, of stream: UInt32) { credits[stream, default: 0] += bytes }
    override func heldBytes(of stream: UInt32) -> Int { held[stream] ?? 0 }
    override func closeStream(_ stream: UInt32) {
        closed.insert(stream)
        held[stream] = nil
    }
    override func closeChannel(_ failure: Failure?) {
        farewell = failure
        isOpen = false
    }

    func last<M: Message>(_ type: FrameType, _: M.Type = M.self) -> M? {
        sent.last { $0.type == type }.flatMap { try? M.decode($0.body) }
    }
    func count(_ type: FrameType) -> Int { sent.count { $0.type == type } }
}

/// A lone leader, whose workers and clients the test plays.
final class ManagerBench {
    let linux = LinuxEnvironment()
    let manager: Manager
    private let folder = TemporaryFolder("manager")
    private let state: StateDirectory
    /// The tasks that each worker was assigned.
    private(set) var tasks: [NodeID: [TaskID]] = [:]
    private var workers: UInt64 = 0

    init() throws {
        let logger = Logger(level: .error) { _ in }
        var generator = linux.makeGenerator()
        let (identity, keyring) = ClusterBootstrap.createCluster(
            name: "m1", address: "192.0.2.1:7377", at: linux.time.wallClock, from: &generator)
        state = StateDirectory(linux, folder["state"])
        try state.openAndLock()
        try state.createNode(identity, keyring)
        let holder = try KeyHolder(identity: identity, keyring: keyring)
        let links = Links(environment: linux, logger: logger, holder: holder)
        manager = try Manager(
            environment: linux, logger: logger, holder: holder, stateDirectory: state.path,
            links: links)
        manager.bootstrapAvailability = .drain
        manager.startManager()
        try #require(wait { self.manager.leadership != nil && self.manager.store.cluster != nil })
    }

    deinit {
        var isStopped = false
        manager.stopManager { isStopped = true }
        _ = linux.loop.run(until: { isStopped }, limit: scaled(.seconds(20)))
    }

    /// A daemon that has not started, and so is part of no cluster.
    func makeDaemon() -> Daemon {
        let settings = DaemonSettings(
            listen: .tcp(host: "127.0.0.1", port: 0), advertise: "", socket: folder["socket"], socketGroup: nil,
            stateDirectory: folder["daemon"], name: "m2")
        return Daemon(
            settings: settings, environment: linux, logger: Logger(level: .error) { _ in }, version: "",
            parts: { preconditionFailure("the daemon has not started") }, fatal: { _ in })
    }

    func wait(_ condition: () -> Bool) -> Bool { linux.loop.run(until: condition, limit: scaled(.seconds(20))) }

    /// Commits a command that sets up the test.
    func commit(_ command: Command, at time: Timestamp? = nil) throws {
        try manager.member.commit(command, at: time, on: linux.loop)
    }

    /// Adds a worker to the cluster and registers it.
    func worker() throws -> TestChannelEnd {
        workers += 1
        var node = Node()
        node.id = NodeID(high: 8, low: workers)
        node.name = "w\(workers)"
        node.role = .worker
        node.spec = NodeSpec()
        node.spec?.role = .worker
        node.spec?.availability = .active
        node.key = Bytes([UInt8](repeating: UInt8(workers), count: 32))
        var add = AddNode()
        add.node = node
        try commit(.addNode(add))
        let channelEnd = TestChannelEnd(node.id)
        register(channelEnd)
        try #require(wait { self.manager.store.node(node.id)?.status?.state == .ready })
        return channelEnd
    }

    func register(_ channelEnd: TestChannelEnd, _ change: (inout Register) -> Void = { _ in }) {
        var register = Register()
        register.sealKey = Bytes([UInt8](repeating: 5, count: 32))
        var description = NodeDescription()
        description.runners = ["process"]
        description.level = FeatureLevel.own
        register.description = description
        change(&register)
        receive(.register, from: channelEnd, register)
    }

    /// Creates a service with one task on each of the workers.
    func run(_ channelEnds: [TestChannelEnd], configs: [String] = [], isRunning: Bool = true) throws -> [TaskID] {
        var program = ProgramSpec()
        program.command = ["/bin/sleep", "1"]
        for name in configs {
            var reference = ConfigReference()
            (reference.configName, reference.configID) = (name, try manager.store.findConfig(name).id)
            reference.target = FileTarget()
            reference.target?.name = name
            program.configs.append(reference)
        }
        var spec = ServiceSpec()
        spec.name = "web"
        spec.task = TaskSpec()
        spec.task?.program = program
        spec.replicated = ReplicatedMode()
        spec.replicated?.replicas = UInt64(channelEnds.count)
        var create = CreateService()
        create.id = ServiceID(high: 7, low: 1)
        create.spec = spec
        try commit(.createService(create))
        func task(of channelEnd: TestChannelEnd) -> TaskID? { manager.store.tasks(on: channelEnd.node).first?.id }
        try #require(wait { channelEnds.allSatisfy { task(of: $0) != nil } })
        for channelEnd in channelEnds where isRunning {
            report(channelEnd, try #require(task(of: channelEnd)), .running)
        }
        return try channelEnds.map { try #require(task(of: $0)) }
    }

    func report(_ channelEnd: TestChannelEnd, _ task: TaskID, _ state: TaskState, pid: UInt32 = 0) {
        var one = TaskReport()
        one.taskID = task
        one.status = TaskStatus()
        one.status?.state = state
        one.status?.pid = pid
        var report = ReportTasks()
        report.session = channelEnd.last(.registered, Registered.self)?.session ?? .none
        report.number = 1
        report.tasks = [one]
        receive(.reportTasks, from: channelEnd, report)
    }

    func receive(
        _ type: FrameType, stream: UInt32 = 0, flags: FrameFlags = [], from channelEnd: TestChannelEnd,
        _ message: some Message
    ) {
        routeFrame(FramedMessage(type: type, stream: stream, flags: flags, body: message.encoded()), from: channelEnd)
    }

    /// Sends a request on stream 1, without waiting for its answer.
    func receive(_ request: Request, from channelEnd: TestChannelEnd) {
        routeFrame(
            FramedMessage(type: .request, stream: 1, flags: .end, body: request.encodedForWiping()), from: channelEnd)
    }

    private func routeFrame(_ frame: FramedMessage, from channelEnd: TestChannelEnd) {
        FrameRouter(manager: manager).routeFrame(frame, from: channelEnd)
    }

    /// Runs the loop until the work deferred to the end of the turn is done.
    func turn() {
        var isOver = false
        linux.time.after(.zero) { isOver = true }
        _ = wait { isOver }
    }
}
