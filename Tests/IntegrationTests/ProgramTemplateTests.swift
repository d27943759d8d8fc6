import Foundation
import TestTraits
import Testing

/// A template that is meant for a task's program reaches it as text, and a misspelt one of ours is refused.
@Suite(.ownProcess, .enabled(if: isRoot, "sandboxes and mounts need root"))
struct ProgramTemplateTests {
    @Test func `a program's own template reaches its task, from a stack file and from options`() throws {
        let cluster = try TestCluster("own-template")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        try cluster.must("m1", "secret", "create", "db", "-", input: "s3cret")
        func deploy(_ value: String) throws -> Finished {
            let file = """
                services:
                  app: {x-conclave-process: true, command: /bin/sleep 1000, secrets: [db], environment: {TOPIC: '\(value)'}}
                secrets: {db: {external: true}}
                """
            return try cluster.conclave("m1", "stack", "deploy", "-c", "-", "shop", input: file)
        }
        for typo in ["{{ .ID }}{{.Task.Slott}}", #"{{ .ID }}{{secrte "db"}}"#] {
            let refused = try deploy(typo)
            #expect(refused.code == 2 && refused.errors.contains("the variable TOPIC"), "\(refused.all)")
        }
        let deployed = try deploy(#"{{ .GatewayID }}/{{.Task.Slot}}/{{secret "db"}}"#)
        #expect(deployed.code == 0 && deployed.errors.contains("TOPIC stays text"), "\(deployed.all)")
        let created = try cluster.conclave(
            "m1", "service", "create", "-d", "--name", "plain", "-e", "TOPIC={{ .GatewayID }}", "--process", "--",
            "/bin/sleep", "1000")
        #expect(created.code == 0 && created.errors.contains("TOPIC stays text"), "\(created.all)")
        for (service, value) in [("shop_app", "{{ .GatewayID }}/1/s3cret"), ("plain", "{{ .GatewayID }}")] {
            try cluster.waitRunning("m1", service, 1)
            #expect(try cluster.conclave("m1", "exec", "\(service).1", "printenv", "TOPIC").lines == [value])
        }
    }
}
