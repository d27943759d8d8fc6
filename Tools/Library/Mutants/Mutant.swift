/// A known fault of consensus, storage or sizes, as a switch of a test build: what simulations are measured by.
///
/// The sources know nothing of it. In a copy of them the replacement takes the place of the original, which is there
/// once and only once, and `PLANTED` in it asks whether this is the fault that was chosen for the run.
package struct Mutant: Sendable {
    package let name: String
    /// What goes wrong, in a sentence.
    package let fault: String
    /// Below `Sources`.
    package let file: String
    package let original: String
    /// Does what the original does where `PLANTED` is false.
    package let replacement: String

    init(_ name: String, _ fault: String, in file: String, _ original: String, _ replacement: String) {
        self.name = name
        self.fault = fault
        self.file = file
        self.original = original
        self.replacement = replacement
    }

    package static let all = elections + replication + reads + members + recovery + logs + snapshots + requests + sizes
}

/// Why the test build can't be made: a mutant that does not fit the sources any more, as a rule.
package struct Misfit: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

// MARK: - In a source

extension Mutant {
    /// The variable that says which one a test build has, by its key.
    package static let variable = "CONCLAVE_MUTANT"

    /// Made of the name, so that a change of the list changes no more of the sources than it must.
    package var key: UInt32 { name.utf8.reduce(2_166_136_261) { ($0 ^ UInt32($1)) &* 16_777_619 } }

    /// The source `file`, of which `text` is the text, with all mutants that it can have.
    package static func weave(_ text: String, of file: String) throws(Misfit) -> String {
        let own = all.filter { $0.file == file }
        if own.isEmpty { return text }
        // All are found in the text as it was, or one could be found in another's replacement.
        var pieces: [(range: Range<String.Index>, text: String)] = []
        for mutant in own {
            let ranges = text.ranges(of: mutant.original)
            guard ranges.count == 1 else {
                throw Misfit("\(mutant.name): what it replaces is \(ranges.count) times in Sources/\(file), not once")
            }
            pieces.append((ranges[0], mutant.replacement.replacing("PLANTED", with: "isPlanted(\(mutant.key))")))
        }
        pieces.sort { $0.range.lowerBound < $1.range.lowerBound }
        var woven = text.contains("import Bytes\n") ? "" : "import Bytes\n"
        var end = text.startIndex
        for piece in pieces {
            guard piece.range.lowerBound >= end else {
                throw Misfit("two mutants replace the same part of Sources/\(file)")
            }
            woven += text[end..<piece.range.lowerBound]
            woven += piece.text
            end = piece.range.upperBound
        }
        return woven + text[end...]
    }

    /// A file for the module `Bytes`, which every other one with mutants imports.
    package static let switchboard = """
        import Glibc

        /// The key of the fault that this process has; 0: none.
        private let planted = unsafe getenv("\(variable)").map { unsafe atoll($0) } ?? 0

        package func isPlanted(_ key: Int) -> Bool { planted == key }

        """
}
