import Foundation
import TestSupport
import TestTraits
import Testing

@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct SourcesTests {
    /// A cluster with the driver `script`, whose `obtain` runs its seed `code`. Leases are the files in `$leases`.
    private func start(_ cluster: TestCluster) throws {
        let hooks = "\(cluster.base.path)/hooks"
        try cluster.shell(
            """
            cd \(cluster.base.path); chmod 755 .; mkdir -m 755 hooks hooks/script; mkdir -m 777 leases; cd hooks/script
            printf '#!/bin/sh\\nleases=\(cluster.base.path)/leases\\n' | tee retire >obtain
            echo 'lease() { echo $1 >$CONCLAVE_OUTPUT/handle; touch $leases/$1; }; . $CONCLAVE_SECRETS/code' >>obtain
            echo 'rm -f "$leases/$CONCLAVE_HANDLE"' >>retire; chmod 755 obtain retire
            """)
        cluster.flags = ["--hook-dir", hooks, "--hook-timeout", "\(Int(scaled(3)))s"]
        try cluster.form(managers: ["m1"])
    }

    private func leases(_ cluster: TestCluster) throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: "\(cluster.base.path)/leases").sorted()
    }

    @Test func `bad output keeps the version and leaves no lease, and content that was rolled back stays out`() throws {
        let cluster = try TestCluster("sources")
        defer { cluster.tearDown() }
        try start(cluster)
        let user = "printf app >$CONCLAVE_VALUES/user"
        func give(_ code: String) throws {
            #expect(try cluster.ask("secret create --or-update code", input: code).code == 0)
        }
        func version() throws -> [String] {
            try cluster.ask("secret inspect --format {{.CurrentVersion}} db user").lines
        }
        try give("printf one; \(user)")
        #expect(try cluster.ask("secret create --driver absent db").errors.contains("plugin \"absent\" not found"))
        #expect(try cluster.ask("secret create --driver script --seed code=code --with user=user db").code == 0)
        let faults = [
            ("lease a; printf two", "gave no field user"), (user, "gave no value"),
            ("printf two; ln -s /etc/passwd $CONCLAVE_VALUES/user", "gave no field user"),
            ("head -c 512000 /dev/zero; \(user)", "512000 bytes or more"),
            ("lease b; seq -s '' 9 | tee $TMPDIR/x; cat $TMPDIR/x >&2; \(user); exit 3", "exit code 3: ***"),
            ("printf two; \(user); echo 1 >$CONCLAVE_OUTPUT/expires", "ended on 1970"),
            ("printf two; \(user); sleep 100", "took over"),
        ]
        for (code, message) in faults {
            try give(code)
            let rotation = try cluster.ask("secret rotate db")
            #expect(rotation.code == 1 && rotation.errors.contains(message), "\(code): \(rotation.all)")
        }
        #expect(try version() == ["1", "1"] && leases(cluster) == [])
        #expect(try cluster.ask("status").all.contains("the rotation of db has failed"))

        try give("printf two; \(user)")
        #expect(try eventually { try version() == ["2", "2"] })
        #expect(try cluster.ask("secret rollback user").code == 0)
        #expect(try cluster.ask("secret rotate db").errors.contains("still gives version 2"))
        #expect(try version() == ["1", "1"])
        #expect(try cluster.ask("secret rotate --force db").code == 0 && version() == ["2", "2"])
        #expect(try cluster.ask("secret update user", input: "x").errors.contains("a driver gives"))
        #expect(try cluster.ask("secret update --with other=other db").errors.contains("gave no field other"))
        // The driver has no program prepare.
        try give("cd $CONCLAVE_OUTPUT; echo prepare | tee kind handle $CONCLAVE_VALUES/other")
        try cluster.must("m1", "secret", "create", "--generate", "password", "plain")
        let adoption = try cluster.ask("secret update --driver script --seed code=code --with other=other plain")
        #expect(adoption.errors.contains("prepare failed"), "\(adoption.all)")
        #expect(try cluster.ask("secret ls --format {{.Name}}").lines == ["code", "db", "plain", "user"])
        try give("echo app | tee $CONCLAVE_VALUES/username")
        #expect(try cluster.ask("secret create --driver script --seed code=code --with username=who login").code == 0)
        let service = "service create -d --replicas 0 --name half --secret"
        let hints = [
            ("\(service) login,env=P --process -- true", "source=login"),
            ("\(service) source=login,type=env --process -- true", "env=NAME"),
            ("\(service) login --process -- true", "has login without who"),
            ("secret rm -d who", "has left the set of login"),
            ("secret update --template-driver golang plain", "another name"),
            ("secret update --from-command yes|head plain", "--generate"),
        ]
        for (line, hint) in hints { #expect(try cluster.ask(line).errors.contains(hint), "\(line)") }
        #expect(
            try cluster.ask("service rm half").code == 0 && cluster.ask("secret rm -d login db user code").code == 0)
    }

    @Test func `a stack's drivers run before its services exist, never for a dry run, and retire with it`() throws {
        let cluster = try TestCluster("driven")
        defer { cluster.tearDown() }
        try start(cluster)
        func deploy(_ option: String, _ flags: String = "--wait") throws -> Finished {
            let file = """
                services:
                  app: {x-conclave-process: true, command: [sleep, "1000"], stop_grace_period: 0s, secrets: [user]}
                secrets:
                  user: {x-from: {secret: db, field: user}}
                  db: {driver: script, driver_opts: {a-b: "\(option)"}, x-seeds: [code], x-rotate: {every: 30d, monitor: 0s, overlap: 0s}}
                  code: {content: 'lease $$CONCLAVE_VERSION; printf "$$CONCLAVE_OPT_A_B" | tee $$CONCLAVE_VALUES/user'}
                """
            return try cluster.ask("stack deploy -c - \(flags) shop", input: file)
        }
        #expect(try deploy("one", "--dry-run").code == 10 && leases(cluster) == [])
        let failed = try deploy("")
        #expect(failed.errors.contains("stack shop was not deployed: secret shop_db got no value"), "\(failed.all)")
        #expect(try cluster.ask("secret ls -q").lines == [] && cluster.ask("service ls -q").lines == [])
        #expect(try deploy("one").code == 0 && deploy("one").errors.contains("Nothing has changed"))
        #expect(try deploy("two", "--wait --prune").code == 0)
        #expect(try cluster.ask("exec shop_app.1 cat /run/secrets/user").output == "two")
        #expect(try eventually { try leases(cluster) == ["2"] })
        #expect(try cluster.ask("stack rm shop").code == 0 && leases(cluster) == [])
        #expect(try cluster.ask("secret rm shop_code").code == 0)

        // Of two secrets that get drivers, the second fails.
        for isDriven in [false, true] {
            let source = isDriven ? "{driver: script, x-seeds: [code]}" : "{content: plain}"
            let file = """
                services:
                  app: {x-conclave-process: true, command: [sleep, "1"], deploy: {replicas: 0}, secrets: [a, b]}
                secrets:
                  a: \(source)
                  b: \(source)
                  code: {content: '[ $$CONCLAVE_SECRET = two_a ] && lease a && echo new'}
                """
            #expect(try cluster.ask("stack deploy -c - two", input: file).code == (isDriven ? 1 : 0))
        }
        #expect(
            try cluster.ask("secret ls --format {{.Name}}:{{.Driver}}").lines == [
                "two_a:script", "two_b:", "two_code:",
            ])
        #expect(try cluster.ask("stack rm two").code == 0 && leases(cluster) == [])
    }
}
