import Bytes
import Foundation
import TestSupport
import Testing
import Wire

/// Runs the targets of `Tools/fuzz` on known inputs: their seeds, and past findings.
@Suite struct CaseTests {
    @Test(arguments: FuzzTarget.all.map(\.name))
    func `a target holds for its seeds`(_ name: String) throws {
        let target = try Self.target(name)
        let seeds = target.seeds()
        #expect(!seeds.isEmpty)
        for seed in Effort.cases(seeds) { try Self.run(target, seed) }
    }

    /// `Cases/<target>/<bug>` holds the inputs that broke a target before the bug was fixed.
    @Test func `an input that once broke a target no longer does`() throws {
        let folder = Repository.root.appending(path: "Tests/FuzzTests/Cases")
        let paths = try FileManager.default.subpathsOfDirectory(atPath: folder.path).filter { $0.contains("/") }
        #expect(!paths.isEmpty)
        for path in paths.sorted() {
            let input = try Data(contentsOf: folder.appending(path: path))
            let target = try Self.target(String(path.prefix { $0 != "/" }))
            do { try Self.run(target, Bytes([UInt8](input))) } catch { Issue.record("\(path): \(error)") }
        }
    }

    @Test func `every message of proto has a target`() throws {
        let folder = Repository.root.appending(path: "proto")
        let declaration = #/(?m)^message (\w+) /#
        var declared: Set<String> = []
        for file in try FileManager.default.contentsOfDirectory(atPath: folder.path) where file.hasSuffix(".proto") {
            let text = try String(contentsOf: folder.appending(path: file), encoding: .utf8)
            declared.formUnion(text.matches(of: declaration).map { String($0.1) })
        }
        #expect(Set(MessageKind.all.map(\.name)) == declared)
    }

    @Test(arguments: [2, 5, 20, 255, 256])
    func `one input byte can select each of the generator's choices`(bound: Int) {
        var generator = Generator(bytes: Array(0...255))
        #expect(Set((0...255).map { _ in generator.below(bound) }) == Set(0..<bound))
    }

    @Test func `variants edit every quarter of their input`() {
        let input = [UInt8](20..<120)
        let positions = (0..<31).map { number in
            let variant = unsafe input.withUnsafeBytes { unsafe Variants.variant(number, of: $0) }
            return zip(input, variant).prefix { $0 == $1 }.count
        }
        #expect(Set(positions.map { $0 / 25 }).isSuperset(of: 0..<4))
    }

    private static func target(_ name: String) throws -> FuzzTarget {
        try #require(FuzzTarget.all.first { $0.name == name }, "no target \(name)")
    }

    private static func run(_ target: FuzzTarget, _ input: Bytes) throws {
        try unsafe input.withUnsafeBytes { (bytes) throws(Broken) in try unsafe target.runAll(bytes) }
    }
}
