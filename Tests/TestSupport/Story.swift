import Foundation

/// A transcript in a file: actions, each followed by its answers.
///
/// `Tools/transcripts --accept` rewrites the answers, for review.
package struct Story {
    /// The file's content.
    package let told: String
    private let file: URL

    /// - Parameter folder: where the file `name.txt` is, from the repository's root.
    package init(_ name: String, in folder: String) throws { try self.init(at: "\(folder)/\(name).txt") }

    /// - Parameter path: the file, from the repository's root.
    package init(at path: String) throws {
        file = Repository.root.appending(path: path)
        told = try String(contentsOf: file, encoding: .utf8)
    }

    /// The first difference between the file and `seen`, the story as it was played; `nil`: there is none, or `seen` is
    /// accepted.
    package func firstDifference(from seen: String) throws -> String? {
        if ProcessInfo.processInfo.environment["CONCLAVE_ACCEPT"] != nil {
            try seen.write(to: file, atomically: true, encoding: .utf8)
            return nil
        }
        if seen == told { return nil }
        let pairs = zip(told.split(separator: "\n"), seen.split(separator: "\n"))
        guard let (expected, actual) = pairs.first(where: { $0 != $1 }) else { return "it ends differently" }
        return "expected \"\(expected)\", but \"\(actual)\""
    }
}
