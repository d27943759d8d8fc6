import Membership
import Model
import Store
import TestSupport
import Testing
import Wire

struct AddressBookTests {
    @Test func `an option names a manager by its name or by at least four characters of its ID`() {
        let manager = ManagerAddress { ($0.nodeID, $0.name) = (NodeID(high: .max, low: 5), "m2") }
        let id = manager.nodeID.description
        let book = AddressBook(overrides: [
            ("m2", "name"), ("m", "part"), (String(id.prefix(4)), "id"), (String(id.prefix(3)), "short"),
        ])
        #expect(book.overrides(for: manager) == ["name", "id"])
    }

    @Test func `the best address is the first that has not failed, or else the one that failed longest ago`() {
        let failures = ["a": Moment(milliseconds: 9), "b": Moment(milliseconds: 5)]
        let book = AddressBook { failures[$0] }
        #expect(book.bestAddress(of: ["a", "c", "d"]) == "c" && book.bestAddress(of: ["a", "b"]) == "b")
        #expect(book.bestAddress(of: []) == nil)
    }

    @Test func `a wrong option takes turns with the address in the row`() {
        let manager = TestManager()
        let other = manager.addNode(2, .manager)
        var (dialler, failures, dialled) = (ManagerDialler(), [String: Moment](), [String]())
        for _ in 0..<4 {
            let book = AddressBook(overrides: [("m2", "wrong:1")]) { [failures] in failures[$0] }
            for due in dialler.dueManagers(remembered: [], linkedAddresses: [], book: book, manager) {
                dialled.append(due.address)
                failures[due.address] = manager.now
            }
            manager.advance(by: .seconds(1))
        }
        #expect(dialled == ["wrong:1", other.address, "wrong:1"])
    }
}
