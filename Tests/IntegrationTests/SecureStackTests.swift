import Bytes
import Foundation
import TestSupport
import TestTraits
import Testing

/// `stack secure` in a project's folder, judged by the variables that real tasks have.
@Suite(.ownProcess, .enabled(if: isRoot, "sandboxes and mounts need root"))
struct SecureStackTests {
    private struct Project {
        static let task = "x-conclave-process: true, command: sleep 1000000, deploy: {update_config: {monitor: 1ms}}"
        let cluster: TestCluster

        init(_ name: String) throws {
            // A folder below /tmp does not count as a service's data.
            cluster = try TestCluster(name, below: "/var/tmp")
            try cluster.form(managers: ["m1"])
        }

        func write(_ text: String, to name: String) throws { try Data(text.utf8).write(to: url(name)) }
        func read(_ name: String) throws -> String { try String(contentsOf: url(name), encoding: .utf8) }
        private func url(_ name: String) -> URL { cluster.base.appending(path: name) }

        /// Runs a command in the project's folder.
        func ask(_ line: String, environment: [String: String] = [:]) throws -> Finished {
            let program = productsFolder.appending(path: "conclave").path
            let script = "cd \(cluster.base.path) && exec \(program) --host unix://\(cluster.socket("m1")) \(line)"
            return try run("/bin/sh", ["-c", script], environment: hardenedVariables.merging(environment) { $1 })
        }

        @discardableResult
        func must(_ line: String, environment: [String: String] = [:]) throws -> String {
            let finished = try ask(line, environment: environment)
            try #require(finished.code == 0, "\(line): \(finished.all)")
            return finished.all
        }

        /// The variables with which a task's program was started, except Conclave's own.
        func variables(of task: String) throws -> Set<Data> {
            let script = "for p in /proc/[0-9]*; do [ $(cat $p/comm) != sleep ] || base64 -w 0 $p/environ; done"
            let encoded = try cluster.must("m1", "exec", task, "sh", "-c", script)
            let all = try #require(Data(base64Encoded: encoded)).split(separator: 0)
            return Set(all.filter { $0.starts(with: "V".utf8) }.map { Data($0) })
        }
    }

    /// Writes variables with awkward values, in all the places and forms that a project has for them.
    private struct Author {
        /// None begins with a brace, since two of those are a template even before `stack secure`.
        private static let pieces = [
            "\n", "\n\n", "\r\n", "\r", "\t", " ", "'", "\"", "\\", "\\n", "$", "${X}", "#", " #", "%", "%40", "@", ":",
            "/",
            ".{", "}", "}}", "=", "&", ";", "`", "*", "!", "é", "e\u{301}", "\u{301}", "\u{85}", "\u{2028}", "\u{feff}",
            "\u{1b}", "\u{7f}", "🔑", "a", "0",
        ]

        var chance: SplitMix
        private(set) var environment: [String: String] = [:]
        private(set) var envFile = ""

        /// Every password has this, so that one which stays in a file is found.
        static let mark = "hunter"

        mutating func service(_ name: String, isList: Bool) -> String {
            var lines = ["  \(name):", "    <<: *task", "    env_file: app.env", "    environment:"]
            for number in 0..<30 {
                let (variable, value) = self.variable("V\(name.uppercased())\(number)")
                lines.append(
                    isList
                        ? "      - \(Self.quoted("\(variable)=\(value)"))" : "      \(variable): \(Self.quoted(value))")
            }
            let block = ["|", "|-", "|+", ">"].randomElement(using: &chance) ?? ""
            if !isList { lines += ["      V_PRIVATE_KEY: \(block)", "        \(Self.mark)", "         b", ""] }
            envFile += "V\(name)_TOKEN='\(password().filter { !"'\\".contains($0) })'\n"
            return lines.joined(separator: "\n") + "\n"
        }

        private mutating func variable(_ stem: String) -> (name: String, written: String) {
            switch Int.random(in: 0..<4, using: &chance) {
            case 0:
                return ("\(stem)_PASSWORD", Self.escaped(password()))
            case 1:
                environment["\(stem)_SECRET"] = password()
                return ("\(stem)_OPTIONS", "\(Self.escaped(noise()))${\(stem)_SECRET}\(Self.escaped(noise()))")
            case 2:
                let ending = ["", "%40", "%2f", "!", "é", "{", ":"].randomElement(using: &chance) ?? ""
                return ("\(stem)_URL", "x://ann:\(Self.mark)\(ending)@host/\(Self.escaped(noise()))")
            default:
                return ("\(stem)_DSN", "a=b;password=\(Self.mark)\(stem);\(Self.escaped(noise()))")
            }
        }

