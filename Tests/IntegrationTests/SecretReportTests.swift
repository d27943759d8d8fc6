import Foundation
import Model
import TestSupport
import TestTraits
import Testing

/// `conclave secret report` on real daemons.
@Suite(.ownProcess, .enabled(if: isRoot, "daemons need root"))
struct SecretReportTests {
    /// Reads its secrets at the start, and again on SIGHUP.
    private static let reader =
        "take() { cat /run/secrets/* >/dev/null; }; trap take HUP; take; sleep infinity & while :; do wait; done"

    @Test func `a cluster with one case of each finding and of each use is reported as it is`() throws {
        let cluster = try TestCluster("report")
        defer { cluster.tearDown() }
        try cluster.shell(
            """
            chmod 755 .; mkdir -m 755 hooks hooks/h
            printf '#!/bin/sh\\n' | tee hooks/h/prepare hooks/h/notify >hooks/h/retire; chmod 755 hooks/h/*
            echo '{"auths": {"127.0.0.1:1": {"auth": "YW5uOnMzY3JldA=="}}}' >config.json
            """)
        cluster.flags = ["--hook-dir", "\(cluster.base.path)/hooks"]
        try cluster.form(managers: ["m1"], workers: ["w1"])
        try script(cluster, "secret create --generate password early; secret update --generate password early")
        try makeCases(cluster)

        let expected = [
            "007|given||never-rotated unused",
            "admin|generated|seed of db|never-rotated",
            "conclave-notify-url|given|notifications|never-rotated",
            "db|generated, hook h|service app|",
            "early|generated||unused",
            "filled|generated|service page|never-rotated",
            "idle|generated|service sleeper|never-rotated unopened",
            "lent|generated|grant loan|never-rotated opens-unknown",
            "shop_key|generated||never-rotated unused known-to-leaver",
            "stolen|generated||never-rotated unused known-to-compromised-node",
        ]
        let summary = #"{{.Name}}|{{.Source}}|{{join .UsedBy " "}}|{{join .Findings " "}}"#
        var lines: [String] = []
        _ = try eventually {
            lines = try cluster.conclave("m1", "secret", "report", "--format", summary).lines
            return lines.filter { !$0.contains("registry login") } == expected
        }
        #expect(lines.filter { !$0.contains("registry login") } == expected)
        #expect(lines.count { $0.hasSuffix("|given|registry login of private|never-rotated") } == 1)
        #expect(
            try field(#"{{join .Leavers " "}} / {{join .Readers ","}}"#, of: "shop_key", cluster)
                == "ann / bob,root on m1")
        #expect(try field("{{.Schedule}} {{.Tasks}} {{.Nodes}}", of: "db", cluster) == "30d [app.1] [m1]")
        #expect(try cluster.ask("secret report").output.contains("unopened (sleeper.1)"))
        try expectSpreadsheetGetsText(cluster)
        try expectTimesOutliveTasksAndLeader(cluster)
    }

    @Test func `a secret that a rollback needs is not unused, and its removal warns`() throws {
        let cluster = try TestCluster("rollback-needs")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"], workers: [])
        for name in ["old", "pruned", "spare"] { try script(cluster, "secret create --generate password \(name)") }
        func deploy(_ services: [String: String]) throws {
            let lines = services.map { name, secrets in
                "  \(name): {image: app, secrets: [\(secrets)], deploy: {replicas: 0}}"
            }
            let secrets = "secrets: {old: {external: true}, pruned: {external: true}}"
            let file = ([secrets, "services:"] + lines).joined(separator: "\n")
            try cluster.must("m1", "stack", "deploy", "--prune", "-c", "-", "shop", input: file)
        }
        try deploy(["web": "old", "mail": "pruned"])
        try deploy(["web": ""])
        let uses = #"{{join .UsedBy " "}}|{{join .Findings " "}}"#
        #expect(try field(uses, of: "old", cluster) == "rollback of service shop_web|never-rotated")
        #expect(try field(uses, of: "pruned", cluster) == "rollback of stack shop|never-rotated")
        #expect(try field(uses, of: "spare", cluster) == "|never-rotated unused")
        let expected = [
            "old": "warning: service shop_web can't be rolled back any more, since its previous spec needs secret old",
            "pruned": "warning: the last deploy of stack shop can't be rolled back in full any more",
        ]
        for (name, warning) in expected {
            let removed = try cluster.ask("secret rm \(name)")
            #expect(removed.code == 0 && removed.errors.contains(warning), "\(removed.all)")
        }
        #expect(try cluster.ask("secret rm spare").errors.isEmpty)
    }

