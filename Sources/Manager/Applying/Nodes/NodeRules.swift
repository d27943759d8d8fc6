import Bytes
import Model
import SharedRules
import Store
import Wire

/// Keeps the table of nodes: the first manager, joins, changes of role, the leader's observations, and removals.
///
/// A manager is also a *member* of Raft, and the two must agree. A new manager gets a member ID that was never used
/// (S4), and is a learner until it has shown that it holds the cluster's keys. A node can't be removed or become a
/// worker while Raft still counts it.
enum NodeRules {
    /// Applies a cluster's first command, which creates it with one manager.
    static func bootstrap(_ command: Bootstrap, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard tx.store.cluster == nil else { throw Failure(.conflict, "This node is already part of a swarm") }
        guard var cluster = command.cluster, var node = command.node, cluster.id != .none, node.id != .none,
            node.member != .none
        else { throw Failure(.invalid, "the first command must contain the cluster and its first manager") }
        cluster.lastMember = max(cluster.lastMember, node.member)
        node.role = .manager
        node.memberState = .voter
        node.keyringCommitment = cluster.keyringCommitment
        // No entry carries the configuration that the founder's log begins with.
        tx.setConfiguration(Configuration(voters: [node.member]))
        tx.put(cluster, spec: true)
        ConnectionRules.numberNode(&node, tx)
        tx.put(withSpecDefaults(node), spec: true)
        var outcome = tx.success(cluster.id)
        outcome.member = node.member
        return outcome
    }

    static func addNode(_ command: AddNode, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard var node = command.node, node.id != .none, node.role == .worker || node.role == .manager else {
            throw Failure(.invalid, "a node must have an ID and a role")
        }
        guard tx.store.nodes[node.id] == nil else {
            throw Failure(.conflict, "node \(node.id) already exists").because(.nameTaken)
        }
        guard node.key.count == 32 else { throw Failure(.invalid, "a node's key must have 32 bytes") }
        guard tx.store.indexes.nodes.byKey[node.key] == nil else {
            throw Failure(.conflict, "another node has this key")
        }
        if command.token != .none {
            try JoinTokenRules.checkToken(command.token, at: tx.time, tx.store)
            guard node.ticketEpoch == tx.store.cluster?.linkEpoch else {
                throw Failure(.notLeader, "the cluster's link key has just been rotated", try: "again")
            }
        }
        // A lost manager can always be replaced.
        if node.role == .worker {
            try FootprintRules.checkFootprint(
                adding: tx.store.indexes.footprint.claimed.perNode, for: "the global services of another node", tx)
        }
        node.member = .none
        node.memberState = .unspecified
        node.keyringCommitment = Bytes()
        if command.token != .none {
            JoinTokenRules.spendToken(command.token, &tx)
            node.certifiedAt = tx.index
        }
        var outcome = tx.success(node.id)
        if node.role == .manager {
            node.member = allocateMember(command.issuingKey, &tx)
            node.memberState = .learner
            outcome.member = node.member
        }
        ConnectionRules.numberNode(&node, tx)
        AwaitedNodeRules.awaitReturned(&node, &tx)
        tx.put(withSpecDefaults(node), spec: true)
        return outcome
    }

    /// Changes a node. The role in its spec is the one that a user wants; `command.role` makes a role take effect.
    static func updateNode(_ command: UpdateNode, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard var node = tx.store.nodes[command.id] else { throw SecretRules.notFound("node", command.id) }
        try SecretRules.checkRevision(
            command.expected, node.meta?.specRevision ?? .zero, "node", tx.store.shownName(node))
        if let spec = command.spec {
            try Names.checkLabels(labels: spec.labels)
            try FootprintRules.checkFootprint(of: spec, replacing: node.spec, tx)
            let wasManager = node.spec?.role == .manager
            node.spec = spec
            node = withSpecDefaults(node)
            if wasManager, node.spec?.role == .worker, !isAnyManager(but: node.id, tx.store) {
                throw Failure(.conflict, "attempting to demote the last manager of the swarm")
            }
        }
        if let accepted = command.accepted { node.accepted = accepted }
        if let address = command.address, address != node.address {
            node.address = address
            node.moved = true
        }
        if command.approve { node.pending = false }
        if command.spec?.role == .manager { node.refusedPromotion = "" }
        var outcome = tx.success(node.id)
        switch command.role {
        case .manager where node.role != .manager:
            node.role = .manager
            node.member = allocateMember(nil, &tx)
            node.memberState = .learner
            outcome.member = node.member
        case .worker where node.role != .worker:
            guard !isInConfiguration(node.member, tx.store) else {
                throw Failure(
                    .conflict,
                    "node \(tx.store.shownName(node)) is a member of the raft cluster, and can't become a worker yet")
            }
            node.role = .worker
            node.member = .none
            node.memberState = .unspecified
            node.keyringCommitment = Bytes()
            node.roleSince = tx.index
            if !tx.earlier.lacksManagerEnds {
                ExposureRules.recordFormerManager(node, until: AccountRules.endOfAccess(tx), &tx)
            }
            KeyRules.noteManagersChanged(hasOneLeft: true, &tx)
        default:
            break
        }
        if node.spec?.availability != .drain { node.isCompromised = false }
        tx.put(node, spec: command.spec != nil)
        GrantRules.revokeFolders(on: node.id, &tx)
        return outcome
    }