        private mutating func password() -> String { noise() + Self.mark + noise() }

        private mutating func noise() -> String {
            let count = Int.random(in: 0...3, using: &chance)
            let pieces = (0..<count).compactMap { _ in Self.pieces.randomElement(using: &chance) }
            return pieces.joined() + (Int.random(in: 0..<4, using: &chance) == 0 ? "\n" : "")
        }

        private static func escaped(_ text: String) -> String {
            text.unicodeScalars.map { $0 == "$" ? "$$" : String($0) }.joined()
        }

        private static func quoted(_ text: String) -> String {
            let scalars = text.unicodeScalars.map { scalar in
                (0x20..<0x7f).contains(scalar.value) && scalar != "\"" && scalar != "\\"
                    ? String(scalar) : String(format: "\\U%08x", scalar.value)
            }
            return "\"\(scalars.joined())\""
        }
    }

    @Test func `a copy whose override or last password is gone is no longer deployed`() throws {
        let project = try Project("stalecopy")
        defer { project.cluster.tearDown() }
        func write(_ variables: String) throws {
            try project.write("services: {app: {\(Project.task), environment: {\(variables)}}}", to: "compose.yml")
        }
        func secureAndDeploy() throws -> (said: String, variables: [String]) {
            let said = try project.must("stack secure --yes shop")
            try project.must("stack deploy --wait shop")
            return (said, try project.variables(of: "shop_app.1").map { String(decoding: $0, as: UTF8.self) }.sorted())
        }
        try write("V_TOKEN: abcdef123456")
        try project.must("stack secure --yes shop")
        try project.must("stack deploy --wait -c compose.secure.yml shop")

        try write("V_TOKEN: $V_TOKEN")
        try project.write("services: {app: {environment: {V_STAGE: dev}}}", to: "compose.override.yml")
        let overridden = try secureAndDeploy()
        #expect(overridden.said.contains("V_STAGE") && overridden.variables == ["V_STAGE=dev", "V_TOKEN=abcdef123456"])
        try FileManager.default.removeItem(at: project.cluster.base.appending(path: "compose.override.yml"))
        #expect(try secureAndDeploy().variables == ["V_TOKEN=abcdef123456"])
        try write("V_STAGE: new")
        #expect(try secureAndDeploy().variables == ["V_STAGE=new"])

        // The start of a stopped stack is not the rollback that came before its stop.
        for verb in ["rollback", "stop", "restart"] { try project.must("stack \(verb) shop") }
    }

    @Test func `the copies of the files that COMPOSE_FILE names keep its variables, and a stale one is named`() throws {
        let project = try Project("composefile")
        defer { project.cluster.tearDown() }
        let folder = project.cluster.base.appending(path: "deploy")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        try project.write("COMPOSE_FILE=deploy/a.yml:deploy/b.yml\nSTAGE=live", to: ".env")
        let variables = "{V_TOKEN: abcdef123456, V_STAGE: '${STAGE:-dev}'}"
        try project.write("services: {app: {\(Project.task), environment: \(variables)}}", to: "deploy/a.yml")
        try project.write("services: {app: {environment: {V_PASSWORD: ghijkl123456}}}", to: "deploy/b.yml")
        let named = "-c deploy/a.secure.yml -c deploy/b.secure.yml"
        #expect(try project.must("stack secure --yes shop").contains(named))
        try project.must("stack deploy --wait \(named) shop")
        #expect(try project.variables(of: "shop_app.1").contains(Data("V_STAGE=live".utf8)))

        try FileManager.default.removeItem(at: folder.appending(path: "b.yml"))
        #expect(try project.must("stack deploy shop").contains("deploy/b.yml is gone"))
    }