    @Test func `a newline after one line is pointed out on a terminal, when the value is stored`() throws {
        let cluster = try TestCluster("newline")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"], workers: [])
        let conclave = "\(productsFolder.path)/conclave --host unix://\(cluster.socket("m1"))"
        func isNoted(_ line: String) throws -> Bool {
            let ran = try run("/usr/bin/script", ["-qec", "cd \(cluster.base.path); \(line)", "/dev/null"])
            try #require(ran.code == 0, "\(ran.all)")
            return ran.all.contains("ends with a newline")
        }
        #expect(try isNoted("echo pw | \(conclave) secret create one -"))
        #expect(try isNoted("echo other | \(conclave) secret update one -"))
        #expect(try !isNoted("printf pw | \(conclave) secret create bare -"))
        #expect(try !isNoted("seq 2 | \(conclave) secret create lines -"))
        #expect(try cluster.ask("secret create scripted -", input: "pw\n").errors.isEmpty)
        try cluster.shell(
            """
            echo pw >key
            echo '{secrets: {key: {file: key}}, services: {web: {image: a, secrets: [key], deploy: {replicas: 0}}}}' >shop.yml
            """)
        let deploy = "\(conclave) stack deploy -c shop.yml shop"
        #expect(try [isNoted(deploy), isNoted(deploy), isNoted("echo new >key; \(deploy)")] == [true, false, true])
    }

    /// Runs commands of `conclave`, which semicolons separate, and whose words have no blanks.
    private func script(_ cluster: TestCluster, _ commands: String) throws {
        for command in commands.split(whereSeparator: { $0 == ";" || $0 == "\n" }) {
            try cluster.must("m1", arguments: command.split(separator: " ").map(String.init))
        }
    }

    private func field(_ template: String, of name: String, _ cluster: TestCluster) throws -> String {
        try cluster.must("m1", "secret", "report", "--filter", "name=\(name)", "--format", template)
    }

    private func makeCases(_ cluster: TestCluster) throws {
        for name in ["admin", "filled", "idle", "lent", "stolen"] {
            try script(cluster, "secret create --generate password \(name)")
        }
        try cluster.must("m1", "secret", "create", "--label", "+1=a\",\n;=2", "007", "-", input: "value")
        try cluster.must(
            "m1", "config", "create", "--template-driver", "golang", "page", "-", input: #"{{secret "filled"}}"#)
        try script(
            cluster,
            """
            grant create --node w1 --secret stolen gone; grant rm gone
            grant create --node m1 --secret lent loan; notify set --hook h
            user add ann --role view --logs --stack shop; user add bob --role deploy --stack shop
            secret create --generate password --label conclave.stack.namespace=shop shop_key
            permit add ann deploy --stack shop; user rm ann
            secret create --generate password --hook h --seed login=admin --rotate-every 30d db
            """)
        #expect(try cluster.ask("node compromised w1").code == 0)
        let services = [
            ("app", "--secret db --on-change signal:HUP", Self.reader), ("sleeper", "--secret idle", "sleep infinity"),
            ("page", "--secret filled --config page", "cat /run/configs/page >/dev/null; sleep infinity"),
        ]
        for (name, flags, program) in services {
            let words = "service create --detach --name \(name) \(flags) --process -- bash -c".components(
                separatedBy: " ")
            try cluster.must("m1", arguments: words + [program])
        }
        let create =
            "service create -d --name private --replicas 0 --with-registry-auth 127.0.0.1:1/app"
        let created = try cluster.conclave(
            "m1", arguments: create.components(separatedBy: " "), environment: ["DOCKER_CONFIG": cluster.base.path])
        try #require(created.code == 0, "\(created.all)")
        try #require(try eventually { try cluster.ask("secret usage --format {{.Read}} db").lines == ["v1"] })
        try script(cluster, "secret rotate --monitor 1s --wait db")
    }

    private func expectSpreadsheetGetsText(_ cluster: TestCluster) throws {
        let csv = try cluster.ask("secret report --format csv --filter name=007").output
        let lines = csv.components(separatedBy: "\r\n")
        try #require(lines.count == 3, "\(csv)")
        #expect(lines[0].hasPrefix(#""Name","ID","Labels","Version","AgeDays","#))
        #expect(lines[1].hasPrefix(#""'007","#) && lines[1].contains(#","'+1=a"",\n;'=2","1","0","#), "\(csv)")
        #expect(lines[1].contains(try cluster.must("m1", "status", "--format", "{{.Audit.Hash}}")))
    }

    private func expectTimesOutliveTasksAndLeader(_ cluster: TestCluster) throws {
        func times() throws -> [String] {
            try field("{{.Rotated}} {{.Opened}} {{.Verified}} {{.Retired}}", of: "db", cluster).components(
                separatedBy: " ")
        }
        #expect(try eventually { try times().allSatisfy { $0.hasSuffix("Z") } })
        let before = try times()
        #expect(before == before.sorted() && before[0] < before[2], "\(before)")
        try script(cluster, "service rm app")
        cluster.kill("m1")
        try cluster.start("m1")
        #expect(try times() == before)
    }
}
