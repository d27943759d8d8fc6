import Bytes
import Custody
import Identity
import Link
import Model
import Primitives
import Sealing
import Testing
import Wire

/// A node with a row and a certificate, as the cluster makes them.
private struct Guest {
    var payload = InitiatorPayload()
    var row = Node()
    var key: PublicKey
}

/// A cluster's founder that judges its peers by a table that the test fills.
private final class JudgeBench: NodeTable {
    let now = Timestamp(seconds: 1_800_000_000)
    var identity: NodeIdentity
    var rows: [NodeID: Node] = [:]
    var isManager = true
    var isLed = true
    var heardLeader: NodeID? { isLed ? identity.nodeID : nil }
    var tableIndex = Index(1)
    var tableRoots: [RootTransition] = []
    var managersKnownAt: Timestamp {
        get { identity.managersKnownAt }
        set { identity.managersKnownAt = newValue }
    }
    private let issuingKey: SigningKey
    private var judge: PeerJudge { PeerJudge(own: identity) }

    init() throws {
        var generator = SecureGenerator()
        let (identity, keyring) = Founding.foundCluster(
            name: "first", address: "192.0.2.1:7377", at: now, from: &generator)
        self.identity = identity
        issuingKey = SigningKey(random: &generator)
        self.identity.issuer = Root.certify(
            issuingKey: issuingKey.publicKey, of: identity.nodeID, clusterID: identity.clusterID,
            serial: Serial(random: &generator), epoch: 1, validity: Validity(from: now, seconds: 86_400),
            root: SigningKey(seed: try #require(keyring.cluster?.rootSeed)))
    }

    func row(of node: NodeID) -> Node? { isManager ? rows[node] : nil }

    /// Certifies a node for an hour, and lists it.
    func guest(_ role: Role = .worker, id: NodeID? = nil, secondsAgo: UInt64 = 0) -> Guest {
        var generator = SecureGenerator()
        var guest = Guest(key: AgreementKey(random: &generator).publicKey)
        guest.row.id = id ?? NodeID(random: &generator)
        guest.row.role = role
        guest.row.key = guest.key.bytes
        guest.row.serial = Serial(random: &generator)
        guest.row.ticket = Handle(random: &generator)
        guest.row.incarnation = Incarnation(random: &generator)
        guest.payload.certificate = issuingKey.certify(
            node: guest.row.id, role: role, key: guest.key, clusterID: identity.clusterID, serial: guest.row.serial,
            epoch: 1, validity: Validity(from: Timestamp(seconds: now.seconds - secondsAgo), seconds: 3600))
        guest.payload.issuer = identity.issuer
        guest.payload.expected = identity.nodeID
        guest.payload.parameters = LinkParameters { [row = guest.row] in $0.incarnation = row.incarnation }
        rows[guest.row.id] = guest.row
        return guest
    }

    /// The verdict on a guest that dialled the founder.
    func accept(_ guest: Guest) -> PeerJudge.Verdict {
        judge.judgeInitiator(guest.payload, key: guest.key, ticket: guest.row.ticket, self, at: now)
    }

    /// The verdict on a guest that the founder dialled, in order to reach `expected` or else the guest.
    func dial(_ guest: Guest, as expected: NodeID? = nil) -> PeerJudge.Verdict {
        let said = guest.payload
        let payload = ResponderPayload {
            ($0.parameters, $0.certificate, $0.issuer) = (said.parameters, said.certificate, said.issuer)
        }
        return judge.judgeResponder(payload, key: guest.key, expected: expected ?? guest.row.id, self, at: now)
    }
}

extension PeerJudge.Verdict {
    fileprivate var admitted: Role? { try? admission.get().role }
    fileprivate var isRefused: Bool { admitted == nil }
    /// Whether the peer is refused without having proved any certificate.
    fileprivate var isStranger: Bool { isRefused && certified == nil }
    fileprivate func isRefused(because reason: String) -> Bool { admission == .failure(.unauthorised(reason)) }
}

struct PeerJudgeTests {
    private let bench: JudgeBench
    private let elsewhere = NodeID(high: 9, low: 9)

    init() throws { bench = try JudgeBench() }

    @Test func `a listed node is accepted with the role of its row, not of its certificate`() {
        let guest = bench.guest(.manager)
        #expect(bench.accept(guest).admitted == .manager)
        bench.rows[guest.row.id]?.role = .worker
        let verdict = bench.accept(guest)
        #expect(verdict.admitted == .worker && verdict.certified?.nodeID == guest.row.id)
    }

    @Test func `a node that differs from its row, or has no row, is refused`() {
        let guest = bench.guest()
        let changes: [(inout Node?) -> Void] = [
            { $0?.key = Bytes([UInt8](repeating: 1, count: 32)) },
            { $0?.serial = Serial(high: 1, low: 1) },
            { $0?.ticket = Handle(high: 1, low: 1) },
            { $0?.incarnation = Incarnation(high: 1, low: 1) },
            { $0 = nil },
        ]
        for change in changes {
            bench.rows[guest.row.id] = guest.row
            change(&bench.rows[guest.row.id])
            let verdict = bench.accept(guest)
            #expect(verdict.isRefused && verdict.certified?.nodeID == guest.row.id)
        }
    }

    @Test func `a node that expected a different manager is refused`() {
        var guest = bench.guest()
        guest.payload.expected = elsewhere
        #expect(bench.accept(guest).isRefused(because: "it expected a different node"))
        guest.payload.expected = .none
        #expect(bench.accept(guest).admitted == .worker)
    }

    @Test func `a peer with this node's own ID is refused`() {
        let twin = bench.guest(.manager, id: bench.identity.nodeID)
        #expect(bench.accept(twin).isRefused(because: "it is this node itself"))
        #expect(bench.dial(twin).isRefused(because: "it is this node itself"))
    }

    @Test func `a new manager without a row is accepted only while no leader is known`() {
        let (manager, worker, expired) = (
            bench.guest(.manager), bench.guest(), bench.guest(.manager, secondsAgo: 86_400)
        )
        bench.rows = [:]
        #expect(bench.accept(manager).isRefused)
        bench.isLed = false
        #expect(bench.accept(manager).admitted == .manager)
        #expect(bench.accept(worker).isRefused && bench.accept(expired).isRefused)
        // The certificate is much older than the table, so the manager was removed.
        bench.managersKnownAt = Timestamp(seconds: bench.now.seconds + 1000)
        #expect(bench.accept(manager).isRefused)
    }

    @Test func `a dialler accepts only the manager that it meant to reach`() {
        let manager = bench.guest(.manager)
        #expect(bench.dial(manager).admitted == .manager)
        #expect(bench.dial(manager, as: NodeID.none).admitted == .manager)
        #expect(bench.dial(manager, as: elsewhere).isRefused(because: "it is not the expected node"))
        #expect(bench.dial(bench.guest(.worker)).isRefused(because: "it is not a manager"))
    }

    @Test(arguments: [false, true])
    func `a manager other than the dialled one is accepted only if it is new`(byManager: Bool) {
        let manager = bench.guest(.manager)
        bench.isManager = byManager
        bench.rows = [:]
        bench.managersKnownAt = Timestamp(seconds: bench.now.seconds + Anchor.toleranceSeconds)
        #expect(bench.dial(manager, as: elsewhere).admitted == .manager)
        // A manager with an old certificate and no row must have been removed.
        bench.managersKnownAt = Timestamp(seconds: bench.managersKnownAt.seconds + 1)
        #expect(bench.dial(manager, as: elsewhere).isRefused)
    }

    @Test func `a dialled manager must have the key and the incarnation of its row`() {
        let (rekeyed, copied) = (bench.guest(.manager), bench.guest(.manager))
        bench.rows[rekeyed.row.id]?.key = copied.row.key
        bench.rows[copied.row.id]?.incarnation = rekeyed.row.incarnation
        #expect(bench.dial(rekeyed).isRefused(because: "its key differs from the one in the node table"))
        #expect(bench.dial(copied).isRefused(because: "its state directory is not the one it joined with"))
    }

    @Test func `a certificate of another key, another cluster or another issuer is refused`() throws {
        var borrowed = bench.guest(.manager)
        borrowed.key = bench.guest().key
        let foreign = try JudgeBench().guest(.manager)
        bench.rows[foreign.row.id] = foreign.row
        // This cluster's issuer does not vouch for a certificate that another issuer signed.
        var mixed = foreign
        mixed.payload.issuer = bench.identity.issuer
        // A node's certificate can't serve as an issuer.
        var chained = bench.guest(.manager)
        chained.payload.issuer = chained.payload.certificate
        for guest in [borrowed, foreign, mixed, chained] {
            #expect(bench.accept(guest).isStranger && bench.dial(guest).isStranger)
        }
    }

    @Test func `a certificate that is changed or truncated at any byte is refused`() {
        var guest = bench.guest()
        let bytes = guest.payload.certificate.array
        for place in bytes.indices {
            var changed = bytes
            changed[place] ^= 1 << UInt8(place % 8)
            guest.payload.certificate = Bytes(changed)
            #expect(bench.accept(guest).isStranger, "byte \(place)")
            guest.payload.certificate = Bytes(bytes[..<place])
            #expect(bench.accept(guest).isStranger, "cut at \(place)")
        }
    }

    @Test func `an expired worker is refused, but an expired manager with a row is accepted`() {
        let (worker, manager) = (bench.guest(secondsAgo: 86_400), bench.guest(.manager, secondsAgo: 86_400))
        #expect(bench.accept(worker).isRefused(because: "its certificate has expired"))
        #expect(bench.accept(manager).admitted == .manager && bench.dial(manager).admitted == .manager)
        // A worker has no table, and only the certificate to go by.
        bench.isManager = false
        #expect(bench.dial(manager).isRefused(because: "its certificate has expired"))
    }

    @Test func `an enrolment must name the key that the handshake authenticated`() throws {
        let (key, other) = (bench.guest().key, bench.guest().key)
        let payload = InitiatorPayload { $0.enrol = Enrol { $0.key = key.bytes } }
        #expect(try PeerJudge.judgeJoiner(payload, key: key, at: bench.now) == payload.enrol)
        #expect(throws: LinkError.self) { try PeerJudge.judgeJoiner(payload, key: other, at: bench.now) }
        #expect(throws: LinkError.self) { try PeerJudge.judgeJoiner(InitiatorPayload(), key: key, at: bench.now) }
    }
}
