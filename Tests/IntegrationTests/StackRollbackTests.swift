import Foundation
import TestSupport
import TestTraits
import Testing

/// Stacks of host programs on a real daemon: the way back, and what outlives them.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "sandboxes and mounts need root")) struct StackRollbackTests {
    /// Each release of `app` runs only with its own config.
    private static let stack = """
        services:
          app:
            x-conclave-process: true
            command: [sh, -c, 'echo "$$RELEASE"; grep -qx "format $$RELEASE" /run/configs/settings && exec sleep 1d']
            environment: [RELEASE]
            configs: [settings]
            secrets: [key]
            stop_grace_period: 0s
            deploy: {update_config: {monitor: 500ms}, rollback_config: {monitor: 500ms}}
          migrate:
            x-conclave-process: true
            command: [sh, -c, 'echo "migrated $$RELEASE"']
            environment: [RELEASE]
            deploy: {mode: replicated-job}
        configs: {settings: {environment: FORMAT}}
        secrets: {key: {environment: KEY}}

        """

    private func start() throws -> WholeHosts {
        let hosts = try WholeHosts(1)
        do {
            try hosts.startDaemon(1)
            try hosts.must(1, "conclave swarm init --advertise-addr 10.0.0.11 && cat >stack.yml", input: Self.stack)
            try hosts.must(1, deploy(1) + " --wait")
        } catch {
            hosts.tearDown()
            throw error
        }
        return hosts
    }

    private func deploy(_ release: Int, format: Int? = nil) -> String {
        "RELEASE=\(release) FORMAT='format \(format ?? release)' KEY=key-\(release) conclave stack deploy --monitor 500ms -c stack.yml shop"
    }

    @Test func `what a deploy has changed goes back together, also after several that failed`() throws {
        let hosts = try start()
        defer { hosts.tearDown() }
        let files =
            "conclave exec shop_app.1 sh -c 'echo $RELEASE $(cat /run/configs/settings) $(cat /run/secrets/key)'"
        #expect(try hosts.run(1, "conclave stack rollback shop", input: nil).code == 3)
        try hosts.must(1, deploy(2) + " --wait")
        let alone = try hosts.must(1, "conclave service rollback --detach shop_app 2>&1")
        #expect(alone.contains("config shop_settings") && alone.contains("conclave stack rollback shop"))
        try hosts.waitFor(1, "conclave service ps shop_app | grep Failed")
        let together = try hosts.must(1, "conclave stack rollback --monitor 500ms shop 2>&1")
        #expect(
            together.contains("job shop_migrate stays as it is")
                && together.contains("Rolling back config shop_settings"))
        try hosts.waitFor(1, "\(files) | grep -x '1 format 1 key-1'")

        try hosts.must(1, deploy(3) + " --wait")
        for release in [4, 5] { try hosts.must(1, deploy(release, format: release + 10)) }
        try hosts.waitFor(1, "conclave service inspect --format '{{.UpdateStatus.State}}' shop_app | grep paused")
        try hosts.must(1, "conclave stack rollback --monitor 500ms shop")
        #expect(try hosts.must(1, files).contains("3 format 3 key-3"))
        #expect(try hosts.must(1, "conclave audit").contains("stack.rollback"))

        let lines = try hosts.must(1, "conclave stack logs --timestamps shop").split(separator: "\n")
        #expect(lines.count { $0.hasSuffix("| migrated 3") } == 1 && lines.last?.hasSuffix("| 3") == true)
        #expect(lines.map { $0.prefix(19) } == lines.map { $0.prefix(19) }.sorted())
    }

    @Test func `stack rm keeps a secret that the last deploy called external`() throws {
        let hosts = try start()
        defer { hosts.tearDown() }
        try hosts.must(1, "sed -i 's/{environment: KEY}/{external: true, name: shop_key}/' stack.yml && \(deploy(1))")
        #expect(try hosts.must(1, "conclave stack rm shop 2>&1").contains("Keeping secret shop_key"))
        try hosts.must(1, deploy(1) + " --wait")
        #expect(try hosts.must(1, "conclave exec shop_app.1 cat /run/secrets/key").contains("key-1"))
        try hosts.must(1, "printf key-1 >key && sed -i 's/{external: true, name: shop_key}/{file: key}/' stack.yml")
        try hosts.must(1, deploy(1))
        #expect(try hosts.must(1, "conclave stack rm shop 2>&1").contains("Removing secret shop_key"))

        let literal =
            #"conclave service create -d --name r --replicas 0 --process -- redis --requirepass '{{secret "p"}}' 2>&1"#
        #expect(try hosts.must(1, literal).contains("no template is read in the command of service r"))
    }
}
