import Model
import Testing

@testable import Compose

struct MergingTests {
    private static let declarations = """
        secrets: {s: {external: true}, t: {external: true}}
        configs: {s: {external: true}, t: {external: true}}
        """

    private static func stack(_ keys: String) -> String { "services: {web: {image: app, \(keys)}}\n\(declarations)" }

    @Test(arguments: [
        ("volumes: [{type: bind, source: /a, target: /d, read_only: true}]", "volumes: [{type: tmpfs, target: /d}]"),
        ("volumes: [{type: bind, source: /a, target: /d, read_only: true}]", "volumes: [{type: volume, target: /d}]"),
        ("volumes: ['/a:/d/']", "volumes: ['/b:/d']"),
        ("secrets: [s]", "secrets: [{source: t, target: /run/secrets/s}]"),
        ("secrets: [{source: s, mode: 0400}]", "secrets: [s@2]"),
        ("configs: [s]", "configs: [{source: t, target: /s}]"),
        ("devices: [/dev/a]", "devices: ['/dev/b:/dev/a:r']"), ("tmpfs: '/t:size=1m'", "tmpfs: ['/t:size=2m']"),
        ("ports: [90]", "ports: [{target: 90, mode: host}]"), ("command: [a]", "command: "),
        ("environment: [A=1]", "environment: {A: }"),
        ("extra_hosts: ['a:10.0.0.1']", "extra_hosts: {a: !override 10.0.0.2}"),
    ])
    func `a later item replaces the earlier one as a whole`(earlier: String, later: String) {
        let read = ReadStack(Self.stack(earlier), Self.stack(later))
        #expect(read.isTaken && read.said.isEmpty, "\(read.said)")
        #expect(read.service == ReadStack(Self.stack(later)).service)
    }

    @Test(arguments: [
        (
            "volumes: [{type: bind, source: /a, target: /d}]", "volumes: [{target: /d, read_only: true}]",
            "volumes: ['/a:/d:ro']"
        ),
        (
            "volumes: [{type: bind, source: /a, target: /d}]", "volumes: [{type: bind, target: /d}]",
            "volumes: ['/a:/d']"
        ),
        (
            "secrets: [{source: s, target: x}]", "secrets: [{target: x, uid: 1}]",
            "secrets: [{source: s, target: x, uid: 1}]"
        ),
        ("user: ann", "user: ", "user: ann"), ("ports: ['80:80']", "ports: ['80:81']", "ports: ['80:81']"),
        ("secrets: [s]", "secrets: [{source: s, x-env: S}]", "secrets: [s, {source: s, x-env: S}]"),
    ])
    func `an incomplete item or an empty key keeps what it does not name`(earlier: String, later: String, whole: String)
    {
        let read = ReadStack(Self.stack(earlier), Self.stack(later))
        #expect(read.isTaken && read.service == ReadStack(Self.stack(whole)).service, "\(read.said)")
    }

    @Test func `an empty key removes a value that the stack would be refused for`() {
        let read = ReadStack(
            "services: {web: {image: a}}\nsecrets: {s: {file: s}}", "secrets: {s: {file: , environment: S}}")
        #expect(read.definition.secrets.map(\.source) == [.environment("S")])
        #expect(read.says("g:1: the empty secrets.s.file removes", "!reset"), "\(read.said)")
    }

    @Test func `tags apply to the extended service, the included one and the earlier files`() {
        let read = ReadStack(
            Self.stack("ports: ['1:1'], volumes: ['/a:/a']"),
            """
            include: [part.yml]
            services:
              web: {extends: {file: base.yml, service: base}, ports: !reset [], volumes: !override ['/d:/d']}
            """,
            others: [
                "/srv/base.yml": "services: {base: {user: ann, ports: ['2:2'], volumes: ['/b:/b']}}",
                "/srv/part.yml": "services: {web: {ports: ['3:3'], volumes: ['/c:/c']}}",
            ])
        #expect(read.service == ReadStack(service: "user: ann, volumes: ['/d:/d']").service, "\(read.said)")
    }

