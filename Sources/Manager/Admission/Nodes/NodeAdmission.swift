import Meanings
import Model
import SharedRules
import Store

/// Decides whether a host may join under its name, and whether the cluster has room for it.
///
/// Tasks and their secrets are placed by node name, so a joiner must not pose as another node. The leader checks these
/// rules before it proposes a row. Apply does not, since older logs hold rows that they refuse.
package enum NodeAdmission {
    /// Checks a node name, which ends up in paths through `{{.Node.Hostname}}` and which people must be able to tell
    /// apart from others.
    ///
    /// - Throws: `invalid` for anything but a host name of at most `StoreLimits.nodeNameBytes`.
    package static func checkNodeName(name: String) throws(Failure) {
        guard name.utf8.count <= StoreLimits.nodeNameBytes else {
            throw Failure(
                .invalid, "a node name can have at most \(StoreLimits.nodeNameBytes) bytes",
                try: "a shorter --name")
        }
        guard Names.isVolume(name) else {
            throw Failure(
                .invalid, "invalid node name \"\(name)\"",
                why: "a name must begin with a letter or digit and contain only [a-zA-Z0-9-_.]",
                try: "a different --name")
        }
    }

    /// A name decides which tasks and secrets a node gets, so a worker never takes the name of an existing row, even if
    /// that node is down. A manager gets all keys anyway, and may succeed a node that is gone or whose address it has.
    ///
    /// - Parameters:
    ///   - rows: the node table, and the rows that are proposed and not yet applied.
    ///   - unlisted: how many more rows of the joiner's role there are, none with its name or key.
    ///   - isConnected: whether a node has a channel to the leader.
    /// - Throws: `conflict` for a name that is taken; `invalid` for a malformed name, or when the role is at its row
    ///   limit.
    package static func checkJoiner(
        _ joiner: Node, among rows: [Node], unlisted: Int = 0, isConnected: (NodeID) -> Bool
    ) throws(Failure) {
        try checkNodeName(name: joiner.name)
        let isManager = joiner.role == .manager
        let name = joiner.name.folded
        var count = unlisted
        // A row with the joiner's key is its own, from an attempt whose answer was lost.
        for row in rows where row.key != joiner.key {
            if row.role == joiner.role { count += 1 }
            guard row.name.utf8.count == name.utf8.count, row.name.folded == name else { continue }
            if isManager, row.address == joiner.address || !isConnected(row.id) { continue }
            throw Failure(
                .conflict, "the cluster already has a node named \(row.name)",
                why: "tasks and their secrets are placed by node name",
                try: "a different --name; or, if this host replaces that node, on a manager: "
                    + "conclave node rm --force \(row.id)")
        }
        let most = isManager ? StoreLimits.managers : StoreLimits.workers
        guard count < most else {
            throw Failure(
                .invalid, "a cluster can have at most \(most) \(isManager ? "managers" : "workers")",
                why: "nodes that are down count too",
                try: "conclave node rm for lost nodes; conclave swarm join-token --rotate if unknown nodes joined")
        }
    }

    /// Checks a joiner against the node table and the `proposed` rows, reading only the rows with its name or key.
    package static func checkJoiner(
        _ joiner: Node, in store: ReplicatedStore, proposed: [Node], isConnected: (NodeID) -> Bool
    ) throws(Failure) {
        let named = store.indexes.nodes.byName.secondKeys(of: joiner.name.folded, from: NodeID.none)
        let rows = named.compactMap(store.node).filter { $0.key != joiner.key } + store.nodes(withKey: joiner.key)
        let workers = store.indexes.nodes.workerRows
        let unlisted =
            (joiner.role == .worker ? workers : store.nodes.count - workers) - rows.count { $0.role == joiner.role }
        try checkJoiner(joiner, among: rows + proposed, unlisted: unlisted, isConnected: isConnected)
    }
}
