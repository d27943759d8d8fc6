import Model
import Queries
import Store

/// The tasks whose successors are proved by the nodes that they name, and those nodes' answers.
struct SuccessorTable {
    /// By `StoredTask.successorNode`.
    private(set) var guests: [NodeID: Set<TaskID>] = [:]
    private var nodes: [TaskID: NodeID] = [:]
    var answers: [TaskID: TaskStatus] = [:]
    /// The tasks for which a question may become due without a change of their service.
    var awaited: Set<TaskID> = []

    init(_ store: ReplicatedStore) {
        for id in store.tasks.map(\.key) { _ = update(id, store) }
    }

    /// - Returns: the task's node for the proof, if that is new.
    mutating func update(_ id: TaskID, _ store: ReplicatedStore) -> NodeID? {
        let row = store.sharedTask(id)
        let node = row.flatMap { $0.value.successorNode == .none || $0.value.hasEnded ? nil : $0.value.successorNode }
        guard node != nodes[id] else { return nil }
        if let old = nodes[id], guests[old]?.remove(id) != nil, guests[old]?.isEmpty == true { guests[old] = nil }
        if let node { guests[node, default: []].insert(id) }
        nodes[id] = node
        answers[id] = nil
        return node
    }
}

extension Dispatcher {
    /// Notes the nodes that have a successor to prove, or a task whose `VolumeTraits` have changed.
    mutating func noticeSuccessors(among objects: [Change.Object], _ store: ReplicatedStore) {
        var services: Set<ServiceID> = []
        for case .service(let id) in objects { services.insert(id) }
        for case .task(let id) in objects {
            if let node = successors.update(id, store) { markDirty(node) }
            // The same node may be asked again, for another change.
            if let task = store.sharedTask(id), task.value.successorAsked != .zero {
                noticeSuccessor(of: task.value, store)
            }
            // The replica that stays may be the only one now.
            guard let task = store.sharedTask(id), task.value.desired == .remove, task.value.isAlive else { continue }
            if store.service(task.value.serviceID)?.hasOneReplica == true { services.insert(task.value.serviceID) }
        }
        // A proof may have waited for a node's report, or may be due again for a new login.
        if objects.contains(where: { $0.kind == .node || $0.kind == .secret }) {
            for task in exchange(&successors.awaited, with: []).sorted().compactMap(store.task) {
                noticeSuccessor(of: task, store)
            }
        }
        for id in services.sorted() {
            for row in store.sharedTasks(of: id) { noticeSuccessor(of: row.value, store) }
        }
    }

    private mutating func noticeSuccessor(of task: StoredTask, _ store: ReplicatedStore) {
        guard task.isPlaced else { return }
        if let session = sessions[task.nodeID],
            session.sent.volumeTraits[task.id] ?? TaskPlaces.VolumeTraits() != store.taskPlaces.volumeTraits(of: task)
        {
            markDirty(task.nodeID)
        }
        guard let proof = store.successorProofs.successorProof(for: task, observed[task.id]) else {
            if store.successorProofs.isBeingReplaced(task) { successors.awaited.insert(task.id) }
            return
        }
        successors.awaited.insert(task.id)
        if sessions[proof.node.id]?.sent.successors[task.id] != proof.question.revision { markDirty(proof.node.id) }
    }

    /// Records the answer of a node that does not hold the task, if it was asked.
    mutating func recordProof(_ answer: TaskStatus, beside task: TaskID, by node: NodeID) {
        guard successors.guests[node]?.contains(task) == true,
            sessions[node]?.sent.successors[task] == answer.nextRevision
        else { return }
        successors.answers[task] = answer
        observed[task]?.takeProof(from: answer)
        changedTasks.insert(task)
    }

    /// Whether a value is the login that its node needs for a proof, and is entitled to (D1).
    func isLogin(_ request: SealRequest, ofSuccessor task: StoredTask, _ store: ReplicatedStore) -> Bool {
        task.successorNode == request.node && task.isPlaced
            && store.successorProofs.successorProof(for: task, observed[task.id])?.question.login?.secretID
                == request.secret
    }
}

extension TaskStatus {
    mutating func takeProof(from answer: TaskStatus) {
        guard answer.nextRevision > nextRevision else { return }
        nextRevision = answer.nextRevision
        nextDigest = answer.nextDigest
        nextError = answer.nextError
        nextIsNoPull = answer.nextIsNoPull
    }
}
