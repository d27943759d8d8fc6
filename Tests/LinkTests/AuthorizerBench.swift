import Bytes
import Cryptography
import Identity
import KeyManagement
import Link
import Membership
import Model
import Sealing
import Testing
import Wire

/// A node with a row and a certificate, as the cluster makes them.
struct Guest {
    var payload = InitiatorPayload()
    var row = Node()
    var key: PublicKey

    var address: ManagerAddress { ManagerAddress { ($0.nodeID, $0.key, $0.name) = (row.id, row.key, "guest") } }
}

/// A cluster's founder that authorizes its peers by a table that the test fills. The table has reached entry 10.
final class AuthorizerBench: NodeTable {
    let now = Timestamp(seconds: 1_800_000_000)
    var identity: NodeIdentity
    var rows: [NodeID: Node] = [:]
    var isManager = true
    var heardLeader: NodeID? = NodeID(high: 1, low: 1)
    var tableIndex = Index(10)
    var tableRoots: [RootTransition] = []
    /// The newest root's key, and all roots so far.
    private var root: SigningKey
    private(set) var roots: [RootTransition]

    init() throws {
        var generator = SecureGenerator()
        let (identity, keyring) = ClusterBootstrap.createCluster(
            name: "first", address: "192.0.2.1:7377", at: now, from: &generator)
        self.identity = identity
        self.identity.managersKnownAt = now
        self.identity.managers[0].listed = tableIndex
        root = SigningKey(seed: try #require(keyring.cluster?.rootSeed))
        roots = Anchor(identity).roots
    }

    private var authorizer: PeerAuthorizer { PeerAuthorizer(own: identity) }

    func row(of node: NodeID) -> Node? { isManager ? rows[node] : nil }

    /// Later guests are certified under a new root, which the authorizer has not heard of.
    func rotateRoot() {
        var generator = SecureGenerator()
        let next = SigningKey(random: &generator)
        roots.append(
            Root.transition(
                from: root, to: next.publicKey, epoch: UInt32(roots.count + 1), clusterID: identity.clusterID))
        root = next
    }

    /// Certifies a node for an hour, and lists it.
    ///
    /// - Parameter age: the seconds since the certificate was issued, in the entry `revision`.
    func guest(_ role: Role = .worker, id: NodeID? = nil, age: Int64 = 0, revision: UInt64 = 5) -> Guest {
        var generator = SecureGenerator()
        var guest = Guest(key: AgreementKey(random: &generator).publicKey)
        guest.row.id = id ?? NodeID(random: &generator)
        (guest.row.role, guest.row.key, guest.row.certifiedAt) = (role, guest.key.bytes, Index(revision))
        guest.row.serial = Serial(random: &generator)
        guest.row.ticket = Handle(random: &generator)
        guest.row.incarnation = Incarnation(random: &generator)
        let issuing = SigningKey(random: &generator)
        let validity = Validity(from: Timestamp(seconds: UInt64(Int64(now.seconds) - age)), seconds: 3600)
        guest.payload.certificate = issuing.certify(
            node: guest.row.id, role: role, key: guest.key, clusterID: identity.clusterID, serial: guest.row.serial,
            epoch: 1, validity: validity, revision: Index(revision))
        guest.payload.issuer = Root.certify(
            issuingKey: issuing.publicKey, of: identity.nodeID, clusterID: identity.clusterID,
            serial: Serial(random: &generator), epoch: 1, validity: validity, root: root)
        (guest.payload.expected, guest.payload.roots) = (identity.nodeID, roots)
        guest.payload.parameters = LinkParameters { [row = guest.row] in
            ($0.incarnation, $0.time) = (row.incarnation, now)
        }
        rows[guest.row.id] = guest.row
        return guest
    }

    /// The verdict on a guest that dialled the founder.
    func accept(_ guest: Guest) -> PeerAuthorizer.Verdict {
        authorizer.authorizeInitiator(guest.payload, key: guest.key, ticket: guest.row.ticket, self, at: now)
    }

    /// The verdict on a guest that the founder dialled, in order to reach `expected` or else the guest.
    func dial(_ guest: Guest, as expected: NodeID? = nil) -> PeerAuthorizer.Verdict {
        let said = guest.payload
        let payload = ResponderPayload {
            ($0.parameters, $0.certificate, $0.issuer, $0.roots) = (
                said.parameters, said.certificate, said.issuer, said.roots
            )
        }
        return authorizer.authorizeResponder(payload, key: guest.key, expected: expected ?? guest.row.id, self, at: now)
    }

    /// The fate of the channel that `verdict` opened.
    func review(_ verdict: PeerAuthorizer.Verdict) throws -> PeerAuthorizer.Review {
        authorizer.review(try #require(verdict.certified), try verdict.admission.get(), self)
    }
}

extension PeerAuthorizer.Verdict {
    var granted: PeerAuthorizer.Admission? { try? admission.get() }
    /// The role of a peer that is admitted fully.
    var admitted: Role? { granted.flatMap { $0 == PeerAuthorizer.Admission($0.role) ? $0.role : nil } }
    var isForRenewal: Bool { granted == PeerAuthorizer.Admission(.worker, .renewal) }
    var isProvisional: Bool { granted == PeerAuthorizer.Admission(.manager, isProvisional: true) }
    var isRefused: Bool { granted == nil }
    /// Whether the peer is refused without having proved any certificate.
    var isStranger: Bool { isRefused && certified == nil }
    func isRefused(because reason: String) -> Bool { admission == .failure(.unauthorised(reason)) }
}
