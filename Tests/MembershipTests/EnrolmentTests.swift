import Bytes
import Cryptography
import Identity
import KeyManagement
import Meanings
import Membership
import MembershipSupport
import Model
import Sealing
import Store
import TestSupport
import Testing
import Wire

extension Enrolment.Effect {
    fileprivate var answered: EnrolAnswer? { if case .answer(let answer) = self { answer } else { nil } }
    fileprivate var refusal: FailureCode? { answered?.failure?.code }
    fileprivate var probed: SocketAddress? { if case .probe(let address) = self { address } else { nil } }
    fileprivate var proposed: Proposal? { if case .propose(let proposal) = self { proposal } else { nil } }
}

struct EnrolmentTests {
    private let bench: EnrolmentBench
    private var manager: TestManager { bench.manager }

    init() throws { bench = try EnrolmentBench() }

    // MARK: Success

    @Test(arguments: [Role.worker, .manager])
    func `a joiner gets a certificate and a ticket that match its row`(role: Role) throws {
        let joiner = try bench.joiner(role)
        let answer = bench.join(joiner)
        try #require(answer.failure == nil)
        let (identity, keyring) = joiner.makeNode(from: answer, at: manager.wallClock)
        let row = try #require(manager.store.node(identity.nodeID))
        #expect(row.name == "new" && row.role == role && row.spec?.availability == .active)
        #expect(row.incarnation == identity.incarnation && row.member == identity.member)
        #expect(identity.managers == manager.store.managerAddresses)

        let certified = try bench.certified(identity.certificate, by: identity.issuer)
        #expect(certified.role == role && certified.key == joiner.nodeKey.publicKey && !certified.isExpired)
        try certified.checkListed(against: row, handle: keyring.ticket)
        let linkKey = try #require(bench.keys.linkKey(identity.ticketEpoch))
        let ticketKey = linkKey.lend { LinkTicket(handle: row.ticket, linkKey: $0).key }
        #expect(keyring.ticketKey == ticketKey)
    }

    @Test func `a worker is not probed, and gets no member ID`() throws {
        let effect = bench.arrive(try bench.joiner(.worker))
        #expect(effect.proposed?.actor?.name == "join from 192.0.2.2:50000")
        let answer = bench.finish(effect)
        #expect(answer.failure == nil && answer.member == .none)
    }

    @Test func `a manager is probed, and joins as a learner`() throws {
        let joiner = try bench.joiner(.manager)
        let effect = bench.arrive(joiner)
        #expect(effect.probed == .tcp(host: "192.0.2.2", port: 7377))
        let answer = bench.finish(effect)
        #expect(answer.member == MemberID(2) && manager.store.node(answer.nodeID)?.memberState == .learner)
    }

    @Test(arguments: [Role.worker, .manager])
    func `a joiner whose first answer was lost gets the identity of its first row`(role: Role) throws {
        let joiner = try bench.joiner(role)
        let (lost, second) = (bench.join(joiner), bench.join(joiner))
        #expect(second.failure == nil && manager.store.allNodes.count == 2)
        #expect(second.nodeID == lost.nodeID && second.member == lost.member)
        try bench.certified(second.certificate, by: second.issuer).checkListed(
            against: manager.store.node(lost.nodeID), handle: second.ticket)
    }

    @Test func `another incarnation with a listed key does not get that node's identity`() throws {
        let joiner = try bench.joiner(.worker)
        #expect(bench.join(joiner).failure == nil)
        let answer = bench.finish(bench.arrive(joiner) { $0.incarnation = Incarnation(high: 1, low: 1) })
        #expect(answer.failure?.code == .conflict && answer.certificate.isEmpty)
    }

    // MARK: Leader and token

    @Test func `a follower names its leader's address, if it knows one`() throws {
        let joiner = try bench.joiner(.worker)
        manager.isLeading = false
        manager.leader = manager.addNode(3, .manager).id
        let redirected = bench.arrive(joiner)
        #expect(redirected.refusal == .notLeader && redirected.answered?.leader == "192.0.2.3:7377")
        manager.leader = nil
        let leaderless = bench.arrive(joiner)
        #expect(leaderless.refusal == .notLeader && leaderless.answered?.leader == "")
    }

    @Test func `a token of another cluster is denied`() throws {
        let stranger = try EnrolmentBench().joiner(.worker)
        #expect(bench.arrive(stranger).refusal == .denied)
    }

