import Foundation
import TestSupport

/// The answer of the server in `Stacks/Image`.
struct StandInAnswer: Equatable {
    var service: String
    var node: String
    /// The address that the task saw.
    var client: String
    /// The task's secrets, joined.
    var secrets: String

    /// `nil`: the line is no answer.
    init?(_ line: String) {
        guard let match = line.wholeMatch(of: /([\w-]+)@(\w+) ([\d.]+) ?(.*)/) else { return nil }
        (service, node, client, secrets) = (String(match.1), String(match.2), String(match.3), String(match.4))
    }
}

extension Rig {
    /// The options of `service create` by which the stand-in knows its task.
    static let standInOptions = "--detach --env 'TASK={{.Service.Name}}@{{.Node.Hostname}}'"

    /// Gives every engine the image `standin`.
    func addStandIn() throws { try control("image", ["standin", "\(Self.stacks)/Image", "/usr/bin/socat"]) }

    /// The stand-in's answer at a URL; `nil`: none came.
    func fetch(_ url: String, from host: String = "outside", within seconds: Double = scaled(5)) throws
        -> StandInAnswer?
    {
        let line = "curl --silent --globoff --noproxy '*' --max-time \(seconds) '\(url)'"
        return try run(on: host, line).lines.first.flatMap(StandInAnswer.init)
    }

    /// The answers that a task gets at each of the URLs, all asked at once.
    func fetch(_ urls: [String], in task: String, within seconds: Double = scaled(5)) throws -> [String: StandInAnswer]
    {
        let ask = "echo \"$url $(timeout \(Int(seconds)) busybox wget -Y off -qO- $url 2>/dev/null)\""
        let lines = try exec(in: task, "for url in \(urls.joined(separator: " ")); do \(ask) & done; wait")
        guard lines.count == urls.count else { throw TestFailure("\(task) did not ask for \(urls): \(lines)") }
        var answers: [String: StandInAnswer] = [:]
        for line in lines {
            let url = line.prefix { $0 != " " }
            answers[String(url)] = StandInAnswer(String(line.dropFirst(url.count + 1)))
        }
        return answers
    }

    /// The IPv4 addresses that a name has in a task, sorted.
    func resolve(_ name: String, in task: String) throws -> [String] {
        try exec(in: task, "busybox nslookup -type=a \(name) | sed -n 's/^Address: //p'").filter { !$0.isEmpty }
            .sorted()
    }

    /// The ID of each task that should run.
    func taskIDs() throws -> [String] {
        let line = "conclave service ps --quiet --filter desired-state=running $(conclave service ls --quiet) | sort"
        return try must(on: "m1", line).components(separatedBy: "\n")
    }
}
