import Meanings
import Membership
import Model
import Testing
import Wire

/// An attempt that has dialled the first of its managers.
private final class JoinBench {
    private var attempt: JoinAttempt
    let opening: [JoinAttempt.Effect]

    init(_ managers: String..., role: Role = .worker) {
        attempt = JoinAttempt(managers: managers, role: role)
        opening = attempt.step(.wake)
    }

    /// Takes the events in order, and returns the effects of the last one.
    @discardableResult
    func step(_ events: JoinAttempt.Event...) -> [JoinAttempt.Effect] { events.map { attempt.step($0) }.last ?? [] }

    /// Plays a follower that names `leader`, and returns the effects of its connection's end.
    @discardableResult
    func redirect(to leader: String) -> [JoinAttempt.Effect] {
        let answer = EnrolAnswer { ($0.failure, $0.leader) = (.notLeader, leader) }
        #expect(step(.connected, .proven, .answered(answer)) == [.hangUp])
        return step(.closed)
    }
}

extension [JoinAttempt.Effect] {
    fileprivate static func dial(_ host: String, port: UInt16 = 7377) -> Self { [.dial(.tcp(host: host, port: port))] }
    fileprivate static var rest: Self { [.wakeAfter(.milliseconds(500))] }

    /// The failure that these effects end the attempt with, after they hang up.
    fileprivate var failure: Failure? {
        guard count == 2, first == .hangUp, case .finish(.failure(let failure))? = last else { return nil }
        return failure
    }
}

struct JoinAttemptTests {
    private let unreachable = JoinAttempt.Event.dialFailed("no route to host", isReset: false)
    private let enrolled = EnrolAnswer { $0.nodeID = NodeID(high: 2, low: 0) }

    @Test func `a joiner dials, greets, and finishes with the leader's answer`() {
        let bench = JoinBench("one", "two")
        #expect(bench.opening == .dial("one"))
        #expect(bench.step(.connected) == [.greet])
        #expect(bench.step(.proven).isEmpty)
        #expect(bench.step(.answered(enrolled)) == [.hangUp, .finish(.success(enrolled))])
    }

    @Test func `managers are dialled in turn, and the last failure is reported`() {
        let bench = JoinBench("one", "two:9000")
        #expect(bench.step(unreachable) == .dial("two", port: 9000))
        let failure = bench.step(unreachable).failure
        #expect(failure?.code == .unavailable && failure?.message == "two:9000 can't be reached")
        #expect(failure?.why == "no route to host")
    }

    @Test func `an invalid address is skipped, and reported if it is the last`() {
        #expect(JoinBench("one:port", "two").opening == .dial("two"))
        #expect(JoinBench("one:port").opening.failure?.code == .invalid)
    }

    @Test func `an attempt without addresses fails at once`() {
        #expect(JoinBench().opening.failure?.message == "no manager could be reached")
    }

    @Test func `a failure at a loopback address explains that it means this host`() {
        #expect(JoinBench("127.0.0.1").step(unreachable).failure?.advice.hasSuffix("means this host") == true)
        #expect(JoinBench("127.0.0.1").step(.connected, .closed).failure?.why.contains("is this host") == true)
    }

    @Test func `a peer that hangs up before it proves itself has refused the token`() {
        let reset = JoinBench("one").step(.dialFailed("reset", isReset: true)).failure
        #expect(reset?.code == .denied && reset?.advice.hasSuffix("join-token worker") == true)
        let closed = JoinBench("one", role: .manager).step(.connected, .closed).failure
        #expect(closed?.code == .denied && closed?.advice.hasSuffix("join-token manager") == true)
        #expect(JoinBench("one", "two").step(.connected, .closed) == .dial("two"))
    }

    @Test func `a leader's refusal ends the attempt, although other managers are left`() {
        let failure = Failure(.conflict, "the name is taken")
        let refusal = EnrolAnswer { $0.failure = failure }
        #expect(JoinBench("one", "two").step(.connected, .proven, .answered(refusal)).failure == failure)
    }

    @Test func `the leader that a follower names is dialled before the other managers`() {
        let bench = JoinBench("one", "two")
        #expect(bench.redirect(to: "leader:7377") == .dial("leader"))
        #expect(bench.step(unreachable) == .dial("two"))
    }