    @Test func `a request that its token did not sign is denied`() throws {
        let (joiner, worker) = (try bench.joiner(.manager), try bench.joiner(.worker))
        let otherKey = bench.arrive(joiner) { $0.key = worker.enrol.key }
        let otherToken = bench.arrive(joiner) { $0.sign(by: worker.token) }
        #expect(otherKey.refusal == .denied && otherToken.refusal == .denied)
    }

    @Test func `a rotated token is denied, and the new one is accepted`() throws {
        let late = try bench.joiner(.worker)
        let token = try bench.keys.makeToken(.worker, in: manager.store.cluster, from: &bench.generator)
        manager.commit(.rotateToken(RotateToken { $0.token = token }))
        #expect(bench.arrive(late).refusal == .denied)
        #expect(bench.join(try bench.joiner(.worker)).failure == nil)
    }

    // MARK: The row

    @Test func `a request with an oversized or missing part is invalid`() throws {
        let joiner = try bench.joiner(.manager)
        let long = String(repeating: "x", count: StoreLimits.descriptionBytes)
        let changes: [(inout Enrol) -> Void] = [
            { $0.address = long + ":7377" },
            { $0.address = "no-port" },
            { $0.description = NodeDescription { $0.os = long } },
            { $0.key = Bytes([1]) },
        ]
        for change in changes {
            let effect = bench.arrive(joiner) { enrol in
                change(&enrol)
                enrol.sign(by: joiner.token)
            }
            #expect(effect.refusal == .invalid)
        }
    }

    @Test func `a name is taken from the moment when its row is proposed`() throws {
        let (first, second) = (try bench.joiner(.worker), try bench.joiner(.worker))
        let proposed = bench.arrive(first, on: 1)
        #expect(bench.arrive(second, on: 2).refusal == .conflict)
        #expect(bench.finish(proposed, on: 1).failure == nil)
        #expect(bench.arrive(second, on: 3).refusal == .conflict)
    }

    @Test func `a refused proposal is passed on to the joiner, and frees its name`() throws {
        let failure = Failure(.unavailable, "the disk is full")
        #expect(bench.arrive(try bench.joiner(.worker)).proposed != nil)
        #expect(bench.step(.applied(.failure(failure))).answered == EnrolAnswer { $0.failure = failure })
        #expect(bench.arrive(try bench.joiner(.worker), on: 2).proposed != nil)
    }

    // MARK: Addresses

    @Test func `a manager that the leader can't dial gets no row`() throws {
        #expect(bench.arrive(try bench.joiner(.manager)).probed != nil)
        let failure = bench.step(.probed(error: "connection refused")).answered?.failure
        #expect(failure?.code == .unavailable && failure?.why == "connection refused")
        #expect(manager.store.allNodes.count == 1)
    }

    @Test func `a manager can take the address of a lost manager, but not of a running one`() throws {
        let other = manager.addNode(2, .manager)
        let joiner = try bench.joiner(.manager, address: other.address)
        manager.links[other.id] = 20
        #expect(bench.arrive(joiner).refusal == .unavailable)
        #expect(bench.arrive(try bench.joiner(.manager, address: manager.identity.address)).refusal == .unavailable)
        manager.links = [:]
        #expect(bench.join(joiner).failure == nil)
    }

    @Test func `a leader that advertises loopback takes joiners from its own host only`() throws {
        let bench = try EnrolmentBench(address: "127.0.0.1:7377")
        let joiner = try bench.joiner(.worker)
        let failure = try #require(bench.arrive(joiner).answered?.failure)
        #expect(failure.code == .unavailable && failure.advice.contains("--advertise 192.0.2.1"))
        for source in ["127.0.0.1", "192.0.2.1"] {
            bench.source = source
            #expect(bench.join(joiner).failure == nil)
        }
    }

    @Test func `a manager on another host may not advertise loopback, but a worker may`() throws {
        let joiner = try bench.joiner(.manager, address: "127.0.0.1:7378")
        let failure = bench.arrive(joiner).answered?.failure
        #expect(failure?.code == .invalid && failure?.advice == "--advertise-addr 192.0.2.2")
        #expect(bench.join(try bench.joiner(.worker, name: "w2", address: "127.0.0.1:7379")).failure == nil)
        bench.source = "127.0.0.1"
        #expect(bench.join(joiner).failure == nil)
    }

    // MARK: The joiner

