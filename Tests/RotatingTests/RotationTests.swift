import Meanings
import Model
import Queries
import Store
import Testing
import Wire

@testable import PlanningSupport
@testable import Rotating

@Suite struct RotationTests {
    @Test(
        arguments: [("30d", 2_592_000), ("1w", 604_800), ("1d12h", 129_600), ("90s", 90), ("@hourly", 2600)]
            as [(String, UInt64)])
    func `a schedule is an interval or cron's syntax`(text: String, seconds: UInt64) throws {
        var leader = try Leader(schedule: text)
        try leader.end()
        #expect(leader.first.nextRotation == Timestamp(seconds: 1000 + seconds))
    }

    @Test(arguments: ["0d", "30", "soon", "0 0 31 2 *", "1.5d", "65535w"])
    func `a schedule that is never due is refused`(text: String) {
        #expect(throws: Failure.self) { try Leader(schedule: text) }
    }

    @Test func `pauses after failures grow, outlast a leader, and end in an overdue rotation`() throws {
        var leader = try Leader()
        for pause: UInt64 in [2, 4, 8, 16, 32, 64, 128, 256, 512, 600] {
            #expect(leader.running.count == 1)
            #expect(leader.first.isRotationOverdue(at: leader.world.now) == (pause == 600))
            try leader.end(.failed)
            leader.pacer = DriverAndHookPacer()
            leader.wait(pause - 1)
            #expect(leader.running.isEmpty)
            leader.wait(1)
        }
        try leader.end()
        #expect(leader.first.nextRotation == nil && leader.first.lastRotation == leader.world.now)
    }

    @Test func `the result of a deposed leader's run is refused`() throws {
        var leader = try Leader()
        let runs = leader.running
        try leader.end()
        leader.running = runs
        #expect(throws: Failure.self) { try leader.end(value: 2) }
        #expect(leader.first.versions.count == 1)
    }

    @Test func `a rotation that tasks refuse is overdue until the source gives something else`() throws {
        var leader = try Leader(schedule: "1h")
        try leader.end()
        try leader.commit(leader.serviceCreation)
        leader.world.settle()
        leader.wait(3600)
        try leader.end(value: 2)
        for _ in 0..<2 { leader.world.report(failing: [1]) }
        for value: UInt8 in [2, 1] {
            leader.wait(1800)
            #expect(leader.running.isEmpty && leader.first.isRotationOverdue(at: leader.world.now))
            leader.wait(1800)
            try leader.end(value: value)
        }
        #expect(!leader.first.isRotationOverdue(at: leader.world.now) && leader.first.versions.count == 2)
    }

    @Test func `slow sources run side by side`() throws {
        var leader = try Leader(secrets: 40)
        for _ in 0..<10 { leader.wait(0) }
        #expect(leader.running.count == 40)
    }

    @Test func `secrets that share a refused login try it fewer than five times, until the seed changes`() throws {
        var leader = try Leader(secrets: 10, schedule: "1h", isSeeded: true)
        try leader.end()
        let newSeed = Command.updateSecret(
            UpdateSecret { ($0.id, $0.change) = (SecretID(high: 1, low: 1), VersionChange()) })
        try leader.commit(newSeed, 2)
        leader.wait(3600)
        var refusals = 0
        for _ in 0..<16 {
            refusals += try leader.end(.refused)
            leader.wait(60)
        }
        #expect((1...4).contains(refusals))
        try leader.commit(newSeed, 3)
        leader.wait(0)
        let mended = try leader.end()
        #expect(mended == 10)
    }

    @Test func `a value is renewed at two thirds of its life, and nothing goes back to it once it has ended`() throws {
        var leader = try Leader()
        try leader.end(.succeeded, Obtained { $0.expires = Timestamp(seconds: 1090) })
        leader.wait(59)
        #expect(leader.running.isEmpty)
        leader.wait(1)
        let warned = [1061, 1090].map { leader.world.store.expiringSources(at: Timestamp(seconds: $0)).count }
        #expect(warned == [0, 1])
        try leader.end(value: 2)
        leader.wait(30)
        let failure = #expect(throws: Failure.self) { try leader.change { ($0.rollback, $0.force) = (true, true) } }
        #expect(failure?.why.hasPrefix("s0@1 ended") == true)
    }

    @Test func `a value that has ended the earlier one goes to all tasks, and its rollout can only pause`() throws {
        var leader = try Leader()
        let create = leader.serviceCreation
        #expect(throws: Failure.self) { try leader.commit(create) }
        try leader.end()
        try leader.commit(create)
        leader.world.settle()
        try leader.change { ($0.rotate, $0.rollout) = (true, RolloutSpec { $0.canary = 1 }) }
        try leader.end(value: 2, Obtained { $0.sole = true })
        #expect(leader.world.versions == [2, 2])
        leader.world.report(failing: [1])
        let rollout = try leader.world.store.findRollout("s0")
        #expect(rollout.state == .paused)
        #expect(throws: Failure.self) {
            try leader.commit(.steerRollout(SteerRollout { ($0.id, $0.action) = (rollout.id, .abort) }))
        }
    }

    @Test func `leases go on being replaced while a task refuses every one`() throws {
        var leader = try Leader()
        try leader.lease(1)
        try leader.commit(leader.serviceCreation)
        leader.world.settle()
        for value: UInt8 in 2...140 {
            leader.wait(60)
            try leader.lease(value)
            leader.world.report(failing: [1], on: UInt64(value))
        }
        #expect(leader.first.newest?.number == 140)
        #expect(leader.first.completed == 1 && leader.first.rotation?.error == "")
    }

    @Test func `a source is asked once its schedule is taken away`() throws {
        var leader = try Leader(schedule: "1h")
        try leader.end()
        try leader.changeSpec { $0.rotation?.schedule = "" }
        #expect(leader.running.count == 1)
    }

    @Test func `an earlier server never gets the seed of the next`() throws {
        var leader = try Leader(isSeeded: true)
        try leader.lease(1)
        let next = CreateSecret { ($0.id, $0.spec) = (SecretID(high: 1, low: 2), SecretSpec { $0.name = "next" }) }
        try leader.commit(.createSecret(next), 2)
        try leader.changeSpec { $0.rotation?.seeds = ["token": "next"] }
        #expect(leader.world.store.rotationQueries.seedNames(of: leader.first, version: 1) == ["token": "next"])
        try leader.changeSpec { $0.driver?.options = ["address": "other"] }
        let names = [1, 2].map { leader.world.store.rotationQueries.seedNames(of: leader.first, version: $0)["token"] }
        #expect(names == ["seed", "next"])
    }

    @Test func `a recipe that was rolled back is not used again`() {
        var secret = Secret {
            $0.versions = ["hex:8", "hex:99"].map { recipe in StoredVersion { $0.recipe = recipe } }
        }
        #expect(secret.rotationRecipe == "hex:99")
        secret.versions[1].rolledBack = true
        #expect(secret.rotationRecipe == "hex:8")
    }
}
