import Meanings
import Model
import Testing
import Wire

@testable import Compose

private func file(_ text: String) -> StackReader.File { StackReader.File(name: "f", text: Array(text.utf8)) }

private func reference(_ keys: String) throws -> SecretReference? {
    var reader = StackReader(StackContext(stack: "s", variables: [:], folder: "/") { _ in .success([]) })
    let text = "secrets: {db: {external: true}}\nservices: {web: {image: a, secrets: [{\(keys)}]}}"
    return try reader.readStack([file(text)]).services.first?.task?.program?.secrets.first
}

@Test func `a reference has its reaction and its pin beside its source`() throws {
    let read = try reference(
        #"source: db, x-on-change: "exec:kill -HUP 1", x-verify: [test, -s, $$CONCLAVE_SECRETS/db], x-timeout: 2s"#)
    #expect(read?.reaction?.command == ["kill", "-HUP", "1"] && read?.reaction?.timeoutMilliseconds == 2000)
    #expect(read?.reaction?.verify == ["test", "-s", "$CONCLAVE_SECRETS/db"])
    #expect(try reference("source: db, x-on-change: none")?.reaction == nil)
    #expect(try reference("source: db@3").map { "\($0.version) \($0.target?.name ?? "")" } == "3 db")
    #expect(throws: StackProblems.self) { try reference("source: db, x-on-change: reload") }
}

@Test func `a service's reaction applies to each file, as far as that has none of its own`() throws {
    var reader = StackReader(StackContext(stack: "s", variables: [:], folder: "/") { _ in .success([]) })
    let text = """
        secrets: {a: {external: true}, b: {external: true}, c: {external: true}}
        services:
          web:
            image: a
            x-verify: nginx -t
            x-on-change: signal:HUP
            secrets: [a, {source: b, x-on-change: none}, {source: c, x-verify: "cd /tmp && ./check"}]
        """
    let reactions = try (reader.readStack([file(text)]).services.first?.task).files.compactMap(\.reaction)
    #expect(reactions.map(\.onChangeText) == ["signal:HUP", "none", "signal:HUP"])
    #expect(reactions.map(\.verify) == [["nginx", "-t"], ["nginx", "-t"], ["/bin/sh", "-c", "cd /tmp && ./check"]])
    #expect(throws: StackProblems.self) { try reference("source: db, x-verify: cat a|b") }
}

@Test func `x-certificate gives three files of one set, and restarts a program that is not told`() throws {
    func read(_ keys: String) throws -> StackDefinition {
        var reader = StackReader(StackContext(stack: "s", variables: [:], folder: "/") { _ in .success([]) })
        return try reader.readStack([file("services: {web: {image: a, \(keys)}}")])
    }
    let files = try read("x-certificate: {names: [a.example], uid: '70'}").services[0].task?.program?.secrets ?? []
    #expect(files.map(\.secretName) == ["s_web.tls.key", "s_web.tls.crt", "s_web.ca.crt"])
    #expect(files[0].target?.mode == 0o400 && files.allSatisfy { $0.reaction?.restart == true })
    let told = try (read("x-certificate: true, x-on-change: 'signal:HUP'").services.first?.task).files
    #expect(told.map { $0.reaction?.onChangeText } == Array(repeating: "signal:HUP", count: 3))
    #expect(try read("x-certificate: ").secrets.count == 3)
    let own = try read("user: '1000:7', x-certificate: {mode: 0400}").services[0].task?.program?.secrets.first
    #expect(own?.target?.uid == "1000")
    #expect(try read("x-certificate: false").secrets.isEmpty)
    #expect(throws: StackProblems.self) { try read("x-certificate: {names: ['a.example, b.example']}") }
}

@Test func `a mistyped or misplaced reaction gets a warning`() throws {
    var reader = StackReader(StackContext(stack: "s", variables: [:], folder: "/") { _ in .success([]) })
    let text = """
        secrets: {db: {external: true}}
        services: {web: {image: a, deploy: {x-on-change: restart}, x-timeout: mine, secrets: [{source: db, x-verfy: "true"}]}}
        """
    #expect(try reader.readStack([file(text)]).warnings.count { $0.message.contains("is ignored") } == 2)
}

@Test func `a set names files from its own folder, and recipes`() throws {
    let set = try SetFile(
        file("secrets: {key: k.pem, pw: {generate: password}}\nconfigs: {cert: {file: /c.pem}}"), folder: "d")
    #expect(
        set.secrets.map { $0.path + $0.recipe } == ["d/k.pem", "password"] && set.configs.map(\.path) == ["/c.pem"])
}

@Test(arguments: [
    "", "secrets: {}", "secrets: [a]", "secrets: {a: }", "secrets: {a: {value: x}}",
    "configs: {a: {generate: password}}", "secret: {a: b}",
])
func `a malformed set is refused`(text: String) {
    #expect(throws: ComposeError.self) { try SetFile(file(text), folder: ".") }
}

@Test func `x-identity gives a silent file and a secret for each audience, and refuses what can't work`() throws {
    func read(_ keys: String) throws -> StackDefinition {
        var reader = StackReader(StackContext(stack: "s", variables: [:], folder: "/") { _ in .success([]) })
        return try reader.readStack([file("services: {web: {image: a, \(keys)}}")])
    }
    let stack = try read("x-on-change: restart, x-identity: [vault, {audience: sts, target: aws.jwt, lifetime: 1h}]")
    let files = stack.services[0].task.files
    #expect(files.map(\.name) == ["s_web.identity.jwt", "s_web.aws.jwt"])
    #expect(files.map(\.target?.name) == ["identity.jwt", "aws.jwt"] && files.allSatisfy { $0.reaction == nil })
    let options = stack.secrets.first { $0.name == "s_web.aws.jwt" }?.driver?.options
    #expect(options == ["audience": "sts", "lifetime": "3600s", "service": "s_web"])
    #expect(try read("x-identity: {audience: a, lifetime: 1d}").secrets[0].driver?.options["lifetime"] == "86400s")
    let faulty = [
        "", "true", "{}", "[a, b]", "{audience: [a]}", "{audience: a, lifetime: 9s}", "{audience: a, lifetime: 169h}",
        "{audience: a, target: /etc/token}", "{audience: a, ttl: 1h}", "'audience=a,lifetime=1h'",
        "{audience: a, lifetime: 8d}",
    ]
    for value in faulty { #expect(throws: StackProblems.self, "\(value)") { try read("x-identity: \(value)") } }
}
