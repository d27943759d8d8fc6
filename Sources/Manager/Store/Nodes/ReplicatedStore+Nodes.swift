import Bytes
import Model
import Wire

extension ReplicatedStore {
    mutating func bootstrap(_ command: Bootstrap, _ at: ApplyContext) throws(Failure) -> Outcome {
        guard cluster == nil else { throw Failure(.conflict, "This node is already part of a swarm") }
        guard var cluster = command.cluster, var node = command.node, cluster.id != .none, node.id != .none,
            node.member != .none
        else { throw Failure(.invalid, "the first command must contain the cluster and its first manager") }
        cluster.lastMember = max(cluster.lastMember, node.member)
        node.role = .manager
        node.memberState = .voter
        node.keyringCommitment = cluster.keyringCommitment
        // No entry carries the configuration that the founder's log begins with.
        configuration = Configuration(voters: [node.member])
        put(cluster, at, spec: true)
        numberNode(&node, at)
        put(Self.withSpecDefaults(node), at, spec: true)
        var outcome = Self.successOutcome(cluster.id, at)
        outcome.member = node.member
        return outcome
    }

    mutating func addNode(_ command: AddNode, _ at: ApplyContext) throws(Failure) -> Outcome {
        guard var node = command.node, node.id != .none, node.role == .worker || node.role == .manager else {
            throw Failure(.invalid, "a node must have an ID and a role")
        }
        guard nodes[node.id] == nil else {
            throw Failure(.conflict, "node \(node.id) already exists").because(.nameTaken)
        }
        guard node.key.count == 32 else { throw Failure(.invalid, "a node's key must have 32 bytes") }
        guard indexes.nodes.byKey[node.key] == nil else {
            throw Failure(.conflict, "another node has this key")
        }
        if command.token != .none {
            try checkToken(command.token, at: at.time)
            guard node.ticketEpoch == cluster?.linkEpoch else {
                throw Failure(.notLeader, "the cluster's link key has just been rotated", try: "again")
            }
        }
        // A lost manager can always be replaced.
        if node.role == .worker {
            try checkFootprint(
                adding: indexes.footprint.claimed.perNode, for: "the global services of another node", at)
        }
        node.member = .none
        node.memberState = .unspecified
        node.keyringCommitment = Bytes()
        if command.token != .none {
            spendToken(command.token)
            node.certifiedAt = at.index
        }
        var outcome = Self.successOutcome(node.id, at)
        if node.role == .manager {
            node.member = allocateMember(command.issuingKey, at)
            node.memberState = .learner
            outcome.member = node.member
        }
        numberNode(&node, at)
        if at.level >= FeatureLevel.keptData { awaitReturned(&node, at) }
        put(Self.withSpecDefaults(node), at, spec: true)
        return outcome
    }

