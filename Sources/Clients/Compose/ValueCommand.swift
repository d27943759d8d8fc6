/// A program on the operator's machine whose output is a secret's value or a config's data.
package struct ValueCommand: Hashable, Sendable {
    package let words: [String]
    package let folder: String
}

extension ValueCommand {
    /// A line for the shell, which fails if any of its commands does. Debian's `sh` can't detect a failure inside a
    /// pipeline.
    package init(line: String, folder: String) {
        self.init(words: ["bash", "-e", "-o", "pipefail", "-c", "--", line], folder: folder)
    }
}

extension Section {
    /// A line for the shell, or a list of words that runs without one.
    mutating func valueCommand(_ key: String, folder: String) -> ValueCommand? {
        guard let node = node(key) else { return nil }
        let folder = folder.isEmpty ? "/" : folder
        let words = node.text.map { [$0] } ?? texts(key)
        if words.first?.allSatisfy(\.isWhitespace) != false || words.contains(where: { $0.utf8.contains(0) }) {
            report.error(node.mark, "\(name(key)) must be a command line, or a list of a program and its arguments")
        }
        return node.text.map { ValueCommand(line: $0, folder: folder) } ?? ValueCommand(words: words, folder: folder)
    }
}
