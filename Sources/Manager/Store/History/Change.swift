import Bytes
import Model

/// The kind of an object, as reported to watchers.
@frozen
package enum ObjectKind: UInt8, Sendable {
    case cluster = 1
    case node = 2
    case secret = 3
    case config = 4
    case service = 5
    case task = 6
    case rollout = 7

    package var word: String {
        switch self {
        case .cluster: "cluster"
        case .node: "node"
        case .secret: "secret"
        case .config: "config"
        case .service: "service"
        case .task: "task"
        case .rollout: "rollout"
        }
    }
}

/// One change made by an entry. To act on it, look up the object's current state.
package struct Change: Equatable, Sendable {
    package enum Object: Hashable, Sendable {
        case cluster
        case node(NodeID)
        case secret(SecretID)
        case config(ConfigID)
        case service(ServiceID)
        case task(TaskID)
        case rollout(RolloutID)

        package var kind: ObjectKind {
            switch self {
            case .cluster: .cluster
            case .node: .node
            case .secret: .secret
            case .config: .config
            case .service: .service
            case .task: .task
            case .rollout: .rollout
            }
        }

        /// The object's ID; empty for the cluster.
        package var id: Bytes {
            switch self {
            case .cluster: Bytes()
            case .node(let id): id.bytes
            case .secret(let id): id.bytes
            case .config(let id): id.bytes
            case .service(let id): id.bytes
            case .task(let id): id.bytes
            case .rollout(let id): id.bytes
            }
        }
    }

    package enum Action: UInt8, Sendable {
        case created = 1
        case updated = 2
        case removed = 3

        package var word: String {
            switch self {
            case .created: "create"
            case .updated: "update"
            case .removed: "remove"
            }
        }
    }

    package var index: Index
    package var object: Object
    package var action: Action
    /// The node of a task, even one that was just removed, so that the dispatcher knows which worker to notify.
    package var node = NodeID.none
    /// The service of a task, even one that was just removed.
    package var service = ServiceID.none
    // For event watchers: the object's details at the time, since it may be gone by now.
    package var name = ""
    /// The state of a node, task or rollout.
    package var state = ""
    /// Whether the object had another state before, or did not exist.
    package var isNewState = false
    /// A node's new claims about itself; at most `StoreLimits.claimsBytes`.
    package var claims = ""
    package var time = Timestamp.zero
    package var actor: Actor?
}

/// The result of `apply`.
package struct Applied: Equatable, Sendable {
    package var index: Index
    /// The answer to the request; for a request that was executed before, the original answer.
    package var outcome: Outcome
    package var changes: [Change] = []
    /// What the entry adds to the audit trail; below level 4, what it would add. Without sequence numbers and hashes.
    package var deeds: [AuditRecord] = []
}
