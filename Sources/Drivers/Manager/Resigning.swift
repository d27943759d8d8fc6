import Bytes
import Link
import Model
import Primitives
import Raft
import Seams
import Store
import Wire

// MARK: - Managers that go

extension Manager {
    /// Whether the cluster ends with this manager.
    var isLast: Bool { member.consensus.configuration.voters == [identity.member] }

    /// Has the leader count this node no more, so that its going costs the others nothing; `done` once that is
    /// committed, or with why it can't be.
    func resign(within limit: Duration, _ done: @escaping (Failure?) -> Void) {
        resignation = OwnRequest(.leaveCluster(LeaveCluster()), of: self, within: limit) { [weak self] failure in
            self?.resignation = nil
            done(failure)
        }
    }

    /// One of the other managers that are linked: who is counted no more hears no leader, and perhaps not that it may go.
    var anyManager: Peer? {
        let all = links.peers.values.filter { $0.role == .manager && $0.isOpen }.sorted { $0.number < $1.number }
        return all.isEmpty ? nil : all[Int(environment.time.random() % UInt64(all.count))]
    }

    /// At the leader: the vote of the manager that asks is taken away, then its role. A leader that goes hands over,
    /// and its request goes to its successor.
    func release(_ id: NodeID, _ pending: Requests.Pending) {
        guard let row = store.node(id), row.role == .manager else {
            return member.readIndex { [requests] result in
                guard case .success = result else { return requests.wait(pending) }
                pending.answer(Reply())
            }
        }
        guard id != identity.nodeID else {
            member.transferLeadership(to: nil)
            return requests.wait(pending)
        }
        var spec = row.spec ?? NodeSpec()
        spec.role = .worker
        var command = UpdateNode()
        command.id = id
        command.spec = spec
        command.role = .worker
        // The members in force: what is applied may be about to change.
        guard member.consensus.configuration.contains(row.member) else {
            return propose(.updateNode(command), pending)
        }
        guard let leading else { return requests.wait(pending) }
        leading.release(row.member) { [weak self] result in
            switch result {
            case .success:
                guard let self else { return }
                // Who was told meanwhile that it can't go stays a manager, and is brought in again.
                guard environment.time.now < pending.deadline else { return requests.wait(pending) }
                propose(.updateNode(command), pending)
            case .failure(let failure) where failure.code == .unavailable || failure.code == .notLeader:
                if failure.code == .unavailable { pending.reason = failure }
                self?.requests.wait(pending)
            case .failure(let failure): pending.fail(failure)
            }
        }
    }
}