    mutating func updateNode(_ command: UpdateNode, _ at: ApplyContext) throws(Failure) -> Outcome {
        guard var node = nodes[command.id] else { throw Self.notFound("node", command.id) }
        try Self.checkRevision(command.expected, node.meta?.specRevision ?? .zero, "node", shownName(node))
        if let spec = command.spec {
            try Names.checkLabels(labels: spec.labels)
            try checkFootprint(of: spec, replacing: node.spec, at)
            let wasManager = node.spec?.role == .manager
            node.spec = spec
            node = Self.withSpecDefaults(node)
            if wasManager, node.spec?.role == .worker, !isAnyManager(but: node.id) {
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
        var outcome = Self.successOutcome(node.id, at)
        switch command.role {
        case .manager where node.role != .manager:
            node.role = .manager
            node.member = allocateMember(nil, at)
            node.memberState = .learner
            outcome.member = node.member
        case .worker where node.role != .worker:
            guard !isInConfiguration(node.member) else {
                throw Failure(
                    .conflict, "node \(shownName(node)) is a member of the raft cluster, and can't become a worker yet")
            }
            node.role = .worker
            node.member = .none
            node.memberState = .unspecified
            node.keyringCommitment = Bytes()
            node.roleSince = at.index
            if at.level >= FeatureLevel.users { recordFormerManager(node, until: endOfAccess(at)) }
            noteManagersChanged(hasOneLeft: true, at)
        default:
            break
        }
        if node.spec?.availability != .drain { node.isCompromised = false }
        put(node, at, spec: command.spec != nil)
        revokeFolders(on: node.id, at)
        return outcome
    }

    /// Removes a node and orphans its tasks: how they ended will never be known.
    mutating func removeNode(_ command: RemoveNode, _ at: ApplyContext) throws(Failure) -> Outcome {
        guard let node = nodes[command.id] else { throw Self.notFound("node", command.id) }
        guard !isInConfiguration(node.member) else {
            throw Failure(
                .conflict,
                "node \(node.id) is a cluster manager and is a member of the raft cluster.",
                why: "removing it would cost the quorum a vote",
                try: "conclave node demote \(node.id) first; only if it is lost for good: "
                    + "conclave node rm --force \(node.id)")
        }
        // `isReady` is a separate function: written inline in this condition, it stops the optimiser of Swift 6.3.1.
        guard command.force || !Self.isReady(node) else {
            throw Failure(.conflict, "node \(node.id) is not down and can't be removed", try: "--force").because(
                .nodeNotDown)
        }
        for var task in tasks(on: node.id) where !task.hasEnded {
            var status = task.status ?? TaskStatus()
            status.state = .orphaned
            status.since = at.time
            status.message = "node was removed"
            task.status = status
            if task.desired < .shutdown { task.desired = .shutdown }
            put(task, at)
        }
        if var cluster, cluster.issuingKeys.contains(where: { $0.nodeID == node.id }) {
            cluster.issuingKeys.removeAll { $0.nodeID == node.id }
            put(cluster, at)
        }
        if node.role == .manager { noteManagersChanged(hasOneLeft: true, at) }
        if at.level >= FeatureLevel.keptData { keepClaimedIdentities(on: node) }
        removeObject(node, at)
        if node.isAwaited, !node.isLost { noteAbsent(node) }
        recordRemoval(of: node, at)
        return Self.successOutcome(node.id, at)
    }

    @inline(never)
    static func isReady(_ node: Node) -> Bool {
        guard let status = node.status else { return false }
        return status.state == .ready
    }

    mutating func observeNodes(_ command: ObserveNodes, _ at: ApplyContext) -> Outcome {
        for observation in command.nodes {
            guard var node = nodes[observation.id] else { continue }
            let before = node
            if let status = observation.status { node.status = status }
            if let description = observation.description { node.description = description }
            if node.accepted == nil { node.accepted = observation.accepted }
            if at.level >= FeatureLevel.volumes { noticeVolumes(of: &node, after: before) }
            if at.level >= FeatureLevel.keptData { Self.noticeAnswer(of: &node, after: before) }
            if at.level >= FeatureLevel.places { noticePlaces(of: node, after: before, at) }
            if node != before { put(node, at) }
            if at.level >= FeatureLevel.keptData { noticeKeptData(of: node, after: before, at) }
            if at.level >= FeatureLevel.networks { yieldToEngineNetworks(of: node, at) }
            if at.level >= FeatureLevel.returns { takeBackTasks(observation.keptTasks, from: node, at) }
        }
        return Outcome { $0.revision = at.index }
    }

    mutating func approveMember(_ command: ApproveMember, _ at: ApplyContext) throws(Failure) -> Outcome {
        guard var node = nodes[command.id] else { throw Self.notFound("node", command.id) }
        guard node.role == .manager, node.member != .none else {
            throw Failure(.conflict, "node \(shownName(node)) is not a manager")
        }
        guard command.commitment.count == 32, command.commitment == cluster?.keyringCommitment else {
            throw Failure(.denied, "node \(shownName(node)) does not hold the cluster's keys")
        }
        node.memberState = .voter
        node.keyringCommitment = command.commitment
        put(node, at)
        var outcome = Self.successOutcome(node.id, at)
        outcome.member = node.member
        return outcome
    }
}

// MARK: - Members

extension ReplicatedStore {
    /// Whether consensus counts the member, now or in the configuration that is being entered.
    private func isInConfiguration(_ member: MemberID) -> Bool {
        member != .none
            && [configuration.voters, configuration.outgoing, configuration.learners, configuration.learnersNext]
                .contains { $0.contains(member) }
    }

    private func isAnyManager(but id: NodeID) -> Bool {
        nodes.contains { $0.value.id != id && $0.value.spec?.role == .manager }
    }

    /// Allocates the next member ID (S4). Only entries of earlier versions carry an issuing key.
    mutating func allocateMember(_ key: IssuingKey?, _ at: ApplyContext) -> MemberID {
        guard var cluster else { preconditionFailure("a member without a cluster") }
        cluster.lastMember = MemberID(cluster.lastMember.rawValue + 1)
        if let key { cluster.issuingKeys.append(key) }
        put(cluster, at)
        noteManagersChanged(hasOneLeft: false, at)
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
