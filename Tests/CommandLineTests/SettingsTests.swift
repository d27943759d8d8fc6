import Foundation
import Testing

@testable import CommandLine

struct SettingsTests {
    private let settings = Settings(
        program: "app-d", path: "/nonexistent/app.conf",
        flags: [
            .text("log-dir", nil, "path", "Folder", defaultValue: "/log"), .list("peer", nil, "name", "Peer"),
            .number("keep", nil, "Count"), .boolean("fast", nil, "Hurry"),
        ])

    private func parse(_ words: [String] = [], file: String, _ variables: [String: String] = [:]) throws -> Parsed<Int>
    {
        let path = FileManager.default.temporaryDirectory.appending(path: "conclave-\(UUID()).conf").path
        try file.write(toFile: path, atomically: false, encoding: .utf8)
        defer { try? FileManager.default.removeItem(atPath: path) }
        let command = Command("app-d", "", flags: settings.flags + [settings.fileFlag], action: 0)
        guard case .run(let parsed) = try command.parse(words + ["--config", path]) else { throw UsageError("help") }
        return try settings.complete(parsed) { variables[$0] }
    }

    @Test func `a misspelt variable is refused without its value, and a foreign one only by a strict check`() throws {
        let fine = ["APP_D_LOG_DIR=/x", "APP_D_CONFIG=/y", "APP_D_KEP=", "APP_LOG_DIRR=/x"]
        try settings.checkVariables(fine, isStrict: true)
        try settings.checkVariables(["APP_D_ARGUMENTS=x"])
        #expect(throws: UsageError.self) { try settings.checkVariables(["APP_D_ARGUMENTS=x"], isStrict: true) }
        let error = #expect(throws: UsageError.self) { try settings.checkVariables(["APP_D_LOG_DIRR=hunter2"]) }
        #expect(error?.text(program: "app-d") == "app-d: $APP_D_LOG_DIRR: unknown option\n    try: APP_D_LOG_DIR\n")
    }

    @Test func `the line wins over the environment, that over the file, and that over the default`() throws {
        let (file, variables) = ("log-dir = /file\npeer = a\npeer = b", ["APP_D_LOG_DIR": "/env", "APP_D_PEER": "c,d"])
        let all = [
            try parse(["--log-dir=/line", "--peer=e"], file: file, variables), try parse(file: file, variables),
            try parse(file: file), try parse(file: ""),
        ]
        #expect(all.map { $0.text("log-dir") } == ["/line", "/env", "/file", "/log"])
        #expect(all.map { $0.list("peer") } == [["e"], ["c", "d"], ["a", "b"], []])
        #expect(all.map { $0.origin(of: "log-dir").suffix(5) } == [" line", "G_DIR", ":1:11", "fault"])
    }

    @Test func `comments, quotes, spaces and the line ends of Windows are understood`() throws {
        let parsed = try parse(file: "# a\r\n\r\n  log-dir\t=  \"/a b#c\"  # why\r\nfast=true\r\nkeep =\r\n")
        #expect(parsed.text("log-dir") == "/a b#c" && parsed.has("fast") && !parsed.isGiven("keep"))
    }

    @Test func `a byte order mark is skipped, and UTF-16 is named`() throws {
        #expect(try parse(file: "\u{feff}# a\n\u{feff}log-dir = /a\n").text("log-dir") == "/a")
        let error = #expect(throws: UsageError.self) { try parse(file: "#\0 \0a\0") }
        #expect(error?.message.hasSuffix("is in UTF-16, not UTF-8") == true)
    }

    @Test(arguments: [
        ("\n  kep = 1", "f:2:3: unknown option kep"),
        ("keep = x", "f:1:8: invalid value \"x\" for keep: give a whole number, 0 or more"),
        ("keep: 1", "f:1:5: a line must have the form option = value"),
        ("keep = 1\nkeep = 2", "f:2:1: keep is already set at f:1:8"),
        ("CNCLK-1-secret", "f:1:1: a line must have the form option = value"),
    ])
    func `a mistake is named with its line and column`(text: String, message: String) {
        #expect(#expect(throws: UsageError.self) { try settings.read(text, path: "f") }?.message == message)
    }

    @Test func `a value that its program refuses is named with its location`() throws {
        #expect(
            try parse(file: "peer = a\npeer = b").failure("b", of: "peer", "no").message.hasSuffix(
                ":2:8: invalid value \"b\" for peer: no"))
        let error = #expect(throws: UsageError.self) { try parse(file: "", ["APP_D_KEEP": "-1"]) }
        #expect(error?.message.hasPrefix("$APP_D_KEEP: ") == true)
    }

    @Test func `the commented file sets nothing, and its lines are valid without their marks`() throws {
        #expect(try settings.read(settings.commentedFile, path: "f").isEmpty)
        let active = settings.commentedFile.replacing(/\n#(?=[a-z])/, with: "\n")
        #expect(try settings.read(active, path: "f").keys.sorted() == ["fast", "log-dir"])
    }
}
