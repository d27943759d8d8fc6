import Bytes
import Meanings
import Model
import TestSupport
import Testing
import Wire

@testable import ClientAPI
@testable import RequestSupport
@testable import Store

/// Requests that change something, at the leader.
@Suite struct ChangeRequestTests {
    private let bench = RequestBench()
    private let id = RequestID(high: 1, low: 1)

    @discardableResult
    private func askWithID(_ operation: Operation, by origin: Origin = .client(uid: 0, gid: 0))
        -> [RequestBench.Step]
    {
        bench.ask(operation, by: origin) { $0.id = id }
    }

    @Test func `a change is answered with its outcome once it is applied`() {
        #expect(askWithID(.putConfig("c")) == [.propose] && bench.tick() == [])
        #expect(bench.proposal.request == id && bench.proposal.time == bench.manager.wallClock)
        let outcome = Outcome { ($0.id, $0.revision, $0.version) = ([1, 2], Index(7), 3) }
        #expect(bench.step(.applied(bench.number, .success(Applied(index: Index(9), outcome: outcome)))) == [.answer])
        #expect(bench.reply == Reply { ($0.id, $0.index, $0.version) = ([1, 2], Index(7), 3) } && bench.isTrackerEmpty)
    }

    @Test func `the store's refusal carries the index of its entry`() {
        bench.ask(.putConfig("c"))
        bench.manager.addConfig("c")
        #expect(bench.apply() == [.fail(.conflict)] && bench.reply.index == bench.manager.store.index)
    }

    @Test func `a request that can't be planned is refused only by a confirmed leader`() {
        #expect(bench.ask(.deleteConfig(.named("c"))) == [.confirm] && bench.confirm() == [.fail(.notFound)])
        bench.ask(.deleteConfig(.named("c")))
        bench.setLeader(.m2)
        #expect(bench.confirm(isCurrent: false) == [] && bench.tick() == [.forward(over: 2)])
    }

    @Test func `a request of a kind that only newer clients know is refused`() {
        #expect(bench.ask(nil) == [.confirm] && bench.confirm() == [.fail(.unimplemented)])
    }

    @Test func `a proposal that consensus refuses fails with that reason`() {
        bench.ask(.putConfig("c"))
        let failure = Failure(.unavailable, "the log is full")
        bench.step(.applied(bench.number, .failure(failure)))
        #expect(bench.reply.failure == failure && bench.isTrackerEmpty)
    }

    @Test func `a deposed leader forwards its client's proposal under the same ID`() {
        bench.ask(.putConfig("c"))
        #expect(bench.step(.applied(bench.number, .failure(.notLeader))) == [])
        bench.setLeader(.m2)
        #expect(bench.tick() == [.forward(over: 2)] && bench.forwarded.id == bench.proposal.request)
    }

    @Test func `a deposed leader hands a forwarded proposal back`() {
        askWithID(.putConfig("c"), by: .manager(.m3))
        #expect(bench.step(.applied(bench.number, .failure(.notLeader))) == [.fail(.notLeader)] && bench.isTrackerEmpty)
    }

    // MARK: Repeated requests (S5)

    @Test func `a repeated request gets its first answer, although its object is gone`() {
        bench.manager.addConfig("c")
        askWithID(.deleteConfig(.named("c")))
        #expect(bench.apply() == [.answer])
        let first = bench.reply
        bench.manager.addConfig("later")
        #expect(askWithID(.deleteConfig(.named("c"))) == [.answer] && bench.reply == first)
    }

    @Test func `a used ID is refused for a different request`() {
        askWithID(.putConfig("c"))
        bench.apply()
        #expect(askWithID(.deleteConfig(.named("c"))) == [.fail(.conflict)])
    }

    @Test func `a request that may have been forgotten is not executed, but a new request is`() {
        let index = bench.manager.store.index
        bench.manager.store.requests.forgotten = index
        #expect(bench.ask(.putConfig("c")) { $0.known = Index(1) } == [.fail(.unknownOutcome)])
        #expect(bench.reply.index == index)
        #expect(bench.ask(.putConfig("c")) == [.propose])
    }

    @Test func `a repeat waits while the first attempt is in the log, and then gets its answer`() {
        askWithID(.putConfig("c"))
        #expect(askWithID(.putConfig("c")) == [] && bench.tick() == [])
        #expect(bench.apply() == [.answer])
        let first = bench.reply
        #expect(bench.tick() == [.answer] && bench.reply == first && bench.isTrackerEmpty)
    }

    @Test func `a repeat is proposed if the first attempt was refused by consensus`() {
        askWithID(.putConfig("c"))
        askWithID(.putConfig("c"))
        bench.step(.applied(bench.number, .failure(.managerIsBusy)))
        #expect(bench.tick() == [.propose])
    }

    @Test func `a repeat that times out behind the first attempt has an unknown outcome`() {
        askWithID(.putConfig("c"))
        bench.ask(.putConfig("c")) { ($0.id, $0.timeoutMilliseconds) = (id, 100) }
        #expect(bench.tick(after: .milliseconds(100)) == [.fail(.unknownOutcome)] && bench.ended == [bench.asker])
    }

    @Test func `a request that is executed while its refusal awaits confirmation gets the real answer`() {
        #expect(askWithID(.deleteConfig(.named("c"))) == [.confirm])
        let refused = bench.number
        bench.manager.addConfig("c")
        #expect(askWithID(.deleteConfig(.named("c"))) == [.propose] && bench.apply() == [.answer])
        #expect(bench.step(.confirmed(refused, isCurrent: true)) == [.answer])
    }

