import Foundation
import Linux
import Model
import Platform
import Testing

struct ListeningTests {
    @Test func `a file at a socket's path is not replaced`() throws {
        let path = "/tmp/conclave-test-\(UUID().uuidString.prefix(8))"
        try "precious".write(toFile: path, atomically: false, encoding: .utf8)
        defer { try? FileManager.default.removeItem(atPath: path) }
        let error = #expect(throws: SystemError.self) {
            try Loop.openListeningSocket(.unix(path: path), ListenOptions())
        }
        #expect(try error?.code == EEXIST && String(contentsOfFile: path, encoding: .utf8) == "precious")
    }
}
