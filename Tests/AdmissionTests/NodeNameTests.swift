import Admission
import Bytes
import Meanings
import Model
import Store
import Testing
import Wire

@testable import StoreSupport

@Suite struct NodeNameTests {
    private func node(_ number: Int, _ name: String, _ role: Role = .worker) -> Node {
        var node = Node()
        node.id = NodeID(high: UInt64(number) << 48, low: 1)
        (node.name, node.role, node.address) = (name, role, "host\(number):7377")
        node.key = Bytes([UInt8(number >> 8), UInt8(number & 255)] + [UInt8](repeating: 200, count: 30))
        return node
    }

    private func refusal(_ joiner: Node, _ rows: [Node], isConnected: Bool = false) -> Failure? {
        do throws(Failure) { try NodeAdmission.checkJoiner(joiner, among: rows) { _ in isConnected } } catch {
            return error
        }
        return nil
    }

    private func store(_ nodes: Node...) -> ReplicatedStore {
        var fixture = StoreFixture()
        for node in nodes {
            let add = AddNode { $0.node = node }
            #expect(fixture.run(.addNode(add)).failure == nil)
        }
        return fixture.store
    }

    @Test func `a taken name is refused, except to its own node and to a manager that replaces a lost one`() {
        let rows = [node(1, "db1")]
        #expect(refusal(node(2, "DB1"), rows)?.code == .conflict)
        #expect(refusal(node(1, "db1"), rows) == nil)
        #expect(refusal(node(2, "db1", .manager), rows, isConnected: true)?.code == .conflict)
        #expect(refusal(node(2, "db1", .manager), rows) == nil)
    }

    @Test(arguments: ["", "..", "a/../b", "db1 ", "d\u{42c}1", "a\nb", "a#b", String(repeating: "a", count: 254)])
    func `a name that is not a valid host name is refused`(_ name: String) {
        #expect(refusal(node(1, name), [])?.code == .invalid)
    }

    @Test(arguments: [(Role.worker, StoreLimits.workers), (.manager, StoreLimits.managers)])
    func `each role has its own bound on rows`(_ role: Role, _ most: Int) {
        let rows = (1...most).map { node($0, "n\($0)", role) }
        #expect(refusal(node(0, "new", role), rows.dropLast()) == nil)
        #expect(refusal(node(0, "new", role), rows)?.code == .invalid)
        #expect(refusal(node(0, "new", role == .worker ? .manager : .worker), rows) == nil)
    }

    @Test func `rows with the same name are shown distinctly, and found by their shown names`() throws {
        let (one, two, three) = (node(1, "db"), node(2, "DB"), node(3, "db2"))
        let store = store(one, two, three)
        #expect([one, two, three].map(store.shownName) == ["db#\(one.id.short)", "DB#\(two.id.short)", "db2"])
        for node in [one, two, three] { #expect(try store.findNode(store.shownName(node)).id == node.id) }
        let failure = #expect(throws: Failure.self) { try store.findNode("db") }
        #expect(failure?.advice == "one of these IDs: \(one.id), \(two.id)")
    }

    @Test func `a node named after another node's short ID is not mistaken for that node`() {
        let real = node(1, "db")
        let store = store(real, node(2, real.id.short))
        #expect(throws: Failure.self) { try store.findNode(real.id.short) }
    }
}
