import Bytes
import KeyManagement
import Logging
import Meanings
import Membership
import Model
import Store
import Transport
import Wire

// MARK: - Rotating keys

extension Leadership {
    /// Spares the work that depends on the cluster's keys the wait for its next tick.
    func clusterChanged() {
        guard !isStopped else { return }
        manager.adoptOwnLock()
        stepReconciler(.keysChanged)
        stepKeyRotator(.tick)
        stepRenewals(.changed)
    }

    func hasKeys(_ node: NodeID) -> Bool { reconciler.hasConfirmedKeys(node, manager) }

    func keysReported(_ report: ClusterKeysStored) {
        purged[report.nodeID] = report.purged
        guard report.commitment == manager.store.cluster?.keyringCommitment, !hasKeys(report.nodeID) else { return }
        stepReconciler(.keysStored(report.nodeID, commitment: report.commitment.copied()))
        stepKeyRotator(.tick)
    }

    func stepKeyRotator(_ event: KeyRotator.Event) {
        guard !isStopped else { return }
        switch keyRotator.step(event, keys: manager.keys, hasKeys: hasKeys, manager) {
        case .propose(let command, let sealed)?:
            proposeCommand(command, sealed: sealed) { leadership, failure in
                if failure == nil, case .turnKeys(let turn) = command { leadership.logRotation(turn) }
                leadership.stepKeyRotator(.concluded(isDone: failure == nil))
            }
        case .store(let keys)?:
            manager.changeKeyring({ $0.addClusterKeys(keys, lock: nil) }) { [weak self] _, isDone in
                if isDone { self?.stepReconciler(.keysChanged) }
                self?.stepKeyRotator(.concluded(isDone: isDone))
            }
        case nil: break
        }
    }

    private func logRotation(_ turn: TurnKeys) {
        func words(_ keys: [KeyEpoch]) -> String { keys.map { "\($0.kind.word) \($0.epoch)" }.joined(separator: ", ") }
        let activated = manager.store.keyState?.keys.filter { $0.epoch == turn.activated } ?? []
        if !activated.isEmpty { manager.logger.info("new keys are in use", ["keys": words(activated)]) }
        if !turn.retired.isEmpty { manager.logger.info("old keys were retired", ["keys": words(turn.retired)]) }
    }
}

// MARK: - Renewing certificates

extension Leadership {
    func stepRenewals(_ event: Renewals.Event) {
        guard !isStopped else { return }
        renewalEffects.runEffects(renewals.step(event, keys: manager.keys, manager), by: carryOut)
    }

    private func channelEnd(to node: NodeID) -> ChannelEnd? {
        node == manager.identity.nodeID ? manager.ownAgentChannel : manager.links.peers[node]
    }

    private func carryOut(_ effect: Renewals.Effect) {
        switch effect {
        case .ask(let node, let due): channelEnd(to: node)?.sendFrame(.renewalDue, due.encoded())
        case .probe(let node, let address):
            manager.probeAddress(address) { [weak self] in self?.stepRenewals(.probed(node, error: $0)) }
        case .propose(let command): proposeCommand(.renewNode(command)) { $0.stepRenewals(.concluded(command.id, $1)) }
        case .answer(let node, let renewed):
            if let channelEnd = channelEnd(to: node), channelEnd.isOpen {
                channelEnd.sendFrame(.renewed, renewed.encodedForWiping())
            }
        case .warn(let node, let problem):
            manager.logger.warning(
                "node \(manager.store.node(node)?.name ?? ""): \(problem)", ["node": node.description])
        case .handOver(let why):
            manager.logger.warning("handing over leadership: \(why)")
            manager.member.transferLeadership(to: nil)
        }
    }
}
