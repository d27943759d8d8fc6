import Bytes
import Cryptography
import Model
import Wire

/// A key and its number. `EpochKey` in `proto/sealing.proto`.
package struct EpochKey: Message {
    package var epoch: UInt32 = 0
    /// 32 bytes.
    package var key: SecretBox?
    package var unknown = UnknownFields()

    package init() {}

    package init(epoch: UInt32, key: SecretBox) {
        precondition(key.count == 32, "a key of \(key.count) bytes")
        self.epoch = epoch
        self.key = key
    }

    package mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint32(1, "epoch", &epoch)
        try coder.secret(2, "key", &key)
        try coder.unknown(&unknown)
    }

    package func check() throws(WireError) {
        guard key?.count == 32 else { throw .invalid(field: 2, "a key has 32 bytes") }
    }

    /// 32 public bytes that only this key yields; the log stores them instead of the key.
    package var commitment: Digest? {
        key?.lend { BLAKE2b.digest(Bytes(utf8: "conclave/epoch/v1\0"), key: $0, personal: "cncl-epoch") }
    }
}

extension [EpochKey] {
    /// The key of `epoch`, or `nil`.
    package func key(of epoch: UInt32) -> SecretBox? { first { $0.epoch == epoch }?.key }
}

/// The keys that every manager holds and that are never in a log. `ClusterKeyring` in `proto/sealing.proto`.
package struct ClusterKeyring: Message {
    /// The keys that wrap secret keys, by ascending epoch.
    package var payloadKeys: [EpochKey] = []
    /// The epoch at the cluster's bootstrap; the store says which one is in use.
    package var payloadEpoch: UInt32 = 0
    /// The keys from which link tickets derive, by ascending epoch.
    package var linkKeys: [EpochKey] = []
    /// The epoch at the cluster's bootstrap; the store says which one is in use.
    package var linkEpoch: UInt32 = 0
    /// Ed25519 seed of the cluster's first root, until it is retired.
    package var rootSeed: SecretBox?
    /// Ed25519 seeds of the roots after the first, by ascending epoch.
    package var rootSeeds: [EpochKey] = []
    /// By ascending epoch.
    package var unlockKeys: [EpochKey] = []
    /// Keys the digests of requests once the first payload key, from which it derives, is gone.
    package var digestKey: SecretBox?
    package var unknown = UnknownFields()

    package init() {}

    /// The keys of a new cluster, epoch 1 each.
    package init(random generator: inout some RandomNumberGenerator) {
        payloadKeys = [EpochKey(epoch: 1, key: SecretBox(Random.secret(32, from: &generator)))]
        payloadEpoch = 1
        linkKeys = [EpochKey(epoch: 1, key: SecretBox(Random.secret(32, from: &generator)))]
        linkEpoch = 1
        rootSeed = SecretBox(Random.secret(32, from: &generator))
    }

    package mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "payload_keys", &payloadKeys)
        try coder.uint32(2, "payload_epoch", &payloadEpoch)
        try coder.messages(3, "link_keys", &linkKeys)
        try coder.uint32(4, "link_epoch", &linkEpoch)
        try coder.secret(5, "root_seed", &rootSeed)
        try coder.messages(32, "root_seeds", &rootSeeds)
        try coder.messages(33, "unlock_keys", &unlockKeys)
        try coder.secret(34, "digest_key", &digestKey)
        try coder.unknown(&unknown)
    }
}

