import Bytes
import Meanings
import Model
import Testing

@testable import Compose

/// An export, read together with the project's own file.
struct StackExportTests {
    private static let file = """
        services:
          app:
            image: nextcloud
            environment:
              URL: "postgres://shop:${PW:?}@db/shop"
              APP_KEY: base64:${KEY:?}
              API_TOKEN: literal-token
              MAIL_PASSWORD:
              STAGE: $STAGE
          db:
            image: postgres
            environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: "${PW:?}"}
        """
    private static let dotEnv = "STAGE=live\nPW=first\nKEY=abcdef\nMAIL_PASSWORD=letter"

    private func export(_ project: SecuredProject, _ text: String, dotEnv: String) throws -> StackExport {
        try StackExport(project.credentials(in: text, dotEnv: dotEnv).found, into: "/out") { name in
            project.values[String(name.dropFirst("shop_".count))].map {
                SecretBox(text: $0)
            }
        }
    }

    private func variables(of text: String, with export: StackExport) throws -> [[String: String]] {
        var reader = StackReader(StackContext(stack: "shop", variables: [:], folder: "/srv") { _ in .success([]) })
        try reader.add(variablesOf: StackReader.File(name: ".env", text: Array(export.variablesText.utf8)))
        let files = [text, export.overrideText].compactMap(\.self).map {
            StackReader.File(name: "f\($0.count)", text: Array($0.utf8))
        }
        return try reader.readStack(files).services.map { $0.task?.program?.variables ?? [:] }
    }

    @Test(arguments: ["STAGE=live", dotEnv])
    func `the present values return under their owner's names, and a client gets its fixed user`(dotEnv: String) throws
    {
        var project = SecuredProject()
        try project.secure(Self.file, dotEnv: Self.dotEnv, rotates: true)
        project.values["pw"] = "new/one"
        project.values["api_token"] = "a$b"
        project.values["mail_password"] = "it's \"#\\n\n$X"
        let export = try export(project, Self.file, dotEnv: dotEnv)
        #expect(
            export.variables == ["STAGE": "live", "PW": "new/one", "KEY": "abcdef", "MAIL_PASSWORD": "it's \"#\\n\n$X"])
        let app = [
            "URL": "postgres://shop:new%2Fone@db/shop", "APP_KEY": "base64:abcdef", "API_TOKEN": "a$b", "STAGE": "live",
            "MAIL_PASSWORD": "it's \"#\\n\n$X", "NC_dbuser": "shop", "NC_dbpassword": "new/one",
        ]
        #expect(
            try variables(of: Self.file, with: export) == [
                app, ["POSTGRES_USER": "shop", "POSTGRES_PASSWORD": "new/one"],
            ])
        #expect(export.notes == [])
    }

    @Test func `a secret that has the text around its source gives that source back`() throws {
        let text = "services: {app: {image: app, environment: {APP_KEY: 'base64:${KEY:?}'}}}"
        var project = SecuredProject()
        try project.secure(text.replacing("${KEY:?}", with: "abcdef"))
        let export = try export(project, text, dotEnv: "")
        #expect(export.variablesText == "KEY=abcdef\n" && export.overrideText == nil)
    }

    @Test func `a removed stack leaves no value behind`() throws {
        let text = "services: {app: {image: app, environment: {APP_KEY: '${KEY}'}}}"
        var project = SecuredProject()
        try project.secure(text.replacing("'}", with: "', OLD_TOKEN: literal}"), dotEnv: "KEY=abcdef")
        (project.running, project.lastFiles) = ([], [])
        let export = try export(project, text, dotEnv: "")
        #expect(export.variablesText == "KEY=abcdef\n" && export.mountedFiles.map(\.path) == ["secrets/shop_old_token"])
    }

    @Test(
        arguments: [
            ("$password = 'db';", "db", 1), ("host = db\nurl = x://u:db@h", "db", 2), ("host = db", "db", nil),
            ("mode = secret", "secret", nil), ("\n\nlong-enough-value", "long-enough-value", 3),
        ] as [(String, String, Int?)])
    func `a short password counts in a file only where one is likely`(text: String, value: String, line: Int?) {
        #expect(PlainCopies.line(of: value, in: Array(text.utf8)) == line)
    }
}
