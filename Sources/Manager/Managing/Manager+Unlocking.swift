import Bytes
import KeyManagement
import Logging
import Meanings
import Membership
import Model
import Platform
import Sealing
import Transport
import Wire

// MARK: - Unlocking other managers

extension Manager {
    /// The key with which a locked manager proves itself; `nil`: this manager lacks the unlock key of that epoch.
    package func unlockRequestKey(of node: NodeID, epoch: UInt32) -> SecretBox? {
        unlocking.noteHello(of: node, epoch: epoch, lock: keys.holder.keyring.lock, self)
        return keys.unlockKey(epoch)?.requestKey(of: node)
    }

    package func unlockAsked(by node: NodeID, epoch: UInt32, peer: Peer) {
        locateAsker(node, peer) { $0.answerUnlock(of: node, epoch: epoch, isAtItsAddress: $1, peer) }
    }

    /// Finds out whether a locked asker listens at its node's address, or at one that `--peer` gives the node.
    private func locateAsker(_ node: NodeID, _ peer: Peer, done: @escaping (Manager, _ isThere: Bool) -> Void) {
        guard let expected = PeerUnlocking.expectedAddress(of: node, self), let key = peer.remoteKey else {
            return done(self, false)
        }
        let texts = (host?.addressBook.overrides(for: expected) ?? []) + [expected.address]
        let addresses = texts.compactMap { SocketAddress($0) }.filter { $0.host != nil }
        AddressChallenge.locateAsker(node, key: key, at: addresses[...], environment) { [weak self] isThere in
            guard let self, !isStopped else { return }
            if !isThere {
                links.warn(
                    "a daemon with the locked disk of \(expected.shownName) does not answer at \(expected.address), and stays locked",
                    about: peer, as: node)
            }
            done(self, isThere)
        }
    }

    private func answerUnlock(of node: NodeID, epoch: UInt32, isAtItsAddress: Bool, _ peer: Peer) {
        func answer(_ failure: Failure?) {
            let part = failure == nil ? keys.unlockKey(epoch)?.part(of: node) : nil
            let body = UnlockAnswer {
                $0.failure = failure
                $0.part = part
            }.encodedForWiping()
            peer.sendFrame(.unlockAnswer, flags: [.end, .response], body)
            peer.closeChannel()
            guard part != nil else { return }
            logger.warning(
                "a locked manager was sent the key that unlocks it",
                ["node": node.description, "address": peer.address])
        }
        switch unlocking.authorizeAsker(node, isAtItsAddress: isAtItsAddress, lock: keys.holder.keyring.lock, self) {
        case .refuse(let failure): answer(failure)
        case .handOver: answer(nil)
        case .askMajority: recordUnlock(of: node, done: answer)
        }
    }

    func recordUnlock(of node: NodeID, done: @escaping (Failure?) -> Void) {
        submitRequest(.changeCluster(ChangeCluster { $0.unlocked = node }), within: .seconds(5), done: done)
    }
}

// MARK: - Locked nodes that were demoted

extension Manager {
    package func readmissionAsked(with ticket: Handle, peer: Peer) {
        guard let key = peer.remoteKey else { return peer.closeChannel() }
        stepReadmission(Readmission(of: peer.parameters.nodeID, ticket: ticket, key: key), peer)
    }

    private func stepReadmission(_ request: Readmission, _ peer: Peer) {
        guard !isStopped, peer.isOpen else { return }
        var generator = environment.makeGenerator()
        switch request.nextAction(keys: keys, self, from: &generator) {
        case .locate:
            locateAsker(request.node, peer) { manager, isThere in
                var located = request
                located.isAtItsAddress = isThere
                manager.stepReadmission(located, peer)
            }
        case .propose(let command):
            leadership?.proposeCommand(.renewNode(command)) { [weak self] _, failure in
                if failure == nil { self?.stepReadmission(request, peer) } else { peer.closeChannel() }
            }
        case .answer(let answer):
            peer.sendFrame(.enrolAnswer, flags: [.end, .response], answer.encodedForWiping())
            peer.closeChannel()
        }
    }
}
