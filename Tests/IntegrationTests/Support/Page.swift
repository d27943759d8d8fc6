import Foundation

/// A page of the manual, as a reader would follow it from top to bottom.
///
/// `Manual/Contributors/WritePage.md` has the rules.
struct Page {
    struct Command {
        var host: Int
        var line: String
        /// The output that the page shows.
        var shown: [String]
    }

    enum Step {
        case write(path: String, text: String)
        case run(Command)
    }

    /// The comment that marks a command as waiting: only such a command is repeated.
    private static let waitingMark = " # after a moment"

    /// The number of the machine that is no node.
    static let laptop = 0

    let path: String
    private(set) var steps: [Step] = []
    /// The lines of the blocks that look like commands, and that `follow` does not run.
    private(set) var looseCommands: [String] = []

    var commands: [Command] { steps.compactMap { if case .run(let command) = $0 { command } else { nil } } }

    init(_ markdown: Markdown) throws {
        path = markdown.path
        var before = ""
        for part in markdown.parts {
            switch part {
            case .prose(let line) where line.hasPrefix("<!-- ") && line.hasSuffix(" -->"):
                try addCommands([String(line.dropFirst(5).dropLast(4))])
            case .prose(let line):
                if !line.isEmpty { before = line }
            case .block("console", let lines):
                try addCommands(lines[...])
            case .block(let language, let lines):
                let text = lines.joined(separator: "\n") + "\n"
                if let file = before.firstMatch(of: /`(\/[^`]+)`:$/) {
                    steps.append(.write(path: String(file.1), text: text))
                } else if !["swift", "proto"].contains(language), !Self.isDrawing(text) {
                    looseCommands += lines.filter { !$0.isEmpty }
                }
                before = ""
            }
        }
    }

    /// Whether a block is a diagram, or a layout of bytes.
    private static func isDrawing(_ text: String) -> Bool {
        text.contains("─") || text.contains("→") || text.prefixMatch(of: /u\d+\s/) != nil
    }

    private mutating func addCommands(_ block: ArraySlice<String>) throws {
        let prompt = /(?:host(\d)|(laptop))?\$ (.*)/
        var lines = block
        while let line = lines.popFirst() {
            guard let match = line.wholeMatch(of: prompt) else {
                throw TestFailure("\(path): output without a command: \(line)")
            }
            var command = String(match.3)
            while command.hasSuffix("\\"), let next = lines.popFirst() { command += "\n" + next }
            let shown = lines.prefix { $0.wholeMatch(of: prompt) == nil }
            lines = lines.dropFirst(shown.count)
            let host = match.2 != nil ? Self.laptop : match.1.flatMap { Int($0) } ?? 1
            steps.append(.run(Command(host: host, line: command, shown: Array(shown))))
        }
    }

    /// Carries out every step of the page.
    ///
    /// - Throws: at the first command whose exit code or output differs from the page.
    func follow(on hosts: some Hosts) throws {
        var printed: [String] = []
        for step in steps {
            switch step {
            case .write(let path, let text):
                for host in commands.contains(where: { $0.host == Self.laptop }) ? [1, Self.laptop] : [1] {
                    try hosts.must(host, "mkdir -p $(dirname \(path)) && cat >\(path)", input: text)
                }
            case .run(let command):
                printed += try run(command, on: hosts, after: printed).lines
            }
        }
    }

    private func run(_ command: Command, on hosts: some Hosts, after printed: [String]) throws -> Finished {
        let typed = command.line.components(separatedBy: Self.waitingMark)[0]
        guard let line = typed.contains("…") ? Self.pasted(typed, from: printed) : typed else {
            throw TestFailure("\(path): nothing was printed that could be pasted as: \(typed)")
        }
        let first = try hosts.run(command.host, line)
        if Self.isAsShown(first, command.shown) { return first }
        let report = "\(path): host\(command.host)$ \(line)\nshould show: \(command.shown)\n\(first.all)"
        guard command.line.contains(Self.waitingMark) else { throw TestFailure(report) }
        var last = first
        let succeeded = try eventually(within: 90) {
            last = try hosts.run(command.host, line)
            return Self.isAsShown(last, command.shown)
        }
        guard succeeded else { throw TestFailure("\(report)\nat the last try: \(last.all)") }
        return last
    }

    private static func pasted(_ typed: String, from printed: [String]) -> String? {
        if let line = printed.last(where: { matches($0, typed) }) { return line }
        guard let pattern = typed.firstMatch(of: /[^\s=]+…/)?.0,
            let found = printed.last(where: { matches($0, String(pattern)) })
        else { return nil }
        return typed.replacing(pattern, with: found)
    }

    private static func isAsShown(_ finished: Finished, _ shown: [String]) -> Bool {
        let mustFail = shown.contains { $0.hasPrefix("conclave: ") || $0.hasPrefix("conclaved: ") }
        var wanted = shown[...]
        for line in finished.lines where wanted.first.map({ matches(line, $0) }) == true { wanted.removeFirst() }
        return wanted.isEmpty && (finished.code != 0) == mustFail
    }

    static func matches(_ line: String, _ pattern: String) -> Bool {
        func squeezed(_ text: String) -> String { text.split(whereSeparator: \.isWhitespace).joined(separator: " ") }
        let parts = squeezed(pattern).components(separatedBy: "…").map(NSRegularExpression.escapedPattern)
        return squeezed(line).range(of: "^\(parts.joined(separator: ".*"))$", options: .regularExpression) != nil
    }
}
