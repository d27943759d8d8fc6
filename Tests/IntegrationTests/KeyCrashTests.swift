import Foundation
import Testing

/// A manager is killed after each durable step of a rotation: every file that it replaces is one rename.
@Suite(.serialized, .enabled(if: isRoot, "daemons need root"))
struct KeyCrashTests {
    private let managers = ["m1", "m2", "m3"]

    @Test func `all keys turn under load, whichever of its writes the leader is killed after`() throws {
        let cluster = try TestCluster("steps")
        defer { cluster.tearDown() }
        let crashes = try Preload.crashes(for: cluster)
        try cluster.form(managers: managers, workers: ["w1"], options: ["--autolock"])
        let writer = try SecretWriter(cluster, managers, pause: 0.5)
        defer { writer.end() }

        // The leader takes every step that a follower takes; it returns as a follower, and finishes as one.
        var step: Int64 = 0
        var wasKilled = true
        while wasKilled {
            step += 1
            let victim = try #require(try cluster.leader("m1"))
            let asked = try #require(managers.first { $0 != victim })
            let before = try cluster.keyEpochs(asked)
            try crashes.store(step, for: victim)
            try cluster.must(asked, "swarm", "ca", "--rotate", "--detach")
            try cluster.must(asked, "swarm", "rotate-keys", "--detach", "--payload", "--link", "--log")
            try cluster.must(asked, "swarm", "rotate-keys", "-q", "--unlock")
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
        #expect(step > 10)
        writer.end()
        #expect(writer.failures.isEmpty, "after \(writer.retries)")
        try writer.waitAllReadable(on: "w1", in: cluster, through: "m1")
    }
}
