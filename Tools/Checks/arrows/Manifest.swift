import Foundation

/// The targets of `Package.swift` as SwiftPM reads them.
struct Manifest: Decodable {
    struct Target: Decodable {
        var name: String
        var type: String
        /// The folder of the sources, if it is not named after the target.
        var path: String?
        var dependencies: [Dependency]

        var isModule: Bool { path?.hasPrefix("Sources/") != false && ["regular", "executable"].contains(type) }
    }

    /// `{"byName": ["Bytes", null]}`, and the like with another key for products and plugins.
    struct Dependency: Decodable {
        var name: String

        init(from decoder: any Decoder) throws {
            let kinds = try decoder.singleValueContainer().decode([String: [Part?]].self)
            guard case .name(let name)?? = kinds.values.first?.first else {
                throw DecodingError.dataCorrupted(.init(codingPath: decoder.codingPath, debugDescription: "no name"))
            }
            self.name = name
        }

        /// A name, or a condition, which this tool ignores.
        enum Part: Decodable {
            case name(String), other

            init(from decoder: any Decoder) throws {
                let name = try? decoder.singleValueContainer().decode(String.self)
                self = name.map(Part.name) ?? .other
            }
        }
    }

    var targets: [Target]

    static let path = "Package.swift"

    /// Asks SwiftPM.
    static func read(root: URL) throws -> Manifest {
        let process = Process()
        let output = Pipe()
        process.executableURL = URL(filePath: "/usr/bin/env")
        process.arguments = ["swift", "package", "dump-package"]
        process.currentDirectoryURL = root
        process.standardOutput = output
        try process.run()
        let data = try output.fileHandleForReading.readToEnd() ?? Data()
        process.waitUntilExit()
        guard process.terminationReason == .exit, process.terminationStatus == 0 else {
            throw Failed(description: "swift package dump-package failed")
        }
        return try JSONDecoder().decode(Manifest.self, from: data)
    }

    /// Checks every dependency between modules against the page, and the two lists of modules against each other.
    func check(_ page: Page, root: URL, _ report: inout Report) throws {
        let lines = try String(contentsOf: root.appending(path: Self.path), encoding: .utf8)
            .split(separator: "\n", omittingEmptySubsequences: false)
        let modules = targets.filter { $0.isModule && Page.owners[$0.name] == nil }
        for module in modules {
            let line = (lines.firstIndex { $0.contains("/\(module.name)\"") } ?? 0) + 1
            guard let row = page.row(module.name), row.folder == module.path else {
                report.wrong(Self.path, line, "\(module.path ?? module.name) is not in the tree of \(Page.path)")
                continue
            }
            for edge in module.dependencies {
                if let why = page.refusal(module.name, edge.name) {
                    report.wrong(Self.path, line, "\(module.name) depends on \(edge.name): \(why)")
                }
            }
        }
        for row in page.rows where !modules.contains(where: { $0.name == row.name }) {
            report.wrong(Page.path, row.line, "\(row.name) is not a module of \(Self.path)")
        }
    }
}

struct Failed: Error, CustomStringConvertible {
    var description: String
}
