import Expectations
import Foundation

/// Checks that every test under `Tests/` has an expectation, and that no guard ends a test without one. Also checks
/// that no statement under `Sources/` assigns several things, and that only apply knows the earlier feature levels.
///
/// Run in the package's root. Prints each finding with its file and line, and exits with 1 if there is one.
@main
struct Main {
    static func main() throws {
        let folders = try FileManager.default.contentsOfDirectory(atPath: "Tests").sorted()
        let supports = try folders.filter { $0.hasSuffix("Support") }.map {
            (name: $0, files: try texts(under: "Tests/\($0)").map(SourceFile.init))
        }
        let targets = try folders.filter { $0.hasSuffix("Tests") }.map { folder in
            let tests = try texts(under: "Tests/\(folder)")
            let imported = supports.filter { support in tests.contains { $0.text.contains("import \(support.name)\n") }
            }
            return TestTarget(tests.map(SourceFile.init), support: imported.flatMap(\.files))
        }
        let sources = try texts(under: "Sources")
        let levels = LevelUse(declarations: try String(contentsOfFile: LevelUse.factsPath, encoding: .utf8))
        let findings =
            targets.flatMap(\.findings) + sources.flatMap(PackedAssignment.findings) + sources.flatMap(levels.findings)
        for finding in findings { print(finding) }
        guard findings.isEmpty else {
            print("expectations: \(findings.count) refused")
            exit(1)
        }
        let testCount = targets.map(\.testCount).reduce(0, +)
        print(
            "expectations: each of \(testCount) tests has one, no statement assigns several things, "
                + "and only apply knows earlier levels"
        )
    }

    /// The Swift files below a folder, by path.
    private static func texts(under folder: String) throws -> [(path: String, text: String)] {
        try FileManager.default.subpathsOfDirectory(atPath: folder).filter { $0.hasSuffix(".swift") }.sorted().map {
            let path = "\(folder)/\($0)"
            return (path, try String(contentsOfFile: path, encoding: .utf8))
        }
    }
}
