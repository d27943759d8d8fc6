import Bytes
import Meanings
import Model
import Node
import Sealing
import Wire

/// An operator who keeps the cluster's keys: rotates them at random, changes the lock, and unlocks managers.
///
/// The keeper knows only the unlock keys that it was shown, so a manager that needs another one stays locked.
final class SimulatedKeeper {
    private unowned let cluster: ClusterSimulation
    /// Oldest first.
    private var unlockKeys: [SecretBox] = []
    private var rotations = 0
    var isEnding = false

    init(_ cluster: ClusterSimulation) { self.cluster = cluster }

    private var world: SimulatedWorld { cluster.world }

    func planChange() {
        world.plan(after: 200_000 + world.below(4_000_000)) { [self] in
            guard !isEnding else { return }
            changeSomething()
            planChange()
        }
    }

    private func changeSomething() {
        var change = ChangeCluster()
        switch world.below(8) {
        case 0, 1: change.rotate = [.payload, .link, .log, .unlock].filter { _ in world.below(2) == 0 }
        // A node that misses more roots than the cluster remembers has to join again.
        case 2 where rotations < StoreLimits.roots - 1:
            rotations += 1
            change.rotate = [.root]
        case 3: change.certificateSeconds = world.pick([3600, 86_400, 7 * 86_400, 90 * 86_400])
        case 4: change.autolock = world.below(4) != 0
        case 5: change.peerUnlock = world.below(4) != 0
        default: return fetchUnlockKey()
        }
        cluster.noteInStory(
            "the keeper asks for \(change.rotate.map(\.word)), autolock \(change.autolock.map(String.init) ?? "as it is")"
        )
        cluster.sendRequest(.changeCluster(change), to: world.pick(cluster.managers)) { _ in }
    }

    private func fetchUnlockKey() {
        let node = world.pick(cluster.managers)
        cluster.sendRequest(.getUnlockKey(GetUnlockKey()), to: node) { [self] answer in
            guard case .success(let reply) = answer, case .token(let shown)? = reply.result, let key = shown.token
            else {
                return
            }
            if !unlockKeys.contains(key) { unlockKeys.append(key) }
            cluster.noteInStory("the keeper sees unlock key \(reply.version)")
            let seen = ChangeCluster { $0.seenUnlockEpoch = UInt32(reply.version) }
            cluster.sendRequest(.changeCluster(seen), to: node) { _ in }
        }
    }

    /// Looks for a locked manager every few seconds, which leaves its peers the time to unlock it first.
    func planUnlocking() {
        world.plan(after: 500_000 + world.below(3_000_000)) { [self] in
            planUnlocking()
            let locked = cluster.nodes.filter { $0.isRunning && $0.daemon?.isLocked == true }
            if !locked.isEmpty { unlock(world.pick(locked)) }
        }
    }

    /// Picks the key by the slots on the manager's disk, since each wrong one would cost a second.
    private func unlock(_ node: SimulatedNode) {
        let slots = ["keyring", "keyring.copy"].flatMap { name in
            (try? SealedKeyring.decode(node.host.files.peek("\(SimulatedLife.state)/\(name)")))?.slots ?? []
        }
        guard let key = unlockKeys.last(where: { (try? KeySlot.findKey(for: $0, among: slots)) != nil }) else {
            return cluster.recordViolation("\(node.host.name) is locked by a key that no operator has seen")
        }
        cluster.noteInStory("the keeper unlocks \(node.host.name)")
        cluster.sendRequest(.unlockNode(UnlockNode { $0.key = key }), to: node) { _ in }
    }
}