    /// Removes a node and orphans its tasks: how they ended will never be known.
    static func removeNode(_ command: RemoveNode, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard let node = tx.store.nodes[command.id] else { throw SecretRules.notFound("node", command.id) }
        guard !isInConfiguration(node.member, tx.store) else {
            throw Failure(
                .conflict,
                "node \(node.id) is a cluster manager and is a member of the raft cluster.",
                why: "removing it would cost the quorum a vote",
                try: "conclave node demote \(node.id) first; only if it is lost for good: "
                    + "conclave node rm --force \(node.id)")
        }
        // `isReady` is a separate function: written inline in this condition, it stops the optimiser of Swift 6.3.1.
        guard command.force || !ReplicatedStore.isReady(node) else {
            throw Failure(.conflict, "node \(node.id) is not down and can't be removed", try: "--force").because(
                .nodeNotDown)
        }
        for var task in tx.store.tasks(on: node.id) where !task.hasEnded {
            var status = task.status ?? TaskStatus()
            status.state = .orphaned
            status.since = tx.time
            status.message = "node was removed"
            task.status = status
            if task.desired < .shutdown { task.desired = .shutdown }
            tx.put(task)
            SavedLoginRules.noticeEnd(of: task, nil, &tx)
        }
        if var cluster = tx.store.cluster, cluster.issuingKeys.contains(where: { $0.nodeID == node.id }) {
            cluster.issuingKeys.removeAll { $0.nodeID == node.id }
            tx.put(cluster)
        }
        if node.role == .manager { KeyRules.noteManagersChanged(hasOneLeft: true, &tx) }
        if !tx.earlier.losesClaimedIdentities { HomeRules.keepClaimedIdentities(on: node, &tx) }
        tx.remove(node)
        if node.isAwaited, !node.isLost { AwaitedNodeRules.noteAbsent(node, &tx) }
        ExposureRules.recordRemoval(of: node, &tx)
        return tx.success(node.id)
    }

    /// Stores the states and descriptions that the leader has seen, and lets the rules for data, networks and tasks
    /// react to them.
    static func observeNodes(_ command: ObserveNodes, _ tx: inout Transaction) -> Outcome {
        for observation in command.nodes {
            guard var node = tx.store.nodes[observation.id] else { continue }
            let before = node
            if let status = observation.status { node.status = status }
            if let description = observation.description { node.description = description }
            if node.accepted == nil { node.accepted = observation.accepted }
            HomeRules.noticeVolumes(of: &node, after: before, &tx)
            if !tx.earlier.lacksAwaitedNodes { AwaitedNodeRules.noticeAnswer(of: &node, after: before) }
            HomeRules.noticePlaces(of: node, after: before, &tx)
            LockRules.noticeLock(of: &node, &tx)
            if node != before { tx.put(node) }
            if !tx.earlier.lacksKeptData { KeptDataRules.noticeKeptData(of: node, after: before, &tx) }
            NetworkRules.yieldToEngineNetworks(of: node, &tx)
            TaskRules.takeBackTasks(observation.keptTasks, from: node, &tx)
        }
        return Outcome { $0.revision = tx.index }
    }

    /// Lets a new manager vote, once its commitment (a hash of its keys) shows that it holds the cluster's keys.
    static func approveMember(_ command: ApproveMember, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard var node = tx.store.nodes[command.id] else { throw SecretRules.notFound("node", command.id) }
        guard node.role == .manager, node.member != .none else {
            throw Failure(.conflict, "node \(tx.store.shownName(node)) is not a manager")
        }
        guard command.commitment.count == 32, command.commitment == tx.store.cluster?.keyringCommitment else {
            throw Failure(.denied, "node \(tx.store.shownName(node)) does not hold the cluster's keys")
        }
        node.memberState = .voter
        node.keyringCommitment = command.commitment
        tx.put(node)
        var outcome = tx.success(node.id)
        outcome.member = node.member
        return outcome
    }
}

// MARK: - Members

extension NodeRules {
    /// Whether consensus counts the member, now or in the configuration that is being entered.
    private static func isInConfiguration(_ member: MemberID, _ store: ReplicatedStore) -> Bool {
        member != .none
            && [
                store.configuration.voters, store.configuration.outgoing, store.configuration.learners,
                store.configuration.learnersNext,
            ]
            .contains { $0.contains(member) }
    }

    private static func isAnyManager(but id: NodeID, _ store: ReplicatedStore) -> Bool {
        store.nodes.contains { $0.key != id && isMeantAsManager($0.value) }
    }

    /// Not inlined: the optimiser of Swift 6.3.1 crashes on this test in a loop.
    @inline(never)
    private static func isMeantAsManager(_ node: Node) -> Bool { node.spec?.role == .manager }

    /// Allocates the next member ID (S4). Only entries of earlier versions carry an issuing key.
    static func allocateMember(_ key: IssuingKey?, _ tx: inout Transaction) -> MemberID {
        guard var cluster = tx.store.cluster else { preconditionFailure("a member without a cluster") }
        cluster.lastMember = MemberID(cluster.lastMember.rawValue + 1)
        if let key { cluster.issuingKeys.append(key) }
        tx.put(cluster)
        KeyRules.noteManagersChanged(hasOneLeft: false, &tx)
        return cluster.lastMember
    }

    /// The node with defaults filled in for availability and desired role.
    private static func withSpecDefaults(_ node: Node) -> Node {
        var node = node
        var spec = node.spec ?? NodeSpec()
        if spec.availability == .unspecified { spec.availability = .active }
        if spec.role == .unspecified { spec.role = node.role }
        node.spec = spec
        return node
    }
}
