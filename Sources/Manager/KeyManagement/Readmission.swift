import Bytes
import Cryptography
import ManagerState
import Meanings
import Model
import Sealing
import Store
import Wire

/// How a manager that was demoted while it was locked or down becomes a worker. `proto/README.md` §8.1.
///
/// Its keyring is never opened, so a former member gets no key of the cluster. The leader certifies a new key, as in a
/// renewal, and the node replaces its keyring. Until the node uses that certificate its row keeps the manager's
/// credential, so it can ask again after any crash (K2).
package struct Readmission {
    /// The leader's next action for one request.
    package enum Action: Equatable {
        /// Checks that the asker listens at its row's address, and sets `isAtItsAddress`.
        case locate
        case propose(RenewNode)
        case answer(EnrolAnswer)
    }

    package let node: NodeID
    private let ticket: Handle
    private let key: PublicKey
    /// `nil`: not checked yet.
    package var isAtItsAddress: Bool?

    /// The request of a node whose handshake has proved `ticket` and `key`.
    package init(of node: NodeID, ticket: Handle, key: PublicKey) {
        self.node = node
        self.ticket = ticket
        self.key = key
    }

    /// Follows from the row alone; asked again after each action until there is an answer.
    package func nextAction(keys: ManagerKeys, _ view: some ManagerView, from generator: inout SecureGenerator)
        -> Action
    {
        var answer = EnrolAnswer()
        do throws(Failure) {
            guard view.isLeading, let cluster = view.store.cluster else {
                answer.leader = view.leader.flatMap { view.store.node($0)?.address } ?? ""
                throw .notLeader
            }
            guard let row = view.store.node(node), let held = managerCredential(in: row), !view.isReachable(node) else {
                throw Failure(.conflict, "this node does not wait for a worker's certificate")
            }
            guard let isAtItsAddress else { return .locate }
            guard isAtItsAddress else { throw PeerUnlocking.misplacement(of: node, view) }
            if row.key == key.bytes, row.certifiedAt > row.roleSince {
                return .answer(try keys.issueIdentity(for: row, view, from: &generator))
            }
            var command = RenewNode()
            command.id = row.id
            command.expected = row.serial
            command.next = Credential(key: key.bytes, in: cluster, from: &generator)
            command.previous = held
            command.end = cluster.certificateEnd(from: view.wallClock)
            return .propose(command)
        } catch {
            answer.failure = error
            return .answer(answer)
        }
    }

    private func managerCredential(in row: Node) -> Credential? {
        guard row.role == .worker, row.roleSince != .zero else { return nil }
        if row.previous?.ticket == ticket { return row.previous }
        return row.ticket == ticket && row.certifiedAt < row.roleSince ? row.credential : nil
    }
}

// MARK: - At the locked node

extension Readmission {
    /// The keyring that replaces the locked one; `nil`: the answer holds no worker's certificate for this node and key.
    ///
    /// - Parameter holder: the node's identity, with the key of its request as the keyring's next key.
    package static func workerKeyring(
        from answer: EnrolAnswer, _ holder: KeyHolder, at time: Timestamp, generator: SecureGenerator
    ) -> Keyring? {
        var renewal = Renewal(generator: generator)
        let effects = renewal.step(.answered(Renewed { $0.identity = answer }), holder, at: time)
        guard answer.member == .none, case .store(let change)? = effects.first else { return nil }
        var keyring = holder.keyring
        change(&keyring)
        return keyring
    }
}
