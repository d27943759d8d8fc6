import Masking
import Meanings
import Model
import Store
import Wire

/// One asker that reads logs at the leader, and the tasks whose streams are merged into its own.
///
///     a task:  waiting ──▶ dialled ──▶ on a leg ──▶ ended
///                 ▲           └───────────┴──▶ suspended, when following
///                 └───────it has begun, or its node is back──────┘
struct LogReader {
    let start: LogsStart
    /// The services whose tasks are read, including later ones; empty: a single task.
    let services: [ServiceID]
    /// The tasks that had begun when the reader asked. Only their output is cut to `tail`; all of a later task's is new.
    var earlierTasks: Set<TaskID>
    /// The tasks that were ever queued.
    var knownTasks: Set<TaskID> = []
    /// How far each followed task was read.
    var positions: [TaskID: LogsPosition] = [:]
    var waiting: ArraySlice<StoredTask> = []
    var dials: [Relays.Dial: TaskID] = [:]
    var legs: [StreamAddress: TaskID] = [:]
    /// Followed tasks that can't be read now.
    var suspended: Set<TaskID> = []
    /// The channels that were asked, or sent output, since the last poll.
    var activeChannels: Set<ChannelID> = []
    var hidden = HiddenValues()
    /// For the tasks whose output has values that the asker may not read.
    var masks: [TaskID: LogMask] = [:]
    var pollAt = Moment.zero

    init(_ start: LogsStart, services: [ServiceID], tasks: [StoredTask]) {
        self.start = start
        self.services = services
        // A reader that resumes has seen the earlier output already.
        earlierTasks = start.known.isEmpty ? Set(tasks.map(\.id)) : []
        for position in start.known { positions[position.taskID] = position }
        // Ended tasks go first, since they soon make room for others.
        queueTasks(tasks.filter(\.hasEnded) + tasks.filter { !$0.hasEnded })
    }

    /// Tasks that are being read or dialled.
    var activeCount: Int { legs.count + dials.count }

    mutating func queueTasks(_ tasks: some Sequence<StoredTask>) {
        for task in tasks where knownTasks.insert(task.id).inserted || suspended.remove(task.id) != nil {
            waiting.append(task)
        }
    }

    /// The opening for a task's node.
    func opening(for task: TaskID) -> StreamOpening {
        var inner = start
        inner.reference = ""
        inner.isOfStack = false
        inner.taskID = task
        inner.isMasked = !hidden.values.isEmpty
        if !earlierTasks.contains(task) { inner.tail = nil }
        inner.known = positions[task].map { [$0] } ?? []
        return .logs(inner)
    }

    /// Records how far a task was read. `false`: the chunk is not the output of the leg's task.
    mutating func recordChunk(_ chunk: FramedMessage, on leg: StreamAddress) -> Bool {
        guard let task = legs[leg], var position = try? LogsPosition.decode(chunk.body), position.taskID == task else {
            return false
        }
        activeChannels.insert(leg.channel)
        guard start.follow else { return true }
        // A chunk decodes as a position whose unknown fields are the lines.
        position.unknown = UnknownFields()
        position.time = max(position.time, positions[task]?.time ?? .zero)
        positions[task] = position
        return true
    }
}

extension LogReader {
    /// The services that a person means, with their assigned tasks; or one task.
    static func sources(of start: LogsStart, in store: ReplicatedStore) throws(Failure) -> (
        services: [ServiceID], tasks: [StoredTask]
    ) {
        let reference = start.reference
        if start.isOfStack {
            let ids = store.services.compactMap { !reference.isEmpty && $1.meta?.stack == reference ? $0 : nil }
            guard !ids.isEmpty else {
                throw Failure(.notFound, "nothing found in stack: \(reference)", try: "conclave stack ls")
            }
            return (ids, ids.flatMap(store.tasks(of:)).filter { $0.nodeID != .none })
        }
        do throws(Failure) {
            let service = try store.findService(reference)
            return ([service.id], store.tasks(of: service.id).filter { $0.nodeID != .none })
        } catch  where error.code == .notFound {
            do throws(Failure) {
                let task = try store.findTask(reference)
                return ([], task.nodeID == .none ? [] : [task])
            } catch  where error.code == .notFound {
                throw .noLogs(of: reference)
            }
        }
    }
}

extension Failure {
    /// The advice is the same whether or not there is such a stack, which the user may not be allowed to see.
    static func noLogs(of reference: String) -> Failure {
        Failure(
            .notFound, "no such task or service: \(reference)",
            try: "conclave service ls; for a whole stack, conclave stack logs STACK")
    }
}
