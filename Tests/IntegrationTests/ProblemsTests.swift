import Foundation
import TestSupport
import TestTraits
import Testing

/// The list of problems on real daemons.
@Suite(.ownProcess, .serialized) struct ProblemsTests {
    @Test(.enabled(if: isRoot, "sandboxes and mounts need root"))
    func `the page on problems works`() throws {
        let hosts = try WholeHosts(1)
        defer { hosts.tearDown() }
        try Tour.problems.followPages(on: hosts)
    }

    @Test(.enabled(if: isRoot, "sandboxes and mounts need root"))
    func `an acceptance outlives the leader but not its object, and a command's words reach no log`() throws {
        let cluster = try TestCluster("problems")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        func check() throws -> Int32 { try cluster.conclave("m1", "status", "--check").code }
        func create() throws {
            try cluster.must(
                "m1", "service", "create", "--detach", "--name", "web", "--restart-condition", "none", "--process",
                "--",
                "serve --password=hunter2")
            try cluster.waitUntil("the service is a problem") { try check() == 12 }
        }
        #expect(try check() == 0)
        try create()
        #expect(try cluster.conclave("m1", "status").code == 0)
        let fields = "{{range .Problems}}{{.Code}} {{.Severity}} {{.Kind}} {{.Name}}: {{.Message}}{{end}}"
        #expect(
            try cluster.status("m1", fields)
                == "service-below-replicas critical service web: service web runs 0 of 1 tasks: the program was not found"
        )
        #expect(try cluster.must("m1", "status").contains("hunter2") && !cluster.log("m1").contains("hunter2"))
        #expect(try cluster.conclave("m1", "problem", "accept", "job-failed", "web").code == 3)
        let mistyped = try cluster.conclave("m1", "problem", "accept", "service-below-replica")
        #expect(mistyped.code == 3 && mistyped.errors.contains("the code service-below-replicas"))
        try cluster.must("m1", "problem", "accept", "service-below-replicas")
        cluster.kill("m1")
        try cluster.start("m1")
        try cluster.waitUntil("the problem is listed as accepted") {
            try cluster.conclave("m1", "status").output.contains("Accepted:")
        }
        try cluster.waitUntil("the check passes") { try check() == 0 }
        #expect(try cluster.must("m1", "audit").contains("problem.accept"))
        try cluster.must("m1", "service", "rm", "web")
        try create()
    }

    @Test(.enabled(if: isRoot, "sandboxes and mounts need root"))
    func `a quiet deploy warns of a service that exits with 0 after it has converged, and the advice ends that`() throws
    {
        let cluster = try TestCluster("exits")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        let file = cluster.base.appending(path: "shop.yml")
        let stack = """
            services:
              init: {x-conclave-process: true, command: sleep 2, deploy: {update_config: {monitor: 1ms}}}
              loop: {x-conclave-process: true, command: sleep 2, restart: always, deploy: {update_config: {monitor: 1ms}}}
              slow: {x-conclave-process: true, command: sleep 1d, deploy: {update_config: {monitor: \(Int(scaled(2)) + 3)s}}}
            """
        try stack.write(to: file, atomically: true, encoding: .utf8)
        let deploy = try cluster.conclave("m1", "stack", "deploy", "-q", "--wait", "-c", file.path, "shop")
        let warnings = deploy.errors.split(separator: "\n").filter { $0.contains("has exited with 0") }
        #expect(deploy.code == 0 && warnings.count == 1, "\(deploy.all)")
        let advice = "conclave service update --restart-condition none shop_init"
        #expect(warnings.first?.contains(advice) == true && warnings.first?.contains(#"restart: "no""#) == true)
        let cure = try cluster.conclave(
            "m1", "service", "update", "-q", "--update-monitor", "3s", "--restart-condition", "none", "shop_init")
        #expect(cure.code == 0 && !cure.errors.contains("has exited with 0"), "\(cure.all)")
    }
}
