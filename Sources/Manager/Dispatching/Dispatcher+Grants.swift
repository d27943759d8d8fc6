import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

// MARK: - Demands for folders

// The planner gives a node the folders that it may have; the dispatcher reports why it does not get the others.

extension Dispatcher {
    mutating func recordDemands(_ stated: GrantDemands?, of node: NodeID) {
        let bounded = stated?.bounded
        guard demands[node] != bounded else { return }
        demands[node] = bounded
        markDirty(node)
    }

    /// A grant that has changed may change the answer to any demand.
    mutating func noticeGrants(among objects: [Change.Object], _ store: ReplicatedStore) {
        let isConcerned = objects.contains {
            if case .service(let id) = $0 { store.service(id)?.kind ?? .grant == .grant } else { false }
        }
        guard isConcerned else { return }
        for (node, stated) in demands where !stated.positions.isEmpty { markDirty(node) }
    }

    /// The item that brings a node's refusals up to date, if they have changed.
    func takeRefusals(_ session: inout WorkerSession, of node: NodeID, _ store: ReplicatedStore)
        -> [AssignmentPlan.Item]
    {
        let refusals = FolderRefusals(store: store).refusals(of: demands[node]?.positions ?? [], on: node)
        guard refusals != session.refusals else { return [] }
        session.refusals = refusals
        return [.ready(AssignmentChange(.grantRefusals(GrantRefusals { $0.refusals = refusals })))]
    }

    /// Drops the ledger's lines about files that these folders no longer have.
    mutating func dropRemovedFiles(of folders: [StoredTask]) {
        for folder in folders {
            let sources = Set(folder.spec.files.map(\.source))
            setHeld(held[folder.id]?.filter { sources.contains($0.source) }, of: folder.id)
        }
    }
}

/// Explains why a node does not get a folder that it has asked for, so that the waiting consumer gets an error.
private struct FolderRefusals {
    let store: ReplicatedStore

    func refusals(of positions: [GrantPosition], on id: NodeID) -> [GrantRefusal] {
        guard !positions.isEmpty, let node = store.node(id) else { return [] }
        let tasks = store.tasks(on: id)
        let folders = Dictionary(grouping: tasks, by: \.grantPosition)
        lazy var room = FolderRoom(beside: tasks)
        return positions.compactMap { position in
            let last = folders[position]?.max { $0.meta?.specRevision ?? .zero < $1.meta?.specRevision ?? .zero }
            guard last?.isActive != true,
                let failure = denial(of: position.grant, on: node) ?? Self.obstacle(after: last, room)
            else { return nil }
            return GrantRefusal {
                $0.position = position
                $0.failure = failure
            }
        }
    }

    private func denial(of name: String, on node: Node) -> Failure? {
        guard let grant = store.grant(named: name) else {
            return Failure(.notFound, "grant \(name) not found", try: "conclave grant ls, on a manager").because(
                .noSuchObject)
        }
        let nodes = GrantNodes(grant)
        let shown = store.shownName(node)
        guard !nodes.allowsNewFolder(on: node) else { return nil }
        var failure = Failure(.denied, "node \(shown) is not in grant \(name)")
        if node.isCompromised {
            failure.why = "it was reported as compromised"
        } else if nodes.includes(node) {
            failure.why = "it is drained, and the grant does not name it"
            failure.advice = "conclave node update --availability pause \(shown), on a manager"
        } else if grant.spec?.task?.allows(node) == true {
            failure.advice = "conclave grant update --node-add \(shown) \(name), on a manager"
        } else {
            failure.why = "it does not meet the grant's constraints"
            failure.advice = "conclave grant inspect --pretty \(name), on a manager"
        }
        return failure
    }

    private static func obstacle(after last: StoredTask?, _ room: FolderRoom) -> Failure? {
        if let error = last?.status?.error, !error.isEmpty {
            return Failure(.unavailable, "the folder could not be created", why: error.prefix(bytes: 512))
        }
        guard room.isFull else { return nil }
        return Failure(
            .unavailable, "the node has too many granted folders",
            why: "it can hold \(GrantLimits.positionsPerNode), with \(GrantLimits.filesPerNode) files in all",
            try: "let containers share a volume")
    }
}
