import CommandLine
import Meanings
import Model
import Testing
import Wire

@testable import conclave

private func walk(_ command: Verb, _ path: [String], _ body: (Verb, [String]) throws -> Void) rethrows {
    try body(command, path)
    for inner in command.commands { try walk(inner, path + [inner.name], body) }
}

/// A session for a command line that is parsed but not run.
func session(_ words: [String]) throws -> Session {
    guard case .run(let parsed) = try Tree.program.parse(words) else { throw UsageError("help") }
    return Session(parsed)
}

@Test func `every page of help fits eighty columns and names its options`() throws {
    try walk(Tree.program, []) { command, path in
        guard case .help(let text) = try Tree.program.parse(path + ["--help"]) else {
            Issue.record("\(path) has no help")
            return
        }
        for line in text.split(separator: "\n") { #expect(line.count <= 80, "\(path): \(line)") }
        for flag in command.flags { #expect(text.contains("--\(flag.name)"), "\(path): \(flag.name)") }
        #expect(!command.summary.hasSuffix("."), "\(path)")
        #expect(command.commands.isEmpty ? command.action != nil : command.arguments.isEmpty, "\(path)")
    }
}

@Test func `no option of a command shadows another option or a global one`() {
    walk(Tree.program, []) { command, path in
        let flags = path.isEmpty ? command.flags : command.flags + Tree.program.flags
        let names = flags.flatMap { [$0.name] + $0.aliases }
        let letters = flags.compactMap(\.short)
        #expect(Set(names).count == names.count, "\(path): \(names)")
        #expect(Set(letters).count == letters.count, "\(path): \(letters)")
    }
}

@Test func `no hint leads from a harmless word to a command that removes something`() {
    let harmless = """
        demote promote move remote rem r re read run main town don leaves lease learn prone note rotated for format form \
        env-r env-run secret-run label ls ps stop start show get set add logs stats status network volume login
        """.split(separator: " ").map(String.init)
    walk(Tree.program, []) { command, path in
        for word in harmless.flatMap({ [$0, "--" + $0] }) {
            do throws(UsageError) {
                _ = try Tree.program.parse(path + [word])
            } catch {
                let said = error.advice + (error.message.split(separator: "is not supported").dropFirst().first ?? "")
                #expect(
                    !said.replacing(" " + (path.last ?? "-"), with: "").contains(/\b(rm|remove|down|leave|prune)\b/),
                    "\(path) \(word)")
            }
        }
    }
}

@Test func `the first steps are commands that are understood`() {
    #expect(Tree.program.examples.first?.line == "conclave swarm init")
    for step in Tree.program.examples {
        #expect(throws: Never.self, "\(step.line)") {
            _ = try session(step.line.split(separator: " ").dropFirst().map(String.init))
        }
    }
}

@Test(arguments: [
    ("down", "stack rm STACK"), ("down", "stack stop STACK"), ("service down", "service rm SERVICE"),
    ("cluster down", "cluster up --remove HOST FILE"), ("rollback", "stack rollback STACK"),
    ("rollback", "service rollback SERVICE"), ("rollback", "secret rollback SECRET"),
    ("rotate", "secret rotate SECRET"), ("rotate", "secret update SECRET FILE"), ("rotate", "swarm rotate-keys"),
    ("stack rotate", "secret rotate SECRET"), ("service rotate", "secret rotate SECRET"),
    ("compose down", "stack rm NAME"), ("scale", "service scale SERVICE=REPLICAS"),
])
func `down, rollback and rotate lead to a command that is understood`(typed: String, advised: String) throws {
    let error = #expect(throws: UsageError.self) { _ = try session(typed.split(separator: " ").map(String.init)) }
    #expect(error?.message.contains("conclave \(advised)") == true)
    _ = try session(advised.split(separator: " ").map(String.init))
}

@Test func `every argument that names an object or a file is completed`() {
    walk(Tree.program, []) { command, path in
        for argument in command.arguments where argument.offers.isEmpty {
            let isFree = ["HOST:PORT", "[LOCAL:]PORT", "PROGRAM", "COMMAND", "ARG", "UNIT", "INVITATION"].contains(
                argument.name)
            #expect(isFree || command.name == "create" || path == ["user", "add"], "\(path) \(argument.name)")
        }
    }
}

