import Cryptography
import ManagerState
import Meanings
import Model
import Sealing
import Store
import Wire

/// Decides which openers a manager's keyring has. `Contributors/Identity.md` has the whole story.
///
///     invited ──asks──▶ offered ──shows its half──▶ proven ──keyring written──▶ paired ──▶ released
///
/// Neither side may rely on the other too early. So a pair counts only once its holder has shown the half from its own disk,
/// and a holder deletes its half only once the keyring no longer needs it (K5).
package struct Openers {
    /// The answer to a node that asks for a half.
    package enum Offer: Equatable {
        case half(HolderHalf)
        /// The node is not needed, and deletes the halves that it has.
        case release
        /// The node keeps what it has, and may ask again.
        case none
    }

    /// How long a holder may be away before it counts as failing; enough for most reboots.
    package static let patience = Duration.seconds(60)

    /// The slot of a secret that the TPM has just sealed and opened.
    package var newTPMSlot: KeySlot?
    package var tpmFault: Fault?
    private var offered: [NodeID: KeySlot] = [:]
    /// The pairs whose holders have shown their halves on a connection that is still open.
    private var proven: [NodeID: KeySlot] = [:]
    private var lostAt: [NodeID: Moment] = [:]
    private var leaving: Set<NodeID> = []
    private let startedAt: Moment
    private var generator: SecureGenerator

    package init(at now: Moment, generator: SecureGenerator) {
        startedAt = now
        self.generator = generator
    }

    // MARK: - Holders

    /// - Parameter held: the pairs that the node has.
    package mutating func answerAsker(
        _ node: NodeID, holding held: [Handle], _ keyring: Keyring, _ view: some ManagerView
    )
        -> Offer
    {
        let stored = keyring.openers.holders.first { $0.holder == node }
        // A manager that was put back to a time without a recovery key may be put forward again.
        guard stored.map({ held.contains($0.pair) }) != true, keyring.lock?.recoveryKey != nil, view.isLed,
            let row = view.store.node(node)
        else { return .none }
        let hasRoom = stored != nil || room(beside: keyring.openers.holders, at: view.now) > 0
        guard keyring.wantsOpeners, Self.mayHold(row, view), hasRoom else { return stored == nil ? .release : .none }
        let half = HolderHalf(random: &generator)
        offered[node] = KeySlot(holder: row, with: half, at: view.store.index, random: &generator)
        return .half(half)
    }

    /// The slot that a hello names; `nil`: this manager knows no such pair.
    package func slot(of pair: Handle, _ keyring: Keyring) -> KeySlot? {
        (keyring.openers.holders + offered.values).first { $0.pair == pair }
    }

    /// - Parameter leaves: whether the holder is about to leave the cluster.
    package mutating func noteProof(of slot: KeySlot, leaves: Bool) {
        proven[slot.holder] = slot
        if leaves { leaving.insert(slot.holder) }
    }

    package mutating func noteLoss(of holder: NodeID, at now: Moment) {
        proven[holder] = nil
        offered[holder] = nil
        leaving.remove(holder)
        lostAt[holder] = now
    }

    /// The holders that may delete their halves.
    package func releasedHolders(_ keyring: Keyring, _ view: some ManagerView) -> [NodeID] {
        let needed = (keyring.openers + wantedOpeners(keyring, view)).holders.map(\.holder)
        return proven.keys.filter { !needed.contains($0) }.sorted()
    }

    private func isSilent(_ holder: NodeID, at now: Moment) -> Bool {
        proven[holder] == nil && now - (lostAt[holder] ?? startedAt) >= Self.patience
    }

    /// The number of further holders to look for. Pairs stay, so that snapshots from different days open each other, unless
    /// all of them fail.
    private func room(beside holders: [KeySlot], at now: Moment) -> Int {
        max(NodeLock.mostHolders - holders.count, holders.allSatisfy { isSilent($0.holder, at: now) } ? 1 : 0)
    }

    /// A daemon on the manager's own host would keep its half on the same disk.
    private static func mayHold(_ row: Node, _ view: some ManagerView) -> Bool {
        guard row.id != view.identity.nodeID, !row.pending, !row.isCompromised else { return false }
        return SocketAddress(row.address)?.host != SocketAddress(view.identity.address)?.host
    }

    /// After a start the store is an old snapshot, which may lack a holder that is still there.
    private static func wasDismissed(_ slot: KeySlot, _ view: some ManagerView) -> Bool {
        guard view.isLeading || view.isLed && view.store.index >= slot.pairedAt else { return false }
        return view.store.node(slot.holder)?.isCompromised != false
    }

    /// The nodes to ask, managers first: they are the last to be removed.
    private func candidates(beside holders: [KeySlot], _ view: some ManagerView) -> [Node] {
        let count = room(beside: holders, at: view.now)
        var found: [Node] = []
        func consider(_ row: Node) -> Bool {
            let isNew = !holders.contains { $0.holder == row.id } && !found.contains { $0.id == row.id }
            if found.count < count, row.canHoldHalf, isNew, Self.mayHold(row, view) { found.append(row) }
            return found.count < count
        }
        for row in view.store.memberRows { _ = consider(row) }
        view.store.nodes.scan(from: .none) { consider($1) }
        return found
    }

    // MARK: - The keyring

    private func wantedOpeners(_ keyring: Keyring, _ view: some ManagerView) -> [KeySlot] {
        guard keyring.wantsOpeners else { return [] }
        let stored = keyring.openers.holders.map { proven[$0.holder] ?? $0 }
        let new = proven.values.filter { !stored.contains($0) }.sorted { $0.holder < $1.holder }
        var holders = (stored + new).filter { !leaving.contains($0.holder) && !Self.wasDismissed($0, view) }
        while holders.count > NodeLock.mostHolders {
            holders.remove(at: holders.firstIndex { isSilent($0.holder, at: view.now) } ?? holders.count - 1)
        }
        return [newTPMSlot ?? keyring.openers.tpm].compactMap(\.self) + holders
    }

    /// The openers to write the keyring with; `nil`: it stays as it is.
    ///
    /// `status` must never call a disk locked that has its key. So the last opener goes only once the store says that it will.
    package func nextOpeners(_ keyring: Keyring, _ view: some ManagerView) -> [KeySlot]? {
        let wanted = wantedOpeners(keyring, view)
        guard wanted != keyring.openers.filter(\.isOpener) else { return nil }
        guard wanted.isEmpty, keyring.isLockedByOpeners else { return wanted }
        let recorded = view.store.node(view.identity.nodeID)?.description?.lock
        return recorded?.since == keyring.lockedSince && recorded?.isLocked == false ? wanted : nil
    }

    /// The default lock, for the node's description.
    package func describeLock(_ keyring: Keyring, _ view: some ManagerView) -> NodeLock {
        let wanted = wantedOpeners(keyring, view)
        let paired = keyring.openers.holders.filter { slot in wanted.contains { $0.holder == slot.holder } }
        var lock = NodeLock()
        lock.since = keyring.lockedSince
        lock.isLocked = keyring.isLockedByOpeners && !wanted.isEmpty
        lock.recoveryKey = lock.isLocked
        guard keyring.wantsOpeners else { return lock }
        lock.tpm = keyring.openers.tpm != nil
        lock.tpmFault = tpmFault
        func holder(_ id: NodeID, _ name: String, isPaired: Bool) -> LockHolder {
            LockHolder {
                $0.nodeID = id
                $0.name = name
                $0.isPaired = isPaired
                $0.isSilent = isPaired && isSilent(id, at: view.now)
            }
        }
        lock.holders =
            paired.map { holder($0.holder, $0.holderName, isPaired: true) }
            + candidates(beside: paired, view).map { holder($0.id, $0.name, isPaired: false) }
        return lock
    }
}

extension Node {
    /// Not inlined, which would stop the optimiser of Swift 6.3.1.
    @inline(never)
    fileprivate var canHoldHalf: Bool {
        guard let status, status.state == .ready, let description else { return false }
        return description.level >= 14
    }
}

extension Keyring {
    /// - Parameter boot: the slot of the key in the host's memory; `nil`: it has none.
    package mutating func setOpeners(_ slots: [KeySlot], boot: KeySlot?, at time: Timestamp) {
        openers = slots.isEmpty ? [] : slots + [boot].compactMap(\.self)
        lockedSince = slots.isEmpty ? .zero : lockedSince.unlessZero ?? time
    }
}
