import Bytes
import Meanings
import Model
import Store
import TestSupport
import Testing
import Wire

@testable import ClientAPI
@testable import RequestSupport

/// How requests enter the tracker, and how the tracker ends.
@Suite struct RequestTrackerTests {
    private let follower = RequestBench(leader: .m2)
    private let leader = RequestBench()

    // MARK: Clients

    @Test func `a client can't choose its actor, its route, its digest or its page`() {
        let steps = follower.ask(.putConfig("c")) {
            $0.actor = Actor { ($0.kind, $0.name) = (.cluster, "planner") }
            ($0.via, $0.digest, $0.page) = (.m3, [1], PageID(high: 5, low: 5))
        }
        let sent = follower.forwarded
        #expect(steps == [.forward(over: 2)])
        #expect(sent.actor == Actor { ($0.kind, $0.uid, $0.gid, $0.host) = (.local, 1000, 100, "m1") })
        #expect(sent.via == .none && sent.page == .none)
        #expect(sent.digest == follower.manager.digest(of: sent))
    }

    @Test func `a change without an ID gets a new one, and a client's own ID is kept`() {
        follower.ask(.putConfig("c"))
        let first = follower.forwarded.id
        follower.ask(.putConfig("c"))
        #expect(first != .none && follower.forwarded.id != .none && follower.forwarded.id != first)
        follower.ask(.putConfig("c")) { $0.id = first }
        #expect(follower.forwarded.id == first)
    }

    @Test func `a client's list begins at its first page and needs no ID`() {
        follower.ask(.nodes) { $0.page = PageID(high: 5, low: 5) }
        #expect(follower.forwarded.page == .first && follower.forwarded.id == .none)
    }

    @Test func `a client that has seen no index is given its manager's`() {
        follower.ask(.putConfig("c"))
        #expect(follower.forwarded.known == follower.manager.store.index)
        follower.ask(.putConfig("c")) { $0.known = Index(2) }
        #expect(follower.forwarded.known == Index(2))
    }

    @Test func `a waiting request is forgotten when its client's channel closes`() {
        follower.setLeader(nil)
        follower.ask(.putConfig("c"))
        follower.manager.closedChannels = [RequestBench.clientChannel]
        follower.step(.channelClosed(RequestBench.clientChannel))
        follower.setLeader(.m2)
        #expect(follower.tick() == [] && follower.isTrackerEmpty)
    }

    @Test func `a monitor can neither see nor test the hash in Ansible's label`() {
        var spec = SecretSpec()
        spec.labels["team"] = "a"
        func list(_ spec: SecretSpec) -> Reply {
            let shown = ShownSecret { $0.secret = Secret { $0.spec = spec } }
            return Reply { $0.result = .secrets(SecretList { $0.secrets = [shown] }) }
        }
        let hidden = list(spec)
        spec.labels["ansible_key"] = "5e88"
        let monitor = Origin.monitor(uid: 0, gid: 0)
        for (origin, expected) in [(monitor, hidden), (.client(uid: 1, gid: 1), list(spec))] {
            follower.ask(.listSecrets(ListObjects()), by: origin)
            follower.receive(list(spec))
            #expect(follower.reply == expected)
        }
        let guess = Filter { ($0.key, $0.values) = ("label", ["ansible_key=5e88"]) }
        #expect(follower.ask(.listSecrets(ListObjects { $0.filters = [guess] }), by: monitor) == [.fail(.denied)])
    }

    @Test func `the tracker never answers a task`() {
        #expect(leader.ask(.nodes, by: .worker(.w4)) { $0.task = TaskID(high: 1, low: 1) } == [.fail(.denied)])
    }

    // MARK: Other nodes

    @Test func `a forwarded request keeps its actor and digest, and is marked with the node that sent it`() {
        let actor = Actor { ($0.kind, $0.uid, $0.host) = (.local, 7, "m3") }
        let steps = leader.ask(.putConfig("c"), by: .manager(.m3)) { ($0.actor, $0.via, $0.digest) = (actor, .m2, [1]) }
        #expect(steps == [.propose])
        #expect(leader.proposal.actor == actor && leader.proposal.via == .m3 && leader.proposal.digest == [1])
    }

    @Test func `the leader computes the digest that a forwarder without keys left out`() {
        leader.ask(.putConfig("c"), by: .manager(.m3))
        #expect(leader.proposal.digest == leader.manager.digest(of: Request { $0.operation = .putConfig("c") }))
    }

    @Test func `a forwarded digest may have 16 bytes and no more`() {
        func ask(_ count: Int) -> [RequestBench.Step] {
            leader.ask(.putConfig("c"), by: .manager(.m3)) { $0.digest = Bytes([UInt8](repeating: 1, count: count)) }
        }
        #expect(ask(16) == [.propose])
        #expect(ask(17) == [.fail(.invalid)])
    }