    @Test func `a renamed service does not start beside its earlier self`() throws {
        let project = try Project("renamed")
        defer { project.cluster.tearDown() }
        func write(_ name: String) throws {
            try project.write("services: {\(name): {\(Project.task), volumes: ['./rows:/mnt']}}", to: "compose.yml")
        }
        try write("db")
        try project.must("stack deploy --wait shop")
        try write("pg")
        for flag in ["", "--prune", "--dry-run"] {
            let refused = try project.ask("stack deploy \(flag) shop")
            #expect(refused.code != 0 && refused.all.contains("conclave service scale shop_db=0"), "\(refused.all)")
        }
        #expect(try !project.must("service ls").contains("shop_pg"))
        try project.must("service scale shop_db=0")
        try project.must("stack deploy --wait shop")

        // Undoing the rename would start the old service again.
        try write("db")
        let undone = try project.ask("stack deploy shop")
        #expect(undone.code != 0 && undone.all.contains("conclave service scale shop_pg=0"), "\(undone.all)")
        try write("pg")
        try project.must("stack deploy --prune --wait shop")

        let other = "{\(Project.task.replacing("sleep", with: "sleep 1")), volumes: ['./rows:/mnt']}"
        try project.write("services: {copy: \(other)}", to: "compose.yml")
        let warned = try project.ask("stack deploy --dry-run shop")
        #expect(warned.code == 10 && warned.all.contains("shop_copy will write to"), "\(warned.all)")
    }

    @Test(arguments: Effort.seeds(UInt64(1)...4))
    func `each variable arrives in the task byte for byte`(seed: UInt64) throws {
        let project = try Project("bytes\(seed)")
        defer { project.cluster.tearDown() }
        var author = Author(chance: SplitMix(seed: seed))
        let services = author.service("a", isList: false) + author.service("b", isList: true)
        try project.write("x-task: &task {\(Project.task)}\nservices:\n\(services)", to: "compose.yml")
        try project.write(author.envFile, to: "app.env")
        let tasks = ["shop_a.1", "shop_b.1"]

        try project.must("stack deploy -q --wait shop", environment: author.environment)
        let before = try tasks.map(project.variables)
        try #require(before.map(\.count) == [33, 32])
        let report = try project.must("stack secure --yes shop", environment: author.environment)
        try project.must("stack deploy -q --wait -c compose.secure.yml shop")
        for (old, new) in zip(before, try tasks.map(project.variables)) {
            let changed = old.symmetricDifference(new).map { String(decoding: $0, as: UTF8.self).debugDescription }
            #expect(changed.sorted() == [], "seed \(seed)")
        }
        let specs = try project.must("service inspect --format '{{json .Spec}}' shop_a shop_b")
        let leaks = (specs + report).components(separatedBy: "\",\"").filter { $0.contains(Author.mark) }
        #expect(specs.contains("V_PRIVATE_KEY") && leaks.isEmpty, "seed \(seed): \(leaks)")
        if let compose = FetchedProgram.compose { try expectExport(of: project, toGive: before, in: compose) }
    }

    /// The way back, without the shell's variables and the `env_file` that had the values.
    private func expectExport(of project: Project, toGive before: [Set<Data>], in compose: String) throws {
        try project.write("", to: "app.env")
        let printed = try project.ask("stack export shop values")
        try #require(printed.code == 0 && !printed.all.contains(Author.mark), "\(printed.all)")
        let words = printed.output.split(whereSeparator: \.isWhitespace).dropFirst(2).dropLast(2).map(String.init)
        let composed = try run(compose, words + ["config", "--no-consistency", "--format", "json"])
        // Foundation drops a byte order mark that follows an escape.
        let escaped = composed.output.replacingOccurrences(of: "\u{feff}", with: "\\ufeff", options: .literal)
        let text = Data(escaped.replacingOccurrences(of: "$$", with: "$", options: .literal).utf8)
        let judged = try #require(try? JSONSerialization.jsonObject(with: text) as? [String: Any], "\(composed.errors)")
        for (name, wanted) in zip(["a", "b"], before) {
            let got = Set(judged[object: "services"][object: name].variableBytes.map { Data($0) })
            let changed = wanted.symmetricDifference(got).map { String(decoding: $0, as: UTF8.self).debugDescription }
            #expect(changed.sorted() == [])
        }
    }

