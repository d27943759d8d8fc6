import Bytes
import Compose
import Foundation
import Meanings
import Model
import SharedRules
import Store
import TestSupport
import TestTraits
import Testing
import Wire

/// A Compose file means what it means to Compose.
@Suite(.ownProcess, .enabled(if: FetchedProgram.compose != nil, "needs docker-compose from conda-forge"))
struct ComposeJudgeTests {
    // MARK: - Variables

    private struct Author {
        var chance: SplitMix

        mutating func pick(_ choices: String...) -> String { choices.randomElement(using: &chance) ?? "" }
        mutating func name() -> String { pick("A", "B", "C", "D", "SHELL_A", "OWN") }

        mutating func value(depth: Int = 0) -> String {
            (0..<Int.random(in: 0...3, using: &chance)).map { _ in
                switch Int.random(in: 0..<(depth < 2 ? 7 : 6), using: &chance) {
                case 0, 1:
                    pick("x", "é", " ", "#", " #", "\t", "=", ":", "%", "\\n", "\\t", "\\\\", "\\$", "\\q", "\\0101")
                case 2: pick("$$", "$ ", "$2y$05", "$-", "{x}", "}", "`", "a\\\"b", "a\\'b")
                case 3, 4: "$" + name() + pick("", ".", "_")
                case 5: "${" + name() + "}"
                default: "${" + name() + pick(":-", "-", ":+", "+") + value(depth: depth + 1) + "}"
                }
            }.joined()
        }

        mutating func file() -> String {
            let end = pick("\n", "\n", "\r\n")
            let lines = (0..<5).map { _ -> String in
                let start = pick("", "", "", " ", "export ") + name()
                let quote = pick("", "", "\"", "'")
                let rest = quote.isEmpty ? "" : pick("", "", end + "y") + quote + pick("", "", " # c", "#c")
                let line = start + pick("=", "=", "=", " = ", ": ") + quote + value() + rest
                return pick(line, line, line, line, line, start, "# a comment", "") + end
            }
            return pick("", "", "\u{feff}") + lines.joined()
        }
    }

