import Meanings
import Model
import Text
import Wire

/// One message to a person, with the problems that have begun and those that have ended.
///
/// An outage can raise hundreds of problems, and a chat takes only a short text. So the problems are grouped by code,
/// and likely causes, such as a node that is down, come before their effects. The message leaves the cluster, so it
/// contains no program's output.
package struct Notification {
    /// Sorted so that causes come before their effects.
    package let began: [Problem]
    package let ended: [Problem]
    let endedKeys: [Notifier.Key]
    /// Whether one of `began` has returned within the hour, so that the reader must not wait for its end.
    private let hasReturns: Bool

    /// Discord takes 2,000 characters, which is the least of the receivers, and its format needs some of them.
    private static let textBytes = 1900
    private static let returnNote =
        "A problem has returned within the hour, so its end is sent only after an hour without it; see conclave status"
    private static let mostListed = 1000
    /// The kinds of objects, in the order in which their faults cause those of others.
    private static let causes = ["node", "cluster", "network", "service", "job"]

    /// The message of `conclave notify test`.
    package static var test: Notification { Notification(began: [], ended: [], endedKeys: []) }

    init(began: [Problem], ended: [Problem], endedKeys: [Notifier.Key], hasReturns: Bool = false) {
        func rank(_ problem: Problem) -> (Int, Int, String, String) {
            (
                Self.causes.firstIndex(of: problem.object?.kind ?? "") ?? Self.causes.count,
                problem.severity == .critical ? 0 : 1, problem.code, problem.object?.name ?? ""
            )
        }
        self.began = began.sorted { rank($0) < rank($1) }
        self.ended = ended.sorted { rank($0) < rank($1) }
        self.endedKeys = endedKeys
        self.hasReturns = hasReturns
    }

    /// What a hook or the driver gets.
    ///
    /// - Parameter sender: the manager's name.
    package func json(of cluster: ClusterID, from sender: String) -> JSON {
        func list(_ problems: [Problem]) -> JSON {
            .array(
                problems.prefix(Self.mostListed).map {
                    [
                        "Code": JSON($0.code), "Severity": JSON($0.severity.word), "Kind": JSON($0.object?.kind ?? ""),
                        "Name": JSON($0.object?.name ?? ""), "Message": JSON($0.sentence), "Advice": JSON($0.advice),
                    ]
                })
        }
        return [
            "Cluster": JSON(cluster.description), "Sender": JSON(sender), "Test": .bool(began.isEmpty && ended.isEmpty),
            "Critical": .bool(began.contains { $0.severity == .critical }), "Text": JSON(text(from: sender)),
            "Began": list(began), "Ended": list(ended),
        ]
    }

    /// The message as text of at most `textBytes`. Each code gets a line with the names of its objects. The room that
    /// is left goes to problems in full, with their advice: the first of each code before any second.
    package func text(from sender: String) -> String {
        let counts = [(began.count, "began"), (ended.count, "ended")].filter { $0.0 > 0 }.map {
            "\($0) \($0 == 1 ? "problem" : "problems") \($1)"
        }
        let summary =
            counts.isEmpty ? "this is a test, and problems will be reported here" : counts.joined(separator: ", ")
        let head = Self.plain("Conclave on \(sender): \(summary)")
        let groups = Self.groups(of: began, hasEnded: false) + Self.groups(of: ended, hasEnded: true)
        var shown = groups.map { _ in 0 }
        let foot = hasReturns ? [Self.returnNote] : []
        func lines() -> [String] { [head] + zip(groups, shown).flatMap { $0.lines(showing: $1) } + foot }
        func fits(_ lines: [String]) -> Bool { lines.reduce(0) { $0 + $1.utf8.count + 1 } <= Self.textBytes }
        for round in 1...5 {
            for index in groups.indices where shown[index] == round - 1 && groups[index].problems.count >= round {
                shown[index] += 1
                if !fits(lines()) { shown[index] -= 1 }
            }
        }
        var kept = lines()
        var more = [String]()
        while !fits(kept + more) {
            kept = kept.dropLast()
            more = ["and more: conclave status"]
        }
        return (kept + more).joined(separator: "\n")
    }

    /// The problems of one code.
    private struct Group {
        var problems: [Problem]
        let hasEnded: Bool

        func lines(showing count: Int) -> [String] {
            func label(_ problem: Problem) -> String {
                "\(hasEnded ? "ENDED" : problem.severity.word.uppercased()) \(problem.code)"
            }
            var lines = problems.prefix(count).flatMap { problem -> [String] in
                // The sentence of a problem that an earlier leader has found is not known.
                guard !hasEnded else {
                    let earlier = problem.sentence.isEmpty ? "" : " (was: \(problem.sentence))"
                    return ["\(label(problem)): \(problem.object?.text ?? "")\(earlier)"]
                }
                return ["\(label(problem)): \(problem.sentence)"]
                    + (problem.advice.isEmpty ? [] : ["  try: \(problem.advice)"])
            }
            let rest = problems.dropFirst(count)
            if let first = rest.first {
                let names = rest.prefix(3).map { $0.object?.text ?? "" }.joined(separator: ", ")
                let more = rest.count > 3 ? " and \(rest.count - 3) more" : ""
                lines.append(
                    "\(label(first)): \(count > 0 ? "also " : "")\(names)\(more)\(hasEnded ? "" : "; see conclave status")"
                )
            }
            return lines.map(Notification.plain)
        }
    }

    private static func groups(of problems: [Problem], hasEnded: Bool) -> [Group] {
        var groups: [Group] = []
        for problem in problems {
            if let index = groups.firstIndex(where: { $0.problems[0].code == problem.code }) {
                groups[index].problems.append(problem)
            } else {
                groups.append(Group(problems: [problem], hasEnded: hasEnded))
            }
        }
        return groups
    }

    /// Makes a line harmless for a chat, since users and nodes choose some of its words: it can neither end a block of
    /// code nor mention anybody. Commands such as `ssh root@host` stay as they are.
    private static func plain(_ line: String) -> String {
        var text = ""
        var previous = Unicode.Scalar(" ")
        for scalar in line.printable.unicodeScalars {
            if previous == "<", scalar != " " { text += "\u{200B}" }
            text.unicodeScalars.append(scalar == "`" ? "'" : scalar)
            if scalar == "@", !Character(previous).isLetter, !Character(previous).isNumber { text += "\u{200B}" }
            previous = scalar
        }
        return text
    }
}
