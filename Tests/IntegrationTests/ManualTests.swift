import Foundation
import TestSupport
import TestTraits
import Testing

/// What holds for all Markdown of the repository, checked without a daemon.
@Suite(.ownProcess) struct ManualTests {
    private let files: [Markdown]

    init() throws {
        files = try Self.grep("-l", "--include=*.md", "").sorted().map { try Markdown($0) }
        try #require(files.count > 50)
    }

    /// Searches the repository's text files.
    private static func grep(_ arguments: String...) throws -> [String] {
        let grep = ["grep", "-rIE", "--exclude-dir=.git", "--exclude-dir=.*_cache", "--exclude-dir=.build*"]
        return try run("/usr/bin/env", ["-C", Repository.root.path, "LC_ALL=C"] + grep + arguments).lines
    }

    private var manual: [Markdown] { files.filter { $0.path.hasPrefix(Markdown.manual) } }

    /// The generated reference lists every command and shows usage lines, so the rules about running commands do not
    /// apply to it.
    private static func isHandWritten(_ file: Markdown) -> Bool {
        let reference = "\(Markdown.manual)/Reference"
        return !file.path.hasPrefix("\(reference)/") || file.path.hasPrefix("\(reference)/Rules/")
    }

    @Test func `the index lists every page`() throws {
        let index = try Markdown("\(Markdown.manual)/README.md")
        let listed = index.links.map(index.file) + [index.path]
        #expect(manual.map(\.path).filter { !listed.contains($0) } == [])
    }

    @Test func `every link leads to a file and a heading`() throws {
        #expect(files.flatMap(\.links).count > 100)
        let dead = try files.flatMap { file in try file.deadLinks().map { "\(file.path): \($0)" } }
        #expect(dead == [])
    }

    @Test func `every page that a source, script, unit, alert or page names exists`() throws {
        let mentions = try Self.grep("-o", #"[A-Za-z0-9_./:-]*[A-Za-z0-9]\.md\b|(<doc:|[Tt]he page )[A-Z][a-z]\w+"#)
        #expect(mentions.contains { $0.contains("alerts.yml:") } && mentions.contains { $0.contains(".swift:") })
        let dead = mentions.filter { !$0.contains("://") }.filter { mention in
            let name = mention.components(separatedBy: [":", " "]).last!.drop { "./".contains($0) }
            let ending = "/\(name)" + (name.hasSuffix(".md") ? "" : ".md")
            return !files.contains { "/\($0.path)".hasSuffix(ending) }
        }
        #expect(dead == [])
    }

    @Test func `every page with commands is part of a tour, and a test follows every tour`() throws {
        let toured = Tour.allCases.flatMap(\.paths)
        let untested = try files.filter { try !toured.contains($0.path) && !Page($0).steps.isEmpty }.map(\.path)
        #expect(untested == [])
        let calls = try Self.grep("-oh", "--include=*Tests*.swift", #"Tour\.\w+\.followPages"#)
        #expect(Tour.allCases.filter { !calls.contains("Tour.\($0).followPages") } == [])
    }

    @Test func `every command of Conclave that the manual mentions is run on some page`() throws {
        let pages = try manual.filter(Self.isHandWritten) + [Markdown("README.md")]
        let run = try pages.flatMap { try Page($0).commands.map(\.line) }.joined(separator: "\n")
        let command =
            #/
            (?:conclave\s)?
            ((?: conclaved(?:\sconfig|\slog)? | (?:secret|config)(?:\srollout)? | rollout | swarm | node | service | stack
                | authority | issuer | user | permit | context | task | backup | cluster | audit | systemctl | conclave)
            \s(?!was\b)[a-z][a-z-]+)
            /#
        let mentioned = Set(pages.flatMap(\.spans).compactMap { $0.prefixMatch(of: command).map { String($0.1) } })
        #expect(mentioned.count > 40)
        #expect(mentioned.filter { !run.contains($0) } == [])
    }

    @Test func `every other command has a reason not to be run, and its script knows its options`() throws {
        var problems: [String] = []
        for file in files where Self.isHandWritten(file) {
            for line in Set(try Page(file).looseCommands + file.spans.filter { $0.hasPrefix("Tools/") }).sorted() {
                problems += try UnrunCommands.problems(of: line).map { "\(file.path): \(line): \($0)" }
            }
        }
        #expect(problems == [])
    }
}