    @Test(arguments: Effort.seeds(UInt64(1)...10))
    func `generated variable files give the same bytes`(seed: UInt64) throws {
        var (author, judged) = (Author(chance: SplitMix(seed: seed)), 0)
        for _ in 0..<20 {
            let judge = ComposeJudge()
            judge.variables["SHELL_A"] = author.pick("from the shell", "")
            judge.variableFiles = author.pick("", "1") == "" ? [] : ["one.env", "two.env"]
            let names = [".env", "one.env", "two.env"] + (0..<8).map { "\($0).env" }
            let files = names.map { ($0, author.file()) }
            for (name, text) in files { try judge.write(name, text) }
            let services = Dictionary(
                uniqueKeysWithValues: (0..<4).map { number in
                    let own: [Any] = [
                        "OWN=" + author.value(), author.pick("A", "E=1"), "ALL=$A|$B|$C|$D|$SHELL_A|$OWN",
                    ]
                    return (
                        "s\(number)",
                        ["image": "a", "environment": own, "env_file": ["\(number).env", "\(number + 4).env"]]
                    )
                })
            let text = try JSONSerialization.data(
                withJSONObject: ["services": services], options: .withoutEscapingSlashes)
            try judge.write("compose.yml", String(decoding: text, as: UTF8.self))
            guard let project = try judge.composeProject() else { continue }
            judged += 1
            for spec in try judge.definition().services {
                let theirs = project[object: "services"][object: String(spec.name.dropFirst(5))]
                let ours = spec.task?.program?.environment ?? []
                #expect(
                    ours.sortedBytes == theirs.variableBytes,
                    "\(spec.name): \(ours) \(theirs) \(files) \(judge.variableFiles)")
            }
        }
        #expect(judged >= 10)
    }

    // MARK: - Whole files

    private static let published = VectorFolder(external: "compose")

    @Test(.enabled(if: published.exists, "\(published.skipReason)"))
    func `each public file gives the same tasks, and nine of ten no note`() throws {
        func rows(_ file: String) throws -> [[Substring]] {
            try Self.published.text(file).split(separator: "\n").dropFirst().map { $0.split(separator: "\t") }
        }
        let (needs, numbers) = (try rows("needs.tsv"), try rows("expected.tsv").map { $0[0] })
        let compared = Set(Effort.cases(numbers))
        var noted: [String] = []
        for number in numbers {
            let (judge, text) = (ComposeJudge(), try Self.published.text("files/\(number).yml"))
            try judge.write("compose.yml", text)
            for need in needs where need[0] == number {
                let line = String(need[2])
                if need[1] == "variable" { judge.variables[line.variableName] = line.variableValue }
                if need[1] == "env_file" { try judge.write(line, "FROM_FILE=1\n") }
            }
            do {
                let definition = try judge.definition()
                if let first = definition.warnings.first { noted.append("\(number): \(first.message)") }
                // A manager refuses a service whose templates it can't fill in.
                for program in definition.services.compactMap({ $0.task?.program }) {
                    let placeholders = Placeholders(StoredTask(), nil, on: nil)
                    #expect(throws: Never.self, "\(number)") { try placeholders.filled(program) }
                }
                if compared.contains(number) {
                    compare(definition, try #require(try judge.composeProject()), "\(number)")
                }
            } catch let refusal as StackProblems {
                let isExcused = ["runtime", "platform", "gpus", "reservations.devices"].contains(
                    where: "\(refusal)".contains)
                #expect(refusal.isOnlyUnsupported && isExcused, "\(number): \(refusal)")
            }
        }
        #expect(numbers.count == 260 && noted.count <= numbers.count / 10, "\(noted.joined(separator: "\n"))")
    }

    @Test func `included, extended and optional services are the same`() throws {
        let judge = ComposeJudge()
        let main = """
            version: "2.4"
            include: [db/compose.yml, {path: [cache/a.yml, cache/b.yml], env_file: cache.env}]
            services:
              web: {extends: {file: lib/base.yml, service: app}, environment: [B=own], mem_limit: 1g, cpus: 0.5,
                container_name: site, ports: ["8080:80"], pids_limit: 20}
              worker: {extends: web, container_name: worker1, command: work "a b", ports: !reset [], profiles: [on]}
              debug: {image: d, profiles: [off]}
              db: {environment: {FROM: main}}
            """
        let files = [
            "compose.yml": main, ".env": "COMPOSE_PROFILES=on\nTAG=outer", "cache.env": "SIZE=5",
            "db/.env": "TAG=inner\nB=b",
            "db/compose.yml":
                "services: {db: {image: 'db:$TAG', env_file: e, environment: [B], volumes: [./d:/d, rows:/v]}}\nvolumes: {rows: }",
            "db/e": "C=$B", "cache/a.yml": "services: {cache: {image: c, command: [a]}}",
            "cache/b.yml": "services: {cache: {command: [$SIZE], volumes: ['../x:/x:ro']}}",
            "lib/base.yml":
                "services: {app: {image: a, environment: {A: '1', B: '2'}, volumes: [./l:/l], healthcheck: {test: a, interval: 1m}}}",
        ]
        for (name, text) in files { try judge.write(name, text) }
        compare(try judge.definition(), try #require(try judge.composeProject()), "project")
    }

    private func compare(_ definition: StackDefinition, _ project: ComposeJudge.Object, _ title: String) {
        // The reference lists these two differences, and the first gets a note.
        let respelt = definition.warnings.filter { $0.message.contains("stays as it is written") }.map(\.message)
        for difference in ServiceFacts.differences(definition.services, from: project, comparesSettings: false) {
            let isRespelt = respelt.contains { $0.hasPrefix("the value of \(difference.fact.dropFirst()) ") }
            #expect(isRespelt || isCutByCompose(difference), "\(title) \(difference)")
        }
    }

    private func isCutByCompose(_ difference: ServiceFacts.Difference) -> Bool {
        guard ["command", "entrypoint"].contains(difference.fact), let ours = difference.ours,
            let theirs = difference.theirs
        else { return false }
        let cut = ours.prefix { !$0.contains(where: ";&|<>".contains) }
        return cut.count < ours.count && theirs.starts(with: cut) && theirs.count <= cut.count + 1
    }
}
