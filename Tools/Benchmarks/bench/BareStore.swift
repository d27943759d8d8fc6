import Bytes
import Model
import Store
import Wire

/// A store without a log or a network, for measuring a leader's cores alone.
struct BareStore {
    static let clusterID = ClusterID(high: 1, low: 1)

    private(set) var store = ReplicatedStore()
    var now = Timestamp(rawValue: 1_000_000_000_000)

    /// A cluster of `nodes` ready nodes; the first is its manager.
    init(nodes: UInt64) {
        let cluster = Model.Cluster { $0.id = Self.clusterID }
        apply(
            .bootstrap(
                Bootstrap {
                    $0.cluster = cluster
                    $0.node = Self.node(1)
                }))
        for number in 1...nodes {
            if number > 1 { apply(.addNode(AddNode { $0.node = Self.node(number) })) }
            observe(number, .ready)
        }
    }

    private static func node(_ number: UInt64) -> Node {
        var node = Node()
        node.id = NodeID(high: number, low: 0)
        node.name = "node-\(number)"
        node.role = number == 1 ? .manager : .worker
        node.member = number == 1 ? MemberID(1) : .none
        node.key = Bytes((0..<32).map { UInt8(truncatingIfNeeded: number >> ($0 % 8 * 8)) })
        return node
    }

    mutating func observe(_ number: UInt64, _ state: NodeState) {
        var observation = NodeObservation()
        observation.id = NodeID(high: number, low: 0)
        observation.status = NodeStatus {
            $0.state = state
            $0.since = now
        }
        observation.description = NodeDescription { $0.runners = ["process"] }
        apply(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
    }

    func status(_ state: TaskState) -> TaskStatus {
        TaskStatus {
            $0.state = state
            $0.since = now
        }
    }

    /// Applies a command, which must be accepted.
    mutating func apply(_ command: Command, sealed: Bytes = Bytes()) {
        var entry = Entry(term: Term(1), index: store.index.next, body: Proposal(command, at: now).encoded())
        entry.sealed = sealed
        do throws(StoreError) {
            let applied = try store.apply(entry)
            precondition(applied.outcome.failure == nil, "\(applied.outcome)")
        } catch {
            preconditionFailure("\(error)")
        }
    }
}