@Test func `the commands of the manual are understood`() throws {
    for line in [
        "swarm init", "swarm join --token T host1:7377", "swarm join-token -q manager", "swarm leave --force",
        "node ls --format {{.Hostname}}", "node update --availability drain m1", "secret create my-secret -",
        "secret update --revision 41 db new.txt", "secret update db --revision 1 -", "secret rm a b",
        "service create --detach --name web --replicas 2 --secret s --process -- /bin/sleep 1000000",
        "service create --name web --restart-condition none --process -- /bin/sh -c x",
        "service ps --no-trunc --no-resolve web", "service rollback -d web",
        "service ps web --filter desired-state=running", "service scale web=2 api=3",
        "stack deploy -c compose.yml -c production.yml --prune --wait shop", "stack ps shop", "stack rm shop",
        "stack config -c compose.yml", "exec -it web.1 sh", "exec -d short.1 sh -c x", "status --format {{.Term}}",
        "--timeout 2s secret ls",
        "version",
    ] {
        #expect(throws: Never.self, "\(line)") { _ = try session(line.split(separator: " ").map(String.init)) }
    }
    let created = try session(["service", "create", "--name", "w", "--process", "--", "/bin/sleep", "--now"])
    #expect(created.parsed.arguments == ["/bin/sleep", "--now"])
    #expect(try session(["service", "update", "web", "--", "/bin/x", "-y"]).parsed.beforeDashes == 1)
}

@Test(arguments: [
    ("exec", false), ("exec -i", true), ("exec -T", true), ("exec --no-TTY", true), ("exec --no-tty", true),
    ("exec -T --interactive=false", false), ("exec -dT", false), ("service run", false), ("service run -T", true),
])
func `a program gets input with -i or with Compose's -T`(line: String, isPassed: Bool) throws {
    let words = line.split(separator: " ").map(String.init) + ["db", "psql"]
    let parsed = try session(words).parsed
    #expect(InputFlags.passesInput(parsed) == isPassed)
}

@Test func `--docker-api sets a level, without which a deployment advises one`() throws {
    var task = TaskSpec { $0.program = ProgramSpec() }
    task.program?.mounts = [Mount { ($0.type, $0.source) = (.bind, "/run/docker.sock") }]
    for word in ["discover", "engine", "default"] {
        let update = try session(["service", "update", "--docker-api", word, "web"])
        try SpecFlags.apply(&task, update)
        #expect(task.dockerAPI.word == word)
        var spec = ServiceSpec { $0.task = task }
        #expect((StackDeployment.socketAdvice(for: [spec]) != nil) == (word == "default"))
        spec.labels["conclave.docker-api"] = "engine"
        let agrees = (try? SpecFlags.checkDockerAPI(against: spec.labels, update)) != nil
        #expect(agrees == (word == "engine"))
    }
}

@Test func `a task's options go into its spec, and nothing else changes`() throws {
    var task = TaskSpec()
    try SpecFlags.apply(
        &task,
        try session([
            "service", "create", "--limit-memory", "512m", "--limit-cpu", "0.5", "--restart-condition", "on-failure",
            "--restart-delay", "1.5s", "--stop-grace-period", "1m", "--user", "1000:1000", "--on-partition", "stop",
            "--secret-memory", "preferred", "--process", "--", "app",
        ]))
    #expect(task.limits?.memoryBytes == 512 << 20)
    #expect(task.limits?.cpuNano == 500_000_000)
    #expect(task.restart?.condition == .onFailure)
    #expect(task.restart?.delayMilliseconds == 1500)
    #expect(task.program?.stopGraceMilliseconds == 60_000)
    #expect(task.program?.user == "1000:1000")
    #expect(task.onPartition == .stop && task.memory == .preferred)
    let before = task
    try SpecFlags.apply(&task, try session(["service", "update", "web"]))
    #expect(task == before)
    #expect(throws: Failure.self) {
        try SpecFlags.apply(&task, try session(["service", "update", "--limit-memory", "much", "web"]))
    }
}

@Test func `an update changes secrets, variables and labels of the spec that was read`() throws {
    var service = Service()
    var spec = ServiceSpec()
    var task = TaskSpec()
    var program = ProgramSpec()
    program.environment = ["A=1", "B=2", "C=3"]
    program.secrets = try FileReference.parseAll(["old", "source=x,target=y"], kind: "secret").map(\.secret)
    task.program = program
    spec.task = task
    spec.labels["k"] = "v"
    service.spec = spec
    let changed = try SpecChange.applyUpdateOptions(
        to: service,
        try session([
            "service", "update", "--secret-rm", "old", "--secret-add", "source=z,target=y", "--env-add", "B=9",
            "--env-add", "D=4", "--env-rm", "A", "--label-rm", "k", "--label-add", "n=m", "--replicas", "3", "--force",
            "web",
        ]))
    #expect(changed.task?.program?.environment == ["B=9", "C=3", "D=4"])
    #expect(changed.task?.program?.secrets.map(\.secretName) == ["z"])
    #expect(changed.labels["k"] == nil && changed.labels["n"] == "m")
    #expect(changed.replicated?.replicas == 3)
    #expect(changed.task?.forceUpdate == 1)
    let failure = #expect(throws: Failure.self) {
        _ = try SpecChange.applyUpdateOptions(
            to: service, try session(["service", "update", "--secret-rm", "other", "web"]))
    }
    #expect(failure?.message == "the service does not use a secret 'other'")
    #expect(failure?.code == .notFound)
}
