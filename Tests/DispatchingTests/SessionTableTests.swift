import Bytes
import Model
import Testing

@testable import Dispatching

@Test func `the table of sessions behaves as a dictionary, and reuses its slots`() {
    var (table, ranks, random) = (SessionTable(), [NodeID: Int](), SplitMix(seed: 1))
    let nodes = (1...8).map { NodeID(high: $0, low: 0) }
    for _ in 0..<500 {
        let node = nodes[Int(random.next() % 8)]
        switch random.next() % 3 {
        case 0: (table[node], ranks[node]) = (WorkerSession(id: .none, channel: 1, sealKey: []), 0)
        case 1: (table[node], ranks[node]) = (nil, nil)
        default:
            table[node]?.rank += 1
            ranks[node]? += 1
        }
        #expect(nodes.map { table[$0]?.rank } == nodes.map { ranks[$0] })
    }
    #expect(table.slots.count <= nodes.count + 1)
}
