import Foundation
import TestSupport

/// A page of the manual, as a reader would follow it from top to bottom.
///
/// In a `console` block a line `$ …` or `host2$ …` is a command, and a backslash continues it. The lines after a
/// command must appear in its output, in order; `…` matches anything, and spaces count as one. A command with `…` in it
/// is pasted from earlier output. A command must succeed unless it shows an error, `conclave: …`. Any other block is
/// written to the file named at the end of the preceding line: "`/srv/app/watch.py`:". A command in a line
/// `<!-- … -->` sets the scene, such as a lost host, and is hidden from readers, who might paste it.
struct Page {
    enum Step {
        case write(path: String, text: String)
        case run(host: Int, command: String, shown: [String])
    }

    let text: String
    private(set) var steps: [Step] = []

    /// - Parameter path: from the repository's root.
    init(_ path: String) throws {
        text = try String(contentsOf: Repository.root.appending(path: path), encoding: .utf8)
            .replacing("amd64", with: Packages.architecture)
        var lines = text.components(separatedBy: "\n")[...]
        var before = ""
        while let line = lines.popFirst() {
            if let hidden = line.wholeMatch(of: /<!-- (.*) -->/) { steps += try Self.commands([String(hidden.1)]) }
            guard line.hasPrefix("```") else {
                if !line.isEmpty { before = line }
                continue
            }
            let block = lines.prefix { $0 != "```" }
            lines = lines.dropFirst(block.count + 1)
            if line == "```console" {
                steps += try Self.commands(block)
            } else if let file = before.firstMatch(of: /`(\/[^`]+)`:$/) {
                steps.append(.write(path: String(file.1), text: block.joined(separator: "\n") + "\n"))
            } else {
                throw TestFailure("\(path): the block behind '\(before)' is neither commands nor a file")
            }
        }
    }

    /// The commands of Conclave that the page mentions in its prose, and that no block of it runs.
    var unrunCommands: Set<String> {
        let run = steps.map { if case .run(_, let command, _) = $0 { command } else { "" } }.joined(separator: "\n")
        let prose = text.components(separatedBy: "```").enumerated().filter { $0.offset % 2 == 0 }.map(\.element)
            .joined()
        let spans = prose.components(separatedBy: "`").enumerated().filter { $0.offset % 2 == 1 }.map(\.element)
        let command =
            /(?:conclave )?((?:conclaved(?: config| log)?|swarm|node|secret(?: rollout)?|service|backup|cluster|audit|systemctl) [a-z][a-z-]+)/
        return Set(
            spans.compactMap { $0.replacing(/\s+/, with: " ").prefixMatch(of: command).map { String($0.1) } }.filter {
                !run.contains($0)
            })
    }

    private static func commands(_ block: ArraySlice<String>) throws -> [Step] {
        let prompt = /(?:host(\d))?\$ (.*)/
        var (lines, steps) = (block, [Step]())
        while let line = lines.popFirst() {
            guard let match = line.wholeMatch(of: prompt) else {
                throw TestFailure("output without a command: \(line)")
            }
            var command = String(match.2)
            while command.hasSuffix("\\"), let next = lines.popFirst() { command += "\n" + next }
            let shown = lines.prefix { $0.wholeMatch(of: prompt) == nil }
            lines = lines.dropFirst(shown.count)
            steps.append(.run(host: match.1.flatMap { Int($0) } ?? 1, command: command, shown: Array(shown)))
        }
        return steps
    }

    /// Carries out every step of the page.
    ///
    /// - Throws: at the first command that fails, or whose output never matches the page.
    func follow(on hosts: some Hosts) throws {
        var printed: [String] = []
        for step in steps {
            switch step {
            case .write(let path, let text):
                try hosts.must(1, "mkdir -p $(dirname \(path)) && cat >\(path)", input: text)
            case .run(let host, let command, let shown):
                let pasted = command.contains("…") ? printed.last { Self.matches($0, command) } : command
                guard let pasted else { throw TestFailure("nothing was printed that could be pasted as: \(command)") }
                printed += try Self.run(pasted, on: host, of: hosts, showing: shown).lines
            }
        }
    }

    /// A reader is slower than a cluster: a command is repeated until its output is as shown, or a daemon has come up.
    private static func run(
        _ command: String, on host: Int, of hosts: some Hosts, showing shown: [String]
    ) throws -> Finished {
        let mustFail = shown.contains { $0.hasPrefix("conclave: ") || $0.hasPrefix("conclaved: ") }
        func isAsShown(_ finished: Finished) -> Bool {
            var wanted = shown[...]
            for line in finished.lines where wanted.first.map({ matches(line, $0) }) == true { wanted.removeFirst() }
            return wanted.isEmpty && (finished.code != 0) == mustFail
        }
        var tries: [Finished] = []
        _ = try eventually(within: 90) {
            let finished = try hosts.run(host, command)
            tries.append(finished)
            return isAsShown(finished) || shown.isEmpty && !finished.output.contains("Cannot connect to the Conclave")
        }
        guard let last = tries.last, isAsShown(last) else {
            throw TestFailure(
                "host\(host)$ \(command)\nshould show: \(shown)\nfirst: \(tries[0].all)\nlast: \(tries[tries.count - 1].all)"
            )
        }
        return last
    }

    static func matches(_ line: String, _ pattern: String) -> Bool {
        func squeezed(_ text: String) -> String { text.split(whereSeparator: \.isWhitespace).joined(separator: " ") }
        let parts = squeezed(pattern).components(separatedBy: "…").map(NSRegularExpression.escapedPattern)
        return squeezed(line).range(of: "^\(parts.joined(separator: ".*"))$", options: .regularExpression) != nil
    }
}