    @Test func `a joiner shows its request only to a current manager of its token's cluster`() throws {
        let joiner = try bench.joiner(.worker)
        let (key, time) = (bench.keys.holder.nodeKey.publicKey, manager.wallClock)
        #expect(try joiner.authorizeManager(bench.greeting, key: key, at: time).enrol == joiner.enrol)

        func isRefused(_ greeting: ResponderPayload, _ key: PublicKey, at time: Timestamp) -> Bool {
            (try? joiner.authorizeManager(greeting, key: key, at: time)) == nil
        }
        let (foreign, worker) = (try EnrolmentBench(), try bench.joiner(.worker))
        var ofWorker = bench.greeting
        ofWorker.certificate = bench.join(worker).certificate
        #expect(isRefused(foreign.greeting, foreign.keys.holder.nodeKey.publicKey, at: time))
        #expect(isRefused(bench.greeting, worker.nodeKey.publicKey, at: time))
        #expect(isRefused(ofWorker, worker.nodeKey.publicKey, at: time))
        #expect(isRefused(bench.greeting, key, at: Timestamp(seconds: time.seconds + 8 * 86_400)))
    }
}

// MARK: - Limited tokens and approval

extension EnrolmentTests {
    private func limitedToken(_ role: Role = .worker, _ limit: (inout JoinToken) -> Void) throws -> Handle {
        var token = try bench.keys.makeToken(role, in: manager.store.cluster, from: &bench.generator)
        token.limited = true
        limit(&token)
        try #require(manager.commit(.rotateToken(RotateToken { $0.token = token })).outcome.failure == nil)
        return token.handle
    }

    @Test func `of two joiners that race for a token's last use, one is admitted and may ask again`() throws {
        let token = try limitedToken { $0.uses = 1 }
        let (first, second) = (try bench.joiner(token, name: "a"), try bench.joiner(token, name: "b"))
        let effects = [bench.arrive(first, on: 1), bench.arrive(second, on: 2)]
        #expect(bench.finish(effects[0], on: 1).failure == nil)
        #expect(bench.finish(effects[1], on: 2).failure?.message == "the join token is spent")
        #expect(bench.join(first).failure == nil && bench.arrive(second).refusal == .denied)
    }

    @Test func `a refused joiner does not use a token up`() throws {
        let token = try limitedToken { $0.uses = 1 }
        #expect(bench.join(try bench.joiner(token, name: "m1")).failure?.code == .conflict)
        #expect(bench.join(try bench.joiner(token)).failure == nil)
    }

    @Test func `an expired token is refused, and a joiner with a slow clock is told of the difference`() throws {
        let before = manager.wallClock
        let joiner = try bench.joiner(try limitedToken { $0.expires = before.adding(milliseconds: 3_600_000) })
        manager.advance(by: .seconds(3600))
        #expect(bench.join(joiner).failure?.message == "the join token has expired")
        var request = Enrolment.Request(
            joiner.enrol, token: joiner.token.handle, source: .tcp(host: bench.source, port: 1), ownAddresses: [])
        request.time = before
        #expect(bench.step(.arrived(request)).answered?.failure?.why.contains("60 minutes behind") == true)
    }

    @Test(arguments: [Role.worker, .manager])
    func `a joiner gets no certificate and no member ID before its approval`(role: Role) throws {
        let joiner = try bench.joiner(try limitedToken(role) { ($0.approve, $0.uses) = (true, 1) })
        let waiting = bench.join(joiner)
        #expect(waiting == EnrolAnswer { ($0.nodeID, $0.pending) = (waiting.nodeID, true) })
        #expect(bench.join(joiner) == waiting && manager.store.memberRows.count == 1)
        manager.commit(.updateNode(UpdateNode { ($0.id, $0.approve) = (waiting.nodeID, true) }))
        let (answer, row) = (bench.join(joiner), manager.store.node(waiting.nodeID))
        let certified = try bench.certified(answer.certificate, by: answer.issuer)
        try certified.checkListed(against: row, handle: answer.ticket)
        #expect(certified.role == .worker && row?.spec?.role == role)
    }

    @Test func `a joiner whose row was removed while it waited is denied, and gets no second row`() throws {
        var joiner = try bench.joiner(try limitedToken { $0.approve = true })
        joiner.enrol.awaited = bench.join(joiner).nodeID
        #expect(bench.join(joiner).pending)
        manager.commit(.removeNode(RemoveNode { $0.id = joiner.enrol.awaited }))
        #expect(bench.join(joiner).failure?.message == "this node was not approved")
        #expect(manager.store.allNodes.count == 1)
    }
}
