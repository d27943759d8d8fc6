import TestSupport
import TestTraits
import Testing

@Suite(.ownProcess, .enabled(if: RealEngine.canRun, "needs root, docker.io, podman and busybox-static"))
struct SickNodeTests {
    @Test func `a dead engine is a problem, rolls back no good value, and its task verifies the value later`() throws {
        let rig = try Rig("sick", ["m1": "docker", "w1": "podman"])
        defer { rig.tearDown() }
        try rig.must(1, "printf key-1 | conclave secret create api - && \(backUpCluster)")
        try rig.must(
            1,
            "conclave service create --name web --replicas 2 --init --secret api --verify 'grep -q ^key- /run/secrets/api' centos sleep 999"
        )
        let engine = try #require(rig.engines["w1"])
        try engine.kill()
        try rig.waitFor(1, "conclave node ls | grep 'w1 .*engine-down'")
        #expect(try rig.run(1, "conclave status --check", input: nil).code == 12)

        let good = try rig.run(1, "printf key-2 | conclave secret update --wait --monitor 1s api -", input: nil)
        #expect(good.code == 0 && good.all.contains("on w1: the container engine does not answer"), "\(good.all)")
        let shown = "conclave secret usage api --format '{{.Node}} {{.Shown}}'"
        #expect(try rig.must(1, "\(shown) | sort").contains("m1 2\nw1 1"))
        #expect(try rig.run(1, "printf bad | conclave secret update --wait api -", input: nil).code == 11)
        #expect(try rig.must(1, "\(shown) | sort").contains("m1 2\nw1 1"))

        try engine.again()
        try rig.waitFor(1, "test $(\(shown) | grep -c ' 2') = 2 && conclave status --check")

        // A full /run is reported before anything has to be written there.
        try rig.must(on: "w1", "mount -o remount,size=8m /run")
        try rig.waitFor(2, "cat /dev/zero >>/run/fill; conclave status --local | grep 'no space is left'")
        try rig.waitFor(1, "conclave node ls | grep 'w1 .*node-network-failed'")
        try rig.must(on: "w1", "rm /run/fill")
        try rig.waitFor(1, "conclave status --check")
    }
}
