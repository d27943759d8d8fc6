import Model
import Testing

@testable import Compose

/// Securing a file again changes no variable, whatever text is around its sources.
struct SameBytesTests {
    private static let dotEnv = "A=first-value\nB=second-value"
    /// Each variable's name, its text, and the values that a first run stores.
    private static let shapes: [(name: String, text: String, stored: [String])] = [
        ("APP_KEY", "base64:${A}", ["first-value"]), ("API_TOKEN", "Bearer ${A:?set it}", ["first-value"]),
        ("MAIL_PASSWORD", #""""${A}""""#, ["first-value"]), ("APP_SECRET", "{${A}}", ["first-value"]),
        ("APP_KEYS", "${A},${B}", ["first-value", "second-value"]),
        ("APP_SALT", "${A}${B:?set it}", ["first-value", "second-value"]),
        ("PASSWORD", "hunter2-${A}", ["hunter2-first-value"]), ("PASSWORD", "${A}-hunter2", ["first-value-hunter2"]),
        ("APP_KEY", "${A:+base64:${A}}", ["base64:first-value"]),
        ("URL", "x://u:${A}@h/${UNSET}", ["first-value"]), ("URL", "x://u:pre${A}@h", ["prefirst-value"]),
    ]

    /// What the user may have done between two runs.
    enum Change: CaseIterable {
        case nothing, deletedValues, deletedOneValue, removedStack, renamedService, copiedService
    }

    private func file(_ name: String, _ text: String, services: [String] = ["app"]) -> String {
        "services:\n" + services.map { "  \($0): {image: app, environment: {\(name): '\(text)'}}\n" }.joined()
    }

    private func composed(_ text: String) throws -> String {
        var interpolation = Interpolation(["A": "first-value", "B": "second-value"])
        return try interpolation.expand(text, at: Mark("f", line: 1, column: 1))
    }

    /// A project as 0.11.0 has left it: a variable with a credential's name is one secret, without a record of its sources.
    private func earlierProject(_ name: String, _ text: String) throws -> SecuredProject {
        var project = SecuredProject()
        try project.secure(file(name, name == "URL" ? text : composed(text)), dotEnv: Self.dotEnv)
        project.specs = [:]
        #expect(project.values.count == 1)
        return project
    }

    @Test(arguments: shapes.indices)
    func `a secret has its source's bytes, unless the text around them may be secret`(index: Int) throws {
        let (name, text, stored) = Self.shapes[index]
        var project = SecuredProject()
        try project.secure(file(name, text), dotEnv: Self.dotEnv)
        #expect(project.values.values.sorted() == stored, "\(project.text)")
    }

    @Test(arguments: shapes.indices, Change.allCases)
    func `a task gets the same bytes after each run`(index: Int, change: Change) throws {
        let (name, text, _) = Self.shapes[index]
        var fresh = SecuredProject()
        try fresh.secure(file(name, text), dotEnv: Self.dotEnv)
        for var project in [fresh, try earlierProject(name, text)] {
            let before = project.values
            let services = change == .renamedService ? ["web"] : change == .copiedService ? ["app", "web"] : ["app"]
            let dotEnv =
                switch change {
                case .nothing, .removedStack: Self.dotEnv
                case .deletedOneValue: "B=second-value"
                case .deletedValues, .renamedService, .copiedService: ""
                }
            if change == .removedStack { (project.running, project.lastFiles) = ([], []) }
            for _ in 1...2 {
                try project.secure(file(name, text, services: services), dotEnv: dotEnv)
                for service in services {
                    #expect(try project.filled(name, of: service) == composed(text), "\(project.text)")
                }
                #expect(project.values == before && project.differing == [])
            }
        }
    }

    @Test(arguments: ["", dotEnv])
    func `new text around a source reaches the task`(dotEnv: String) throws {
        var project = SecuredProject()
        try project.secure(file("MAIL_PASSWORD", "${A}"), dotEnv: Self.dotEnv)
        for text in [#""""${A}""""#, "plain-${A}", "${A}"] {
            try project.secure(file("MAIL_PASSWORD", text), dotEnv: dotEnv)
            #expect(try project.filled("MAIL_PASSWORD", of: "app") == composed(text) && project.values.count == 1)
        }
    }

    @Test(arguments: ["", dotEnv], [false, true])
    func `--also changes no variable when it comes or goes`(dotEnv: String, isFirst: Bool) throws {
        let text = "x://u:${A}@h"
        var project = SecuredProject()
        try project.secure(file("URL", text), dotEnv: Self.dotEnv, also: isFirst ? ["URL"] : [])
        try project.secure(file("URL", text), dotEnv: dotEnv, also: isFirst ? [] : ["URL"])
        #expect(try project.filled("URL", of: "app") == composed(text))
    }

    @Test(arguments: ["${A}", "Bearer ${A}", "hunter2-${A}", "${A}:${B}"])
    func `a source's final newlines outlast its line`(text: String) throws {
        var project = SecuredProject()
        try project.secure(file("API_TOKEN", text), dotEnv: #"A="one\n\n""# + "\nB=two")
        let first = try #require(project.variable("API_TOKEN", of: "app"))
        try project.secure(file("API_TOKEN", text))
        #expect(project.variable("API_TOKEN", of: "app") == first && first.contains("}}\n\n"))
    }

    @Test func `a variable that was doubled keeps the value that its data may need`() throws {
        var project = try earlierProject("APP_KEY", "base64:${A}")
        project.running[0].task?.program?.environment = [#"APP_KEY=base64:{{secret "app_key"}}"#]
        try project.secure(file("APP_KEY", "base64:${A}"))
        #expect(project.filled("APP_KEY", of: "app") == "base64:base64:first-value")
    }

    @Test func `a source that is stored only with other text is not given to a new variable`() throws {
        var project = try earlierProject("APP_KEY", "base64:${A}")
        try project.secure(file("APP_KEY", "base64:${A}") + "  web: {image: app, environment: {RAW_KEY: '${A}'}}")
        #expect(project.left == ["RAW_KEY"] && project.values == ["app_key": "base64:first-value"])
    }

    @Test func `a variable that now has a path no longer gets its secret`() throws {
        var project = SecuredProject()
        try project.secure(file("APP_KEY", "${A}"), dotEnv: Self.dotEnv)
        try project.secure(file("APP_KEY", "/run/keys/app"))
        #expect(project.variable("APP_KEY", of: "app") == "/run/keys/app")
    }
}
