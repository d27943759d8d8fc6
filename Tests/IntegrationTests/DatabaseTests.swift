import TestSupport
import TestTraits
import Testing

@Suite(
    .ownProcess,
    .enabled(if: RealEngine.canRun && DatabaseHosts.programs != nil, "needs root, both engines and PostgreSQL"))
struct DatabaseTests {
    @Test func `PostgreSQL keeps its rows and has one writer, whatever happens to it`() throws {
        let hosts = try DatabaseHosts("database", ["m1": "docker", "w1": "podman", "w2": "docker"])
        let rig = hosts.rig
        defer { rig.tearDown() }
        // The test needs a manager while the database's host is away.
        if try hosts.home == "m1" {
            try rig.must(1, "conclave volume move --empty shop_data w1")
            try rig.waitFor(
                1,
                "conclave service ps -f desired-state=running --format '{{.Node}} {{.State}}' shop_db | grep 'w1 running'"
            )
            try rig.must(1, "conclave exec shop_db.1 psql -h /tmp -c 'create table kept (n int)' postgres")
        }
        let home = try hosts.home
        try hosts.expectRows(after: "the first start")

        try rig.must(
            1,
            "conclave service create -d --name other --replicas 3 --constraint node.hostname==\(home) --init centos sleep 1d"
        )
        try hosts.deploy()
        try hosts.expectRows(after: "an update")
        try rig.must(1, "conclave service rm other && conclave secret rotate --wait --monitor 1s password")
        try hosts.expectRows(after: "a rotation")

        try rig.control("reboot", [home])
        try rig.control("daemon", [home])
        try hosts.expectRows(after: "a reboot")

        // The update comes before the node has noticed that its engine is gone.
        try rig.engines[home]?.kill()
        try rig.must(1, hosts.nextDeploy("") + " && sleep 2")
        try rig.engines[home]?.again()
        try rig.waitFor(1, "conclave service inspect --format '{{.UpdateStatus.State}}' shop_db | grep -x completed")
        try hosts.expectRows(after: "an update while the engine was dead")

        let drained = try rig.must(on: "m1", "conclave node update --availability drain \(home)")
        #expect(drained.contains("service shop_db stops, and waits: volume shop_data is on node \(home)"))
        try hosts.expectWaiting("volume shop_data is on node \(home), which is drained")
        try rig.must(1, "conclave node update --availability active \(home)")
        try hosts.expectRows(after: "a drain")

        try hosts.cutOff(home)
        try hosts.expectWaiting("volume shop_data is on node \(home), which is down")
        try rig.must(1, hosts.nextDeploy(""))
        try hosts.reconnect(home)
        try hosts.expectRows(after: "an update during a partition")

        try rig.must(1, "conclave stack rm shop")
        try hosts.deploy()
        try hosts.expectRows(after: "a new deploy")
        #expect(try hosts.home == home)
        try rig.waitFor(1, "\(backUpCluster) && conclave status --check")
    }
}