/// All private keys of one node. `Keyring` in `proto/sealing.proto`.
///
/// Written as a whole, sealed under the unlock key; the file's generation increases by one with every write.
package struct Keyring: Message {
    package var generation: UInt64 = 0
    package var clusterID = ClusterID.none
    package var nodeID = NodeID.none
    /// X25519, for links; 32 bytes.
    package var nodeKey: SecretBox?
    /// Set only by earlier versions, whose managers each kept an issuing key.
    package var issuingSeed: SecretBox?
    package var ticket = Handle.none
    /// 32 bytes.
    package var ticketKey: SecretBox?
    /// The keys that seal the log and the snapshots, by ascending epoch; managers only.
    package var logKeys: [EpochKey] = []
    /// The epoch for new files.
    package var logEpoch: UInt32 = 0
    /// The cluster's keys; managers only.
    package var cluster: ClusterKeyring?
    /// The key of a renewal that is under way.
    package var nextNodeKey: SecretBox?
    /// The identity as of the last renewal. It is stored with its key, and overrides the file `identity`.
    package var identity: NodeIdentity?
    /// Managers only.
    package var lock: LockPolicy?
    /// The index that the manager had applied when its last finished rotation of the log key began.
    package var purged = Index.zero
    /// The public key that the daemon's unlock file stands for; empty: it has none.
    package var fileKey = Bytes()
    /// The same for the output of its unlock command.
    package var commandKey = Bytes()
    /// The slots of the default lock, without their sealed keys.
    package var openers: [KeySlot] = []
    /// As `NodeLock.since`.
    package var lockedSince = Timestamp.zero
    package var unknown = UnknownFields()

    package init() {}

    package mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "generation", &generation)
        try coder.bytes(2, "cluster_id", &clusterID)
        try coder.bytes(3, "node_id", &nodeID)
        try coder.secret(4, "node_key", &nodeKey)
        try coder.secret(5, "issuing_seed", &issuingSeed)
        try coder.bytes(6, "ticket", &ticket)
        try coder.secret(7, "ticket_key", &ticketKey)
        try coder.messages(8, "log_keys", &logKeys)
        try coder.uint32(9, "log_epoch", &logEpoch)
        try coder.message(10, "cluster", &cluster)
        try coder.secret(32, "next_node_key", &nextNodeKey)
        try coder.message(33, "identity", &identity)
        try coder.message(34, "lock", &lock)
        try coder.uint64(35, "purged", &purged)
        try coder.bytes(36, "file_key", &fileKey)
        try coder.bytes(37, "command_key", &commandKey)
        try coder.messages(38, "openers", &openers)
        try coder.uint64(39, "locked_since", &lockedSince)
        try coder.unknown(&unknown)
    }
}

/// The file `keyring`. `SealedKeyring` in `proto/sealing.proto`.
package struct SealedKeyring: Message {
    package var suite: UInt32 = 0
    package var clusterID = ClusterID.none
    package var nodeID = NodeID.none
    package var generation: UInt64 = 0
    /// Random; 16 bytes.
    package var salt = Bytes()
    /// 32 bytes.
    package var commitment = Bytes()
    package var sealed = Bytes()
    /// Empty: the keyring is not locked, and the file `unlock` holds its key.
    package var slots: [KeySlot] = []
    /// If locked: the handle of the node's link ticket.
    package var ticket = Handle.none
    /// If locked: the pre-shared key with which a demoted manager asks for a worker's certificate; 32 bytes.
    package var readmissionProof = Bytes()
    package var unknown = UnknownFields()

    package static let suite1: UInt32 = 1

    package init() {}

    package mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint32(1, "suite", &suite)
        try coder.bytes(2, "cluster_id", &clusterID)
        try coder.bytes(3, "node_id", &nodeID)
        try coder.uint64(4, "generation", &generation)
        try coder.bytes(5, "salt", &salt)
        try coder.bytes(6, "commitment", &commitment)
        try coder.bytes(7, "sealed", &sealed)
        try coder.messages(32, "slots", &slots)
        try coder.bytes(33, "ticket", &ticket)
        try coder.bytes(34, "readmission_proof", &readmissionProof)
        try coder.unknown(&unknown)
    }

    var context: Bytes {
        Context("conclave/keyring/v1\0").with(clusterID).with(nodeID).with(generation).with(salt).bytes
    }

    /// Seals `keyring` under `unlockKey`, which has 32 bytes.
    package init(
        sealing keyring: Keyring, unlockKey: borrowing SecretBytes, random generator: inout some RandomNumberGenerator
    ) {
        suite = Self.suite1
        clusterID = keyring.clusterID
        nodeID = keyring.nodeID
        generation = keyring.generation
        salt = Random.bytes(16, from: &generator)
        let key = CommittedKey(from: unlockKey, input: context, personal: "cncl-unlock")
        commitment = key.commitment.bytes
        sealed = XChaCha.seal(keyring.encodedSecret(), associated: context, key: key.key, random: &generator)
    }

    /// - Throws: `refused` for a wrong unlock key or a changed file.
    package func open(unlockKey: borrowing SecretBytes) throws(SealingError) -> Keyring {
        guard suite == Self.suite1 else { throw .unknownSuite(suite) }
        guard unlockKey.count == 32 else { throw .refused }
        let key = CommittedKey(from: unlockKey, input: context, personal: "cncl-unlock")
        do {
            try key.checkCommitment(commitment)
            let keyring = try Keyring.decode(XChaCha.openSecret(sealed, associated: context, key: key.key))
            guard keyring.clusterID == clusterID, keyring.nodeID == nodeID, keyring.generation == generation else {
                throw SealingError.refused
            }
            return keyring
        } catch {
            throw .refused
        }
    }
}