    @Test func `a tag that Compose ignores is obeyed, and named among the differences`() {
        let read = ReadStack(
            Self.stack("restart: always, environment: [A=1, B=2]"),
            "include: [part.yml]\nservices: {web: {environment: {A: !reset null}}, tool: !reset null}",
            others: ["/srv/part.yml": "services: {tool: {image: tool}}"])
        #expect(read.definition.services.count == 1 && read.program.environment == ["B=2"])
        #expect(
            read.definition.composeDifferences.map { $0.split(separator: "(").last } == [
                "services.tool, services.web.environment.A)"
            ])
    }

    @Test(arguments: ["", "# Nothing yet.\n", "---\n", "{}"])
    func `an empty file adds nothing`(empty: String) {
        let whole = Self.stack("user: ann")
        let included = ReadStack("include: [empty.yml]\n" + whole, others: ["/srv/empty.yml": empty])
        for read in [ReadStack(whole, empty), ReadStack(empty, whole), included] {
            #expect(read.isTaken && read.service == ReadStack(whole).service, "\(read.said)")
        }
        #expect(ReadStack(empty, empty).says(empty == "{}" ? "has no services" : "f:1: the file is empty"))
    }

    @Test func `a file's documents are merged in their order, up to a limit`() {
        let first = Self.stack("user: ann, ports: [1]")
        let later = "\n---\nservices: {web: {user: bob, ports: !reset []}}"
        #expect(ReadStack(first + later).service == ReadStack(service: "user: bob").service)
        #expect(ReadStack(first + String(repeating: later, count: YAMLLimits.documents)).says("only 64 YAML documents"))
    }

    @Test func `a service extends an included one`() {
        let read = ReadStack(
            "include: [db/c.yml]\nservices: {copy: {extends: db}}",
            others: [
                "/srv/db/c.yml": "services: {db: {image: db, volumes: [./d:/d], environment: [A]}}",
                "/srv/db/.env": "A=1",
            ])
        #expect(read.definition.services.map { $0.task?.program?.environment } == [["A=1"], ["A=1"]], "\(read.said)")
        #expect(read.definition.creatableSources == ["/srv/db/d"])
    }

    @Test(arguments: [("$A", "B="), ("${A:?}", "B=1")])
    func `an included env_file has the project's variables, unless it can't do without its own`(
        value: String, got: String
    ) {
        let others = [
            "/srv/db/c.yml": "services: {db: {image: db, env_file: e}}", "/srv/db/.env": "A=1",
            "/srv/db/e": "B=\(value)",
        ]
        #expect(ReadStack("include: [db/c.yml]", others: others).program.environment == [got])
    }

    @Test func `mounts whose variables are not substituted stay apart`() throws {
        var reader = StackReader(StackContext(stack: "", variables: [:], folder: "/") { _ in .success([]) })
        let text = Self.stack("volumes: ['${A:-.}:/a', '${B:-.}:/b']")
        let merged = try reader.merged([StackReader.File(name: "f", text: Array(text.utf8))], interpolates: false).yaml
        #expect(merged.contains(":/a") && merged.contains(":/b"))
    }

    @Test func `within one file too, the later of two items counts`() {
        let read = ReadStack(
            service: "ports: ['80-81:80-81', {target: 80, published: 80, mode: host}], tmpfs: [/t, '/t:size=1k']")
        #expect(read.task.ports.map(\.isHostMode) == [true, false] && read.program.mounts.map(\.sizeBytes) == [1024])
    }

    @Test(arguments: [("a", "A=b"), ("./a", "A=a")])
    func `a repeated env_file keeps its place if it is spelt alike, also in the merged file`(path: String, got: String)
    {
        let others = ["/srv/a": "A=a", "/srv/b": "A=b"]
        let read = ReadStack(Self.stack("env_file: [a, b]"), Self.stack("env_file: \(path)"), others: others)
        #expect(read.program.environment == [got] && ReadStack(read.whole, others: others).service == read.service)
    }

    @Test func `pre_start is refused by its name`() {
        #expect(ReadStack(service: "pre_start: [{command: a}]").says("services.web.pre_start is not supported"))
    }

    @Test(arguments: [
        "", "services: {web: {user: ann}}\n---\nservices: {web: {environment: [API_TOKEN=t0k3n-t0k3n]}}\n",
    ])
    func `stack secure takes an empty file and several documents`(later: String) throws {
        let first =
            "services:\n  web:\n    image: app\n    environment:\n      PASSWORD: hunter2222\n---\nvolumes: {}\n"
        let secured = try Secured(first, later)
        #expect(secured.values.count == (later.isEmpty ? 1 : 2) && secured.left.isEmpty, "\(secured.left)")
        #expect(try secured.keepsVariables() && !secured.text.contains("hunter2222"))
    }
}
