import Bytes
import Compose
import Foundation
import Model
import TestSupport
import TestTraits
import Testing
import Text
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
        let services = project[object: "services"]
        #expect(definition.services.map(\.name).sorted() == services.keys.map { "shop_\($0)" }.sorted(), "\(title)")
        // The reference lists these two differences, and the first gets a note.
        let respelt = definition.warnings.filter { $0.message.contains("stays as it is written") }.map(\.message)
        for spec in definition.services {
            let key = String(spec.name.dropFirst(5))
            var (ours, theirs) = (Self.facts(of: spec), Self.facts(of: services[object: key], key, in: project))
            for name in ["command", "entrypoint"] {
                let cut = ours[name]?.prefix { !$0.contains(where: ";&|<>".contains) } ?? []
                if cut.count < ours[name]?.count ?? 0, theirs[name]?.starts(with: cut) == true,
                    theirs[name]?.count ?? 0 <= cut.count + 1, theirs[name] != ours[name]
                {
                    theirs[name] = ours[name]
                }
            }
            for name in Set(ours.keys).union(theirs.keys) where ours[name] != theirs[name] {
                #expect(
                    respelt.contains { $0.hasPrefix("the value of \(name.dropFirst()) ") },
                    "\(title) \(key) \(name): \(ours[name] ?? []) and \(theirs[name] ?? [])")
            }
        }
    }

    private static func facts(of spec: ServiceSpec) -> [String: [String]] {
        let task = spec.task ?? TaskSpec()
        let (program, health) = (task.program ?? ProgramSpec(), task.program?.health ?? HealthCheck())
        let (limits, reserved) = (task.limits ?? Resources(), task.reservations ?? Resources())
        let names = task.networks.filter { !$0.aliases.isEmpty }.flatMap { joined in
            (joined.aliases + spec.aliases).map { "\(joined.network) \($0)" }
        }
        let times = [
            health.intervalMilliseconds, health.timeoutMilliseconds, health.startPeriodMilliseconds,
            health.startIntervalMilliseconds,
        ]
        let facts: [String: [String]] = [
            "image": [task.container?.image ?? ""], "entrypoint": program.command, "command": program.arguments,
            "user": [program.user, program.directory, program.hostname], "names": Set(names).sorted(),
            "mounts": program.mounts.filter { $0.type != .tmpfs }.map {
                "\($0.source) \(PlaceName.normalised(path: $0.target)) \($0.readOnly)"
            }.sorted(),
            "ports": Set(task.ports.map { "\($0.address) \($0.published) \($0.target) \($0.protocolName)" }).sorted(),
            "limits": [limits.memoryBytes, limits.cpuNano / 1_000_000, limits.pids, reserved.memoryBytes].map {
                "\($0)"
            },
            "check": health.test + (times + [UInt64(health.retries)]).map { "\($0)" },
        ]
        return facts.merging(program.variables.map { ("$" + $0.key, [$0.value]) }) { first, _ in first }
    }

    private static func facts(of service: ComposeJudge.Object, _ key: String, in project: ComposeJudge.Object)
        -> [String: [String]]
    {
        let (resources, health) = (service[object: "deploy"][object: "resources"], service[object: "healthcheck"])
        func limit(_ own: String, _ kind: String, _ name: String, times factor: Double = 1) -> String {
            "\(UInt64(max(0, (Double(service[text: own]) ?? Double(resources[object: kind][text: name]) ?? 0) * factor).rounded()))"
        }
        let names = service[object: "networks"].keys.flatMap { network in
            let aliases =
                [key, service[text: "container_name"]] + service[object: "networks"][object: network][texts: "aliases"]
            return aliases.filter { !["", "shop_\(key)"].contains($0) }.map {
                "\(project[object: "networks"][object: network][text: "name"]) \($0)"
            }
        }
        let mounts = service[objects: "volumes"].filter { $0[text: "type"] != "tmpfs" }.map { mount in
            let (source, target) = (mount[text: "source"], PlaceName.normalised(path: mount[text: "target"]))
            let name =
                source.hasPrefix("/")
                ? PlaceName.normalised(path: source) : project[object: "volumes"][object: source][text: "name"]
            return "\(name) \(target) \(mount["read_only"] != nil)"
        }
        let ports = service[objects: "ports"].map {
            "\($0[text: "host_ip"].replacing("0.0.0.0", with: "")) \(Int($0[text: "published"]) ?? 0) \($0[text: "target"]) \($0[text: "protocol"])"
        }
        let times = ["interval", "timeout", "start_period", "start_interval"].map {
            ((try? Moments.read(duration: health[text: $0])) ?? 0) / 1_000_000
        }
        let facts: [String: [String]] = [
            "image": [service[text: "image"]], "entrypoint": service[texts: "entrypoint"],
            "command": service[texts: "command"],
            "user": ["user", "working_dir", "hostname"].map { service[text: $0] }, "names": Set(names).sorted(),
            "mounts": mounts.sorted(), "ports": Set(ports).sorted(),
            "limits": [
                limit("mem_limit", "limits", "memory"), limit("cpus", "limits", "cpus", times: 1000),
                limit("pids_limit", "limits", "pids"), limit("mem_reservation", "reservations", "memory"),
            ],
            "check": (health["disable"] == nil ? health[texts: "test"] : ["NONE"])
                + (times + [Int64(health[text: "retries"]) ?? 0]).map { "\($0)" },
        ]
        let variables = service[object: "environment"].compactMap { name, value in
            (value as? String).map { ("$" + name, [$0]) }
        }
        return facts.merging(variables) { first, _ in first }
    }
}
