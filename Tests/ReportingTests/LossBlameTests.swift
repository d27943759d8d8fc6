import Meanings
import Model
import Store
import Testing
import Wire

@testable import PlanningSupport
@testable import Reporting

/// Which node is blamed for lost packets, from the nodes' reports to the messages.
struct LossBlameTests {
    /// A leader of three nodes that lists its problems every five seconds.
    private struct Desk {
        var world = World(nodes: 3)
        var blame = LossBlame(at: .zero)
        var notifier = Notifier(at: .zero)
        var seconds: UInt64 = 0
        var news: [String] = []

        var now: Moment { Moment(milliseconds: seconds * 1000) }

        /// - Parameter reports: each reporting node, with its lossy peer; 0: several.
        mutating func pass(_ time: UInt64, _ reports: [UInt64: UInt64]) {
            for number: UInt64 in 1...3 {
                var description = world.store.node(World.node(number))?.description ?? NodeDescription()
                description.level = FeatureLevel.own
                description.recordedFaults = [reports[number]].compactMap(\.self).map { peer in
                    Fault(
                        .packetLoss, text: "probes are lost", subject: peer == 0 ? "" : "\(World.node(peer))",
                        advice: "")
                }
                var observation = NodeObservation()
                observation.id = World.node(number)
                observation.description = description
                world.run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
            }
            let found = world.problems.filter { $0.knownCode == .packetLoss }
            for _ in 0..<time / 5 {
                let problems = blame.attribute(found)
                blame.observe(problems, at: now)
                _ = notifier.observe(problems, at: now)
                if let message = notifier.dueMessage(at: now) {
                    notifier.noteDelivered(message)
                    news += message.began.map { "began \($0.object?.name ?? "")" }
                    news += message.ended.map { "ended \($0.object?.name ?? "")" }
                }
                seconds += 5
            }
        }

        mutating func elect() {
            blame = LossBlame(inherited: notifier.owed, at: now)
            notifier = Notifier(inherited: notifier.owed, at: now)
        }
    }

    @Test(arguments: [false, true])
    func `the reports that outlast a node's own are no new problem`(changesLeader: Bool) {
        var desk = Desk()
        desk.pass(10, [1: 2])
        desk.pass(300, [1: 2, 2: 0, 3: 2])
        if changesLeader { desk.elect() }
        for reports: [UInt64: UInt64] in [[1: 2, 2: 3, 3: 2], [1: 2, 2: 1], [1: 2, 3: 2], [1: 2]] {
            desk.pass(150, reports)
        }
        #expect(desk.news == ["began n2"])
        desk.pass(150, [:])
        #expect(desk.news == ["began n2", "ended n2"])
    }

    @Test func `one lossy path is one problem, whichever end reports first and last`() {
        var desk = Desk()
        for reports: [UInt64: UInt64] in [[2: 1], [1: 2, 2: 1], [1: 2], [:]] { desk.pass(150, reports) }
        #expect(desk.news == ["began n2", "ended n2"])
    }

    @Test func `a node that loses packets to several peers, or much later, is a problem of its own`() {
        var desk = Desk()
        desk.pass(150, [1: 2, 2: 0, 3: 2])
        desk.pass(400, [:])
        desk.pass(150, [1: 2])
        desk.pass(150, [1: 2, 3: 0])
        #expect(desk.news == ["began n2", "ended n2", "began n1", "began n3"])
    }
}
