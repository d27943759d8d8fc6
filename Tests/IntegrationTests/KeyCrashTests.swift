import Foundation
import TestSupport
import TestTraits
import Testing

/// A manager is killed after durable steps of a key rotation: every file that it replaces is one rename.
///
/// A round waits many seconds for an election and for purges. So `SimulationTests` walks every step, and real daemons do
/// that only in a soak.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct KeyCrashTests {
    private let managers = ["m1", "m2", "m3"]
    /// Odd, so that kills come after a file's first copy as well as after its second.
    private let stride: Int64 = Effort.current == .soak ? 1 : 7

    @Test func `all keys are rotated under load, whether the leader is killed early or late`() throws {
        let cluster = try TestCluster("steps")
        defer { cluster.tearDown() }
        let crashes = try Preload.crashes(for: cluster)
        try cluster.form(managers: managers, workers: ["w1"], options: ["--autolock"])
        let writer = try SecretWriter(cluster, managers, pause: 0.5)
        defer { writer.end() }

        // The leader takes every step that a follower takes; it returns as a follower, and finishes as one.
        var step = 1 - stride
        var wasKilled = true
        while wasKilled {
            step += stride
            let victim = try #require(try cluster.leader("m1"))
            let asked = try #require(managers.first { $0 != victim })
            let before = try cluster.keyEpochs(asked)
            try crashes.store(step, for: victim)
            try cluster.must(asked, "swarm", "ca", "--rotate", "--detach")
            try cluster.must(asked, "swarm", "rotate-keys", "--detach", "--payload", "--link", "--log")
            // Without --detach the command returns only when the dead leader counts as down, which takes two leases.
            try cluster.must(asked, "swarm", "rotate-keys", "-q", "--unlock", "--detach=\(step > 1)")
            try cluster.waitUntil("\(victim) is killed at step \(step), or there is no such step") {
                try !cluster.isAlive(victim) || cluster.areKeysSettled(asked)
            }
            try crashes.store(0, for: victim)
            wasKilled = !cluster.isAlive(victim)
            if wasKilled {
                cluster.kill(victim)
                try cluster.start(victim)
            }
            try cluster.waitVoters(managers)
            try cluster.waitKeysSettled(asked)
            #expect(try zip(cluster.keyEpochs(asked), before).count { $0 > $1 } == 3, "at step \(step)")
        }
        // At the least, each of the five keys writes both copies of the keyring.
        #expect(step - stride >= 10)
        writer.end()
        #expect(writer.failures.isEmpty, "after \(writer.retries)")
        try writer.waitAllReadable(on: "w1", in: cluster, through: "m1")
    }
}
