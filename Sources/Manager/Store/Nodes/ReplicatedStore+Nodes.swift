import Bytes
import Model
import Wire

// Lookups of nodes. A cluster may have thousands, with large rows, so most of these answer from `NodeIndexes`.

extension ReplicatedStore {
    package func node(of member: MemberID) -> Node? { nodeID(of: member).flatMap { nodes[$0] } }

    package func nodeID(of member: MemberID) -> NodeID? { indexes.nodes.byMember[member] }

    /// Whether a node can keep its tasks; much cheaper than its row. `nil`: it was removed.
    package func condition(of node: NodeID) -> (isDown: Bool, isDrained: Bool)? {
        indexes.nodes.conditions[node]
    }

    /// Whether a node was ever promoted or demoted; much cheaper than its row.
    package func hasChangedRole(_ node: NodeID) -> Bool { nodes.read(node) { $0.roleSince != .zero } ?? false }

    /// The reported fault that keeps a node from running a task of `spec`; cheap for a sound node.
    package func fault(of node: NodeID, hindering spec: @autoclosure () -> TaskSpec?) -> Fault? {
        indexes.nodes.troubled[node] == nil ? nil : nodes.shared(node)?.value.fault(hindering: spec())
    }

    /// The nodes that are down, wait for approval, or report warnings or faults, by ID.
    package var troubledNodes: some Sequence<Node> {
        indexes.nodes.troubled.lazy.compactMap { [nodes] in nodes[$0.key] }
    }

    /// The rows that a scan examines in one tick: a few milliseconds of work.
    package static let nodesPerTick = 500

    /// The next `count` nodes, ordered by ID. Moves `cursor` to the node after them, or to `.none` at the end.
    package func nextNodes(_ count: Int = nodesPerTick, from cursor: inout NodeID) -> [Node] {
        var rows = [Node]()
        var next = NodeID.none
        rows.reserveCapacity(min(nodes.count, count))
        nodes.scan(from: cursor) { id, row in
            if rows.count < count { rows.append(row) } else { next = id }
            return next == .none
        }
        cursor = next
        return rows
    }

    /// The number of nodes of such a category. Cheap, however many there are.
    package func countNodes(where matches: (NodeCategory) -> Bool) -> UInt64 {
        UInt64(indexes.nodes.categories.reduce(0) { $0 + (matches($1.key) ? $1.value : 0) })
    }

    /// The rows with this key, ordered by ID.
    package func nodes(withKey key: Bytes) -> [Node] { indexes.nodes.byKey[key]?.compactMap { nodes[$0] } ?? [] }

    /// The rows with this name, ignoring case, by ID: a manager that joined again leaves its old row behind.
    package func nodes(named name: String) -> [Node] {
        indexes.nodes.byName.secondKeys(of: name.folded, from: NodeID.none).compactMap { nodes[$0] }
    }

    /// A node's name in messages and beside tasks: `NAME#SHORTID` while another row has the same name.
    package func shownName(_ node: Node) -> String { indexes.nodes.byName.shownName(node) }

    /// The rows that have a member ID, ordered by node ID. Cheap, however many workers there are.
    package var memberRows: [Node] { indexes.nodes.byMember.values.sorted().compactMap { nodes[$0] } }

    /// The managers' addresses, ordered by node ID.
    package var managerAddresses: [ManagerAddress] {
        memberRows.filter { $0.role == .manager && !$0.address.isEmpty }.map { node in
            ManagerAddress {
                $0.nodeID = node.id
                $0.address = node.address
                $0.serial = node.serial
                $0.name = node.name
                $0.key = node.key
                $0.rootEpoch = node.confirmedCredential.rootEpoch
                $0.listed = cluster?.managersRevision ?? .zero
                $0.holders = (node.description?.lock?.holders ?? []).prefix(2 * NodeLock.mostHolders).map(\.nodeID)
            }
        }
    }

    /// The nodes that have not reported their data since the cluster was recreated, and so may have newer data than the
    /// store knows of. Some of them have been removed.
    package var awaitedNodes: [Node] {
        guard !earlier.lacksAwaitedNodes, wasRecreated else { return [] }
        return nodes.compactMap { $1.isAwaited && !$1.isLost ? $1 : nil } + (cluster?.absentNodes ?? [])
    }
}
