import CommandLine
import Cryptography
import Logging
import Managing
import Node
import NodeAgent
import Storage
import Testing

import struct Model.BackupRecipient

@testable import conclaved

private func options(_ words: String...) throws -> DaemonOptions {
    guard case .run(let options, _) = try DaemonOptions.parse(words) else { throw UsageError("text") }
    return options
}

@Test func `without options every setting has its default`() throws {
    #expect(try options() == DaemonOptions())
}

@Test func `each option sets its field`() throws {
    let given = try options(
        "--name", "m1", "--listen", "127.0.0.1:17377", "--advertise", "[::1]:17377", "--state-dir", "/s", "--run-dir",
        "/r", "--socket", "/c", "--socket-group", "ops", "--task-uids", "300000-300999", "--allow-root-tasks",
        "--allow-task-group", "video", "--allow-task-group", "29", "--log-level", "debug")
    var expected = DaemonOptions()
    expected.name = "m1"
    expected.listen = "127.0.0.1:17377"
    expected.advertise = "[::1]:17377"
    expected.stateDirectory = "/s"
    expected.automaticBackupDirectory = "/s.backups"
    expected.runDirectory = "/r"
    expected.socket = "/c"
    expected.socketGroup = "ops"
    expected.taskUsers.range = 300_000...300_999
    expected.taskUsers.groups = ["video", "29"]
    expected.taskUsers.allowsRoot = true
    expected.logLevel = .debug
    #expect(given == expected)
}

@Test(arguments: [
    ["--listen", "127.0.0.1"], ["--listen", "127.0.0.1:99999"], ["--listen", "::1"], ["--advertise", "host:port"],
    ["--state-dir", "here"], ["--task-uids", "0-5"], ["--task-uids", "9-5"], ["--task-uids", "x"],
    ["--log-level", "loud"], ["--nope"], ["argument"], ["--socket", "/" + String(repeating: "x", count: 107)],
])
func `an invalid command line is refused`(words: [String]) {
    #expect(throws: UsageError.self) { _ = try DaemonOptions.parse(words) }
}

@Test func `scheduled backups need a folder, and may have a public key`() throws {
    let key = "CNCLB-1-p-"
    #expect(try options("--backup-dir", "/b").backups?.recipient == nil)
    #expect(throws: UsageError.self) { _ = try options("--backup-key", key) }
    #expect(throws: UsageError.self) { _ = try options("--backup-dir", "/b", "--backup-key", key) }
    var random = SecureGenerator(insecureSeed: 1)
    let real = AgreementKey(random: &random).publicKey
    let given = try options("--backup-dir", "/b", "--backup-key", BackupKey.text(of: real), "--backup-every", "6h")
    #expect(
        given.backups == BackupPlan(directory: "/b", every: .seconds(21_600), recipient: BackupRecipient(real), keep: 7)
    )
    for wrong in [["--backup-every", "0s"], ["--backup-every", "soon"], ["--backup-keep", "0"]] {
        #expect(throws: UsageError.self) {
            _ = try DaemonOptions.parse(["--backup-dir", "/b", "--backup-key", BackupKey.text(of: real)] + wrong)
        }
    }
}

@Test func `a daemon with its own state directory keeps its automatic backup beside that`() throws {
    #expect(try options().automaticBackupDirectory == "/var/backups/conclave")
    #expect(try options("--state-dir", "/var/lib/conclave/").automaticBackupDirectory == "/var/backups/conclave")
    #expect(try options("--state-dir", "/b/s/").automaticBackupDirectory == "/b/s.backups")
    #expect(try options("--state-dir", "/b/s", "--automatic-backup-dir", "/c").automaticBackupDirectory == "/c")
}

@Test func `help fits eighty columns`() throws {
    guard case .text(let text) = try DaemonOptions.parse(["--help"]) else { throw UsageError("no text") }
    try #require(text.contains("--listen"))
    for line in text.split(separator: "\n") { #expect(line.count <= 80, "\(line)") }
}

@Test func `CONCLAVE_SOCKET names the socket, unless the flag or the daemon's own variable does`() throws {
    func socket(_ words: [String], _ variables: [String: String]) throws -> String? {
        guard case .run(let options, _) = try DaemonOptions.parse(words, environment: { variables[$0] }) else {
            return nil
        }
        return options.socket
    }
    #expect(try socket([], ["CONCLAVE_SOCKET": "/a"]) == "/a")
    #expect(try socket([], ["CONCLAVE_SOCKET": "/a", "CONCLAVED_SOCKET": "/b"]) == "/b")
    #expect(try socket(["--socket", "/c"], ["CONCLAVE_SOCKET": "/a"]) == "/c")
}
