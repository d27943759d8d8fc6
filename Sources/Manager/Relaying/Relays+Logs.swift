import ManagerState
import Meanings
import Model
import Queries
import Store
import Wire

// MARK: - Readers of logs, at the leader

extension Relays {
    /// Tasks that one reader reads at once. Each may have a stream's credit in flight: together half of what a peer may
    /// leave unread.
    static let maxTasksRead = 128
    /// Output that may be queued for all readers together: as much as one reader can cost, so that it takes several
    /// stalled readers to exceed it.
    static let maxHeldBytes = maxTasksRead * (Limits.initialCredit + Limits.workerFrameBytes)
    /// How often a followed service is checked for new tasks.
    static let followPause = Duration.milliseconds(250)
    /// A reader that does not follow gives up a node that sends nothing for this long, or up to twice as long.
    static let silenceLimit = Duration.seconds(15)

    mutating func addReader(
        _ start: LogsStart, on asker: StreamAddress, with right: StreamRight?, _ view: some ManagerView
    ) throws(Failure) {
        let (services, tasks) = try LogReader.sources(of: start, in: view.store)
        let live = tasks.count { !$0.hasEnded }
        guard !start.follow || live <= Self.maxTasksRead else {
            throw Failure(
                .invalid, "\(live) tasks are too many to follow", why: "at most \(Self.maxTasksRead) at once",
                try: "one task: conclave service logs --follow TASK")
        }
        dropAsker(asker)
        readers[asker] = LogReader(start, services: services, tasks: tasks)
        rights[asker] = right
        schedulePoll(of: asker, view)
        advanceReader(asker, view)
    }

    /// Opens as many waiting tasks as there is room for, and ends the stream when nothing more can come.
    private mutating func advanceReader(_ asker: StreamAddress, _ view: some ManagerView) {
        while readers[asker]?.activeCount ?? .max < Self.maxTasksRead, let task = readers[asker]?.waiting.popFirst() {
            dialTask(task, for: asker, view)
        }
        guard let reader = readers[asker], reader.activeCount == 0, reader.suspended.isEmpty else { return }
        if reader.start.follow, reader.services.contains(where: { view.store.service($0) != nil }) { return }
        forgetStream(asker)
        sendToReader(asker, .logsEnd, LogsEnd(), flags: [.response, .end])
        effects.append(.finishStream(asker))
    }

    private mutating func dialTask(_ task: StoredTask, for asker: StreamAddress, _ view: some ManagerView) {
        let store = view.store
        // A client names the tasks that it has read before, and may name any.
        if let right = rights[asker], store.stack(of: task.serviceID) != right.stack { return }
        if rights[asker] != nil { readers[asker]?.hidden.addSecrets(of: task, in: store) }
        let source = LogsSource {
            $0.taskID = task.id
            $0.serviceID = task.serviceID
            $0.service = task.serviceName
            $0.slot = task.slot
            $0.nodeID = task.nodeID
            $0.node = store.node(task.nodeID).map(store.shownName) ?? task.nodeID.short
        }
        sendToReader(asker, .logsSource, source)
        guard let session = view.sessionChannel(of: task.nodeID) else {
            return reportTaskEnd(task.id, to: asker, Failure(.unavailable, "its node can't be reached"), isLost: true)
        }
        if readers[asker]?.start.follow == true, !Self.hasBegun(task, view) {
            // The node would answer that there is no output.
            readers[asker]?.earlierTasks.remove(task.id)
            readers[asker]?.suspended.insert(task.id)
            return
        }
        let dial = dialLeg(for: asker, beside: session)
        readers[asker]?.dials[dial] = task.id
    }

    /// - Parameter leg: `nil`: no connection could be opened.
    mutating func readTask(_ task: TaskID, on leg: StreamAddress?, for asker: StreamAddress, _ view: some ManagerView) {
        // A failure returns with the first chunk, and ends the stream then.
        if let right = rights[asker] { try? readers[asker]?.hidden.refresh(for: right, view) }
        guard let leg, let opening = readers[asker]?.opening(for: task) else {
            let failure = Failure(.unavailable, "no connection to its node could be opened")
            reportTaskEnd(task, to: asker, failure, isLost: true)
            return advanceReader(asker, view)
        }
        readers[asker]?.legs[leg] = task
        readers[asker]?.activeChannels.insert(leg.channel)
        openLeg(leg, with: opening, for: asker)
    }

    /// Ends one task's leg; the reader goes on with the others.
    ///
    /// - Parameter isLost: the connection failed, and the task may run on.
    mutating func endReadTask(
        on leg: StreamAddress, for asker: StreamAddress, _ failure: Failure?, isLost: Bool = false,
        _ view: some ManagerView
    ) {
        forgetStream(leg)
        guard let task = readers[asker]?.legs.removeValue(forKey: leg) else { return }
        // With `notLeader` an agent says that its session is over, and the task runs on.
        let mayGoOn = isLost || failure?.code == .notLeader
        releaseChunks(of: task, to: asker)
        if !mayGoOn { readers[asker]?.masks[task] = nil }
        reportTaskEnd(task, to: asker, failure, isLost: mayGoOn)
        advanceReader(asker, view)
    }

