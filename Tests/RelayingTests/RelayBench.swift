import Bytes
import Meanings
import Model
import Store
import TestSupport
import Testing
import Wire

@testable import Relaying

/// The relays of one manager with a driver that records their effects; the test plays clients, nodes and the leader.
///
/// A message to an asker after its last one fails the test. The timer keeps only the earliest moment, as a manager's does.
final class RelayBench {
    static let leaderChannel: ChannelID = 2

    let manager = TestManager()
    /// The tasks of the service `web`, each on a worker of its own.
    private(set) var tasks: [TaskID] = []
    private(set) var relays = Relays()
    /// `false`: a dial stays in `dials` until the test answers it.
    var connectsAtOnce = true
    private(set) var dials: [(dial: Relays.Dial, beside: ChannelID)] = []
    private(set) var askers: [StreamAddress] = []
    private(set) var legs: [StreamAddress] = []
    private(set) var credits: [StreamAddress: Int] = [:]
    private(set) var closed: Set<StreamAddress> = []
    private(set) var finished: Set<StreamAddress> = []
    private(set) var discarded: [FramedMessage] = []
    private(set) var execs: [(exec: RecordExec, actor: Actor?)] = []
    var records: [RecordAccess] = []
    private(set) var alarm: Moment?
    private var sent: [StreamAddress: [FramedMessage]] = [:]
    /// The bulk channel beside each control channel.
    private var bulkChannels: [ChannelID: ChannelID] = [:]
    private var lastBulkChannel: ChannelID = 10_000
    private var queue: [Relays.Effect] = []
    private var isRunning = false

    /// A leader whose workers all have a session, and report that their tasks run.
    init(tasks count: UInt8 = 1) {
        let task = TaskSpec { $0.program = ProgramSpec { $0.command = ["/bin/sleep", "1"] } }
        let spec = ServiceSpec {
            ($0.name, $0.task) = ("web", task)
            $0.replicated = ReplicatedMode { $0.replicas = UInt64(count) }
        }
        manager.commit(.createService(CreateService { ($0.id, $0.spec) = (Self.service, spec) }))
        for _ in 0..<count { addTask() }
    }

    /// A follower with a link to its leader.
    static func follower() -> RelayBench {
        let bench = RelayBench()
        bench.followLeader()
        return bench
    }

    /// Whether every collection of the core is empty, including the private ones.
    var isCoreEmpty: Bool {
        Mirror(reflecting: relays).children.allSatisfy { ($0.value as? any Collection)?.isEmpty ?? true }
    }
}

// MARK: - The cluster

extension RelayBench {
    static let service = ServiceID(high: 7, low: 1)

    /// Adds a running task on a new worker. The IDs of all tasks begin with the same digits.
    @discardableResult
    func addTask() -> TaskID {
        let slot = UInt64(tasks.count + 1)
        let (id, node) = (TaskID(high: 0xABCD << 48, low: slot), manager.addNode(UInt8(slot + 1)))
        let task = StoredTask {
            ($0.serviceID, $0.slot) = (Self.service, slot)
            $0.serviceRevision = manager.store.service(Self.service)?.meta?.specRevision ?? .zero
        }
        let change = TaskChange { ($0.id, $0.create, $0.nodeID) = (id, task, node.id) }
        manager.commit(.changeTasks(ChangeTasks { $0.changes = [change] }))
        precondition(manager.store.task(id)?.nodeID == node.id, "task \(slot) was not assigned")
        tasks.append(id)
        setSession(of: id, isOpen: true)
        report(id, .running)
        return id
    }

    func report(_ task: TaskID, _ state: TaskState, pid: UInt32 = 0) {
        manager.observed[task] = TaskStatus { ($0.state, $0.pid) = (state, pid) }
    }

    /// Begins or ends the session of a task's node.
    func setSession(of task: TaskID, isOpen: Bool) {
        manager.sessions[manager.store.task(task)?.nodeID ?? .none] = isOpen ? 1000 + task.low : nil
    }

    /// - Parameter isKnown: `false`: there is no leader.
    func followLeader(isKnown: Bool = true) {
        let leader = NodeID(high: 255, low: 0)
        (manager.isLeading, manager.leader) = (false, isKnown ? leader : nil)
        manager.links[leader] = Self.leaderChannel
    }

    func lead() { (manager.isLeading, manager.leader) = (true, manager.identity.nodeID) }
}

// MARK: - The driver

extension RelayBench {
    /// Takes an event in a turn of its own.
    func step(_ event: Relays.Event) {
        queue += relays.step(event, manager)
        guard !isRunning else { return }
        isRunning = true
        var awaitsEndOfTurn = false
        while !queue.isEmpty {
            let effect = queue.removeFirst()
            awaitsEndOfTurn = awaitsEndOfTurn || effect == .awaitEndOfTurn
            carryOut(effect)
        }
        isRunning = false
        if awaitsEndOfTurn { step(.turnEnded) }
    }