    @Test func `a deposed leader that catches up during the confirmation does not send its old refusal`() {
        #expect(bench.ask(.deleteConfig(.named("c"))) == [.confirm])
        bench.setLeader(.m2)
        bench.manager.addConfig("c")
        #expect(bench.confirm() == [.forward(over: 2)])
    }

    @Test func `a refusal is decided again if the store moves during its confirmation`() {
        #expect(bench.ask(.deleteConfig(.named("c"))) == [.confirm])
        bench.manager.addConfig("c")
        #expect(bench.confirm() == [.propose])
    }

    @Test func `the second refusal stands, however busy the store is`() {
        #expect(bench.ask(.deleteConfig(.named("c"))) == [.confirm])
        bench.manager.addConfig("a")
        #expect(bench.confirm() == [.confirm])
        bench.manager.addConfig("b")
        #expect(bench.confirm() == [.fail(.notFound)])
    }

    // MARK: Abandoned proposals

    @Test(arguments: [(true, "too few managers"), (false, "the leader's disk is full")])
    func `a proposal that outlasts its deadline has an unknown outcome, with the cause`(hasRoom: Bool, cause: String) {
        bench.manager.hasRoom = hasRoom
        bench.ask(.putConfig("c"))
        #expect(bench.tick(after: .requestTimeout - .milliseconds(1)) == [])
        #expect(bench.tick(after: .milliseconds(1)) == [.fail(.unknownOutcome)] && bench.tick() == [])
        #expect(bench.reply.failure?.why.hasPrefix(cause) == true)
    }

    @Test func `an abandoned proposal holds its repeats back until it is applied`() {
        askWithID(.putConfig("c"))
        bench.tick(after: .requestTimeout)
        #expect(askWithID(.putConfig("c")) == [])
        #expect(bench.apply() == [] && bench.tick() == [.answer] && bench.isTrackerEmpty)
    }

    @Test func `an abandoned proposal is not tried again at the next leader`() {
        bench.ask(.putConfig("c"))
        bench.tick(after: .requestTimeout)
        #expect(bench.step(.applied(bench.number, .failure(.notLeader))) == [] && bench.isTrackerEmpty)
    }

    @Test func `a forwarded proposal is not abandoned, since its forwarder keeps the deadline`() {
        askWithID(.putConfig("c"), by: .manager(.m3))
        #expect(bench.tick(after: .requestTimeout) == [] && bench.apply() == [.answer])
    }

    // MARK: Values

    @Test func `a value is sealed before it is proposed, and its envelope travels beside the command`() {
        #expect(bench.ask(.putSecret("s")) == [.seal])
        #expect(bench.step(.sealed(bench.number, .envelope([1, 2, 3]))) == [.propose] && bench.sealed == [1, 2, 3])
        #expect(bench.apply() == [.answer] && bench.manager.store.secret(named: "s") != nil)
    }

    @Test func `a value waits for the cluster's keys, and fails for certain if they never come`() {
        bench.ask(.putSecret("s"))
        #expect(bench.step(.sealed(bench.number, .noKeys)) == [] && bench.tick() == [.seal])
        bench.step(.sealed(bench.number, .noKeys))
        #expect(bench.tick(after: .requestTimeout) == [.fail(.unavailable)])
    }

    @Test func `the value of an older version is refused by a confirmed leader`() {
        bench.ask(.putSecret("s"))
        bench.step(.sealed(bench.number, .envelope([1, 2, 3])))
        bench.apply()
        let piece = PutPiece { if case .putSecret(let put) = Operation.putSecret("s") { $0.piece = .secret(put) } }
        #expect(bench.ask(.putPiece(piece)) == [.seal])
        #expect(bench.step(.sealed(bench.number, .outdated(version: 4))) == [.confirm])
        #expect(bench.confirm() == [.fail(.conflict)])
        #expect(bench.reply.failure?.message == "secret s is newer than its file")
        #expect(bench.reply.failure?.why.contains("version 4") == true)
    }

    // MARK: Tokens

    @Test func `a new token's envelope travels beside the command, and the token is shown once it is applied`() {
        #expect(bench.ask(.token(.worker, rotate: true)) == [.makeToken(.worker)])
        #expect(bench.step(.tokenMade(bench.number, .success(.made))) == [.propose])
        var bare = JoinToken.made
        bare.sealed = Bytes()
        #expect(bench.proposal.command == .rotateToken(RotateToken { $0.token = bare }))
        #expect(bench.sealed == JoinToken.made.sealed)
        #expect(bench.apply() == [.showToken(.worker)] && bench.isTrackerEmpty)
    }

    @Test func `a repeated rotation shows the token and makes no other`() {
        askWithID(.token(.worker, rotate: true))
        bench.step(.tokenMade(bench.number, .success(.made)))
        bench.apply()
        #expect(askWithID(.token(.worker, rotate: true)) == [.showToken(.worker)])
    }

    @Test func `a rotation that the store refuses shows no token`() {
        bench.ask(.token(.worker, rotate: true))
        bench.step(.tokenMade(bench.number, .success(JoinToken())))
        #expect(bench.apply() == [.fail(.invalid)])
    }

    @Test func `a rotation fails if its token can't be made`() {
        bench.ask(.token(.manager, rotate: true))
        bench.step(.tokenMade(bench.number, .failure(.keysAreMissing)))
        #expect(bench.reply.failure == .keysAreMissing && bench.isTrackerEmpty)
    }

    @Test func `a rotation for an unknown role is refused`() {
        #expect(bench.ask(.token(.unspecified, rotate: true)) == [.fail(.invalid)])
    }
}
