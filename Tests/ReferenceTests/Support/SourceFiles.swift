import Foundation
import TestSupport
import Testing

/// The text of source files, for facts that a test can't import: comments, and private constants.
struct SourceFiles {
    let text: String

    /// - Parameters:
    ///   - path: a file or a folder, from the repository's root.
    ///   - part: in a folder, only the Swift files whose names contain this are read.
    init(_ path: String, named part: String = ".swift") throws {
        let place = Repository.root.appending(path: path)
        let names = place.pathExtension.isEmpty ? try FileManager.default.subpathsOfDirectory(atPath: place.path) : nil
        let files = names?.filter { $0.hasSuffix(".swift") && $0.contains(part) }.map { place.appending(path: $0) }
        text = try (files ?? [place]).map { try String(contentsOf: $0, encoding: .utf8) }.joined()
    }

    /// The groups of each match of a regular expression; a group that did not take part is empty.
    func matches(_ pattern: String) throws -> [[String]] {
        let whole = NSString(string: text)
        return try NSRegularExpression(pattern: pattern).matches(in: text, range: NSRange(0..<whole.length)).map {
            (1..<$0.numberOfRanges).map($0.range(at:)).map { $0.length == 0 ? "" : whole.substring(with: $0) }
        }
    }

    /// The first group of each match.
    func captures(_ pattern: String) throws -> Set<String> { Set(try matches(pattern).map { $0[0] }) }

    /// The value of a constant that is written as `40` or `2 << 20`.
    func constant(_ name: String) throws -> Int {
        let found = try #require(matches(#"static let \#(name)(?:: \w+)? = (\d+)(?: << (\d+))?\n"#).first)
        return try #require(Int(found[0])) << (Int(found[1]) ?? 0)
    }

    /// The lines of a comment as one line, without their markers.
    static func unwrapped(_ comment: String, marker: Character) -> String {
        comment.split(separator: "\n").map { $0.drop { $0 == " " || $0 == marker } }.joined(separator: " ")
    }
}
