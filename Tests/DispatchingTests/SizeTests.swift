import Model
import Testing
import Wire

@testable import Dispatching

/// Assignments that are larger than a message, a connection's queue or a node's memory.
struct SizeTests {
    private var bench = Bench()

    @Test mutating func `values are sealed and sent a part at a time, as the connection takes them`() {
        bench.updateSecret(bytes: 300_000)
        for number in 1...UInt64(300) { _ = bench.addTask(number, on: bench.one) }
        var (session, effects) = bench.register(bench.one, 1)
        var parts: [Assignment] = []
        for _ in 0..<400 where parts.last?.more != false {
            #expect(effects.sealRequests.count <= 2)
            let sent = (effects + bench.seal(effects)).assignments
            let early = bench.step(.flush).assignments
            #expect(sent.count == 1 && early.isEmpty)
            parts += sent
            effects = bench.step(.drained(bench.one, session))
        }
        #expect(parts.allSatisfy { $0.number == 1 && $0.kind == .complete && $0.encodedSize <= Dispatcher.partBytes })
        #expect(parts.flatMap(\.kinds) == ["value", "task", "versions"].flatMap { Array(repeating: $0, count: 300) })
    }

    @Test mutating func `small specs with costly placeholders are sent one per turn, and delay no value`() {
        let bystander = bench.addTask(1, on: bench.two)
        _ = bench.seal(bench.register(bench.two, 2).1)
        _ = bench.register(bench.one, 1)
        // Each task's template produces about 400 KB of intermediate text, and a result of a few bytes.
        let costly =
            "A={{" + String(repeating: "json (", count: 15) + #""a""# + String(repeating: ")", count: 15) + " | len}}"
        for number in 10..<UInt64(50) {
            let task = bench.addTask(number, on: number < 30 ? bench.one : bench.two, uses: false)
            bench.change(task) { $0.spec?.program?.environment = [costly] }
        }
        var turns = [bench.step(.changed([bench.one, bench.two]))]
        #expect(turns[0].contains { if case .wakeAt(bench.now + .milliseconds(1)) = $0 { true } else { false } })

        bench.updateSecret()
        let update = bench.step(.sourcesChanged([.secret(bench.secret)]))
        #expect(update.sealRequests.map(\.task) == [bystander])
        #expect(bench.seal(update).assignments.flatMap(\.kinds) == ["value", "versions"])

        let plain = bench.addTask(99, on: bench.one, uses: false)
        bench.change(plain) { $0.serviceID = ServiceID(high: 5, low: 1) }
        for _ in 0..<40 { turns.append(bench.rest()) }
        let sent = turns.map { turn in
            turn.assignments.flatMap(\.changes).compactMap {
                if case .task(let task)? = $0.thing { task.id } else { nil }
            }
        }
        #expect(sent.joined().count == 41 && sent.allSatisfy { $0.count { $0 != plain } <= 1 }, "\(sent.map(\.count))")
        #expect(sent.prefix(3).joined().contains(plain), "the services take turns")
        #expect(Set(turns.prefix(3).flatMap(\.assignments).map(\.session)).count == 2, "the nodes take turns")
    }

    @Test mutating func `a task that is stopped between two parts is sent no value, and is not started`() {
        bench.updateSecret(bytes: 400_000)
        _ = bench.addTask(1, on: bench.one)
        let late = bench.addTask(2, on: bench.one)
        let (session, effects) = bench.register(bench.one, 1)
        _ = bench.seal(effects)
        bench.change(late) { $0.desired = .shutdown }
        let rest = bench.step(.drained(bench.one, session)).assignments
        #expect(rest.flatMap(\.kinds) == ["task", "task", "versions", "versions"])
        var desired: [TaskState] = []
        for case .task(let task)? in rest.flatMap(\.changes).map(\.thing) { desired.append(task.desired) }
        #expect(desired == [.running, .shutdown])
    }

    @Test mutating func `a version for many nodes goes out over several turns, to each once`() {
        let nodes = (1...UInt64(Pacing.assignmentsPerTurn) + 5).map { NodeID(high: 7, low: $0) }
        for node in nodes {
            bench.copyNode(bench.one, as: node)
            _ = bench.addTask(node.low, on: node)
            bench.now = bench.now + .milliseconds(1)
            _ = bench.seal(bench.register(node, node.low).1)
        }
        bench.updateSecret()
        bench.now = bench.now + .milliseconds(1)
        let first = bench.step(.sourcesChanged([.secret(bench.secret)]))
        #expect(first.sealRequests.count == Pacing.assignmentsPerTurn && bench.step(.flush).sealRequests.isEmpty)
        bench.now = bench.now + .milliseconds(1)
        #expect(bench.dispatcher.nextWake() == bench.now)
        #expect((first + bench.step(.wake)).sealRequests.map(\.node) == nodes)
    }

    @Test mutating func `nodes with many tasks fill a turn sooner`() {
        let tasks = UInt64(Pacing.assignmentsPerTurn * Pacing.tasksPerAssignment / 2)
        let nodes = (1...3).map { NodeID(high: 7, low: $0) }
        for node in nodes {
            bench.copyNode(bench.one, as: node)
            for number in 1...tasks { _ = bench.addTask(node.low * tasks + number, on: node) }
            bench.now = bench.now + .milliseconds(1)
            _ = bench.seal(bench.register(node, node.low).1)
        }
        bench.updateSecret()
        bench.now = bench.now + .milliseconds(1)
        #expect(Set(bench.step(.sourcesChanged([.secret(bench.secret)])).sealRequests.map(\.node)) == Set(nodes[..<2]))
        bench.now = bench.now + .milliseconds(1)
        #expect(Set(bench.step(.wake).sealRequests.map(\.node)) == [nodes[2]])
    }

    @Test mutating func `a secret that outgrows a node's memory stops no task, and new tasks are rejected`() {
        bench.describe(bench.one, memoryBytes: 8000)
        let running = [bench.addTask(2, on: bench.one), bench.addTask(3, on: bench.one)]
        _ = bench.seal(bench.register(bench.one, 1).1)
        bench.updateSecret(bytes: 600)
        let new = bench.addTask(1, on: bench.one)
        let effects = bench.step(.changed([bench.one]))
        #expect(effects.sealRequests.map(\.task) == [running[0]])
        #expect(effects.commits.map(\.id) == [new])
        let sent = bench.seal(effects).assignments
        #expect(sent.flatMap(\.kinds) == ["value", "versions"])
        #expect(bench.dispatcher.held[running[1]]?.first?.error.contains("more than 1000 bytes") == true)
    }
}
