import Foundation
import TestSupport
import Testing

/// A file of logs that a release has recorded. `Replayer` describes its lines.
struct Recording: CustomTestStringConvertible {
    static let releasesFolder = Repository.root.appending(path: "Tests/IntegrationTests/Releases")

    /// The releases that have this file or folder.
    static func releases(with name: String) -> [String] {
        let all = (try? FileManager.default.contentsOfDirectory(atPath: releasesFolder.path)) ?? []
        return all.filter { FileManager.default.fileExists(atPath: "\(releasesFolder.path)/\($0)/\(name)") }
            .sorted { $0.compare($1, options: .numeric) == .orderedAscending }
    }

    static let all = releases(with: "logs").flatMap { release in
        let names = try? FileManager.default.contentsOfDirectory(atPath: "\(releasesFolder.path)/\(release)/logs")
        return (names ?? []).sorted().map { Recording(release: release, name: $0) }
    }

    let release: String
    let name: String

    var testDescription: String { "\(release)/logs/\(name)" }

    func lines() throws -> [Replayer.Line] {
        let text = try output(of: "xz", "--decompress", "--stdout", "\(Self.releasesFolder.path)/\(testDescription)")
        return text.map { Replayer.Line($0[...]) }
    }
}

/// The lines that a program prints. It must succeed.
@discardableResult
func output(of words: String...) throws -> [String] {
    let pipe = Pipe()
    let process = Process()
    process.executableURL = URL(filePath: "/usr/bin/env")
    process.arguments = words
    process.standardOutput = pipe
    try process.run()
    let printed = pipe.fileHandleForReading.readDataToEndOfFile()
    process.waitUntilExit()
    try #require(process.terminationStatus == 0, "\(words.joined(separator: " "))")
    return String(decoding: printed, as: UTF8.self).components(separatedBy: "\n").filter { !$0.isEmpty }
}