    /// Tells a reader that a task's output has ended. A followed task that is lost is resumed when its node is back.
    private mutating func reportTaskEnd(_ task: TaskID, to asker: StreamAddress, _ failure: Failure?, isLost: Bool) {
        sendToReader(
            asker, .logsEnd,
            LogsEnd {
                $0.taskID = task
                $0.failure = failure?.bounded
            })
        if isLost, readers[asker]?.start.follow == true { readers[asker]?.suspended.insert(task) }
    }

    private mutating func sendToReader(
        _ asker: StreamAddress, _ type: FrameType, _ message: some Message, flags: FrameFlags = .response
    ) {
        let framed = FramedMessage(type: type, stream: asker.stream, flags: flags, body: message.encoded())
        effects.append(.send(framed, to: asker.channel))
    }

    /// Ends the readers with the most unread output until the rest is within `maxHeldBytes`.
    mutating func endSlowestReaders(_ view: some ManagerView) {
        var backlogs = readers.keys.map { (bytes: view.heldBytes(of: $0), asker: $0) }
        var total = backlogs.reduce(0) { $0 + $1.bytes }
        guard total > Self.maxHeldBytes else { return }
        backlogs.sort(by: <)
        while total > Self.maxHeldBytes, let slowest = backlogs.popLast() {
            total -= slowest.bytes
            interruptReader(
                slowest.asker, Failure(.unavailable, "too much unread log output is queued on this manager"))
        }
    }

    /// Ends a reader and drops its queued output; a client that follows asks for the rest again.
    private mutating func interruptReader(_ asker: StreamAddress, _ failure: Failure) {
        effects.append(.closeStream(asker))
        refuseAsker(asker, .logs, failure)
    }
}

// MARK: - Polling

extension Relays {
    private mutating func schedulePoll(of asker: StreamAddress, _ view: some ManagerView) {
        let moment = view.now + (readers[asker]?.start.follow == true ? Self.followPause : Self.silenceLimit)
        readers[asker]?.pollAt = moment
        effects.append(.wakeAt(moment))
    }

    mutating func pollReaders(_ view: some ManagerView) {
        for asker in readers.keys.sorted() {
            guard let reader = readers[asker] else { continue }
            guard reader.pollAt <= view.now else {
                effects.append(.wakeAt(reader.pollAt))
                continue
            }
            schedulePoll(of: asker, view)
            if reader.start.follow { pollMasks(of: asker) }
            if reader.start.follow { queueNewTasks(of: asker, view) } else { cancelSilentLegs(of: reader, asker, view) }
        }
    }

    private mutating func queueNewTasks(of asker: StreamAddress, _ view: some ManagerView) {
        guard view.isLeading else { return interruptReader(asker, Failure(.unavailable, "the leader has changed")) }
        guard var reader = readers.removeValue(forKey: asker) else { return }
        let store = view.store
        // An ended task's output is gone with its node.
        reader.suspended = reader.suspended.filter { id in
            store.task(id).map {
                !$0.hasEnded || store.node($0.nodeID)?.status?.state == .ready || store.mayTakeBack($0)
            } ?? false
        }
        let tasks =
            reader.services.isEmpty
            ? reader.knownTasks.sorted().compactMap(store.task) : reader.services.flatMap(store.tasks(of:))
        let readable = tasks.filter { task in
            guard task.nodeID != .none, Self.hasBegun(task, view) else { return false }
            guard reader.suspended.contains(task.id) else { return !reader.knownTasks.contains(task.id) }
            return view.sessionChannel(of: task.nodeID) != nil
        }
        reader.queueTasks(readable.prefix(max(0, Self.maxTasksRead - reader.activeCount - reader.waiting.count)))
        readers[asker] = reader
        advanceReader(asker, view)
    }

    /// Gives up the tasks of a node that keeps its connection alive and sends no output: the reader would wait for ever.
    private mutating func cancelSilentLegs(of reader: LogReader, _ asker: StreamAddress, _ view: some ManagerView) {
        // A node that waits for a slow reader's credit is not silent, and gets a whole period once it has credit.
        let stalled = Set(reader.legs.keys.filter { owed[$0] != nil }.map(\.channel))
        let excused = reader.activeChannels.union(stalled)
        readers[asker]?.activeChannels = stalled
        for leg in reader.legs.keys.sorted() where !excused.contains(leg.channel) {
            cancelLeg(leg, .logs)
            let failure = Failure(.unavailable, "its node does not answer", try: "conclave node ls")
            endReadTask(on: leg, for: asker, failure, view)
        }
    }

    /// Whether a task's program was started; it writes also while its health is not known yet.
    private static func hasBegun(_ task: StoredTask, _ view: some ManagerView) -> Bool {
        (view.observedStatus(of: task.id) ?? task.status).map { $0.state >= .running || $0.pid != 0 } ?? false
    }
}
