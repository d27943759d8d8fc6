import Dispatching
import KeyManagement
import Logging
import Membership
import Model
import Platform
import Raft
import Store
import Transport
import Wire

// MARK: - Reconciling nodes and members

extension Leadership {
    func stepReconciler(_ event: Reconciler.Event) {
        guard !isStopped else { return }
        reconcilerEffects.runEffects(reconciler.step(event, manager), by: carryOut)
    }

    private func carryOut(_ effect: Reconciler.Effect) {
        switch effect {
        case .bootstrap: proposeBootstrap()
        case .propose(let command, let correction): proposeCommand(command) { $0.concludeCorrection(correction, $1) }
        case .changeMembers(let change):
            manager.member.changeMembers([change]) { [weak self] in
                self?.concludeCorrection(.members(change), $0.failure)
            }
        case .sendKeys(let node): sendClusterKeys(to: node)
        case .fence(let nodes): stepDispatcher(.fenced(nodes))
        case .unfence(let nodes): stepDispatcher(.unfenced(nodes))
        }
    }

    private func proposeBootstrap() {
        var generator = environment.makeGenerator()
        do throws(Failure) {
            var bootstrap = try ClusterBootstrap.bootstrap(
                manager.keys, availability: manager.bootstrapAvailability, spec: manager.bootstrapSpec,
                level: manager.links.offeredLevel, from: &generator)
            bootstrap.cluster?.spec?.snapshotEntries = manager.sizes.snapshotEntries
            bootstrap.cluster?.spec?.tickMilliseconds = Member.tick.milliseconds
            proposeCommand(.bootstrap(bootstrap)) { $0.concludeCorrection(.bootstrap, $1) }
        } catch {
            manager.haltProcess(error)
        }
    }

    private func sendClusterKeys(to node: NodeID) {
        var generator = environment.makeGenerator()
        guard let peer = manager.links.peers[node], peer.role == .manager, let link = peer.linkKeys,
            let keys = manager.keys.sealClusterKeys(of: manager.store.cluster, to: node, over: link, from: &generator)
        else { return }
        // Only a leader that still leads hands the keys out.
        manager.member.readIndex {
            if $0.failure == nil, peer.role == .manager { peer.sendFrame(.clusterKeys, keys.encoded()) }
        }
    }

    private func concludeCorrection(_ correction: Reconciler.Correction, _ failure: Failure?) {
        let logger = manager.logger
        switch (correction, failure) {
        case (.members(let change), nil): logger.info("members changed: \(describe(change))")
        case (.members, let failure?): logger.debug("members not changed: \(failure.message)")
        case (.replacedRow(let node, let address), nil):
            logger.warning(
                "a manager was removed because another one joined from its address",
                ["node": node.description, "address": address])
        case (.approval, let failure?) where failure.code == .denied || failure.code == .conflict:
            logger.warning("a manager was not approved: \(failure.message)")
        case (.bootstrap, let failure?) where !hasLoggedBootstrap:
            hasLoggedBootstrap = true
            logger.error("the cluster could not be initialized: \(failure.message)")
        default: break
        }
        stepReconciler(.concluded(correction, failure))
    }

    private func describe(_ change: MemberChange) -> String {
        func name(_ member: MemberID) -> String { manager.store.node(of: member)?.name ?? "member \(member)" }
        return switch change {
        case .addLearner(let member): "\(name(member)) is a learner"
        case .makeVoter(let member): "\(name(member)) is a voter"
        case .remove(let member): "\(name(member)) was removed"
        }
    }
}
