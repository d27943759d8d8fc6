import Bytes
import Meanings
import Model
import Queries
import Store

/// One worker's session: its lease, and the assignment that it was sent.
struct WorkerSession: Sendable {
    struct ValueKey: Hashable, Sendable {
        var task: TaskID
        var secret: SecretID
        var version: UInt64
    }

    struct ConfigKey: Hashable, Comparable, Sendable {
        var config: ConfigID
        var version: UInt64

        static func < (left: Self, right: Self) -> Bool { (left.config, left.version) < (right.config, right.version) }
    }

    /// The content of an assignment, as planned or as sent.
    struct Content: Sendable {
        var tasks: [TaskID: TaskState] = [:]
        var versions: [TaskID: [SourceVersion]] = [:]
        /// The spec revisions of grants' folders.
        var revisions: [TaskID: Revision] = [:]
        /// The revisions of the successors that the node proves.
        var successors: [TaskID: Revision] = [:]
        var volumeTraits: [TaskID: TaskPlaces.VolumeTraits] = [:]
        /// The tasks whose `Listeners` the node is asked for.
        var askedListeners: Set<TaskID> = []
        var loginSearches: [TaskID: LoginSearch] = [:]
        var values: Set<ValueKey> = []
        var configs: Set<ConfigKey> = []
    }

    let id: SessionID
    /// The places that the node was last asked to report on.
    var places: WatchedPlaces?
    var channel: ChannelID?
    /// The public key that the agent drew at its start; 32 bytes.
    let sealKey: Bytes
    /// Where the node registered from, and how it described itself.
    var claims: (address: String, description: Shared<NodeDescription>?) = ("", nil)
    /// The tasks that the node has kept while it was down; `nil`: it was not down, or its return is settled.
    var kept: [TaskID]?
    /// The index among the sessions, by their nodes' first registration.
    var rank = 0
    var lapse = Moment.zero
    /// The time by which the node's registrations so far are paid off under the rate limit.
    var restedAt = Moment.zero
    /// The number of the last assignment that was begun, and its content.
    var number: UInt64 = 0
    var sent = Content()
    var refusals: [GrantRefusal] = []
    var withdrawals: [Withdrawal] = []
    var isDirty = true
    /// `nil`: the node has no networks of the cluster.
    var feed: NetworkFeed?
    /// Tasks whose secrets or configs have changed since their versions were last compared with `sent`.
    var unchecked: Set<TaskID> = []
    /// The rest of the assignment that is under way; `nil`: there is none.
    var outgoing: ArraySlice<AssignmentPlan.Item>?
    var workItem = WorkItem(.sending)
    /// Whether the answer to `seal` or `drain` is awaited.
    var isWaiting = false
    /// The bytes sent since the last `drain`: many assignments in a row must not fill the connection either.
    var undrainedBytes = 0
    /// Values that are sealed and not yet sent; `nil` for one that could not be opened.
    var sealed: [ValueKey: AssignedValue?] = [:]

    init(id: SessionID, channel: ChannelID, sealKey: Bytes) {
        self.id = id
        self.channel = channel
        self.sealKey = sealKey
    }

    /// Whether there may be something to send, and nothing to wait for.
    @inline(__always)
    var isDue: Bool {
        channel != nil && !isWaiting
            && (isDirty || outgoing != nil || !unchecked.isEmpty || feed?.isDue == true || !withdrawals.isEmpty)
    }

    /// Takes the answer to `seal`, and returns the requests that it lacks.
    mutating func takeSealed(_ values: [AssignedValue], within bytes: Int) -> [Dispatcher.SealRequest] {
        isWaiting = false
        for value in values {
            sealed[ValueKey(task: value.taskID, secret: value.secretID, version: value.version)] = value
        }
        let failed = unsealed(within: bytes)
        for request in failed { sealed[request.key] = .some(nil) }
        return failed
    }

    /// The values that are still to be sealed among the next `bytes` of values.
    func unsealed(within bytes: Int) -> [Dispatcher.SealRequest] {
        var requests: [Dispatcher.SealRequest] = []
        var left = bytes
        for case .value(let request) in outgoing ?? [] {
            if sealed[request.key] == nil { requests.append(request) }
            left -= request.envelope.count
            if left <= 0 { break }
        }
        return requests
    }
}

/// Which node was sent which version of which secret for which task: names, never values.
///
/// Keeps the last `capacity` deliveries. Tests and the simulator compare it with what the tasks needed (D1).
package struct DeliveryTrace: Sendable {
    package struct Delivery: Equatable, Sendable {
        package var node: NodeID
        package var task: TaskID
        package var secret: SecretID
        package var version: UInt64
    }

    static let capacity = 65_536
    package private(set) var deliveries: [Delivery] = []

    mutating func recordDelivery(node: NodeID, task: TaskID, secret: SecretID, version: UInt64) {
        if deliveries.count == Self.capacity { deliveries.removeFirst(Self.capacity / 4) }
        deliveries.append(Delivery(node: node, task: task, secret: secret, version: version))
    }
}

extension [SourceVersion] {
    /// Whether an agent that was sent `sent` must be sent these. An attempt number that has been reset is no reason to
    /// send.
    ///
    /// A folder must learn that a trial is over, or it would verify the version for a consumer that comes months later.
    func needsSending(after sent: [SourceVersion]?, for task: StoredTask) -> Bool {
        guard let sent, sent.count == count else { return true }
        return zip(self, sent).contains {
            $0.version != $1.version || $0.previous != $1.previous || $0.next != $1.next || $0.attempt > $1.attempt
                || $0.accepted != $1.accepted || $0.guarded != $1.guarded
                || $0.trial != $1.trial && task.kind == .grant
        }
    }
}
