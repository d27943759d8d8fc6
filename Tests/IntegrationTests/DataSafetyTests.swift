import Foundation
import TestSupport
import TestTraits
import Testing

/// No ordinary command loses data, and nothing stops before its successor can start.
@Suite(.ownProcess, .enabled(if: RealEngine.canRun, "needs root, docker.io, podman and busybox-static"))
struct DataSafetyTests {
    private static let create = "conclave service create -q --update-monitor 100ms --init --stop-grace-period 1s"
    private static let deploy = "conclave stack deploy -q --wait -c stack.yml"

    @Test func `folders and volumes keep their tasks, which wait for a doubtful copy`() throws {
        let rig = try Rig("places", ["m1": "docker", "w1": "podman"])
        defer { rig.tearDown() }
        for node in rig.nodes { try rig.must(on: node, "mkdir -m 777 data") }
        try rig.must(on: "w1", "echo rows >data/rows")
        try rig.must(1, "\(Self.create) --name db --mount type=bind,source=/srv/data,target=/data centos sleep 1d")
        #expect(try rig.exec(in: "db.1", "cat /data/rows") == ["rows"])
        try rig.waitFor(1, "conclave volume ls | grep '^/srv/data  *w1  *w1  *db'")

        // A missing source and an unmet constraint are found while the old task runs.
        let task = try rig.must(1, "conclave service ps -q db")
        for (change, cause) in [
            ("--mount-add type=bind,source=/srv/absent,target=/a,readonly", "does not exist: /srv/absent"),
            ("--mount-rm /a --constraint-add node.labels.a==b", "no node meets"),
        ] {
            let failed = try rig.run(on: "m1", "conclave service update -q \(change) db")
            #expect(failed.code == 1 && failed.output.contains(cause), "\(failed.all)")
        }
        try rig.must(1, "conclave service rollback -q db")
        #expect(try rig.must(1, "conclave service ps -q db") == task)

        #expect(
            try rig.must(1, "conclave node update --availability drain w1").contains("folder /srv/data is on node w1"))
        try rig.waitFor(1, "conclave service ps --no-trunc db | grep 'Pending.*which is drained'")
        try rig.must(on: "w1", "mv data lost && mkdir -m 777 data && echo restored >data/rows")
        try rig.must(1, "conclave node update --availability active w1")
        try rig.waitFor(1, "conclave service ps --no-trunc db | grep 'Pending.*is not the one that had the data'")
        try rig.must(1, "conclave volume move /srv/data w1")
        try rig.waitFor(1, "conclave exec db.1 grep restored /data/rows")

