import Bytes
import Meanings
import Model
import Testing
import Wire

@testable import Dispatching
@testable import Store

@Suite struct NetworkFeedTests {
    var bench = Bench(ready: true)
    var tasks: [TaskID] = []

    /// Node one has a task in network 1; node two has one there too, and one in network 2.
    init() {
        for (number, node, low) in [(1, bench.one, 1), (2, bench.two, 1), (3, bench.two, 2)]
            as [(UInt64, NodeID, UInt64)]
        {
            let network = Network { $0.id = NetworkID(high: 6, low: low) }
            bench.store.putRow(network)
            tasks.append(bench.addTask(number, on: node, uses: false))
            var joined = TaskNetwork { $0.network = network }
            joined.address = UInt32(number)
            bench.change(tasks[tasks.count - 1]) { $0.networks = [joined] }
        }
        bench.dispatcher = bench.another()
    }

    private mutating func registerOne() -> [NetworkRow] {
        var register = Register { $0.sealKey = Bytes([UInt8](repeating: 1, count: 32)) }
        register.description = NodeDescription { $0.network = NodeNetwork() }
        return Self.rows(bench.step(.registered(bench.one, 1, from: "127.0.0.1:1", register)))
    }

    private static func rows(_ effects: [Dispatcher.Effect]) -> [NetworkRow] {
        effects.assignments.flatMap(\.changes).compactMap {
            if case .networkRow(let row) = $0.thing { row } else { nil }
        }
    }

    private static func stages(_ effects: [Dispatcher.Effect]) -> [WithdrawalStage] {
        effects.assignments.flatMap(\.changes).compactMap {
            if case .withdrawal(let news) = $0.thing { news.stage } else { nil }
        }
    }

    @Test mutating func `a node sees the tasks of its own networks, and no verdict on a node that is yet to register`()
    {
        let rows = registerOne()
        #expect(rows.compactMap(\.task?.taskID) == [tasks[0], tasks[1]])
        #expect(rows.compactMap(\.task?.state) == [.unready, .unspecified] && rows.last == NetworkRow())
    }

    @Test mutating func `a task's readiness, its stop and its end reach the other nodes as single rows`() {
        _ = registerOne()
        let (session, _) = bench.register(bench.two, 2)
        let report = Bench.report(tasks[1], .running, session: session)
        #expect(Self.rows(bench.step(.reported(bench.two, 2, report))).map(\.task?.state) == [.ready])
        bench.change(tasks[1]) { $0.desired = .shutdown }
        #expect(Self.rows(bench.step(.objectsChanged([.task(tasks[1])]))).map(\.task?.state) == [.unready])
        bench.end(tasks[1])
        #expect(Self.rows(bench.step(.objectsChanged([.task(tasks[1])]))) == [NetworkRow(removing: .task(tasks[1]))])
    }

    @Test(arguments: [false, true])
    mutating func `a task's node hears when all have dropped it, and at once if it was the last`(isLast: Bool) {
        var register = Register { $0.sealKey = Bytes([UInt8](repeating: 1, count: 32)) }
        register.description = NodeDescription { $0.network = NodeNetwork() }
        let nodes: [(id: NodeID, channel: ChannelID)] = [(bench.one, 1), (bench.two, 2)]
        let sessions = nodes.map { node in
            _ = bench.step(.registered(node.id, node.channel, from: "127.0.0.1:1", register))
            return bench.dispatcher.sessions[node.id]?.id ?? .none
        }
        for place in isLast ? [1] : [0, 1] {
            let report = Bench.report(tasks[place], .running, session: sessions[place])
            _ = bench.step(.reported(nodes[place].id, nodes[place].channel, report))
        }
        bench.change(tasks[1]) { $0.desired = .shutdown }
        #expect(Self.stages(bench.step(.objectsChanged([.task(tasks[1])]))) == (isLast ? [.last] : [.asked, .asked]))
        let answers = [1, 1, 0].map { place in
            let report = ReportTasks { ($0.session, $0.withdrawals) = (sessions[place], [Withdrawal(tasks[1], .done)]) }
            return Self.stages(bench.step(.reported(nodes[place].id, nodes[place].channel, report)))
        }
        #expect(answers == [[], [], isLast ? [] : [.done]])
    }

    @Test mutating func `a hold comes with the row that takes the last task out, whose stop waits for the nodes`() {
        var service = Service { $0.id = ServiceID(high: 8, low: 8) }
        service.ports = [PortConfig { $0.published = 80 }]
        bench.store.putRow(service)
        let task = bench.addTask(4, on: bench.one, of: service.id, uses: false)
        let networks = bench.store.task(tasks[0])?.networks ?? []
        bench.change(task) { $0.networks = networks }
        bench.dispatcher = bench.another()
        _ = registerOne()
        let session = bench.dispatcher.sessions[bench.one]?.id ?? .none
        _ = bench.step(.reported(bench.one, 1, Bench.report(task, .running, session: session)))

        bench.change(task) {
            ($0.desired, $0.handover) = (.shutdown, Handover(.leaving, until: Timestamp(seconds: 61)))
        }
        let stop = bench.step(.objectsChanged([.task(task)]))
        #expect(Self.rows(stop).compactMap(\.service?.hold) == [ConnectionHold { $0.milliseconds = 60_000 }])
        #expect(Self.rows(stop).compactMap(\.task?.state) == [.unready] && Self.stages(stop) == [.asked])
        let report = ReportTasks { ($0.session, $0.withdrawals) = (session, [Withdrawal(task, .done)]) }
        #expect(Self.stages(bench.step(.reported(bench.one, 1, report))) == [.last])

        // A new leader sends what is left of the time, also while the position has no task.
        bench.end(task, .shutdown)
        bench.time = Timestamp(seconds: 21)
        bench.dispatcher = bench.another()
        #expect(registerOne().compactMap(\.service?.hold?.milliseconds) == [40_000])
        bench.change(task) { $0.desired = .remove }
        #expect(Self.rows(bench.step(.objectsChanged([.task(task)]))).map { $0.service?.hold } == [nil])
    }

    @Test mutating func `a node without networks gets no rows`() {
        let effects = bench.register(bench.one, 1).1
        #expect(!effects.assignments.isEmpty && Self.rows(effects).isEmpty)
    }
}
