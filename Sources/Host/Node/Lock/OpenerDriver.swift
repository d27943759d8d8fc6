import Bytes
import KeyManagement
import Link
import Logging
import Managing
import Meanings
import Model
import Platform
import Sealing
import Transport

/// Carries out what `Openers` decides for a running manager: answers its holders, tries its TPM, and writes its keyring.
final class OpenerDriver {
    private unowned let node: LocalNode
    private let manager: Manager
    private let environment: any Environment
    private var openers: Openers
    /// The open connections of the holders that have shown their halves.
    private var holders: [NodeID: Peer] = [:]
    private var isWriting = false
    private var isStopped = false
    /// When the TPM is tried next; `nil`: it is being tried.
    private var tpmDue: Moment? = Moment.zero
    private var tpmBackoff = Backoff<Duration>(from: .seconds(5), upTo: OpenerDriver.trialPause)

    /// So that a cleared TPM is found before the next power cut.
    private static let trialPause = Duration.seconds(3600)
    /// How long a connection may take to show its half.
    private static let proofLimit = Duration.seconds(10)

    init(_ node: LocalNode, _ manager: Manager) {
        self.node = node
        self.manager = manager
        environment = node.parts.environment
        openers = Openers(at: environment.time.now, generator: environment.makeGenerator())
    }

    private var keyring: Keyring { node.holder.keyring }
    private var logger: Logger { node.parts.logger }
    var lock: NodeLock { openers.describeLock(keyring, manager) }

    func stopOpeners() {
        isStopped = true
        for id in holders.keys.sorted() { holders[id]?.closeChannel() }
    }

    /// Brings the keyring in line with the openers; called each second, and when one of them has news.
    func tickOpeners() {
        guard !isStopped, !isWriting else { return }
        tryTPMIfDue()
        if let slots = openers.nextOpeners(keyring, manager) { return storeOpeners(slots) }
        for id in openers.releasedHolders(keyring, manager) {
            holders[id]?.sendHolding {
                $0.isReleased = true
                $0.isUnlocked = keyring.wantedSlots.isEmpty && keyring.wantsOpeners
            }
            holders[id]?.closeChannel()
        }
    }

    private func storeOpeners(_ slots: [KeySlot]) {
        let wasLocked = keyring.isLockedByOpeners
        let boot = slots.isEmpty ? nil : node.hostKeys.bootSlot(environment, logger)
        let time = environment.time.wallClock
        isWriting = true
        node.changeKeyring({ $0.setOpeners(slots, boot: boot, at: time) }) { [weak self] error in
            guard let self, !isStopped else { return }
            isWriting = false
            guard error == nil else { return }
            if slots.isEmpty { node.hostKeys.memory?.forgetKey() }
            if !wasLocked, keyring.isLockedByOpeners { logger.info("this manager's disk is locked now") }
            if wasLocked, keyring.wantedSlots.isEmpty { logger.warning("this manager's disk is no longer locked") }
            node.followLock()
        }
    }

    // MARK: - Holders

    func slot(of pair: Handle) -> KeySlot? { openers.slot(of: pair, keyring) }

    func halfAsked(by peer: Peer) {
        peer.onMessage = { [weak self, unowned peer] frame in
            defer { peer.closeChannel() }
            guard let asked = Holding(frame), let self, !isStopped, !isWriting, peer.access == .full else { return }
            switch openers.answerAsker(peer.node, holding: asked.pairs, keyring, manager) {
            case .half(let half): peer.sendHolding { $0.half = half.secret }
            case .release: peer.sendHolding { $0.isReleased = true }
            case .none: break
            }
        }
    }

    func holderArrived(_ peer: Peer, of pair: Handle) {
        guard let slot = slot(of: pair) else { return peer.closeChannel() }
        let timer = environment.time.after(Self.proofLimit) { peer.closeChannel() }
        let closed = peer.onClosed
        peer.onMessage = { [weak self, unowned peer] frame in
            guard let shown = Holding(frame), let self, !isStopped, slot.key(with: shown.half) != nil else {
                return peer.closeChannel()
            }
            timer.cancel()
            if let old = holders.updateValue(peer, forKey: slot.holder), old !== peer { old.closeChannel() }
            openers.noteProof(of: slot, leaves: shown.leaves)
            node.followLock()
        }
        peer.onClosed = { [weak self, unowned peer] in
            closed?()
            guard let self, holders[slot.holder] === peer else { return }
            holders[slot.holder] = nil
            openers.noteLoss(of: slot.holder, at: environment.time.now)
        }
    }

    // MARK: - The TPM

    private func tryTPMIfDue() {
        guard keyring.wantsOpeners else {
            openers.newTPMSlot = nil
            tpmDue = tpmDue.map { _ in .zero }
            return
        }
        guard let tpm = node.hostKeys.tpm, let due = tpmDue, due <= environment.time.now else { return }
        let known = openers.newTPMSlot ?? keyring.openers.tpm
        guard known != nil || tpm.isPresent else { return }
        tpmDue = nil
        // A TPM that was cleared or replaced gets a new secret. One that only fails for a while keeps its slot.
        let renew = { [weak self, environment] in
            tpm.makeSlot(environment.makeGenerator()) { self?.tpmTried(new: $0, fault: $1) }
        }
        guard let known else { return renew() }
        tpm.openSlot(known) { [weak self] key, _ in
            if key == nil { renew() } else { self?.tpmTried(new: nil, fault: nil) }
        }
    }

    private func tpmTried(new: KeySlot?, fault: Fault?) {
        guard !isStopped else { return }
        if let fault, openers.tpmFault == nil { logger.warning("the TPM can't be used", ["why": fault.text]) }
        if fault == nil { tpmBackoff.reset() }
        tpmDue = environment.time.now + (fault == nil ? Self.trialPause : tpmBackoff.takePause())
        openers.tpmFault = fault
        openers.newTPMSlot = new ?? openers.newTPMSlot
        node.followLock()
    }
}