        try rig.must(1, "\(rig.docker("m1")) run -d --name live -v rows:/data centos sleep 1d")
        try rig.waitFor(1, "conclave volume ls | grep '^rows'")
        try rig.must(1, "\(Self.create) -d --name rehearsal --mount source=rows,target=/data centos sleep 1d")
        try rig.waitFor(
            1, "conclave service ps --no-trunc rehearsal | grep 'Pending.*container live writes to volume rows'")
        try rig.must(1, "\(rig.docker("m1")) rm -f live")
        try rig.waitFor(1, "conclave exec rehearsal.1 true")
    }

    @Test(arguments: ["docker", "podman"])
    func `service run is exact, and unnamed volumes and images outlive their tasks`(engine: String) throws {
        let rig = try Rig("exact-\(engine)", ["m1": engine])
        defer { rig.tearDown() }
        try rig.buildImage(1, volumes: ["/x/data", "/cache"])
        let created = try rig.must(
            1, "\(Self.create) --name db --restart-delay 100ms --mount source=outer,target=/x \(Rig.ownImage) sleep 1d")
        #expect(
            created.contains("/cache is an unnamed volume, and its data will not survive a move"), "\(created)")
        try rig.must(
            1, "conclave service create -d --name plain --process -- sleep 1d; head -c 6000000 /dev/urandom >in")
        for service in ["db", "plain"] {
            let slowly = "{ sleep 3; cat; }"
            let line =
                "conclave service run -i \(service) sh -c 'cat; echo late >&2; exit 3' <in 2>said | \(slowly) >out"
            let said = "$(grep -v '^warning: the command gets a new unnamed volume' said)"
            #expect(try rig.must(1, "\(line); echo ${PIPESTATUS[0]} \(said); cmp in out") == "3 late\n")
        }
        #expect(try rig.must(1, "conclave service run plain cat <in").contains("does not get it without -i"))
        #expect(try rig.must(1, "conclave exec db.1 cat <in").contains("does not get it without -i"))
        #expect(try rig.must(1, "{ sleep 2; echo rows; } | conclave exec db.1 cat").contains("is a pipe"))
        #expect(try rig.must(1, "true | conclave exec db.1 cat") == "")
        #expect(try rig.must(1, "conclave exec -T db.1 wc -c <in") == "6000000\n")
        #expect(try rig.must(1, "conclave service run -T plain wc -c <in") == "6000000\n")
        #expect(try rig.run(on: "m1", "conclave service run db").output.contains("a second time"))

        let read = "echo $BUILD $(cat /x/data/rows /cache/rows 2>/dev/null)"
        _ = try rig.exec(in: "db.1", "echo kept >/x/data/rows; echo cached >/cache/rows")
        try rig.buildImage(2, volumes: ["/x/data", "/cache"])
        _ = try rig.run(on: "m1", "conclave exec db.1 sh -c 'touch /crashed; kill 1'")
        try rig.waitFor(1, "conclave exec db.1 test ! -e /crashed")
        #expect(try rig.exec(in: "db.1", read) == ["1 kept cached"])
        try rig.must(1, "conclave service update -q --force db")
        #expect(try rig.exec(in: "db.1", read) == ["2 kept cached"])
        try rig.must(1, "conclave service rm db")
        try rig.waitFor(1, "conclave volume ls --no-trunc | grep 'unnamed: /cache of task db.1, last used'")
    }

    @Test func `an interrupted cp leaves a mounted file as it was`() throws {
        let rig = try Rig("cut", ["m1": "docker"])
        defer { rig.tearDown() }
        let mount = "--mount type=bind,source=/srv/rows,target=/rows"
        try rig.must(1, "echo old >rows; \(Self.create) --name db \(mount) centos sleep 1d")
        _ = try rig.run(on: "m1", "(echo part; sleep 3) | timeout -s INT 2 conclave cp /dev/stdin db:/rows")
        #expect(try rig.must(1, "cat rows") == "old\n")
        #expect(try rig.must(1, "echo whole | conclave cp /dev/stdin db:/rows; cat rows") == "whole\n")
        #expect(try rig.must(1, "echo direct | conclave cp --in-place /dev/stdin db:/rows; cat rows") == "direct\n")
    }

    @Test func `a migration ends whatever comes meanwhile, and a rollback brings a pruned service back`() throws {
        let rig = try Rig("steps", ["m1": "none"])
        defer { rig.tearDown() }
        let common = "x-conclave-process: true, deploy: {update_config: {monitor: 100ms}}"
        let script = "echo begin $$(cat /run/configs/sql) >>/mnt/log; until [ -e /mnt/go ]; do sleep 0.1; done; "
        let file = """
            services:
              migrate: {\(common), volumes: [/srv/db:/mnt], configs: [{source: sql, target: sql}], secrets: [login],
                command: [sh, -c, '\(script) echo end $$(cat /run/secrets/login) >>/mnt/log']}
              app: {\(common), command: [sleep, 1d], environment: [RELEASE],
                depends_on: {migrate: {condition: service_completed_successfully}}}
              extra: {\(common), command: [sleep, 1d]}
            configs: {sql: {file: sql}}
            secrets: {login: {external: true}}
            """
        _ = try rig.run(on: "m1", "cat >stack.yml", input: file)
        try rig.must(1, "mkdir -m 777 db; touch db/go; echo 1 >sql; printf first | conclave secret create login -")
        try rig.must(
            1, "export RELEASE=1; \(Self.deploy) shop && \(Self.deploy) shop && conclave service scale shop_app=2")
        try rig.must(1, "rm db/go; echo 2 >sql; RELEASE=1 conclave stack deploy -c stack.yml shop")
        try rig.waitFor(1, "grep 'begin 2' db/log")
        try rig.must(
            1, "printf second | conclave secret update login -; RELEASE=3 conclave stack deploy -c stack.yml shop")
        let waiting = try rig.run(on: "m1", "RELEASE=3 conclave stack deploy --wait --timeout 1s -c stack.yml shop")
        #expect(waiting.output.contains("an earlier run of shop_migrate has not ended yet"), "\(waiting.all)")
        try rig.must(1, "touch db/go; RELEASE=3 \(Self.deploy) shop")
        let log = "begin 1 end first begin 2 end first begin 2 end second\n"
        #expect(try rig.must(1, "xargs <db/log") == log)

        try rig.must(
            1, "sed -i /extra:/d stack.yml; RELEASE=3 \(Self.deploy) --prune shop && conclave stack rollback -q shop")
        try rig.waitFor(1, "conclave exec shop_extra.1 true")
        #expect(try rig.must(1, "xargs <db/log") == log)
    }

    /// `Tools/soak hosts:old-images` takes a year's deploys.
    @Test func `nodes remove old images from a short disk, but none that a rollback or their owner needs`() throws {
        try expectHostScenarios("few-images")
    }
}
