import Model
import NodeAgent
import Sealing
import Transport

// MARK: - The default lock

extension LocalNode {
    /// Has the openers and the node's description follow the keyring and the role.
    func followLock() {
        guard !isStopped else { return }
        if openers == nil, let manager { openers = OpenerDriver(self, manager) }
        openers?.tickOpeners()
        let isAutolocked = !holder.keyring.autolockSlots.isEmpty
        agent?.describeLock(manager == nil ? nil : isAutolocked ? describeAutolock?(holder.keyring) : openers?.lock)
    }

    func holdersSlot(of pair: Handle) -> KeySlot? { openers?.slot(of: pair) }
    func halfAsked(by peer: Peer) { openers?.halfAsked(by: peer) }

    func holderArrived(_ peer: Peer, of pair: Handle) {
        guard let openers else { return peer.closeChannel() }
        openers.holderArrived(peer, of: pair)
    }
}
