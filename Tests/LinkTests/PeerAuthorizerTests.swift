import Bytes
import Cryptography
import Identity
import Link
import Model
import Testing
import Wire

struct PeerAuthorizerTests {
    private let bench: AuthorizerBench
    private let elsewhere = NodeID(high: 9, low: 9)

    init() throws { bench = try AuthorizerBench() }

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

    @Test func `a dialler accepts only the manager that it meant to reach`() {
        let manager = bench.guest(.manager)
        #expect(bench.dial(manager).admitted == .manager)
        #expect(bench.dial(manager, as: NodeID.none).admitted == .manager)
        #expect(bench.dial(manager, as: elsewhere).isRefused(because: "it is not the expected node"))
        #expect(bench.dial(bench.guest(.worker)).isRefused(because: "it is not a manager"))
    }

    @Test func `a dialled manager must have the key and the incarnation of its row`() {
        let (rekeyed, copied) = (bench.guest(.manager), bench.guest(.manager))
        bench.rows[rekeyed.row.id]?.key = copied.row.key
        bench.rows[copied.row.id]?.incarnation = rekeyed.row.incarnation
        #expect(bench.dial(rekeyed).isRefused(because: "this cluster knows the node by another key"))
        #expect(bench.dial(copied).isRefused(because: "its state directory is not the one it joined with"))
    }

    @Test func `a certificate of another key, another cluster or another issuer is refused`() throws {
        var borrowed = bench.guest(.manager)
        borrowed.key = bench.guest().key
        let foreign = try AuthorizerBench().guest(.manager)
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
        for offset in bytes.indices {
            var changed = bytes
            changed[offset] ^= 1 << UInt8(offset % 8)
            guest.payload.certificate = Bytes(changed)
            #expect(bench.accept(guest).isStranger, "byte \(offset)")
            guest.payload.certificate = Bytes(bytes[..<offset])
            #expect(bench.accept(guest).isStranger, "cut at \(offset)")
        }
    }

    @Test func `an enrolment must name the key that the handshake authenticated`() throws {
        let (key, other) = (bench.guest().key, bench.guest().key)
        let payload = InitiatorPayload { $0.enrol = Enrol { $0.key = key.bytes } }
        #expect(try PeerAuthorizer.authorizeJoiner(payload, key: key, at: bench.now) == payload.enrol)
        #expect(throws: LinkError.self) { try PeerAuthorizer.authorizeJoiner(payload, key: other, at: bench.now) }
        #expect(throws: LinkError.self) {
            try PeerAuthorizer.authorizeJoiner(InitiatorPayload(), key: key, at: bench.now)
        }
    }
}

// MARK: - At a manager

extension PeerAuthorizerTests {
    @Test func `a row's previous credential is admitted, but not mixed with the new one`() {
        var old = bench.guest()
        let new = bench.guest(id: old.row.id)
        bench.rows[old.row.id]?.incarnation = .none
        #expect(bench.accept(old).isRefused)
        bench.rows[old.row.id]?.previous = old.row.credential
        #expect(bench.accept(old).admitted == .worker && bench.accept(new).admitted == .worker)
        old.row.ticket = new.row.ticket
        #expect(bench.accept(old).isRefused(because: "this cluster knows the node by another ticket"))
    }

    @Test(arguments: [86_400, -86_400] as [Int64])
    func `outside its validity a listed manager is admitted fully, and a listed worker for renewal`(age: Int64) {
        let (worker, manager) = (bench.guest(age: age), bench.guest(.manager, age: age))
        #expect(bench.accept(worker).isForRenewal)
        #expect(bench.accept(manager).admitted == .manager && bench.dial(manager).admitted == .manager)
    }

    @Test func `under an older root a listed manager is admitted fully, and a listed worker for renewal`() {
        let (worker, manager) = (bench.guest(), bench.guest(.manager))
        bench.rotateRoot()
        bench.tableRoots = bench.roots
        #expect(bench.accept(worker).isForRenewal && bench.accept(bench.guest()).admitted == .worker)
        #expect(bench.accept(manager).admitted == .manager && bench.dial(manager).admitted == .manager)
    }

