import Foundation
import TestSupport
import TestTraits
import Testing

/// The program that `Sources/Clients/Client/README.md` shows.
@Suite(.ownProcess) struct ClientExampleTests {
    private func text(of path: String) throws -> String {
        try String(contentsOf: Repository.root.appending(path: path), encoding: .utf8)
    }

    @Test func `the page shows the program that is built, and it has at most ten lines`() throws {
        let blocks = try text(of: "Sources/Clients/Client/README.md").components(separatedBy: "```swift\n").dropFirst()
        let program = try text(of: "Tests/client-example/main.swift")
        #expect(blocks.map { $0.components(separatedBy: "```")[0] } == [program])
        #expect(program.count(where: \.isNewline) <= 10)
    }

    @Test(.enabled(if: isRoot, "daemons need root"))
    func `the program prints each secret's name and version`() throws {
        let cluster = try TestCluster("example")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        try cluster.must("m1", "secret", "create", "db", "-", input: "a value")
        let finished = try run(Repository.program("client-example").path, [cluster.socket("m1")])
        #expect(finished.code == 0 && finished.output == "db is at version 1\n", "\(finished.all)")
    }
}
