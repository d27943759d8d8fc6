import Model
import Testing

@testable import conclave

struct UnitDropInTests {
    @Test(arguments: ["", "../x", "a b", "a\nb", "a.socket", "a*", "%n", "@"])
    func `only a service's name is taken`(name: String) {
        #expect(throws: Failure.self) { try UnitDropIn(grant: "db", unit: name) }
    }

    @Test(arguments: ["a b", "a:b", "%t", "a\nUser=root", "a\r\n", "..", "a\\", "\"a"])
    func `no path becomes syntax of a unit`(name: String) throws {
        let dropIn = try UnitDropIn(grant: "db", unit: "shop")
        #expect(throws: Failure.self) { try dropIn.text(.bind(target: "/run/" + name), folder: "/f", beside: "") }
        #expect(throws: Failure.self) { try dropIn.text(.credentials([name]), folder: "/f", beside: "") }
    }

    @Test func `a second grant can't hide the first, but a drop-in can be written again`() throws {
        let first = try UnitDropIn(grant: "db", unit: "php8.2-fpm")
        let second = try UnitDropIn(grant: "tls", unit: "php8.2-fpm.service")
        for way in [UnitDropIn.Way.bind(target: "/run/secrets/"), .credentials(["key"])] {
            let text = try first.text(way, folder: "/f", beside: "")
            let present = "# \(first.path)\n\(text)"
            #expect(try first.text(way, folder: "/f", beside: present) == text)
            #expect(throws: Failure.self) { try second.text(way, folder: "/g", beside: present) }
        }
    }
}