    @Test(arguments: [Role.worker, .manager], [Role.worker, .manager])
    func `a certificate from before the last change of role is good for renewal alone`(was: Role, now: Role) {
        let guest = bench.guest(was)
        bench.rows[guest.row.id]?.role = now
        bench.rows[guest.row.id]?.roleSince = Index(6)
        #expect(bench.accept(guest).isForRenewal && bench.dial(guest).isRefused)
    }

    @Test func `a node that waits for approval is refused`() {
        let guest = bench.guest()
        bench.rows[guest.row.id]?.pending = true
        #expect(bench.accept(guest).isRefused)
    }

    @Test func `only a manager from an entry that is not applied yet is admitted provisionally, without a leader`() {
        let (ahead, worker) = (bench.guest(.manager, revision: 11), bench.guest(revision: 11))
        let removed = bench.guest(.manager, revision: 10)
        bench.rows = [:]
        #expect(bench.accept(ahead).isRefused && bench.dial(ahead).isRefused)
        bench.heardLeader = nil
        #expect(bench.accept(ahead).isProvisional && bench.dial(ahead).isProvisional)
        #expect(bench.accept(worker).isRefused && bench.accept(removed).isRefused && bench.dial(removed).isRefused)
    }

    @Test func `after a start the list of managers keeps out a manager that the table has not dropped yet`() {
        let (kept, removed) = (bench.guest(.manager), bench.guest(.manager))
        bench.identity.managers.append(kept.address)
        (bench.heardLeader, bench.tableIndex) = (nil, Index(4))
        #expect(bench.accept(kept).isProvisional)
        #expect(bench.accept(removed).isRefused(because: "it is no longer a manager"))
        bench.tableIndex = Index(7)
        #expect(bench.accept(kept).admitted == .manager && bench.accept(removed).isRefused)
    }

    @Test func `a rotated root can't certify a manager of a later entry`() {
        let forged = bench.guest(.manager, revision: 99)
        bench.rotateRoot()
        (bench.rows, bench.heardLeader, bench.identity.managers[0].rootEpoch) = ([:], nil, 2)
        #expect(bench.accept(forged).isRefused(because: "its certificate is from a root that was rotated"))
        #expect(bench.accept(bench.guest(.manager, revision: 99)).isProvisional)
    }

    @Test func `a certificate that is newer than a restored row is good for renewal alone`() {
        let (older, newer) = (bench.guest(revision: 4), bench.guest(.manager, revision: 6))
        for guest in [older, newer] {
            bench.rows[guest.row.id] = bench.guest(id: guest.row.id).row
            bench.rows[guest.row.id]?.incarnation = guest.row.incarnation
            #expect(bench.accept(guest).isRefused)
            bench.rows[guest.row.id]?.restored = true
        }
        #expect(bench.accept(older).isRefused && bench.accept(newer).isForRenewal)
        bench.rows[newer.row.id]?.incarnation = older.row.incarnation
        #expect(bench.accept(newer).isRefused)
    }
}

// MARK: - At a worker

extension PeerAuthorizerTests {
    @Test func `a worker accepts another manager than the dialled one only if it is listed or newer than the list`() {
        bench.isManager = false
        let (listed, removed) = (bench.guest(.manager), bench.guest(.manager))
        bench.identity.managers.append(listed.address)
        for guest in [listed, bench.guest(.manager, revision: 11), bench.guest(.manager, age: -1)] {
            #expect(bench.dial(guest, as: elsewhere).admitted == .manager)
        }
        #expect(bench.dial(removed, as: elsewhere).isRefused(because: "it is not the expected node"))
    }

    @Test func `a worker accepts an expired manager for renewal, and only by the key in its list`() {
        bench.isManager = false
        let manager = bench.guest(.manager, age: 86_400)
        bench.identity.managers.append(manager.address)
        #expect(bench.dial(manager).granted == PeerAuthorizer.Admission(.manager, .renewal))
        let rekeyed = bench.guest(.manager, id: manager.row.id, age: 86_400)
        #expect(bench.dial(rekeyed).isRefused(because: "its certificate has expired"))
    }

