import Foundation
import TestSupport
import TestTraits
import Testing

/// What a restore must neither destroy nor revive in silence, and the values in a log that outlives its task.
@Suite(.ownProcess, .enabled(if: isRoot, "daemons need root")) struct RestoredValuesTests {
    private func advice(of code: String, _ cluster: TestCluster) throws -> [String] {
        try cluster.conclave("m1", "problem", "ls", "--format", "{{.Code}} {{.Object}} {{.Advice}}").lines
            .filter { $0.hasPrefix(code) }
    }

    @Test(arguments: [false, true])
    func `a running task keeps a newer data key until it is taken over`(isTaskNew: Bool) throws {
        let cluster = try TestCluster("newer")
        defer { cluster.tearDown() }
        func path(_ name: String) -> String { cluster.base.appending(path: name).path }
        func shownKey() throws -> String { try cluster.ask("exec ledger.1 cat /run/secrets/key").output }
        func must(_ line: String, input: String? = nil) throws {
            try cluster.must("m1", arguments: line.split(separator: " ").map(String.init), input: input)
        }
        try cluster.form(managers: ["m1"], workers: ["w1"])
        try must("swarm recovery-key --save \(path("key"))")
        try must("secret create --key data ledger-key -", input: "old")
        try must("secret create --key signing --generate hex:32 session")
        try must(
            "service create --name ledger --constraint node.hostname==w1 --stop-grace-period 0s "
                + "--secret source=ledger-key,target=key --process -- sleep 1d")
        try must("backup create \(path("backup"))")
        try must("secret update --force --monitor 100ms --wait ledger-key -", input: "new")
        if isTaskNew { try must("service update --force --update-monitor 100ms ledger") }

        cluster.kill("m1")
        try cluster.waitUntil("w1 is cut off") {
            try cluster.ask("status --format {{.HasSession}}", on: "w1").lines == ["false"]
        }
        let cutOff = try cluster.ask("swarm leave --force", on: "w1")
        try #require(cutOff.code != 0 && cutOff.errors.contains("ledger-key is in /"), "\(cutOff.all)")
        try FileManager.default.removeItem(at: cluster.state("m1"))
        try cluster.start("m1")
        try must("backup restore --name m1 --key \(path("key")) \(path("backup"))")
        try cluster.waitUntil("a problem names the key") { try !advice(of: "value-unknown", cluster).isEmpty }
        let revived = try advice(of: "credential-revived", cluster).joined()
        #expect(revived.contains("rotate --leaked session") && revived.contains("other-secrets"), "\(revived)")

        cluster.kill("w1")
        try cluster.start("w1")
        try cluster.waitUntil("w1 is back") {
            try cluster.ask("status --format {{.HasSession}}", on: "w1").lines == ["true"]
        }
        try cluster.waitUntil("w1 holds its task back") { try !advice(of: "value-unknown", cluster).isEmpty }
        let left = try cluster.ask("swarm leave --force", on: "w1")
        try #require(left.code != 0 && left.errors.contains("the only copy of ledger-key"), "\(left.all)")
        let words = try #require(advice(of: "value-unknown value ledger-key", cluster).first).split(separator: " ")
        let file = try #require(words.first { $0.hasPrefix(cluster.base.path) })
        let value = try String(contentsOfFile: String(file), encoding: .utf8)
        #expect(value == "new")
        try must("secret update --force --monitor 100ms --wait ledger-key -", input: value)
        try cluster.waitUntil("the problem has ended, and the cluster's task has the key") {
            try advice(of: "value-unknown", cluster).isEmpty && shownKey() == "new"
        }
    }

    @Test func `a leaked value stays refused after it is pruned and the keys have rotated`() throws {
        let cluster = try TestCluster("pruned")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        try cluster.must("m1", "secret", "create", "--key", "signing", "--keep", "1", "key", "-", input: "leaked")
        try cluster.must("m1", "secret", "update", "--leaked", "--wait", "key", "-", input: "second")
        for value in ["third", "fourth"] { try cluster.must("m1", "secret", "update", "key", "-", input: value) }
        try cluster.must("m1", "swarm", "rotate-keys")
        #expect(try cluster.ask("secret inspect key@1").code != 0)
        let refused = try cluster.ask("secret update key -", input: "leaked")
        #expect(refused.code == 5 && refused.errors.contains("exposed"), "\(refused.all)")
        try cluster.must("m1", "secret", "update", "--force", "key", "-", input: "leaked")
    }

    @Test func `the log of an ended task has none of its values`() throws {
        let cluster = try TestCluster("keptlog")
        defer { cluster.tearDown() }
        let canary = "CANARY-in-a-kept-log"
        try cluster.form(managers: ["m1"])
        try cluster.must("m1", "secret", "create", "token", "-", input: canary)
        try cluster.must(
            "m1", "service", "create", "--name", "loud", "--mode", "replicated-job", "--secret", "token", "--process",
            "--", "sh", "-c", "echo \"it is $(cat /run/secrets/token)!\"")
        try cluster.waitUntil("the log is masked") {
            try cluster.must("m1", "service", "logs", "loud").contains(
                "it is \(String(repeating: "*", count: canary.count))!")
        }
        #expect(try !cluster.isOnDisk(canary))
    }
}