    private func carryOut(_ effect: Relays.Effect) {
        switch effect {
        case .send(let message, let channel):
            let stream = StreamAddress(channel: channel, stream: message.stream)
            if askers.contains(stream) { #expect(!hasEnded(stream), "\(message.type) follows the last message") }
            sent[stream, default: []].append(message)
        case .connect(let dial, let channel):
            dials.append((dial, channel))
            if connectsAtOnce { answerDial() }
        case .returnCredit(let bytes, let stream): credits[stream, default: 0] += bytes
        case .closeStream(let stream):
            closed.insert(stream)
            manager.held[stream] = nil
        case .finishStream(let stream): finished.insert(stream)
        case .discard(let message): discarded.append(message)
        case .recordAccess(let record, _): records.append(record)
        case .recordExec(let exec, let actor): execs.append((exec, actor))
        case .awaitEndOfTurn: break
        case .wakeAt(let moment): alarm = min(alarm ?? moment, moment)
        }
    }

    /// Answers the dial at a place in `dials`; a new leg is appended to `legs`.
    func answerDial(at place: Int = 0, isConnected: Bool = true) {
        guard dials.indices.contains(place) else {
            Issue.record("no dial is under way")
            return
        }
        let (dial, control) = dials.remove(at: place)
        guard isConnected else { return step(.connected(dial, nil)) }
        if bulkChannels[control] == nil { lastBulkChannel += 1 }
        let leg = StreamAddress(channel: bulkChannels[control] ?? lastBulkChannel, stream: UInt32(2 * legs.count + 2))
        bulkChannels[control] = leg.channel
        legs.append(leg)
        step(.connected(dial, leg))
    }

    /// Lets time pass, and wakes the core whenever it asked for that.
    func pass(_ duration: Duration) {
        let end = manager.now + duration
        while let moment = alarm, moment <= end {
            manager.advance(by: moment - manager.now)
            alarm = nil
            step(.wake)
        }
        manager.advance(by: end - manager.now)
    }

    func closeChannel(_ channel: ChannelID) {
        manager.closedChannels.insert(channel)
        bulkChannels = bulkChannels.filter { $0.value != channel }
        step(.channelClosed(channel))
    }
}

// MARK: - Messages

extension RelayBench {
    /// Opens a new stream, and returns it.
    @discardableResult
    func open(_ opening: StreamOpening, on channel: ChannelID = 1, byClient: Bool = true) -> StreamAddress {
        let asker = StreamAddress(channel: channel, stream: UInt32(2 * askers.count + 1))
        askers.append(asker)
        step(.opened(opening, on: asker, byClient: byClient))
        return asker
    }

    /// Opens a stream that needs exactly one leg.
    func join(_ opening: StreamOpening) throws -> (asker: StreamAddress, leg: StreamAddress) {
        let count = legs.count
        let asker = open(opening)
        try #require(legs.count == count + 1)
        return (asker, legs[count])
    }

    /// Opens a reader of all tasks' logs; its legs are in the order of `tasks`.
    func readLogs(follow: Bool = false) throws -> (asker: StreamAddress, legs: [StreamAddress]) {
        let count = legs.count
        let asker = open(.web(follow: follow))
        let found = tasks.compactMap { task in legs[count...].first { logsStart(on: $0)?.taskID == task } }
        try #require(found.count == tasks.count)
        return (asker, found)
    }

    func receive(_ type: FrameType, _ body: some Message, flags: FrameFlags = [], on stream: StreamAddress) {
        let message = FramedMessage(type: type, stream: stream.stream, flags: flags, body: body.encoded())
        step(.received(message, from: stream.channel))
    }

    func receiveChunk(of task: TaskID, on leg: StreamAddress) {
        receive(.logsChunk, LogsChunk.line(of: task), flags: .response, on: leg)
    }

    func messages(on stream: StreamAddress) -> [FramedMessage] { sent[stream] ?? [] }
    func types(on stream: StreamAddress) -> [FrameType] { messages(on: stream).map(\.type) }
    func count(_ type: FrameType, on stream: StreamAddress) -> Int { types(on: stream).count { $0 == type } }
    func hasEnded(_ stream: StreamAddress) -> Bool { sent[stream]?.last?.isLast == true }

    func bodies<Body: Message>(_ type: FrameType, on stream: StreamAddress?, as _: Body.Type = Body.self) -> [Body] {
        (stream.map(messages) ?? []).filter { $0.type == type }.compactMap { try? Body.decode($0.body) }
    }

    func logsStart(on leg: StreamAddress?) -> LogsStart? { bodies(.logsStart, on: leg, as: LogsStart.self).first }
    func logsEnds(on stream: StreamAddress) -> [LogsEnd] { bodies(.logsEnd, on: stream) }
    func exit(on asker: StreamAddress) -> ExecExit? { bodies(.execExit, on: asker, as: ExecExit.self).last }

    /// Whether the last message on a leg kills its program.
    func isKilled(_ leg: StreamAddress) -> Bool {
        hasEnded(leg) && bodies(.execSignal, on: leg, as: ExecSignal.self).last?.number == 9
    }
}

extension StreamOpening {
    static func program(in task: String = "web.1") -> StreamOpening { .exec(ExecStart { $0.task = task }) }
    static func usage(of task: String) -> StreamOpening { .usage(GetUsage { $0.task = task }) }

    static func web(follow: Bool = false, tail: UInt64? = nil) -> StreamOpening {
        .logs(LogsStart { ($0.reference, $0.follow, $0.tail) = ("web", follow, tail) })
    }
}

extension LogsChunk {
    static func line(of task: TaskID) -> LogsChunk {
        LogsChunk { ($0.taskID, $0.lines, $0.next) = (task, [LogLine { $0.data = Bytes(utf8: "a line") }], 5) }
    }
}

extension FrameType {
    /// The types that may follow a stream's opening, on one kind of stream or another.
    static let relayed: [FrameType] = [
        .execInput, .execOutput, .execResize, .execSignal, .execExit, .logsSource, .logsChunk, .logsEnd, .taskUsage,
    ]
}