    @Test func `a worker follows a signed new root, and leaves the old one when no listed manager uses it`() {
        bench.isManager = false
        let old = bench.guest(.manager)
        bench.rotateRoot()
        var new = bench.guest(.manager)
        #expect(bench.dial(old).admitted == .manager && bench.dial(new).admitted == .manager)
        bench.identity.managers[0].rootEpoch = 2
        #expect(bench.dial(old).isRefused && bench.dial(new).admitted == .manager)
        new.payload.roots[1].signature = Bytes()
        #expect(bench.dial(new).isStranger)
    }

    @Test(arguments: [259_200, -259_200] as [Int64])
    func `a worker whose clock makes a certificate invalid says so, and opens nothing else`(ahead: Int64) throws {
        bench.isManager = false
        var manager = bench.guest(.manager, age: ahead)
        bench.identity.managers.append(manager.address)
        manager.payload.parameters?.time = Timestamp(seconds: UInt64(Int64(bench.now.seconds) - ahead))
        guard case .goodbye(let failure)? = bench.dial(manager).granted?.access else {
            return #expect(Bool(false), "the channel does not end with a goodbye")
        }
        #expect(
            failure.message.hasPrefix("the clock of first is 3 days \(ahead > 0 ? "ahead of" : "behind") the clock"))
    }

    @Test func `a clock at the end of time does not matter while the certificate is valid`() {
        var (valid, expired) = (bench.guest(.manager), bench.guest(.manager, age: 86_400))
        valid.payload.parameters?.time = Timestamp(rawValue: .max)
        expired.payload.parameters?.time = Timestamp(rawValue: .max)
        bench.isManager = false
        #expect(bench.dial(valid).admitted == .manager && bench.dial(expired).admitted == nil)
    }
}

// MARK: - Open channels

extension PeerAuthorizerTests {
    @Test func `a channel outlives a renewal, is demoted with its row, and closes without one`() throws {
        let guest = bench.guest(.manager)
        let verdict = bench.accept(guest)
        _ = bench.guest(.manager, id: guest.row.id, revision: 9)
        #expect(try bench.review(verdict) == .keep(PeerAuthorizer.Admission(.manager)))
        bench.rows[guest.row.id]?.roleSince = Index(9)
        #expect(try bench.review(verdict) == .demote)
        bench.rows[guest.row.id] = nil
        #expect(try bench.review(verdict) == .close("this node was removed from the cluster", .nodeRemoved))
    }

    @Test func `a worker's channel does not become a manager's with a promotion`() throws {
        let guest = bench.guest()
        let verdict = bench.accept(guest)
        bench.rows[guest.row.id]?.role = .manager
        #expect(try bench.review(verdict) == .keep(PeerAuthorizer.Admission(.worker)))
    }

    @Test func `a provisional channel stays only for the leader, and is compared with its row once that is applied`()
        throws
    {
        let guest = bench.guest(.manager, revision: 11)
        (bench.rows, bench.heardLeader) = ([:], nil)
        let verdict = bench.accept(guest)
        let provisional = PeerAuthorizer.Review.keep(PeerAuthorizer.Admission(.manager, isProvisional: true))
        #expect(try bench.review(verdict) == provisional)
        bench.heardLeader = elsewhere
        #expect(try bench.review(verdict) == .postpone)
        bench.heardLeader = guest.row.id
        #expect(try bench.review(verdict) == provisional)
        bench.tableIndex = Index(11)
        #expect(try bench.review(verdict) == .close("this cluster has no such node"))
        bench.rows[guest.row.id] = guest.row
        #expect(try bench.review(verdict) == .keep(PeerAuthorizer.Admission(.manager)))
        bench.rows[guest.row.id]?.serial = Serial(high: 1, low: 1)
        #expect(try bench.review(verdict) == .close("this cluster knows the node by another serial"))
    }
}
