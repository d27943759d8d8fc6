import Foundation
import TestSupport
import TestTraits
import Testing

/// The recovery key, automatic backups, and the only copy of a key, on real daemons.
@Suite(.ownProcess, .enabled(if: isRoot, "daemons need root")) struct RecoveryKeyTests {
    private func problems(_ cluster: TestCluster) throws -> [String] {
        try cluster.conclave("m1", "problem", "ls", "--format", "{{.State}} {{.Code}}").lines
            .filter { $0.hasPrefix("open ") }.map { String($0.dropFirst(5)) }
    }

    private func backups(of node: String, _ cluster: TestCluster) -> [String] {
        let folder = cluster.state(node).path + ".backups"
        let names = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
        return names.filter { $0.hasSuffix(".backup") }.sorted().map { "\(folder)/\($0)" }
    }

    private func awaitBackup(of node: String, secrets: Int, key: String, _ cluster: TestCluster) throws {
        try cluster.waitUntil("\(node) has one backup, with \(secrets) secrets") {
            let found = backups(of: node, cluster)
            guard found.count == 1 else { return false }
            let count = try cluster.conclave(
                "m1", "backup", "verify", "--format", "{{.Secrets}}", "--key", key, found[0])
            return count.lines == ["\(secrets)"]
        }
    }

    @Test func `each manager keeps a current backup, and the last one leaves it behind`() throws {
        let cluster = try TestCluster("recovery")
        defer { cluster.tearDown() }
        let (key, next) = (
            cluster.base.appending(path: "first.key").path, cluster.base.appending(path: "next.key").path
        )
        try cluster.form(managers: ["m1", "m2"], workers: ["w1"])
        try cluster.must("m1", "secret", "create", "--key", "data", "--generate", "hex:16", "ledger")
        try cluster.must("m1", "secret", "create", "given", "-", input: "value")
        #expect(try problems(cluster).contains("recovery-key-missing"))
        let piped = try cluster.conclave("m1", "swarm", "recovery-key")
        #expect(piped.code != 0 && !piped.all.contains("CNCLR") && piped.errors.contains("--save"), "\(piped.all)")

        try cluster.must("m1", "swarm", "recovery-key", "--save", key)
        for node in ["m1", "m2"] { try awaitBackup(of: node, secrets: 2, key: key, cluster) }
        #expect(backups(of: "w1", cluster).isEmpty)
        #expect(try problems(cluster).filter { $0.contains("backup") || $0.contains("key") } == ["backup-outdated"])
        try cluster.must("m1", "problem", "accept", "backup-outdated", "elsewhere")
        try cluster.waitUntil("status says where the key is") {
            try cluster.must("m1", "status").contains("STILL ON m")
        }

        #expect(try cluster.conclave("m1", "swarm", "recovery-key", "--save", next).code == 5)
        try cluster.must("m1", "secret", "rm", "given")
        try cluster.must("m1", "swarm", "recovery-key", "--force", "--save", next)
        #expect(try problems(cluster).contains("recovery-key-replaced"))
        for node in ["m1", "m2"] { try awaitBackup(of: node, secrets: 1, key: next, cluster) }
        #expect(try cluster.conclave("m1", "backup", "verify", "--key", key, backups(of: "m1", cluster)[0]).code != 0)
        try cluster.waitUntil("m1 has reported its backup") {
            try cluster.must("m2", "status").contains(backups(of: "m1", cluster).first ?? "?")
        }

        try cluster.must("m1", "node", "demote", "m2")
        try cluster.waitUntil("the demoted manager has no backup") { backups(of: "m2", cluster).isEmpty }
        try cluster.must("m1", "secret", "create", "--generate", "password", "last")
        try cluster.must("m1", "swarm", "leave", "--force")
        let left = try #require(backups(of: "m1", cluster).first)
        try cluster.must("m1", "backup", "restore", "--key", next, left)
        #expect(
            try cluster.conclave("m1", "secret", "ls", "--format", "{{.Name}}").lines.sorted() == ["last", "ledger"])
        try cluster.waitUntil("the earlier backup stays, and is listed") {
            try backups(of: "m1", cluster).count == 2
                && cluster.must("m1", "status").contains("\(left), which only you")
        }
    }

    @Test(arguments: [false, true])
    func `a manager that is demoted while it is off deletes its backup`(isLocked: Bool) throws {
        let cluster = try TestCluster("offdemoted")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2", "m3"])
        try cluster.must("m1", "swarm", "recovery-key", "--save", cluster.base.appending(path: "key").path)
        if isLocked { try cluster.must("m1", "swarm", "update", "--autolock=true") }
        let mark = cluster.state("m3").appending(path: "backup-elsewhere").path
        try cluster.waitUntil("m3 has a backup, and knows of another") {
            !backups(of: "m3", cluster).isEmpty && FileManager.default.fileExists(atPath: mark)
        }
        cluster.kill("m3")
        try cluster.waitUntil("m3 is demoted") { try cluster.conclave("m1", "node", "demote", "m3").code == 0 }
        try cluster.start("m3")
        try cluster.waitUntil("its backup is gone") { backups(of: "m3", cluster).isEmpty }
    }

    @Test func `without a backup, the last manager keeps a generated value; a restore asks for the key again`() throws {
        let cluster = try TestCluster("discard")
        defer { cluster.tearDown() }
        func path(_ name: String) -> String { cluster.base.appending(path: name).path }
        try cluster.form(managers: ["m1"], workers: [])
        try cluster.must("m1", "secret", "create", "--generate", "password", "made")
        let refused = try cluster.conclave("m1", "swarm", "leave", "--force")
        #expect(refused.code == 5 && refused.errors.contains("--discard"), "\(refused.all)")
        let mark = cluster.state("m1").appending(path: "only-copy").path
        try cluster.waitUntil("a purge would keep the state") { FileManager.default.fileExists(atPath: mark) }

        try cluster.must("m1", "swarm", "recovery-key", "--save", path("recovery"))
        let other = try cluster.must("m1", "backup", "keygen", path("other"))
        try cluster.must("m1", "backup", "create", "--to", other, path("backup"))
        #expect(try problems(cluster) == [])
        try cluster.waitUntil("a purge would remove the state") { !FileManager.default.fileExists(atPath: mark) }
        try cluster.must("m1", "swarm", "leave", "--force")
        try cluster.must("m1", "backup", "restore", "--key", path("other"), path("backup"))
        #expect(try problems(cluster).contains("recovery-key-missing"))
        let text = try String(contentsOfFile: path("recovery"), encoding: .utf8)
        try cluster.must("m1", "swarm", "recovery-key", "--existing", input: text.lowercased() + "\r\n")
        #expect(try problems(cluster).allSatisfy { $0 == "credential-revived" })

        try cluster.must("m1", "swarm", "update", "--autolock=true")
        cluster.stop("m1")
        try cluster.start("m1")
        #expect(try cluster.conclave("m1", "secret", "ls").code != 0)
        try cluster.must("m1", "swarm", "unlock", input: text)
        try cluster.waitUntil("it serves again") { try cluster.conclave("m1", "secret", "inspect", "made").code == 0 }
    }

    @Test func `on a terminal, swarm init ends with a key that the person has entered again`() throws {
        let hosts = try WholeHosts(1)
        defer { hosts.tearDown() }
        try hosts.startDaemon(1)
        func prompts(_ count: Int) -> String {
            "timeout 60 sh -c 'until [ $(grep -c \"Enter the key\" screen) = \(count) ]; do sleep 0.1; done'"
        }
        func type(_ answers: String) throws -> String {
            try hosts.must(1, ": >screen; (\(answers)) | timeout 120 script -qfec 'conclave swarm init' screen")
        }
        let hasKey = "conclave status --format '{{.HasRecoveryKey}}'"
        let declined = try type("\(prompts(1)); echo")
        #expect(try declined.contains("no recovery key") && hosts.must(1, hasKey) == "false\n", "\(declined)")

        try hosts.must(1, "conclave swarm leave --force")
        let shown = "grep -om1 'CNCLR-[0-9A-Za-z-]*' screen"
        let typed = try type("\(prompts(1)); \(shown) | cut -c-60; \(prompts(2)); \(shown) | tee key; sleep 1")
        #expect(try typed.contains("That is not the key") && hosts.must(1, hasKey) == "true\n", "\(typed)")
        try hosts.must(1, "conclave backup create backup && conclave backup verify --key key backup")
    }

    @Test func `stack rm keeps a value that no file has, and only --force erases it beside its data`() throws {
        let hosts = try WholeHosts(1)
        defer { hosts.tearDown() }
        try hosts.startDaemon(1)
        let stack = """
            services:
              app:
                x-conclave-process: true
                command: sleep 1d
                secrets: [plain, replaced]
                volumes: ["/srv/data:/run/data"]
                stop_grace_period: 0s
                deploy: {update_config: {monitor: 100ms}}
            secrets: {plain: {file: value}, replaced: {file: value}}
            """
        try hosts.must(
            1, "conclave swarm init && mkdir -m 777 /srv/data && printf 1 >value && cat >stack.yml", input: stack)
        try hosts.must(1, "conclave stack deploy --wait -c stack.yml shop && touch /srv/data/rows")
        try hosts.must(1, "conclave secret update --generate password --monitor 100ms --wait shop_replaced")
        let removal = try hosts.must(1, "conclave stack rm shop 2>&1")
        #expect(removal.contains("Removing secret shop_plain") && removal.contains("Keeping secret shop_replaced"))
        let refused = try hosts.run(1, "conclave secret rm shop_replaced")
        #expect(refused.code == 5 && refused.all.contains("/srv/data on host1"), "\(refused.all)")
        try hosts.must(1, "conclave secret rm --force shop_replaced")
    }
}
