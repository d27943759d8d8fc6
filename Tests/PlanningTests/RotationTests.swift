import Bytes
import Model
import Store
import Testing
import Wire

@testable import Planning

/// A leader with secrets of one driver, whose runs a test ends by hand.
private struct Leader {
    var world = World(nodes: 1)
    var pacer = HookPacer()
    var running: [HookRun] = []

    /// Creates the secrets `s0`, `s1`, … and starts their first runs.
    init(secrets: Int = 1, schedule: String = "", isSeeded: Bool = false) throws {
        world.run(.raiseLevel(RaiseLevel { $0.level = FeatureLevel.own }))
        try commit(
            .createSecret(
                CreateSecret { ($0.id, $0.spec) = (SecretID(high: 1, low: 1), SecretSpec { $0.name = "seed" }) }), 1)
        for number in 0..<secrets {
            var spec = SecretSpec { ($0.name, $0.driver) = ("s\(number)", Driver { $0.name = "d" }) }
            spec.rotation = RotationSpec { ($0.schedule, $0.seeds) = (schedule, isSeeded ? ["token": "seed"] : [:]) }
            try commit(
                .createSecret(CreateSecret { ($0.id, $0.spec) = (SecretID(high: 2, low: UInt64(number)), spec) }))
        }
        wait(0)
    }

    var first: Secret { world.store.secret(named: "s0") ?? Secret() }

    var serviceCreation: Command {
        var spec = World.spec(replicas: 2)
        var reference = SecretReference { ($0.secretID, $0.secretName) = (first.id, "s0") }
        reference.target = FileTarget { $0.name = "s" }
        spec.task?.program?.secrets = [reference]
        return .createService(CreateService { ($0.id, $0.spec) = (World.service, spec) })
    }

    mutating func commit(_ command: Command, _ value: UInt8? = nil) throws {
        let admitted = try RotationAdmission(world.store, zones: nil, at: world.now).admitCommand(command) { _ in nil }
        let body = Proposal(admitted, at: world.now).encoded()
        let entry = Entry(
            term: Term(1), index: world.store.index.next, body: body, sealed: value.map(Self.envelope) ?? [])
        if let failure = try world.store.apply(entry).outcome.failure { throw failure }
        world.store.checkInvariants()
    }

    mutating func change(_ edit: (inout VersionChange) -> Void) throws {
        try commit(.updateSecret(UpdateSecret { ($0.id, $0.change) = (first.id, VersionChange(edit)) }))
        wait(0)
    }

    mutating func changeSpec(_ edit: (inout SecretSpec) -> Void) throws {
        var spec = first.spec ?? SecretSpec()
        edit(&spec)
        try commit(.updateSecret(UpdateSecret { ($0.id, $0.spec, $0.change) = (first.id, spec, VersionChange()) }))
        wait(0)
    }

    /// Ends the run with a lease of a minute.
    mutating func lease(_ value: UInt8) throws {
        var lease = Obtained { ($0.handle, $0.expires) = ("h\(value)", world.now.adding(milliseconds: 60_000)) }
        (lease.driver, lease.seedNames) = (first.spec?.driver, first.rotationSpec.seeds)
        try end(value: value, lease)
    }

    mutating func wait(_ seconds: UInt64) {
        world.now = world.now.adding(milliseconds: seconds * 1000)
        step(.tick)
    }

    /// Ends all runs, also those that start meanwhile, and returns the number of those of `obtain`.
    @discardableResult
    mutating func end(_ ending: HookPacer.Ending = .succeeded, value: UInt8 = 1, _ obtained: Obtained = Obtained())
        throws -> Int
    {
        var count = 0
        while let run = running.popLast() {
            guard run.call.program == .obtain else {
                let call = run.call
                try commit(
                    .hookResult(
                        HookResult { ($0.secretID, $0.version, $0.since) = (call.secret, call.version, call.since) }))
                step(.ended(call, .succeeded))
                continue
            }
            var result = run.rotationResult()
            (result.obtained, result.sizes) = (obtained, [UInt64(Self.envelope(value).count)])
            (result.error, result.refused) = (ending == .succeeded ? "" : "no", ending == .refused)
            result.next = try RotationAdmission(world.store, zones: nil, at: world.now).timeAfterRun(of: run.secret)
            try commit(.rotationResult(result), value)
            step(.ended(run.call, ending))
            count += 1
        }
        return count
    }

    private mutating func step(_ event: HookPacer.Event) {
        running += pacer.step(event, store: world.store, at: Moment.zero + .seconds(world.now.seconds), time: world.now)
    }

    private static func envelope(_ value: UInt8) -> Bytes { ValueEnvelope { $0.digest = [value] }.encoded() }
}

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
            leader.pacer = HookPacer()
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
        #expect(leader.world.store.rotationRules.seedNames(of: leader.first, version: 1) == ["token": "next"])
        try leader.changeSpec { $0.driver?.options = ["address": "other"] }
        let names = [1, 2].map { leader.world.store.rotationRules.seedNames(of: leader.first, version: $0)["token"] }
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
