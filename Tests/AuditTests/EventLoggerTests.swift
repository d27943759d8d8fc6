import Audit
import Logging
import Model
import Store
import TestSupport
import Testing
import Wire

struct EventLoggerTests {
    private final class Bench {
        let manager = TestManager()
        var eventLogger: EventLogger

        init(after last: Index = .zero) { eventLogger = EventLogger(after: last, at: manager.now) }

        func tick(after time: Duration = .milliseconds(100), silent: [NodeID] = []) -> [String] {
            manager.advance(by: time)
            return eventLogger.step(.tick(silent: silent), manager).map(\.text)
        }

        func commit(_ command: Command) -> [String] {
            eventLogger.step(.applied(manager.commit(command)), manager).map(\.text)
        }

        func observe(_ node: Node, _ state: NodeState, _ message: String = "") -> [String] {
            let observation = NodeObservation {
                ($0.id, $0.status) = (node.id, NodeStatus { ($0.state, $0.message) = (state, message) })
            }
            return commit(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
        }
    }

    private let backup = Command.noteBackup(NoteBackup { $0.news = .stored })

    @Test func `a node that goes down and comes back is told once each time`() {
        let bench = Bench()
        let node = bench.manager.addNode(2)
        #expect(bench.observe(node, .down) == ["node w2 is down"] && bench.observe(node, .down, "still") == [])
        #expect(bench.observe(node, .ready) == ["node w2 is ready"] && bench.eventLogger.counts.nodesLost == 1)
    }

    @Test func `entries that are applied again after a restart are not told again`() {
        let bench = Bench(after: Index(2))
        #expect(bench.commit(backup) == [] && bench.commit(backup) == ["the backup was stored"])
    }

    @Test func `an entry that is told late says when it happened`() {
        let bench = Bench()
        let applied = bench.manager.commit(backup)
        bench.manager.advance(by: .seconds(60))
        #expect(
            bench.eventLogger.step(.applied(applied), bench.manager).first?.fields.last?.value == "2027-01-15T08:00:00Z"
        )
    }

    @Test func `a lost leader is told once, and an election that is quick is no loss`() {
        let bench = Bench()
        #expect(bench.tick() == ["m1 is the leader"])
        bench.manager.isLed = false
        #expect(bench.tick(after: .seconds(1)) == [])
        #expect(bench.tick(after: .seconds(1)) == ["the cluster has no leader"] && bench.tick(after: .seconds(9)) == [])
        bench.manager.isLed = true
        #expect(bench.tick() == ["m1 is the leader"] && bench.eventLogger.counts.leaderChanges == 2)
    }

    @Test func `a manager without a link is told after a while, and again when it is back`() {
        let bench = Bench()
        let other = bench.manager.addNode(2, .manager)
        bench.manager.identity.managers = bench.manager.store.managerAddresses
        #expect(bench.tick() == ["m1 is the leader"])
        #expect(bench.tick(after: .seconds(2)) == ["manager m2 is unreachable"] && bench.tick() == [])
        bench.manager.links[other.id] = 4
        #expect(bench.tick() == ["manager m2 is reachable again"] && bench.tick() == [])
        #expect(
            bench.tick(silent: [other.id]) + bench.tick(after: .seconds(2), silent: [other.id]) == [
                "manager m2 is unreachable"
            ])
    }

    @Test func `a flood of changes is rate-limited, and hides no warning`() {
        let bench = Bench()
        let node = bench.manager.addNode(2)
        #expect((1...500).flatMap { _ in bench.commit(backup) }.count == 200)
        #expect(bench.observe(node, .down) == ["node w2 is down"])
        #expect(bench.tick(after: .seconds(1)).first == "300 lines were left out of this log")
    }

    @Test(arguments: [
        ("task: unhealthy: exit code 1: password: hunter2", "task: unhealthy: exit code 1"),
        (
            "the prepare hook of db failed on m1: it took over 9 ms: hunter2",
            "the prepare hook of db failed on m1: it took over 9 ms"
        ),
        ("image a:1 is missing: no such image", "image a:1 is missing: no such image"), ("", ""),
    ])
    func `a reason is told without a program's output`(reason: String, told: String) {
        #expect(EarlierTexts.fault(reason).text == told && EarlierTexts.fault(reason).revealed == reason)
    }
}
