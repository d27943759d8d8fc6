import Membership
import Model
import Store
import TestSupport
import Testing
import Wire

private final class DiallerBench {
    let manager = TestManager()
    var remembered: [ManagerAddress] = []
    var linkedAddresses: [String] = []
    private var dialler = ManagerDialler()

    /// Ticks every 100 ms for two seconds, and returns the milliseconds at which each address was dialled.
    func dials() -> [String: [Int]] {
        var dials: [String: [Int]] = [:]
        for elapsed in stride(from: 0, to: 2000, by: 100) {
            for due in dialler.dueManagers(remembered: remembered, linkedAddresses: linkedAddresses, manager) {
                dials[due.address, default: []].append(elapsed)
            }
            manager.advance(by: .milliseconds(100))
        }
        return dials
    }
}

struct ManagerDiallerTests {
    private let bench = DiallerBench()
    private var manager: TestManager { bench.manager }

    @Test func `a manager dials a higher node ID soon and often, and a lower one late and seldom`() {
        let rows = (2...4).map { manager.addNode($0, .manager) }
        manager.identity.nodeID = rows[1].id
        let expected = [rows[0].address: [400, 1900], rows[2].address: [100, 400, 700, 1000, 1300, 1600, 1900]]
        #expect(bench.dials() == expected)
    }

    @Test func `a manager is dialled only while it has no link`() {
        let other = manager.addNode(2, .manager)
        manager.links[other.id] = 20
        #expect(bench.dials().isEmpty)
        manager.links = [:]
        #expect(bench.dials()[other.address]?.first == 100)
    }

    @Test func `workers, and managers at this node's own address, are not dialled`() {
        manager.addNode(2)
        manager.identity.address = manager.addNode(3, .manager).address
        #expect(bench.dials().isEmpty)
    }

    @Test func `an address is not dialled while another manager is linked there`() {
        let old = manager.addNode(2, .manager)
        bench.linkedAddresses = [old.address]
        #expect(bench.dials().isEmpty)
        bench.linkedAddresses = []
        #expect(bench.dials()[old.address]?.first == 0)
    }

    @Test func `remembered managers are dialled only without a leader, and only if they have an address`() {
        bench.remembered = [
            ManagerAddress { ($0.nodeID, $0.address) = (NodeID(high: 8, low: 0), "192.0.2.8:7377") },
            ManagerAddress { $0.nodeID = NodeID(high: 9, low: 0) },
        ]
        #expect(bench.dials().isEmpty)
        manager.isLed = false
        #expect(Array(bench.dials().keys) == ["192.0.2.8:7377"])
    }

    @Test func `a manager's address in the table outweighs a remembered one`() {
        let other = manager.addNode(2, .manager)
        bench.remembered = [ManagerAddress { ($0.nodeID, $0.address) = (other.id, "198.51.100.2:7377") }]
        manager.isLed = false
        #expect(Array(bench.dials().keys) == [other.address])
    }
}