    @Test func `a mounted file with a moved value becomes a template by the printed edit, and is exported`() throws {
        let project = try Project("mounted")
        defer { project.cluster.tearDown() }
        func write(service: [String], top: [String] = []) throws {
            let app = ([Project.task, "environment: {V_PASSWORD: $PW}"] + service).joined(separator: ", ")
            try project.write((["services: {app: {\(app)}}"] + top).joined(separator: "\n"), to: "compose.yml")
        }
        try write(service: ["volumes: ['./site.php:/run/configs/site.php:ro']"])
        try project.write("PW=Tr0ub4dor", to: ".env")
        try project.write("<?php\n$password = 'Tr0ub4dor';", to: "site.php")
        let said = try project.must("stack secure --yes shop")
        #expect(said.contains("site.php:2, which app mounts, has PW") && !said.contains("Tr0ub4dor"), "\(said)")

        let lines = said.split(separator: "\n")
        let edits = lines.filter { $0.hasPrefix("        ") }.map { String($0.dropFirst(8)) }
        let action = try #require(said.firstMatch(of: /\{\{.*\}\}(?= for)/)).output
        try write(service: Array(edits.prefix(2)), top: Array(edits.dropFirst(2)))
        try project.write("<?php\n$password = '\(action)';", to: "site.php")
        try project.write("", to: ".env")
        #expect(try !project.must("stack secure --yes shop").contains("Still in plain text"))
        try project.must("stack deploy -q --wait -c compose.secure.yml shop")
        #expect(try project.must("exec shop_app.1 cat /run/configs/site.php").hasSuffix("'Tr0ub4dor';"))

        try project.must("swarm recovery-key --save recovery.key")
        try project.must("backup create cluster.backup")
        project.cluster.kill("m1")
        try project.must("stack export --backup cluster.backup --key recovery.key shop values")
        #expect(try project.read("values/.env").hasPrefix("PW=Tr0ub4dor\n"))
        #expect(try project.read("values/configs/shop_config_site_php").hasSuffix("'Tr0ub4dor';"))
        try project.cluster.shell("[ $(stat -c %a values) = 700 ]")
        #expect(try project.ask("stack export shop values").errors.contains("already exists"))
    }

    @Test func `the next file keeps the stored values, and the folder's commands find the right file`() throws {
        let project = try Project("again")
        defer { project.cluster.tearDown() }
        func file(_ variables: String) -> String { "services: {app: {\(Project.task), environment: {\(variables)}}}" }
        func variables() throws -> [String] {
            try project.variables(of: "shop_app.1").map { String(decoding: $0, as: UTF8.self) }.sorted()
        }
        try project.write(file("V_PASSWORD: first"), to: "compose.yml")
        try project.must("stack deploy -q --wait shop")
        try project.must("stack secure --yes shop")
        #expect(try project.ask("stack deploy shop").errors.contains("please choose between"))
        try project.must("stack deploy -q --wait -c compose.secure.yml shop")
        try project.cluster.must(
            "m1", "secret", "update", "--wait", "--monitor", "1ms", "shop_v_password", "-", input: "second")

        try project.write(file("V_PASSWORD: first, V_MODE: b"), to: "compose.yml")
        try project.cluster.shell("touch -d '-1 min' compose.secure.yml")
        let stale = try project.must("stack deploy shop")
        #expect(stale.contains("compose.yml is newer") && stale.contains("Nothing has changed"), "\(stale)")
        let last = try project.read("compose.secure.yml")
        for (flags, code) in [("--dry-run", Int32(10)), ("", 5)] {
            let shown = try project.ask("stack secure \(flags) shop")
            #expect(shown.code == code && shown.output.contains("environment.V_MODE: added"), "\(shown.all)")
            #expect(try project.read("compose.secure.yml") == last)
        }
        let report = try project.must("stack secure --yes shop")
        #expect(
            report.contains("conclave secret update shop_v_password") && !report.contains("same variables"), "\(report)"
        )
        #expect(try project.read("compose.secure.yml.previous") == last)
        #expect(try project.cluster.must("m1", "secret", "ls", "--format", "{{.Name}}") == "shop_v_password")
        #expect(try !project.must("stack deploy -q --wait shop").contains("is newer"))
        #expect(try variables() == ["V_MODE=b", "V_PASSWORD=second"])
        #expect(try project.must("stack config").contains("{{secret"))
        #expect(try project.ask("stack deploy other").errors.contains("please choose between"))

        try project.cluster.shell("rm compose.yml")
        #expect(try project.must("stack deploy shop").contains("Nothing has changed"))
        #expect(try project.ask("stack secure --yes shop").errors.contains("this folder has no compose.yml"))
    }
}
