/// A known bug in consensus, storage or sizes that a test build can switch on, to measure the simulations.
///
/// The sources do not mention mutants. In a copy of them, the replacement takes the place of the original, which must
/// occur exactly once; `PLANTED` in the replacement is true when this mutant was chosen for the run.
package struct Mutant: Sendable {
    package let name: String
    /// The bug, in a sentence.
    package let fault: String
    /// The path below `Sources`.
    package let file: String
    package let original: String
    /// Behaves like the original when `PLANTED` is false.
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

/// Why the test build can't be made: usually a mutant that no longer fits the sources.
package struct Misfit: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

// MARK: - Weaving

extension Mutant {
    /// The environment variable that selects a test build's mutant, by its key.
    package static let variable = "CONCLAVE_MUTANT"

    /// A hash of the name, so that a change to the list changes as few sources as possible.
    package var key: UInt32 { name.utf8.reduce(2_166_136_261) { ($0 ^ UInt32($1)) &* 16_777_619 } }

    /// The `text` of the source `file`, with all of its mutants woven in.
    package static func weave(_ text: String, of file: String) throws(Misfit) -> String {
        let own = all.filter { $0.file == file }
        if own.isEmpty { return text }
        // All originals are located in the unchanged text, or one could match in another's replacement.
        var pieces: [(range: Range<String.Index>, text: String)] = []
        for mutant in own {
            let ranges = text.ranges(of: mutant.original)
            guard ranges.count == 1 else {
                throw Misfit("\(mutant.name): its original occurs \(ranges.count) times in Sources/\(file), not once")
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

    /// A file for the module `Bytes`, which every other module with mutants imports.
    package static let switchboard = """
        import Glibc

        /// The key of the fault that this process has; 0: none.
        private let planted = unsafe getenv("\(variable)").map { unsafe atoll($0) } ?? 0

        package func isPlanted(_ key: Int) -> Bool { planted == key }

        """
}
