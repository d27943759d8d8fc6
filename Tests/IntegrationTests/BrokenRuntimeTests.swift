import TestTraits
import Testing

@Suite(.ownProcess, .enabled(if: RealEngine.canRun, "needs root, docker.io, podman and busybox-static"))
struct BrokenRuntimeTests {
    @Test func `an engine that starts no container is not offered until it is mended`() throws {
        let rig = try Rig("runtime", ["m1": "docker"])
        defer { rig.tearDown() }
        // The host has mounts of its own.
        let runtimes = "realpath $(type -ap runc) | sort -u | xargs -n 1"
        try rig.must(1, "\(runtimes) mount --bind /bin/false")
        try rig.must(1, "conclave service create -d --name web --replicas 3 --restart-delay 1s --init centos sleep 999")
        try rig.waitFor(1, "conclave service ps --no-trunc web | grep 'no suitable node'")
        #expect(rig.cluster.log("m1").contains("container tasks can't be started: a test container failed"))
        try rig.must(1, "\(runtimes) umount")
        try rig.cluster.waitRunning("m1", "web", 3)
    }
}
