import Foundation
import TestSupport
import TestTraits
import Testing

/// `stack stop`, `start` and `restart`, with host programs on a real daemon.
@Suite(.ownProcess, .enabled(if: isRoot, "sandboxes and mounts need root")) struct StackStoppingTests {
    private static let stack = """
        x-program: &program
          x-conclave-process: true
          command: [sh, -c, 'trap "echo ended; exit" TERM; echo began; touch /tmp/up; sleep 1d & wait']
          healthcheck: {test: [CMD, test, -e, /tmp/up], interval: 200ms, start_period: 1m, start_interval: 200ms}
          deploy: {update_config: {monitor: 200ms}}
        services:
          app:
            <<: *program
            secrets: [key]
            depends_on: {migrate: {condition: service_completed_successfully}}
          migrate:
            x-conclave-process: true
            command: [echo, migrated]
            restart: "no"
            depends_on: {db: {condition: service_healthy}}
          db: *program
          agent:
            <<: *program
            deploy: {mode: global, update_config: {monitor: 200ms}}
        secrets: {key: {environment: KEY}}

        """
    private static let deploy = "KEY=key-1 conclave stack deploy -c stack.yml shop"

    /// What the application, its migration and its database have logged, in order of time.
    private func story(_ hosts: WholeHosts) throws -> [String] {
        try hosts.must(1, "conclave stack logs --timestamps shop | grep -v shop_agent")
            .split(separator: "\n").map { line in
                let service = line.firstMatch(of: /shop_([a-z]+)/)?.1 ?? ""
                return "\(service) \(line.split(separator: " ").last ?? "")"
            }
    }

    @Test func `a stack stops, starts and restarts in its order, and keeps everything`() throws {
        let hosts = try WholeHosts(1)
        defer { hosts.tearDown() }
        try hosts.startDaemon(1)
        try hosts.must(1, "conclave swarm init --advertise-addr 10.0.0.11 && cat >stack.yml", input: Self.stack)
        try hosts.must(1, Self.deploy + " --wait")

        #expect(try hosts.must(1, "conclave stack stop shop 2>&1").contains("Stopping service shop_agent"))
        #expect(try hosts.must(1, "conclave ps -q").isEmpty)
        #expect(try hosts.must(1, "conclave stack ls --format '{{.Name}} {{.State}}'") == "shop stopped\n")
        #expect(try hosts.must(1, "conclave service ls --format '{{.Replicas}}' | uniq") == "0/0 (stopped)\n")
        try hosts.must(1, "\(backUpCluster) && conclave status --check")
        #expect(try hosts.run(1, "conclave service restart shop_db", input: nil).all.contains("stack start shop"))
        #expect(try hosts.must(1, "conclave service scale shop_db=1 2>&1").contains("scaled"))
        #expect(try hosts.must(1, "conclave service update --label-add a=b shop_db 2>&1").contains("is stopped"))
        #expect(try hosts.run(1, Self.deploy + " --dry-run", input: nil).all.contains("service shop_app: start"))

        try hosts.must(1, "conclave stack start shop && \(backUpCluster) && conclave status --check")
        #expect(try hosts.must(1, "conclave exec shop_app.1 cat /run/secrets/key").contains("key-1"))
        try hosts.must(1, "conclave stack restart shop && conclave service restart shop_app")
        let first = ["db began", "migrate migrated", "app began"]
        let stopAndStart = ["app ended", "db ended", "db began", "app began"]
        let restarts = ["db ended", "db began", "app ended", "app began", "app ended", "app began"]
        let logged = try story(hosts)
        #expect(logged == first + stopAndStart + restarts)

        try hosts.must(1, "conclave stack stop shop")
        #expect(try hosts.must(1, Self.deploy + " --wait 2>&1").contains("Starting service shop_app"))
        #expect(try hosts.must(1, "conclave ps -q").split(separator: "\n").count == 3)
        let audit = try hosts.must(1, "conclave audit")
        #expect(["stack.stop", "stack.start", "stack.restart"].allSatisfy { audit.contains($0) })
        #expect(try hosts.run(1, "conclave stack stop shpo", input: nil).code == 3)
    }
}
