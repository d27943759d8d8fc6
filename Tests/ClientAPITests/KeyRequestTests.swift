import Bytes
import Meanings
import Model
import Store
import TestSupport
import Testing
import Wire

@testable import ClientAPI
@testable import RequestSupport

extension Operation {
    fileprivate static var unlockKey: Operation { .getUnlockKey(GetUnlockKey()) }

    fileprivate static func role(_ role: Role, of name: String, expected: Index = .zero) -> Operation {
        .changeNode(ChangeNode { ($0.reference, $0.role, $0.expected) = (name, role, expected) })
    }
}

/// Requests about roles, tokens and keys.
@Suite struct KeyRequestTests {
    private let bench = RequestBench()
    private var manager: TestManager { bench.manager }
    private let commitment = Bytes([UInt8](repeating: 1, count: 32))

    init() { turn { $0.listed = [KeyEpoch(.link, epoch: 1, commitment: commitment)] } }

    private func turn(_ fill: (inout TurnKeys) -> Void) {
        #expect(manager.commit(.turnKeys(TurnKeys(fill))).outcome.failure == nil)
    }

    private func replaceKey(_ kind: KeyKind) {
        turn { $0.staged = [KeyEpoch(kind, epoch: 2, commitment: commitment)] }
        turn { $0.activated = 2 }
    }

    // MARK: Roles

    @Test func `a demoted manager loses its vote, and then its role`() {
        #expect(bench.ask(.role(.worker, of: "m2")) == [.removeMember(MemberID(2))])
        #expect(bench.commitRemoval(of: MemberID(2)) == [.propose] && bench.apply() == [.answer])
        #expect(manager.store.node(.m2)?.role == .worker && manager.store.node(.m2)?.spec?.role == .worker)
    }

    @Test func `a forwarded demotion is finished even if the removal of the vote took long`() {
        bench.ask(.role(.worker, of: "m2"), by: .manager(.m2))
        manager.advance(by: RequestTracker.forwardedTimeout * 2)
        #expect(bench.commitRemoval(of: MemberID(2)) == [.propose] && bench.apply() == [.answer])
    }

    @Test func `a demotion that would cost the quorum leaves the row as it is`() {
        bench.ask(.role(.worker, of: "m2"))
        #expect(bench.step(.memberRemoved(bench.number, Failure(.conflict, "no quorum"))) == [.fail(.conflict)])
        #expect(manager.store.node(.m2)?.spec?.role == .manager && bench.isTrackerEmpty)
    }

    @Test(arguments: ["m1", "m2"])
    func `a demotion for an outdated revision is refused before any vote is touched`(name: String) throws {
        try #require(bench.ask(.role(.worker, of: name, expected: Index(99))) == [.propose])
        #expect(bench.apply() == [.fail(.conflict)])
    }

    @Test func `a demoted leader hands over, unless it is the only voter`() {
        #expect(bench.ask(.role(.worker, of: "m1")) == [.transferLeadership])
        (manager.members.voters, manager.members.learners) = ([MemberID(1)], [MemberID(2), MemberID(3)])
        #expect(bench.tick() == [.confirm] && bench.confirm() == [.fail(.conflict)])
        #expect(bench.reply.failure?.message.contains("last manager") == true)
    }

    @Test func `a promotion only sets the desired role, and a demotion takes it back`() {
        #expect(bench.ask(.role(.manager, of: "w4")) == [.propose] && bench.apply() == [.answer])
        #expect(manager.store.node(.w4)?.spec?.role == .manager && manager.store.node(.w4)?.role == .worker)
        #expect(bench.ask(.role(.worker, of: "w4")) == [.propose] && bench.apply() == [.answer])
        #expect(manager.store.node(.w4)?.spec?.role == .worker && manager.store.cluster?.keyState?.wanted == [])
    }

    @Test func `an unknown role, and the approval of a node that is not waiting, are refused`() {
        let approve = Operation.changeNode(ChangeNode { ($0.reference, $0.approve) = ("w4", true) })
        #expect(bench.ask(.role(Role(rawValue: 9), of: "w4")) == [.confirm] && bench.confirm() == [.fail(.invalid)])
        #expect(bench.ask(approve) == [.confirm] && bench.confirm() == [.fail(.conflict)])
    }

    @Test func `a worker may neither promote itself nor see or change keys`() {
        for operation in [.role(.manager, of: "w4"), .unlockKey, .changeCluster(ChangeCluster())] as [Operation] {
            #expect(bench.ask(operation, by: .worker(.w4)) == [.fail(.denied)])
        }
    }

    // MARK: Keys

    @Test func `a value whose payload key was replaced while it was sealed is sealed again`() {
        func sealed(under epoch: UInt32) -> [RequestBench.Step] {
            let envelope = ValueEnvelope { ($0.suite, $0.epoch, $0.commitment) = (1, epoch, commitment) }
            return bench.step(.sealed(bench.number, .envelope(envelope.encoded())))
        }
        #expect(bench.ask(.putSecret("s")) == [.seal])
        replaceKey(.payload)
        #expect(sealed(under: 1) == [] && bench.tick() == [.seal] && sealed(under: 2) == [.propose])
    }

    @Test func `the unlock key is shown by a confirmed leader, once no newer one is on its way`() {
        #expect(bench.ask(.unlockKey) == [.confirm] && bench.confirm() == [.fail(.notFound)])
        manager.commit(.changeCluster(ChangeCluster { $0.autolock = true }))
        #expect(bench.ask(.unlockKey) == [.confirm] && bench.confirm() == [])
        replaceKey(.unlock)
        #expect(bench.tick() == [.confirm] && bench.confirm() == [.showUnlockKey] && bench.isTrackerEmpty)
    }

    // MARK: Tokens

    @Test(arguments: [UInt64(60_000), .max])
    func `a limited token gets the request's limits, and is shown by its own handle`(expires: UInt64) {
        let get = GetJoinToken { ($0.role, $0.uses, $0.approve, $0.expiresMilliseconds) = (.worker, 3, true, expires) }
        #expect(bench.ask(.getJoinToken(get)) == [.makeToken(.worker)])
        #expect(bench.step(.tokenMade(bench.number, .success(.made))) == [.propose])
        #expect(bench.apply() == [.showToken(.worker)] && manager.store.cluster?.standingToken(.worker) == nil)
        let token = manager.store.cluster?.tokens.last
        #expect(token?.uses == 3 && token?.approve == true)
        #expect(token?.expires == manager.wallClock.adding(milliseconds: expires))
    }

    @Test func `a request for a standing token waits until the leader has made one`() {
        #expect(bench.ask(.token(.worker, rotate: false)) == [.confirm] && bench.confirm() == [])
        manager.commit(.rotateToken(RotateToken { $0.token = .made }))
        #expect(bench.tick() == [.confirm] && bench.confirm() == [.showToken(.worker)])
    }
}