    @Test func `a leader that could not be dialled is not dialled again in that round, and is named at the timeout`() {
        let bench = JoinBench("leader:7377", "follower")
        bench.step(unreachable)
        #expect(bench.redirect(to: "leader:7377") == .rest)
        let failure = bench.step(.timedOut).failure
        #expect(failure?.message == "the leader, leader:7377, can't be reached from here")
        #expect(failure?.why == "no route to host")
    }

    @Test func `without a leader the joiner rests and begins again, until the timeout`() {
        let bench = JoinBench("one", "two")
        for _ in 0..<2 {
            #expect(bench.redirect(to: "") == .dial("two"))
            #expect(bench.redirect(to: "") == .rest)
            #expect(bench.step(.wake) == .dial("one"))
        }
        #expect(bench.step(.timedOut).failure?.message == "The swarm does not have a leader")
    }

    @Test func `a round in which no manager answers ends the attempt, even after a round without a leader`() {
        let bench = JoinBench("one")
        bench.redirect(to: "")
        #expect(bench.step(.wake, unreachable).failure?.message == "one can't be reached")
    }

    @Test func `a manager that vanishes before its answer is asked again`() {
        let bench = JoinBench("one")
        #expect(bench.step(.connected, .proven, .closed) == .rest)
        #expect(bench.step(.wake) == .dial("one"))
        #expect(bench.step(.connected, .proven, .answered(enrolled)).last == .finish(.success(enrolled)))
    }

    @Test func `a timeout names the peer that stays silent, not an earlier one that failed`() {
        #expect(JoinBench("one").step(.timedOut).failure?.code == .timedOut)
        let failure = JoinBench("one", "two").step(unreachable, .connected, .timedOut).failure
        #expect(failure?.code == .timedOut && failure?.why == "two did not answer as a manager")
    }

    @Test func `a finished attempt ignores every event, so a late connection is not greeted`() {
        let bench = JoinBench("one", "two")
        bench.step(.timedOut)
        for event in [.connected, .proven, .answered(enrolled), .closed, unreachable, .wake, .timedOut] {
            #expect(bench.step(event).isEmpty)
        }
    }
}

// MARK: - Waiting for approval

extension JoinAttemptTests {
    private var pending: JoinAttempt.Event {
        .answered(EnrolAnswer { ($0.nodeID, $0.pending) = (enrolled.nodeID, true) })
    }

    @Test func `a pending joiner says so once, and asks every second until it is enrolled`() {
        let bench = JoinBench("one", "two")
        #expect(bench.step(.connected, .proven, pending) == [.hangUp, .announcePending(enrolled.nodeID)])
        #expect(bench.step(.closed) == [.wakeAfter(.seconds(1))] && bench.step(.wake) == .dial("one"))
        #expect(bench.step(.connected, .proven, pending) == [.hangUp])
        #expect(
            bench.step(.closed, .wake, .connected, .proven, .answered(enrolled)).last == .finish(.success(enrolled)))
    }

    @Test func `a pending joiner outlasts its timeout and absent managers, but can be cancelled`() {
        let bench = JoinBench("one")
        #expect(bench.step(.connected, .proven, pending, .closed, .timedOut).isEmpty)
        #expect(bench.step(.wake, unreachable) == [.wakeAfter(.seconds(1))])
        let failure = Failure(.conflict, "the node has left")
        #expect(bench.step(.cancelled(failure)).failure == failure && bench.step(.wake).isEmpty)
    }

    @Test func `a pending joiner stops when it is denied`() {
        let bench = JoinBench("one")
        bench.step(.connected, .proven, pending, .closed, .wake, .connected, .proven)
        #expect(bench.step(.answered(EnrolAnswer { $0.failure = Failure(.denied, "no") })).failure?.code == .denied)
    }

    @Test(arguments: [FailureCode.unavailable, .denied])
    func `a distrusted manager is asked again only if the reason may pass`(code: FailureCode) {
        let effects = JoinBench("one").step(.connected, .distrusted(Failure(code, "its certificate")), .closed)
        #expect(code == .unavailable ? effects == .rest : effects.failure?.message == "its certificate")
    }
}
