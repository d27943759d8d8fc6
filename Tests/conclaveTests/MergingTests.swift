import Foundation
import Testing

@testable import conclave

@Suite struct MergingTests {
    @Test func `an added item replaces its namesake in place, or supersedes it at the end`() {
        let (held, added) = (["a1", "b1", "c1"], ["d1", "a2", "d2"])
        #expect(held.replacing(with: added) { String($0.prefix(1)) } == ["a2", "b1", "c1", "d2"])
        #expect(held.superseded(by: added) { String($0.prefix(1)) } == ["b1", "c1", "a2", "d2"])
    }

    @Test func `merging looks at each item a few times, however many there are`() {
        let items = (0..<2000).map { "A\($0)" }
        var looks = 0
        let merged = [String]().replacing(with: items) {
            looks += 1
            return $0
        }
        #expect(merged == items && looks <= 2 * items.count)
    }

    @Test(arguments: ["\n", "\r\n", "\r"])
    func `an --env-file is literal, with a warning where that may surprise`(end: String) throws {
        let lines = ["A=\"hunter2\"", "B=1 # checked", "C=1 ", "D=a#b c", "E="]
        let path = FileManager.default.temporaryDirectory.appending(path: "conclave-\(UUID()).env").path
        try (["# settings"] + lines).joined(separator: end).write(toFile: path, atomically: false, encoding: .utf8)
        defer { try? FileManager.default.removeItem(atPath: path) }
        var warnings = ""
        let variables = try ProgramInputs.environment(files: [path], words: []) { warnings += $0 }
        #expect(variables == lines && warnings.contains("value of A, B, C: ") && !warnings.contains("hunter2"))
    }
}
