import Bytes
import Cryptography
import Identity
import KeyManagement
import Meanings
import Model
import Sealing
import Store
import Wire

/// Generates the keys, identity and first command of a cluster's first manager.
package enum ClusterBootstrap {
    /// Bootstraps a cluster of one node: generates all its keys, and contacts no other node.
    ///
    /// - Parameter lock: with autolock the keyring is locked from its first write on.
    package static func createCluster(
        name: String, address: String, spec: ClusterSpec = ClusterSpec(), lock: LockPolicy? = nil, at now: Timestamp,
        from generator: inout SecureGenerator
    ) -> (NodeIdentity, Keyring) {
        var keys = ClusterKeyring(random: &generator)
        var lock = lock
        if lock?.autolock == true {
            keys.addKeys(of: ClusterKeyring([.unlock], epoch: 1, random: &generator))
            lock?.epoch = 1
        }
        var cluster = Cluster {
            $0.id = ClusterID(random: &generator)
            $0.spec = spec
            $0.lock = lock
        }
        cluster.rootEpoch = 1
        cluster.linkEpoch = 1
        cluster.certificateEpoch = 1
        var (identity, keyring) = drawNodeKeys(keys, of: cluster, from: &generator)
        identity.member = MemberID(1)
        identity.name = name
        identity.address = address
        identity.founder = true
        identity.certify(by: keyring, in: cluster, revision: Index(1), at: now, from: &generator)
        keyring.purged = Index(1)
        return (identity, keyring)
    }

    /// The first manager of a cluster that is refounded from `store`; it is a new node.
    package static func recreateCluster(
        _ store: ReplicatedStore, cluster keys: ClusterKeyring, name: String, address: String, at now: Timestamp,
        from generator: inout SecureGenerator
    ) -> (NodeIdentity, Keyring) {
        var (identity, keyring) = drawNodeKeys(keys, of: store.cluster ?? Cluster(), from: &generator)
        identity.name = name
        identity.address = address
        identity.refound(from: store, by: keyring, at: now, from: &generator)
        keyring.purged = store.nextBootstrapIndex
        return (identity, keyring)
    }

    /// The founder's first command, made from its identity and keyring, with two fresh tokens.
    package static func bootstrap(
        _ keys: ManagerKeys, availability: Availability, spec: ClusterSpec = ClusterSpec(),
        level: UInt32 = FeatureLevel.own, from generator: inout SecureGenerator
    ) throws(Failure) -> Bootstrap {
        guard let clusterKeys = keys.cluster else { throw Failure(.integrity, "the founder has no cluster keys") }
        let identity = keys.identity
        let keyring = keys.holder.keyring
        var cluster = Cluster()
        cluster.id = identity.clusterID
        // The defaults are written out, so that a later version with other defaults does not change this cluster.
        cluster.spec = ClusterSpec {
            $0.name = "default"
            $0.taskHistory = UInt32(spec.effectiveTaskHistory)
            $0.leaseMilliseconds = spec.effectiveLease.milliseconds
            $0.certificateSeconds = spec.effectiveCertificateSeconds
            $0.auditDays = spec.auditDays
            $0.addressPools = spec.addressPools
            $0.subnetPrefix = spec.subnetPrefix
            $0.nodePool = spec.nodePool
        }
        cluster.rootKey = identity.rootKey
        cluster.rootEpoch = 1
        cluster.certificateEpoch = 1
        cluster.payloadEpoch = 1
        cluster.linkEpoch = 1
        cluster.tokens = [
            try keys.makeToken(.worker, in: cluster, from: &generator),
            try keys.makeToken(.manager, in: cluster, from: &generator),
        ]
        cluster.lastMember = identity.member
        cluster.level = level
        cluster.lock = keyring.lock
        cluster.keyState = KeyState {
            $0.keys = clusterKeys.names
            $0.lastEpoch = 1
        }
        // A later manager's first log key rests on its disk unlocked until the cluster's keys arrive.
        if keyring.lock?.autolock == true { cluster.keyState?.purge = Index(1) }
        cluster.recommitKeys()
        return Bootstrap {
            $0.cluster = cluster
            $0.node = identity.row(keyring, availability: availability)
        }
    }

    /// Generates a node's own keys, and an identity without certificates.
    private static func drawNodeKeys(
        _ keys: ClusterKeyring, of cluster: Cluster, from generator: inout SecureGenerator
    ) -> (NodeIdentity, Keyring) {
        guard let linkKey = keys.linkKeys.key(of: cluster.linkEpoch) else {
            preconditionFailure("cluster keys without the link key in use")
        }
        var keyring = Keyring()
        keyring.generation = 1
        keyring.nodeKey = AgreementKey(random: &generator).secret
        keyring.clusterID = cluster.id
        keyring.nodeID = NodeID(random: &generator)
        let handle = Handle(random: &generator)
        keyring.ticket = handle
        keyring.ticketKey = linkKey.lend { LinkTicket(handle: handle, linkKey: $0).key }
        keyring.addClusterKeys(keys, lock: cluster.lock)
        keyring.addLogKey(SecretBox(Random.secret(32, from: &generator)))
        let identity = NodeIdentity {
            $0.version = NodeIdentity.currentVersion
            $0.clusterID = cluster.id
            $0.nodeID = keyring.nodeID
            $0.ticketEpoch = cluster.linkEpoch
        }
        return (identity, keyring)
    }
}

