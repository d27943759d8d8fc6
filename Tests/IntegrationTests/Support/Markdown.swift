import Foundation
import TestSupport

/// A Markdown file of the repository, cut into prose and blocks of code.
struct Markdown {
    enum Part {
        case prose(line: String)
        /// A fenced block, or with the language `nil` an indented one.
        case block(language: String?, lines: [String])
    }

    static let manual = "Sources/Manual"

    /// From the repository's root.
    let path: String
    let text: String
    private(set) var parts: [Part] = []

    init(_ path: String) throws {
        self.init(path, text: try String(contentsOf: Repository.root.appending(path: path), encoding: .utf8))
    }

    init(_ path: String, text: String) {
        self.path = path
        self.text = text
        var lines = text.components(separatedBy: "\n")[...]
        var followsBlankLine = true
        while let line = lines.popFirst() {
            let indent = line.prefix { $0 == " " }
            if line.hasPrefix(indent + "```") {
                let block = lines.prefix { $0 != indent + "```" }.map { String($0.dropFirst(indent.count)) }
                lines = lines.dropFirst(block.count + 1)
                parts.append(.block(language: String(line.dropFirst(indent.count + 3)), lines: block))
            } else if followsBlankLine, indent.count >= 4 {
                let rest = lines.prefix { $0.hasPrefix("    ") }
                lines = lines.dropFirst(rest.count)
                parts.append(.block(language: nil, lines: ([line] + rest).map { String($0.dropFirst(4)) }))
            } else {
                parts.append(.prose(line: line))
            }
            followsBlankLine = line.isEmpty
        }
    }

    private var prose: [String] { parts.compactMap { if case .prose(let line) = $0 { line } else { nil } } }

    /// The prose between backticks, or outside them, with line ends as spaces.
    private func pieces(inBackticks: Bool) -> [String] {
        prose.joined(separator: " ").components(separatedBy: "`").enumerated()
            .filter { ($0.offset % 2 == 1) == inBackticks }.map(\.element)
    }

    /// The inline code.
    var spans: [String] { pieces(inBackticks: true).map { $0.split(separator: " ").joined(separator: " ") } }

    /// The anchors of the headings, as GitHub makes them.
    var anchors: [String] {
        prose.filter { $0.hasPrefix("#") }.map { heading in
            heading.drop { $0 == "#" || $0 == " " }.lowercased()
                .filter { $0.isLetter || $0.isNumber || " -_".contains($0) }.replacing(" ", with: "-")
        }
    }

    /// The targets of the links within the repository. A reference without a definition has the target `[label]`.
    var links: [String] {
        let plain = pieces(inBackticks: false).joined(separator: " ")
        let inline = plain.components(separatedBy: "](").dropFirst().map { String($0.prefix { $0 != ")" }) }
        let referenced = plain.components(separatedBy: "][").dropFirst().map { rest in
            let label = "[\(rest.prefix { $0 != "]" })]"
            return prose.first { $0.hasPrefix(label + ": ") }.map { String($0.dropFirst(label.count + 2)) } ?? label
        }
        return (inline + referenced).filter { !$0.contains("://") }
    }

    /// The file that a link leads to, from the repository's root.
    func file(of link: String) -> String {
        let name = link.prefix { $0 != "#" }
        guard !name.isEmpty else { return path }
        var folders = path.split(separator: "/").dropLast()
        for part in name.split(separator: "/") where part != "." {
            if part == "..", let last = folders.last, last != ".." {
                folders.removeLast()
            } else {
                folders.append(part)
            }
        }
        return folders.joined(separator: "/")
    }

    /// The links to a missing file or heading.
    func deadLinks() throws -> [String] {
        try links.filter { link in
            let target = file(of: link)
            guard FileManager.default.fileExists(atPath: Repository.root.appending(path: target).path) else {
                return true
            }
            guard let anchor = link.components(separatedBy: "#").dropFirst().first else { return false }
            return try !(target == path ? self : Markdown(target)).anchors.contains(anchor)
        }
    }
}
