import Foundation
import TestSupport
import TestTraits
import Testing

/// Which version a task's own processes have opened, as a real kernel tells.
@Suite(.ownProcess, .enabled(if: isRoot, "daemons need root"))
struct ReadsTests {
    @Test func `only a task's own open lets the old credential go, also across a restart of its daemon`() throws {
        let cluster = try TestCluster("reads")
        defer { cluster.tearDown() }
        let base = cluster.base.path
        try cluster.shell(
            """
            cd \(base); chmod 755 .; mkdir -m 755 hooks hooks/h
            printf '#!/bin/sh\\n' | tee hooks/h/prepare >hooks/h/retire; chmod 755 hooks/h/*
            """)
        cluster.flags = ["--hook-dir", "\(base)/hooks"]
        try cluster.form(managers: ["m1"])
        func reads() throws -> [String] { try cluster.ask("secret usage --format {{.Read}} db").lines }
        func credentials() throws -> String {
            try cluster.must("m1", "secret", "inspect", "--format", "{{range .Versions}}{{.Credential}} {{end}}.", "db")
        }
        func rotate() throws -> Finished { try cluster.ask("secret rotate --overlap 0s --monitor 0s --wait db") }
        func signalProgram() throws {
            try cluster.shell("kill -USR1 \(try cluster.must("m1", "service", "ps", "--format", "{{.Pid}}", "app"))")
        }

        try cluster.must("m1", "secret", "create", "--generate", "password", "--hook", "h", "db")
        let program =
            "take() { read -r v </run/secrets/db; }; trap take USR1; take; sleep infinity & while :; do wait; done"
        try cluster.must(
            "m1", "service", "create", "--detach", "--name", "app", "--secret", "db", "--verify", "cat /run/secrets/db",
            "--health-cmd", "cat /run/secrets/db", "--health-interval", "200ms", "--process", "--", "bash", "-c",
            program)
        try cluster.waitRunning("m1", "app", 1)
        #expect(try rotate().errors.contains("task app.1 has not opened db@2; the credential of v1 stays valid"))
        try cluster.must("m1", "exec", "app.1", "cat", "/run/secrets/db")
        #expect(try cluster.ask("secret wait --level read --timeout 1s db").code == 8)
        #expect(try reads() == ["v1"] && credentials() == "prepared prepared .")
        #expect(try cluster.ask("secret report --format {{.Name}}:{{.Findings}}").lines == ["db:[]"])

        cluster.kill("m1")
        try cluster.start("m1")
        #expect(try eventually { try reads() == ["v1, then unknown"] })
        #expect(try credentials() == "prepared prepared .")
        try signalProgram()
        #expect(try cluster.ask("secret wait --level read db").code == 0)
        #expect(try eventually { try credentials() == "retired prepared ." })

        #expect(try rotate().code == 0 && reads() == ["v2"])
        try cluster.must("m1", "secret", "retire", "db")
        #expect(try credentials() == "retired retired prepared .")

        // The task may have opened v3 while no daemon ran, and a later version does not settle that.
        cluster.kill("m1")
        try cluster.start("m1")
        #expect(try eventually { try reads() == ["v2, then unknown"] })
        #expect(try rotate().code == 0 && reads() == ["v2, then unknown"])
    }
}
