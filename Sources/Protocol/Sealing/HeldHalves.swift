import Bytes
import Model
import Wire

/// One half that a node holds for a manager. `HeldHalf` in `proto/sealing.proto`.
package struct HeldHalf: Message {
    /// Its ID, name, address and `listed`.
    @Boxed package var manager: ManagerAddress?
    /// 32 bytes.
    package var half: SecretBox?
    package var unknown = UnknownFields()

    package init() {}

    package mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "manager", &_manager)
        try coder.secret(2, "half", &half)
        try coder.unknown(&unknown)
    }
}

/// The file `halves`. It lies outside the keyring, so a locked manager can open another. `HeldHalves` in
/// `proto/sealing.proto`.
package struct HeldHalves: Message {
    /// The newest first.
    package var halves: [HeldHalf] = []
    package var unknown = UnknownFields()

    package init() {}

    package mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "halves", &halves)
        try coder.unknown(&unknown)
    }
}

extension HeldHalves {
    /// A manager that is put back to a snapshot may need an earlier pair than its latest.
    private static let mostForOneManager = 4

    package func halves(for manager: NodeID) -> [HolderHalf] {
        halves.filter { $0.manager?.nodeID == manager }.compactMap { HolderHalf($0.half) }
    }

    /// Each manager once.
    package var managers: [ManagerAddress] {
        var seen: Set<NodeID> = []
        return halves.compactMap(\.manager).filter { seen.insert($0.nodeID).inserted }
    }

    package mutating func add(_ half: HolderHalf, for manager: ManagerAddress) {
        let earlier = halves.filter { $0.manager?.nodeID == manager.nodeID }.prefix(Self.mostForOneManager - 1)
        remove(for: manager.nodeID)
        let new = HeldHalf {
            $0.manager = manager.forHolder
            $0.half = half.secret
        }
        halves = [new] + earlier + halves
    }

    package mutating func remove(for manager: NodeID) { halves.removeAll { $0.manager?.nodeID == manager } }

    /// Takes the addresses from a leader's list of managers, and drops the halves of those that were removed or demoted.
    package mutating func follow(_ listed: [ManagerAddress]) {
        halves = halves.compactMap { held in
            guard let known = held.manager, let revision = listed.first?.listed, revision >= known.listed else {
                return held
            }
            var held = held
            held.manager = listed.first { $0.nodeID == known.nodeID }?.forHolder
            return held.manager == nil ? nil : held
        }
    }
}

extension ManagerAddress {
    /// Without the fields that each renewal changes.
    fileprivate var forHolder: ManagerAddress {
        ManagerAddress {
            $0.nodeID = nodeID
            $0.name = name
            $0.address = address
            $0.listed = listed
        }
    }
}
