import TestSupport
import TestTraits
import Testing

/// A Compose project on real engines, deployed from its folder without options.
@Suite(.ownProcess, .enabled(if: RealEngine.canRun, "needs root, docker.io, podman and busybox-static"))
struct ComposeProjectTests {
    private static let deploy = "conclave stack deploy -q --wait"
    private static let file = """
        x-task: &task {image: centos, command: sleep 1d, init: true, deploy: {update_config: {monitor: 100ms}}}
        services:
          db: {<<: *task, container_name: "${NAME:-store}", volumes: [./data/db:/d], networks: [default, local]}
          web: {<<: *task, links: ["db:database"], security_opt: [no-new-privileges], cpu_shares: 512, mem_limit: 64m,
            pull_policy: never, privileged: true, environment: [PW], user: "${RUNS_AS:-0}"}
          near: {<<: *task, links: ["db:base"], networks: [local], profiles: [tools]}
        networks: {local: {driver: bridge}}
        """

    @Test func `names, folders, profiles and notes behave as the manual says`() throws {
        let rig = try Rig("project", ["m1": "none", "w1": "docker"])
        defer { rig.tearDown() }
        _ = try rig.run(on: "m1", "cat >compose.yaml", input: Self.file)
        try rig.must(on: "w1", "mkdir shop")
        let first = try rig.must(1, "PW=1 \(Self.deploy) --profile tools --project-directory /srv/shop shop")
        #expect(
            first.contains("Creating folder /srv/shop/data/db on node w1") && first.contains("privileged is ignored"),
            "\(first)")
        #expect(first.contains("Unlike in Compose, container_name"), "\(first)")
        try rig.must(on: "w1", "test $(stat -c %a shop/data/db) = 755")
        for (task, name) in [("web", "store"), ("web", "database"), ("near", "store"), ("near", "base")] {
            try rig.waitFor(1, "conclave exec shop_\(task).1 ping -c 1 -W 1 \(name) | grep '^PING \(name) ('")
        }
        #expect(
            try rig.run(on: "m1", "conclave exec shop_db.1 timeout 2 ping -c 1 database").output.contains("PING")
                == false)
        #expect(try rig.exec(in: "shop_web.1", "grep -c 'NoNewPrivs:.1' /proc/self/status") == ["1"])

        // The stack remembers its folder and its notes, and --prune spares an inactive service.
        let tasks = try rig.must(1, "conclave stack ps -q shop")
        let again = try rig.must(
            1, "mkdir other && mv compose.yaml other && cd other && PW=1 \(Self.deploy) --prune shop")
        #expect(again.hasPrefix("Nothing has changed") && !again.contains("privileged"), "\(again)")
        #expect(!again.contains("Unlike in Compose"), "\(again)")
        #expect(try rig.must(1, "cd other && PW=1 \(Self.deploy) --notes shop").contains("privileged is ignored"))
        try rig.must(1, "cd other && PW=1 NAME=renamed \(Self.deploy) shop")
        try rig.waitFor(1, "conclave exec shop_web.1 ping -c 1 -W 1 renamed | grep '^PING'")
        #expect(try rig.must(1, "conclave stack ps -q shop") == tasks)

        let line =
            "cd other && PW=hunter2 RUNS_AS=4711 NAME=renamed conclave stack deploy --dry-run --project-directory /opt shop"
        let preview = try rig.run(on: "m1", line)
        let fields = preview.output.split(separator: "\n").filter { $0.hasPrefix("    ") }.map { $0.dropFirst(4) }
        let wanted = [
            "volumes: /srv/shop/data/db:/d → /opt/data/db:/d", "environment.PW: changed",
            "user: changed; it uses RUNS_AS",
        ]
        #expect(
            preview.code == 10 && fields.map(String.init) == wanted && preview.output.contains("no data is copied"),
            "\(preview.all)")

        try rig.must(1, "cp other/compose{,.secure}.yaml")
        #expect(
            try rig.run(on: "m1", "cd other && conclave stack deploy shop").output.contains("-c compose.secure.yaml"))
    }
}