    @Test func `a worker may neither read nor change anything`() {
        for operation in [.nodes, .putConfig("c"), .token(.manager, rotate: false), nil] as [Operation?] {
            #expect(leader.ask(operation, by: .worker(.w4)) { $0.stale = true } == [.fail(.denied)])
        }
        #expect(leader.isTrackerEmpty)
    }

    // MARK: Waiting

    @Test func `a request waits for a leader, and is served at the first tick that has one`() {
        follower.setLeader(nil)
        #expect(follower.ask(.putConfig("c")) == [] && follower.tick() == [])
        #expect(follower.setLeader(.m1) == [])
        #expect(follower.tick() == [.propose])
    }

    @Test func `waiting requests are served in the order in which they came`() {
        follower.setLeader(nil)
        let ids = (1...20).map { RequestID(high: 1, low: $0) }
        for id in ids { follower.ask(.putConfig("c")) { $0.id = id } }
        follower.setLeader(.m2)
        follower.tick()
        #expect(follower.effects.compactMap { if case .forward(_, let sent, _) = $0 { sent.id } else { nil } } == ids)
    }

    @Test func `a change that reached no leader fails for certain at its deadline`() {
        follower.setLeader(nil)
        follower.ask(.putConfig("c")) { $0.timeoutMilliseconds = 500 }
        #expect(follower.tick(after: .milliseconds(499)) == [])
        #expect(follower.tick(after: .milliseconds(1)) == [.fail(.unavailable)])
        #expect(follower.reply.failure == .noLeader && follower.isTrackerEmpty)
    }

    @Test func `a leader that has not begun its work is reported as not ready`() {
        leader.manager.isLeading = false
        #expect(leader.ask(.putConfig("c")) == [])
        leader.tick(after: .requestTimeout)
        #expect(leader.reply.failure == .leaderIsNotReady)
    }

    @Test func `a leader that waits for a full disk names it, and advises no longer timeout`() {
        (leader.manager.isLeading, leader.manager.fullManagers) = (false, [.m3])
        leader.ask(.putConfig("c"))
        leader.tick(after: .requestTimeout)
        #expect(leader.reply.failure?.why == "the disk is full on m3")
        #expect(leader.reply.failure?.advice.hasPrefix("free some space") == true)
    }

    @Test func `a follower passes on the full disk that the leader named`() {
        follower.ask(.putConfig("c"))
        #expect(follower.receive(Reply(failure: Failure(.notLeader, "not yet", why: "the disk is full on m3"))) == [])
        follower.tick(after: .requestTimeout)
        #expect(follower.reply.failure?.why.hasSuffix("(the disk is full on m3)") == true)
    }

    @Test func `waiting and forwarded requests share one bound, and one more is told that the manager is busy`() {
        follower.ask(.nodes)
        follower.manager.links = [:]
        for _ in 1..<RequestTracker.maxInFlight { follower.ask(.nodes) }
        #expect(follower.ended.isEmpty)
        #expect(follower.ask(.nodes) == [.fail(.unavailable)] && follower.reply.failure == .managerIsBusy)
        #expect(follower.receive(Reply()) == [.answer])
        #expect(follower.ask(.nodes) == [])
    }

    // MARK: Stopping

    @Test func `a stopping manager refuses each request that can't have been executed`() {
        leader.ask(.nodes)
        leader.ask(.putSecret("s"))
        leader.ask(.token(.worker, rotate: true))
        leader.ask(.leave, by: .manager(.m2))
        leader.setLeader(.m2)
        leader.ask(.nodes)
        leader.setLeader(nil)
        leader.ask(.putConfig("c"))
        #expect(leader.step(.stopping) == Array(repeating: .fail(.unavailable), count: 6))
        #expect(leader.reply.failure == .managerStops && leader.isTrackerEmpty)
    }

    @Test func `a stopping manager reports an unknown outcome for proposed and forwarded changes`() {
        for bench in [leader, follower] {
            bench.ask(.putConfig("c"))
            #expect(bench.step(.stopping) == [.fail(.unknownOutcome)] && bench.isTrackerEmpty)
        }
    }

    @Test func `a stopping manager does not answer an abandoned proposal again`() {
        leader.ask(.putConfig("c"))
        leader.tick(after: .requestTimeout)
        #expect(leader.step(.stopping) == [] && leader.isTrackerEmpty)
    }

    @Test func `a stopped manager refuses new requests and ignores late results`() {
        leader.ask(.putSecret("s"))
        leader.step(.stopping)
        let number = leader.number
        let late: [RequestTracker.Event] = [
            .sealed(number, .envelope([1])), .confirmed(number, isCurrent: true), .tokenMade(number, .success(.made)),
            .applied(number, .failure(.notLeader)), .memberRemoved(number, nil),
            .forwarded(number, on: StreamAddress(channel: 2, stream: 2)), .tick,
        ]
        for event in late { #expect(leader.step(event) == []) }
        #expect(leader.ask(.nodes) == [.fail(.unavailable)] && leader.reply.failure == .managerStops)
        #expect(leader.isTrackerEmpty)
    }
}
