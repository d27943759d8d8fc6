import Bytes
import Identity
import Model
import Primitives
import Sealing
import Store
import Wire

/// Generates the keys, identity and first command of a cluster's first manager.
package enum Founding {
    /// Founds a cluster of one node: generates all its keys, and contacts no other node.
    package static func foundCluster(
        name: String, address: String, at now: Timestamp, from generator: inout SecureGenerator
    ) -> (NodeIdentity, Keyring) {
        let cluster = ClusterKeyring(random: &generator)
        var (identity, keyring) = drawNodeKeys(for: cluster, of: nil, from: &generator)
        identity.member = MemberID(1)
        identity.name = name
        identity.address = address
        identity.founder = true
        identity.certify(by: keyring, epoch: 1, at: now, from: &generator)
        keyring.logKeys = [EpochKey(epoch: 1, key: SecretBox(Random.secret(32, from: &generator)))]
        keyring.logEpoch = 1
        return (identity, keyring)
    }

    /// The first manager of a cluster that is refounded from `store`; it is a new node.
    package static func foundAnew(
        _ store: ReplicatedStore, cluster: ClusterKeyring, name: String, address: String, at now: Timestamp,
        from generator: inout SecureGenerator
    ) -> (NodeIdentity, Keyring) {
        var (identity, keyring) = drawNodeKeys(for: cluster, of: store.cluster?.id, from: &generator)
        identity.member = store.drawFounder(from: &generator)
        identity.name = name
        identity.address = address
        identity.certify(by: keyring, epoch: store.nextCertificateEpoch, at: now, from: &generator)
        keyring.logKeys = [EpochKey(epoch: 1, key: SecretBox(Random.secret(32, from: &generator)))]
        keyring.logEpoch = 1
        return (identity, keyring)
    }

    /// The founder's first command, made from its identity and keyring, with two fresh tokens.
    package static func bootstrap(
        _ keys: ManagerKeys, availability: Availability, from generator: inout SecureGenerator
    ) throws(Failure) -> Bootstrap {
        guard let clusterKeys = keys.cluster else { throw Failure(.integrity, "the founder has no cluster keys") }
        let (identity, defaults) = (keys.identity, ClusterSpec())
        var cluster = Cluster()
        cluster.id = identity.clusterID
        // The defaults are written out, so that a later version with other defaults does not change this cluster.
        cluster.spec = ClusterSpec {
            $0.name = "default"
            $0.taskHistory = UInt32(defaults.effectiveTaskHistory)
            $0.leaseMilliseconds = defaults.effectiveLease.milliseconds
            $0.certificateSeconds = defaults.effectiveCertificateSeconds
        }
        cluster.rootKey = identity.rootKey
        cluster.rootEpoch = 1
        cluster.certificateEpoch = 1
        cluster.issuingKeys = [IssuingKey { ($0.nodeID, $0.certificate) = (identity.nodeID, identity.ownIssuer) }]
        cluster.tokens = [
            try keys.makeToken(.worker, from: &generator), try keys.makeToken(.manager, from: &generator),
        ]
        cluster.payloadKeys = clusterKeys.payloadKeys.map { key in
            KeyEpoch { ($0.epoch, $0.commitment) = (key.epoch, key.commitment?.bytes ?? Bytes()) }
        }
        cluster.payloadEpoch = clusterKeys.payloadEpoch
        cluster.linkEpoch = clusterKeys.linkEpoch
        cluster.lastMember = identity.member
        cluster.level = 1
        cluster.keyringCommitment = clusterKeys.commitment.bytes
        return Bootstrap { ($0.cluster, $0.node) = (cluster, identity.row(keys.keyring, availability: availability)) }
    }

    /// Generates a node's own keys, and an identity without certificates.
    private static func drawNodeKeys(
        for cluster: ClusterKeyring, of known: ClusterID?, from generator: inout SecureGenerator
    ) -> (NodeIdentity, Keyring) {
        guard let linkKey = cluster.linkKeys.key(of: cluster.linkEpoch) else {
            preconditionFailure("cluster keys without the link key in use")
        }
        var keyring = Keyring()
        keyring.generation = 1
        keyring.issuingSeed = SecretBox(Random.secret(32, from: &generator))
        keyring.nodeKey = AgreementKey(random: &generator).secret
        keyring.clusterID = known ?? ClusterID(random: &generator)
        keyring.nodeID = NodeID(random: &generator)
        let handle = Handle(random: &generator)
        keyring.ticket = handle
        keyring.ticketKey = linkKey.lend { LinkTicket(handle: handle, linkKey: $0).key }
        keyring.cluster = cluster
        let identity = NodeIdentity {
            $0.version = NodeIdentity.currentVersion
            $0.clusterID = keyring.clusterID
            $0.nodeID = keyring.nodeID
            $0.ticketEpoch = cluster.linkEpoch
        }
        return (identity, keyring)
    }
}

extension ClusterKeyring {
    /// Whether these keys suffice to refound a cluster; keys from outside, such as a backup's, may be incomplete.
    package var canFound: Bool {
        rootSeed?.count == 32 && linkKeys.key(of: linkEpoch) != nil && payloadKeys.key(of: payloadEpoch) != nil
    }
}

extension NodeIdentity {
    /// Makes the node a first manager: it gets a fresh incarnation and certificates from the cluster's root, and knows
    /// no other manager.
    ///
    /// Bug: a keyring without the keys of a manager.
    package mutating func certify(
        by keyring: Keyring, epoch: UInt32, at now: Timestamp, from generator: inout SecureGenerator
    ) {
        guard let rootSeed = keyring.cluster?.rootSeed, let issuingSeed = keyring.issuingSeed,
            let nodeKey = keyring.nodeKey
        else { preconditionFailure("a first manager without its keys") }
        let root = SigningKey(seed: rootSeed)
        let issuing = SigningKey(seed: issuingSeed)
        incarnation = Incarnation(random: &generator)
        rootKey = root.publicKey.bytes
        ownIssuer = Root.certify(
            issuingKey: issuing.publicKey, of: nodeID, clusterID: clusterID, serial: Serial(random: &generator),
            epoch: epoch, validity: Validity(from: now, seconds: CertificateBody.maxSeconds), root: root)
        issuer = ownIssuer
        certificate = issuing.certify(
            node: nodeID, role: .manager, key: AgreementKey(secret: nodeKey).publicKey, clusterID: clusterID,
            serial: Serial(random: &generator), epoch: epoch,
            validity: Validity(from: now, seconds: ClusterSpec().effectiveCertificateSeconds))
        let own = ManagerAddress {
            $0.nodeID = nodeID
            $0.address = address
        }
        managers = [own]
    }

    /// The row of a first manager, made from its identity and keys.
    package func row(_ keyring: Keyring, availability: Availability) -> Node {
        var node = Node()
        node.id = nodeID
        node.name = name
        node.spec = NodeSpec {
            $0.availability = availability
            $0.role = .manager
        }
        node.role = .manager
        node.member = member
        node.memberState = .voter
        node.incarnation = incarnation
        node.address = address
        node.key = keyring.nodeKey.map { AgreementKey(secret: $0).publicKey.bytes } ?? Bytes()
        node.ticket = keyring.ticket
        node.ticketEpoch = ticketEpoch
        node.keyringCommitment = keyring.cluster?.commitment.bytes ?? Bytes()
        if let body = try? CertificateBody.decode((try? Certificate.decode(certificate))?.body ?? Bytes()) {
            node.serial = body.serial
            node.certificateEnd = Timestamp(seconds: body.notAfter)
        }
        return node
    }
}
