import Bytes
import Meanings
import Model
import Queries
import Store

/// The leader's end of every worker's session: which workers are alive, their assignments, and their reports.
///
/// A dispatcher exists for one term of leading; a new leader starts with an empty one, and the agents register again.
/// It decides from the applied store alone and sends each worker only the values that its own tasks need (D1): `seal`
/// asks for a value only when a task assigned to that node names it, and the need is checked again before sending.
///
/// A worker's assignment, as the dispatcher sees it:
///
///     clean ──store changed──▶ dirty ──planned──▶ sealing ──sealed──▶ part sent ──the last──▶ clean
///                                                    ▲                    │
///                                                    └──────drained───────┘
///
/// Sessions, observed task states and held versions are soft state. State that must survive is committed.
package struct Dispatcher {
    package enum Event: Sendable {
        case registered(NodeID, ChannelID, from: String, Register)
        case heartbeat(NodeID, ChannelID, Heartbeat)
        case applied(NodeID, ChannelID, AssignmentApplied)
        case reported(NodeID, ChannelID, ReportTasks)
        case channelLost(NodeID, ChannelID)
        /// The node sent a message about its certificate, or was asked to renew it before it registers.
        case renewing(NodeID)
        /// The store changed these nodes' assignments.
        case changed([NodeID])
        /// Other versions of these secrets and configs may be due.
        case sourcesChanged([Source])
        /// These objects changed, so rows of the nodes' views of the networks may have.
        case objectsChanged([Change.Object])
        /// The result of `seal`; a value that could not be opened is missing.
        case sealed(NodeID, SessionID, [AssignedValue])
        /// The answer to `drain`: the connection has taken all that was sent.
        case drained(NodeID, SessionID)
        /// The changes of a `commit` are applied.
        case committed(NodeID, SessionID, report: UInt64)
        /// The changes of a `commit` are not applied, and never will be.
        case notCommitted(NodeID, SessionID)
        /// These absent nodes are being marked down: their tasks are about to be given to others.
        case fenced([NodeID])
        /// The change of these nodes' statuses was applied, or refused.
        case unfenced([NodeID])
        /// The turn ends: changed assignments go out.
        case flush
        case wake
    }

    package enum Message: Sendable {
        case registered(Registered)
        case heartbeatAnswer(HeartbeatAnswer)
        case unregistered(Unregistered)
        case assignment(Assignment)
        case reportAnswer(ReportTasksAnswer)
    }

    package enum Effect: Sendable {
        case send(ChannelID, Message)
        case close(ChannelID, Failure? = nil)
        /// Opens these values and seals each to its worker; the result comes back as `sealed`.
        case seal(NodeID, SessionID, [SealRequest])
        /// Answers `drained`, in a later turn, once the session's connection has taken what it was sent.
        case drain(NodeID, SessionID)
        /// The sessions of these nodes began or ended; `presence(of:)` has the details.
        case presenceChanged([NodeID])
        /// Commits terminal states; `report` is answered once they are applied (0: no report awaits an answer).
        case commit(NodeID, SessionID, report: UInt64, [TaskChange])
        /// Observed states of tasks changed: the planner should run.
        case replan
        case wakeAt(Moment)
    }

    /// One value for one task on one node.
    package struct SealRequest: Equatable, Sendable {
        package var node: NodeID
        package var task: TaskID
        package var secret: SecretID
        package var version: UInt64
        /// The `ValueEnvelope`.
        package var envelope: Bytes
        /// The agent's public key.
        package var sealKey: Bytes

        var key: WorkerSession.ValueKey { WorkerSession.ValueKey(task: task, secret: secret, version: version) }
    }

    package let lease: Duration
    let quarantine: CrashQuarantine
    /// The last entry of earlier leaders, whose clocks may differ from this one's.
    let inherited: Index
    var generator: any RandomNumberGenerator & Sendable
    /// The sessions by node; iterated only in the order of `order`.
    var sessions = SessionTable()
    var order: [NodeID] = []
    /// The number of sessions that have entered `order`.
    var ranks = 0
    /// The nodes that this event may have given something to send. An event must not cost a scan of all sessions: after
    /// a change of leader, every node causes several.
    var unsettled: Set<NodeID> = []
    /// The nodes that have a session although the store lists them as down. They are checked again when their records
    /// change.
    var returning: Set<NodeID> = []
    /// No session lapses, and no wait for a node ends, before this moment; `nil`: there is neither.
    var firstLapse: Moment?
    var pacing = Pacing()
    /// Nodes that were ready under the last leader and have not registered yet, with the time when they count as down.
    var awaited: [NodeID: Moment] = [:]
    /// No awaited node counts as down before this moment, since others are still arriving; and the bound of that.
    var arrivals: (end: Moment, latestEnd: Moment)
    /// Nodes that were given time for a change of role since their last registration or heartbeat.
    var excused: Set<NodeID> = []
    /// Nodes whose down status is being committed.
    var fenced: Set<NodeID> = []
    /// The managers as of an entry; the answer to every heartbeat names them.
    var listed: (index: Index, managers: [ManagerAddress])?
    /// When the leader's process was last known to run.
    var seenAt: Moment
    /// The statuses that agents reported for tasks that have not ended.
    package internal(set) var observed: [TaskID: TaskStatus] = [:]
    /// Tasks whose observation changed, or that confirmed or refused a version, since the planner last asked.
    var changedTasks: Set<TaskID> = []
    /// The ledger: which versions tasks hold, and how far they have come with them.
    package internal(set) var held: [TaskID: [HeldVersion]] = [:]
    /// The values that running tasks have, and the store lacks since a restore.
    package internal(set) var unknownValues: [NodeID: [GuardedFile]] = [:]
    /// The running tasks in `observed`.
    package internal(set) var runningCount = 0
    var suspects = SuspectServices()
    /// The ledger's lines, counted.
    var holdings: [Holding: Int] = [:]
    /// The folders that the nodes with a session ask for; a node that has not reported its demands is missing.
    package internal(set) var demands: [NodeID: GrantDemands] = [:]
    var directory: NetworkDirectory
    /// The nodes whose view of the networks is not empty.
    var viewers: Set<NodeID> = []
    /// The tasks that are leaving names and ports: each one's node, and the nodes that have yet to drop it.
    var withdrawals: [TaskID: (node: NodeID, asked: Set<NodeID>, isLast: Bool)] = [:]
    var successors: SuccessorTable
    var places: PlaceList
    /// Values that each node was sent: for tests and the simulator; bounded.
    package internal(set) var trace = DeliveryTrace()

    /// Creates the dispatcher of a term that begins at `now`. Nodes that were ready have two leases to come back, or at
    /// least a minute if they have to find a manager other than those they knew. Thousands may take longer, as long as
    /// some of them arrive in each lease.
    package init(
        lease: Duration, store: ReplicatedStore, at now: Moment,
        generator: any RandomNumberGenerator & Sendable, quarantine: CrashQuarantine = CrashQuarantine()
    ) {
        self.quarantine = quarantine
        self.lease = lease
        inherited = store.index
        seenAt = now
        self.generator = generator
        directory = NetworkDirectory(store)
        successors = SuccessorTable(store)
        places = PlaceList(store)
        let timeout = store.wasJustForced ? max(lease * 2, .seconds(60)) : lease * 2
        for (id, node) in store.nodes where node.status?.mayHoldLease == true { awaited[id] = now + timeout }
        firstLapse = awaited.isEmpty ? nil : now + timeout
        arrivals = (now, now + timeout + Self.arrivalTime * awaited.count)
    }

    /// How much longer than the lease a session outlasts its last sign of life, so that the agent's lease ends first
    /// (D2).
    static let leaseMargin = Duration.milliseconds(300)
    /// The maximum that each awaited node adds to the wait for all: ten times the processor time of its handshake.
    static let arrivalTime = Duration.milliseconds(10)
    /// How much longer a node may be silent while it changes its role. It drops its links and makes dozens of durable
    /// writes, and its tasks must not be replaced because its disk is slow.
    static let roleChangeTime = Duration.seconds(45)
    /// A node may register this many times in a burst, then once per `registrationPause`: each registration seals all
    /// of the node's values again, and may commit its description.
    static let registrationsAtOnce = 8
    static let registrationPause = Duration.seconds(1)
    /// The size of the changes in one commit: a third of an entry.
    static let commitBytes = 512 * 1024

    /// Takes one event; `time` is the wall clock, for timestamps.
    package mutating func step(
        _ event: Event, store: ReplicatedStore, at now: Moment, time: Timestamp
    ) -> [Effect] {
        var effects: [Effect] = []
        switch event {
        case .registered(let node, let channel, let address, let register):
            self.registerNode(node, channel, address, register, store, now, time, &effects)
        case .heartbeat(let node, let channel, let heartbeat):
            heartbeatReceived(node, channel, heartbeat, store, now, &effects)
            // A heartbeat leaves nothing to send and shortens no lease.
            return effects
        case .applied(let node, let channel, let applied):
            guard requireSession(node, channel, applied.session, &effects) else { break }
            recordHeldVersions(applied.held, of: node, store)
            if applied.held.contains(where: { $0.isVerdict || changedTasks.contains($0.taskID) }) {
                effects.append(.replan)
            }
        case .reported(let node, let channel, let report):
            self.reportReceived(node, channel, report, store, time, &effects)
        case .channelLost(let node, let channel):
            // The session goes on until its lease ends: a restarted connection stops no task.
            if sessions[node]?.channel == channel { sessions[node]?.channel = nil }
        case .renewing(let node): excuseRoleChange(of: node, store, now)
        case .changed(let nodes):
            for node in nodes { markDirty(node) }
        case .sourcesChanged(let sources): pacing.noticeSources(sources)
        case .objectsChanged(let objects):
            noticeObjects(objects, store)
            noticeGrants(among: objects, store)
            noticeSuccessors(among: objects, store)
            noticePlaces(among: objects, store)
        case .sealed(let node, let id, let values):
            valuesSealed(node, id, values, store, time, &effects)
            unsettled.insert(node)
        case .drained(let node, let id):
            if sessions[node]?.id == id { sessions[node]?.isWaiting = false }
            unsettled.insert(node)
        case .committed(let node, let id, let number):
            answerReport(node, id, number, &effects)
        case .notCommitted(let node, let id):
            // The agent awaits an answer to its report; in a new session it reports everything again.
            guard let session = sessions[node], session.id == id, let channel = session.channel else { break }
            closeChannel(channel, of: node, nil, &effects)
        case .fenced(let nodes):
            for node in nodes { precondition(presence(of: node) == .absent, "D2: node \(node) may still hold a lease") }
            fenced.formUnion(nodes)
        case .unfenced(let nodes):
            unsettled.formUnion(nodes)
            for node in nodes where fenced.remove(node) != nil && isDown(node, store) {
                forgetObserved(of: node, store)
            }
        case .flush: unsettled.formUnion(returning)
        case .wake: expireSessions(store, now, &effects)
        }
        refreshDirectory(store)
        flushAll(store, now, time, &effects)
        if let next = nextWake() { effects.append(.wakeAt(next)) }
        return effects
    }
}
