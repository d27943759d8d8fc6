import Bytes

extension KeyState {
    package var stagedKeys: [KeyEpoch] { keys.filter { $0.epoch == stagedEpoch } }

    /// Whether a new key of this kind is wanted or staged.
    package func isRotating(_ kind: KeyKind) -> Bool {
        wanted.contains(kind) || stagedKeys.contains { $0.kind == kind }
    }
}

extension Cluster {
    /// The epoch of the key of this kind that is in use; 0: there is none.
    package func epochInUse(_ kind: KeyKind) -> UInt32 {
        switch kind {
        case .payload: payloadEpoch
        case .link: linkEpoch
        case .root: rootEpoch
        case .unlock: lock?.epoch ?? 0
        default: 0
        }
    }

    /// The keys without which a manager can't lead: all that are named, except the staged ones.
    package var neededKeys: [KeyEpoch] {
        keyState.map { state in state.keys.filter { $0.epoch != state.stagedEpoch } } ?? []
    }

    /// Keys that were replaced, and are not retired yet.
    package var oldKeys: [KeyEpoch] { neededKeys.filter { $0.epoch != epochInUse($0.kind) } }

    /// The token that `swarm join-token` shows; `nil` between a rotation and the leader's next tick.
    package func standingToken(_ role: Role) -> JoinToken? {
        tokens.first { $0.role == role && !$0.limited && !$0.rotated }
    }

    /// Recomputes `keyringCommitment`. It only tells one set of keys from another, so it need not be a hash.
    package mutating func recommitKeys() {
        var sum = [UInt8](repeating: 0, count: 32)
        for key in keyState?.keys ?? [] {
            for (index, byte) in key.commitment.prefix(32).enumerated() { sum[index] ^= byte }
        }
        for index in 0..<8 { sum[index] ^= UInt8(truncatingIfNeeded: (lock?.revision.rawValue ?? 0) >> (8 * index)) }
        keyringCommitment = Bytes(sum)
    }
}