extension ClusterKeyring {
    /// Whether these keys suffice to refound `cluster`; a backup's, or those of a manager that was cut off, may not.
    package func canFound(_ cluster: Cluster?) -> Bool {
        guard let cluster else { return false }
        let inUse = [KeyKind.root, .link, .payload].map {
            KeyEpoch($0, epoch: cluster.epochInUse($0), commitment: Bytes())
        }
        return holds(inUse) && holds(cluster.neededKeys)
    }
}

extension NodeIdentity {
    /// Makes the node the first manager of a cluster that is recreated from `store`.
    ///
    /// Bug: a keyring for which `canFound` does not hold.
    package mutating func refound(
        from store: ReplicatedStore, by keyring: Keyring, at now: Timestamp, from generator: inout SecureGenerator
    ) {
        var cluster = store.cluster ?? Cluster()
        cluster.certificateEpoch = store.nextCertificateEpoch
        member = store.drawFounder(from: &generator)
        founder = false
        certify(by: keyring, in: cluster, revision: store.nextBootstrapIndex, at: now, from: &generator)
    }

    /// Gives the node a fresh incarnation and certificates from the cluster's root; it knows no other manager.
    fileprivate mutating func certify(
        by keyring: Keyring, in cluster: Cluster, revision: Index, at now: Timestamp,
        from generator: inout SecureGenerator
    ) {
        guard let rootSeed = keyring.cluster?[.root].key(of: cluster.rootEpoch), let nodeKey = keyring.nodeKey else {
            preconditionFailure("a first manager without its keys")
        }
        let root = SigningKey(seed: rootSeed)
        let issuing = Issuer(of: nodeID, in: cluster, root: root, at: now, from: &generator)
        incarnation = Incarnation(random: &generator)
        rootKey = root.publicKey.bytes
        roots = cluster.roots
        issuer = issuing.certificate
        ownIssuer = Bytes()
        certificate = issuing.key.certify(
            node: nodeID, role: .manager, key: AgreementKey(secret: nodeKey).publicKey, clusterID: clusterID,
            serial: Serial(random: &generator), epoch: cluster.certificateEpoch,
            validity: Validity(from: now, seconds: cluster.certificateSeconds), revision: revision)
        managers = [
            ManagerAddress {
                $0.nodeID = nodeID
                $0.address = address
                $0.name = name
            }
        ]
    }

    /// The row of a first manager, made from its identity and keys.
    package func row(_ keyring: Keyring, availability: Availability) -> Node {
        var node = Node()
        node.id = nodeID
        node.name = name
        node.incarnation = incarnation
        node.address = address
        node.spec = NodeSpec {
            $0.availability = availability
            $0.role = .manager
        }
        node.role = .manager
        node.member = member
        node.memberState = .voter
        node.key = keyring.nodeKey.map { AgreementKey(secret: $0).publicKey.bytes } ?? Bytes()
        node.ticket = keyring.ticket
        node.ticketEpoch = ticketEpoch
        node.rootEpoch = Anchor(self).newestRoot.epoch
        let body = certificateBody
        node.serial = body.serial
        node.certifiedAt = body.revision
        node.certificateStart = Timestamp(seconds: body.issuedAt)
        node.certificateEnd = Timestamp(seconds: body.notAfter)
        return node
    }
}
