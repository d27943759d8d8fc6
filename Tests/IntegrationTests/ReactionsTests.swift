import Foundation
import TestSupport
import TestTraits
import Testing

/// Rollouts under programs that start slowly, finish, or refuse every value.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct ReactionsTests {
    @Test(arguments: ["none", "on-failure"])
    func `a migration that succeeds does not take a deploy's secret back`(condition: String) throws {
        let cluster = try TestCluster("migration")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        for release in ["1", "2"] {
            let stack = """
                x-both: &both
                  {x-conclave-process: true, secrets: [k], environment: {RELEASE: "\(release)"}, stop_grace_period: 0s}
                services:
                  web: {<<: *both, command: [sleep, "1000"], deploy: {update_config: {monitor: 1s}}}
                  migrate: {<<: *both, command: [sleep, "0.3"], deploy: {restart_policy: {condition: \(condition)}}}
                secrets: {k: {file: ./k}}
                """
            try Data(stack.utf8).write(to: cluster.base.appending(path: "stack.yml"))
            try Data(release.utf8).write(to: cluster.base.appending(path: "k"))
            let deploy = try cluster.ask("stack deploy --wait --monitor 2s -c \(cluster.base.path)/stack.yml s")
            #expect(deploy.code == 0, "\(deploy.all)")
        }
        #expect(try cluster.must("m1", "exec", "s_web.1", "sh", "-c", "echo $RELEASE $(cat /run/secrets/k)") == "2 2")
    }

    @Test func `a starting task is told once it is ready, and a clean end is judged by its replacement`() throws {
        let cluster = try TestCluster("ends")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        func create(_ name: String, _ flags: [String], _ script: String) throws {
            try cluster.must("m1", "secret", "create", name, "-", input: "one")
            let common = ["--name=\(name)", "--secret=\(name)", "--restart-delay=100ms", "--stop-grace-period=0s"]
            try cluster.must(
                "m1",
                arguments: ["service", "create", "-d"] + common + flags + ["--process", "--", "sh", "-c", script])
        }
        try create(
            "slow",
            [
                "--health-cmd=test -e /tmp/pid", "--health-interval=200ms", "--health-start-period=10m",
                "--on-change=exec:kill -HUP $(cat /tmp/pid)",
            ],
            "echo up; until grep -q two /run/secrets/slow; do sleep 0.1; done; sleep 1; trap 'echo reloaded' HUP; "
                + "echo $$ >/tmp/pid; while :; do sleep 0.1; done")
        try create("quits", [], "while grep -q one /run/secrets/quits; do sleep 0.1; done")
        try create("cycles", [], "sleep 1.5")
        try cluster.waitUntil("slow has no process") { try cluster.ask("service logs --raw slow").lines == ["up"] }

        let slow = try cluster.ask("secret update --wait --monitor 0s slow", input: "two")
        #expect(slow.code == 0, "\(slow.all)")
        #expect(try eventually { try cluster.ask("service logs --raw slow").lines == ["up", "reloaded"] })
        let cycles = try cluster.ask("secret update --wait --monitor 3s cycles", input: "two")
        #expect(cycles.code == 0, "\(cycles.all)")
        let quits = try cluster.ask("secret update --wait quits", input: "two")
        #expect(quits.code == 11 && quits.errors.contains("exit code 0"), "\(quits.all)")
    }

    @Test func `a version that all tasks refuse does not complete, and status names those that are behind`() throws {
        let cluster = try TestCluster("refused")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        try cluster.must("m1", "secret", "create", "k", "-", input: "key-1")
        #expect(try cluster.ask("secret update --wait k", input: "key-2").code == 0)
        try cluster.startSleepers("web", 2, "--secret=k", "--verify=grep -q ^key- /run/secrets/k")
        #expect(try cluster.ask("service update --verify true --verify false web").errors.contains("given twice"))
        let update = "secret update --wait --monitor 0s --failure-action continue k"
        #expect(try cluster.ask(update, input: "oops").code == 11)

        try cluster.startSleepers("any", 1, "--secret=k")
        #expect(try cluster.ask(update, input: "other").code == 0)
        let status = try cluster.ask("status").all
        #expect(status.contains("2 tasks are behind on k: web.1 holds v2, refused v4; web.2"), "\(status)")
        let ledger = try cluster.ask("secret usage k --format {{.Task}}:{{.Shown}}:{{.Stage}}").lines
        #expect(ledger == ["any.1:4:swapped", "web.1:2:failed", "web.2:2:failed"])
        #expect(try cluster.ask(update, input: "key-3").code == 0 && !cluster.ask("status").all.contains("behind"))

        try cluster.must("m1", "secret", "create", "full", "-", input: "one")
        try cluster.startSleepers(
            "full", 1, "--secret=full", "--on-change=restart", "--update-order=start-first", "--replicas-max-per-node=1"
        )
        try cluster.must("m1", "secret", "update", "full", "-", input: "two")
        #expect(
            try eventually { try cluster.ask("secret rollout inspect --pretty full").all.contains("no node has room") })
    }
}
