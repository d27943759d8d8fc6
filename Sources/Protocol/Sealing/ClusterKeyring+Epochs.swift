import Bytes
import Cryptography
import Meanings
import Model
import Wire

extension ClusterKeyring {
    private static let kinds: [KeyKind] = [.payload, .link, .root, .unlock]

    /// The keys of one kind, by ascending epoch.
    package subscript(kind: KeyKind) -> [EpochKey] {
        get {
            switch kind {
            case .payload: payloadKeys
            case .link: linkKeys
            case .root: (rootSeed.flatMap { $0.count == 32 ? [EpochKey(epoch: 1, key: $0)] : nil } ?? []) + rootSeeds
            case .unlock: unlockKeys
            default: []
            }
        }
        set {
            switch kind {
            case .payload: payloadKeys = newValue
            case .link: linkKeys = newValue
            case .root:
                rootSeed = newValue.key(of: 1)
                rootSeeds = newValue.filter { $0.epoch != 1 }
            case .unlock: unlockKeys = newValue
            default: break
            }
        }
    }

    /// New keys of one epoch.
    package init(_ kinds: [KeyKind], epoch: UInt32, random generator: inout some RandomNumberGenerator) {
        self.init()
        for kind in kinds { self[kind] = [EpochKey(epoch: epoch, key: SecretBox(Random.secret(32, from: &generator)))] }
    }

    /// Every key as the store names it.
    package var names: [KeyEpoch] {
        Self.kinds.flatMap { kind in
            self[kind].map { KeyEpoch(kind, epoch: $0.epoch, commitment: $0.commitment?.bytes ?? Bytes()) }
        }
    }

    /// Whether all these keys are here. An epoch is staged in the log before anyone stores it, so it means one key.
    package func holds(_ named: [KeyEpoch]) -> Bool { named.allSatisfy { self[$0.kind].key(of: $0.epoch) != nil } }

    /// Whether these are the very keys that `cluster` needs; for keys from outside, such as a backup's.
    package func belong(to cluster: Cluster) -> Bool {
        guard cluster.keyState != nil else { return cluster.keyringCommitment == commitment.bytes }
        return cluster.neededKeys.allSatisfy(names.contains)
    }

    /// A hash of the whole keyring, by which earlier versions named it in the store.
    package var commitment: Digest {
        let encoded = encodedSecret()
        return unsafe encoded.borrow { unsafe BLAKE2b.digest($0, personal: "cncl-keyring") }
    }

    /// The keyring with only the keys that `isKept` accepts.
    package func keeping(_ isKept: (KeyKind, _ epoch: UInt32) -> Bool) -> ClusterKeyring {
        var kept = self
        kept.digestKey = requestKey
        for kind in Self.kinds { kept[kind] = self[kind].filter { isKept(kind, $0.epoch) } }
        return kept
    }

    /// The keyring with only these keys.
    package func keeping(_ named: [KeyEpoch]) -> ClusterKeyring {
        keeping { kind, epoch in named.contains { $0.kind == kind && $0.epoch == epoch } }
    }

    /// The keyring without the keys that `state` has retired. Keys of later epochs stay: `state` may be behind.
    ///
    /// - Parameter lockEpoch: the unlock key that stays in any case, since the keyring is locked by it.
    package func dropping(retiredBy state: KeyState?, lockEpoch: UInt32?) -> ClusterKeyring {
        guard let state else { return self }
        return keeping { kind, epoch in
            epoch > state.lastEpoch || kind == .unlock && epoch == lockEpoch
                || state.keys.contains { $0.kind == kind && $0.epoch == epoch }
        }
    }

    /// Adds the keys that this keyring lacks; none is ever replaced.
    package mutating func addKeys(of other: ClusterKeyring) {
        for kind in Self.kinds {
            let held = self[kind]
            self[kind] = (held + other[kind].filter { held.key(of: $0.epoch) == nil }).sorted { $0.epoch < $1.epoch }
        }
        digestKey = digestKey ?? other.digestKey
    }

    /// The key of the requests' digests. It never rotates: a request that is sent again must give the same digest.
    package var requestKey: SecretBox? {
        if let digestKey, digestKey.count == 32 { return digestKey }
        return payloadKeys.key(of: 1).map { first in
            SecretBox(first.lend { BLAKE2b.derive(from: $0, input: Bytes(utf8: "request"), personal: "cncl-digest") })
        }
    }
}
