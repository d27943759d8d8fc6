import Bytes
import Cryptography
import Model
import Sealing
import Wire

/// A host's state directory, as somebody who has only that disk can read it.
struct StolenDisk {
    /// Also those that an interrupted write has left.
    let keyrings: [SealedKeyring]
    let halves: HeldHalves
    private let plainKeys: [Bytes]
    /// The file that the daemon reads first.
    private let current: SealedKeyring?

    init(of host: SimulatedHost) {
        let names = (try? host.files.list(SimulatedLife.state)) ?? []
        func read(_ name: String) -> Bytes { host.files.peek("\(SimulatedLife.state)/\(name)") }
        keyrings = names.filter { $0.hasPrefix("keyring") }.compactMap { try? SealedKeyring.decode(read($0)) }
        current = try? SealedKeyring.decode(read("keyring"))
        plainKeys = names.filter { $0.hasPrefix("unlock") }.map(read).filter { $0.count == 32 }
        halves = (try? HeldHalves.decode(read("halves"))) ?? HeldHalves()
    }

    var slots: [KeySlot] { current?.slots ?? [] }

    /// Whether anything on the disk opens a keyring with the cluster's keys.
    var revealsKeys: Bool { keyrings.contains { openAlone($0)?.cluster != nil } }

    private func openAlone(_ file: SealedKeyring) -> Keyring? {
        let keys = file.slots.flatMap { slot in halves.halves.compactMap { slot.key(with: $0.half) } }
        return plainKeys.lazy.compactMap { try? file.open(unlockKey: SecretBytes(copying: $0)) }.first
            ?? keys.lazy.compactMap { try? file.open(slotKey: $0) }.first
    }

    /// Whether the disk's keyring is not locked, or opens with one of these keys.
    func opens(withOneOf keys: [AgreementKey]) -> Bool {
        guard let current, current.nodeID != .none else { return true }
        return openAlone(current) != nil || keys.contains { (try? current.open(slotKey: $0)) != nil }
    }
}
