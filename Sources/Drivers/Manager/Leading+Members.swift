import Logging
import Model
import Primitives
import Raft
import Sealing
import Seams
import Store
import Wire

// MARK: - Members

extension Leading {
    /// Brings the members of consensus in line with the node table, one change at a time.
    func tend() {
        noticePause()
        guard !isStopped, manager.store.cluster != nil, !isChanging else { return }
        let configuration = manager.member.consensus.configuration
        let rows = manager.store.allNodes.filter { $0.member != .none }
        released = released.filter { $0.value > environment.time.now }
        renewKeys(rows)
        if let own = manager.ownRow, own.address != manager.identity.address { return readdress(own) }
        for row in rows where row.role == .manager {
            let isMember = configuration.contains(row.member)
            if isReplaced(row, rows) {
                if isMember { return change([.remove(row.member)]) }
                // Its tasks are given up once it could not be told to stop them.
                if row.status?.state != .ready { return forget(row) }
            } else if !isMember, released[row.member] == nil {
                return change([.addLearner(row.member)])
            }
        }
        for member in configuration.members where !rows.contains(where: { $0.member == member }) {
            return change([.remove(member)])
        }
        for row in rows where configuration.learners.contains(row.member) {
            guard row.memberState == .voter else {
                handOver(to: row)
                continue
            }
            // One that is gone, or far behind, keeps no other waiting.
            if manager.member.consensus.isCaughtUp(row.member) { return change([.makeVoter(row.member)]) }
        }
    }

    /// Whether a newer manager has come from the address of one that is gone: its host lost its state, or a join was cut
    /// short. It will never come back, and would be counted for ever.
    private func isReplaced(_ row: Node, _ rows: [Node]) -> Bool {
        let (own, peers) = (manager.identity.nodeID, manager.links.peers)
        guard row.id != own, peers[row.id] == nil, !row.address.isEmpty else { return false }
        return rows.contains { other in
            other.address == row.address && other.member > row.member && other.role == .manager
                && (other.id == own || peers[other.id] != nil)
        }
    }

    /// Gives this manager's row the address that the manager was started with.
    private func readdress(_ own: Node) {
        isChanging = true
        var command = UpdateNode()
        command.id = own.id
        command.address = manager.identity.address
        propose(.updateNode(command)) { [weak self] _ in self?.isChanging = false }
    }

    /// Removes a manager that counts no more.
    private func forget(_ row: Node) {
        isChanging = true
        var command = RemoveNode()
        command.id = row.id
        command.force = true
        propose(.removeNode(command)) { [weak self] result in
            self?.isChanging = false
            guard case .success(let applied) = result, applied.outcome.failure == nil else { return }
            self?.manager.logger.warning(
                "a manager was removed because another one joined from its address",
                ["node": row.id.description, "address": row.address])
        }
    }

    /// Takes a member away whose row is changed, or removed, right after that; `done` when it counts no more.
    func release(_ member: MemberID, done: @escaping (Result<Index, Failure>) -> Void) {
        // By its row it is a manager still, and would be brought in again.
        released[member] = environment.time.now + Self.releaseLimit
        manager.member.changeMembers([.remove(member)], done: done)
    }

    /// How long a row may say that a member is one that was taken away; then it is brought in again.
    private static let releaseLimit = Duration.seconds(10)

    private static let handOverPause = Duration.seconds(1)

    private func change(_ changes: [MemberChange]) {
        isChanging = true
        manager.member.changeMembers(changes) { [weak self] result in
            guard let self else { return }
            isChanging = false
            switch result {
            case .success: manager.logger.info("members changed: \(changes)")
            case .failure(let failure): manager.logger.debug("members not changed: \(failure.message)")
            }
        }
    }

    /// Who votes has the cluster's keys, unless it was started from a copy of its state that is older: so each new link
    /// brings them.
    private func renewKeys(_ rows: [Node]) {
        for row in rows where row.memberState == .voter {
            if let peer = manager.links.peers[row.id], keyHolders[row.id] != peer.number { handOver(to: row) }
        }
    }

    /// Sends a manager the cluster's keys; a learner may vote only after it has them on disk.
    private func handOver(to row: Node) {
        let now = environment.time.now
        guard let peer = manager.links.peers[row.id], keysDue[row.id] ?? now <= now, let key = PublicKey(row.key),
            let cluster = manager.keys.cluster
        else { return }
        // Again while it does not say that it has them: its disk may have been full.
        keysDue[row.id] = now + Self.handOverPause
        var generator = environment.makeGenerator()
        guard
            let sealed = try? cluster.sealed(
                to: key, nodeID: row.id, clusterID: manager.identity.clusterID, from: manager.keys.nodeKey,
                random: &generator)
        else { return }
        let (nodeID, commitment) = (row.id, cluster.commitment.bytes)
        // Only a leader that still leads hands them out.
        manager.member.readIndex { [weak peer] result in
            guard case .success = result, let peer else { return }
            var keys = ClusterKeys()
            keys.nodeID = nodeID
            keys.sealed = sealed
            keys.commitment = commitment
            peer.sendFrame(.clusterKeys, keys.encoded())
        }
    }

    func keysStored(_ stored: ClusterKeysStored) {
        keyHolders[stored.nodeID] = manager.links.peers[stored.nodeID]?.number
        guard !isApproving.contains(stored.nodeID), manager.store.node(stored.nodeID)?.memberState != .voter else {
            return
        }
        isApproving.insert(stored.nodeID)
        var command = ApproveMember()
        command.id = stored.nodeID
        command.commitment = stored.commitment
        propose(.approveMember(command)) { [weak self] result in
            self?.isApproving.remove(stored.nodeID)
            if case .success(let applied) = result, let failure = applied.outcome.failure {
                self?.manager.logger.warning("a manager was not approved: \(failure.message)")
            }
        }
    }
}
