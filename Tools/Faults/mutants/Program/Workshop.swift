import Foundation
import Mutants

/// The copy of the package that has all mutants as switches, in `.build/mutants`.
///
/// Unchanged files are not rewritten, so that only changed ones are rebuilt.
struct Workshop {
    private let root: URL
    private let copy: URL
    private let files = FileManager.default

    init() {
        root = URL(filePath: files.currentDirectoryPath)
        copy = root.appending(path: ".build/mutants")
    }

    /// Brings the copy up to date and builds `simulate` there; returns the program's path.
    func build() throws -> URL {
        var kept: Set<String> = []
        for part in ["Package.swift", "Sources", "Tests", "Tools"] {
            for file in try list(part, in: root) {
                kept.insert(file)
                try bring(file)
            }
        }
        let switchboard = "Sources/Base/Bytes/Switchboard.swift"
        kept.insert(switchboard)
        try write(Data(Mutant.switchboard.utf8), to: switchboard)
        for part in ["Sources", "Tests", "Tools"] {
            for file in try list(part, in: copy) where !kept.contains(file) {
                try files.removeItem(at: copy.appending(path: file))
            }
        }
        try compile()
        return copy.appending(path: ".build/release/simulate")
    }

    private func bring(_ file: String) throws {
        let data = try Data(contentsOf: root.appending(path: file))
        guard file.hasPrefix("Sources/"), file.hasSuffix(".swift") else { return try write(data, to: file) }
        let text = try Mutant.weave(String(decoding: data, as: UTF8.self), of: String(file.dropFirst(8)))
        try write(Data(text.utf8), to: file)
    }

    private func write(_ data: Data, to file: String) throws {
        let destination = copy.appending(path: file)
        if files.contents(atPath: destination.path) == data { return }
        try files.createDirectory(at: destination.deletingLastPathComponent(), withIntermediateDirectories: true)
        try data.write(to: destination)
    }

    /// The regular files in `part` and below it, or `part` itself, as paths below `folder`. The build needs no links.
    private func list(_ part: String, in folder: URL) throws -> [String] {
        func isFile(_ path: String) throws -> Bool {
            try folder.appending(path: path).resourceValues(forKeys: [.isRegularFileKey]).isRegularFile == true
        }
        guard files.fileExists(atPath: folder.appending(path: part).path) else { return [] }
        guard try !isFile(part) else { return [part] }
        return try files.subpathsOfDirectory(atPath: folder.appending(path: part).path).map { "\(part)/\($0)" }
            .filter(isFile)
    }

    private func compile() throws {
        let process = Process()
        process.executableURL = URL(filePath: "/usr/bin/env")
        process.arguments = ["bash", "Tools/build", "release", "simulate"]
        process.currentDirectoryURL = copy
        try process.run()
        process.waitUntilExit()
        guard process.terminationStatus == 0 else { throw Misfit("the test build failed") }
    }
}
