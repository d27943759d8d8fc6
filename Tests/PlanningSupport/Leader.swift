import Admission
import Applying
import Bytes
import DriverContract
import Meanings
import Model
import Queries
import Store
import Wire

@testable import Rotating

/// A leader with secrets of one driver, whose runs a test ends by hand.
struct Leader {
    var world = World(nodes: 1)
    var pacer = DriverAndHookPacer()
    var running: [DriverOrHookRun] = []
    /// The checks that have begun; they pass at once unless `verdict` is set.
    var checks = 0
    var verdict: (code: DriverExit?, files: [String: String])?
    /// The pause that each run of `obtain` asks for.
    var restSeconds: UInt64 = 0

    /// Creates the secrets `s0`, `s1`, … and starts their first runs.
    init(driver: String = "d", secrets: Int = 1, schedule: String = "", isSeeded: Bool = false) throws {
        try commit(
            .createSecret(
                CreateSecret { ($0.id, $0.spec) = (SecretID(high: 1, low: 1), SecretSpec { $0.name = "seed" }) }), 1)
        for number in 0..<secrets {
            var spec = SecretSpec { ($0.name, $0.driver) = ("s\(number)", Driver { $0.name = driver }) }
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
    mutating func end(
        _ ending: DriverAndHookPacer.Ending = .succeeded, value: UInt8 = 1, _ obtained: Obtained = Obtained()
    )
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
            result.restSeconds = restSeconds
            result.next = try RotationAdmission(world.store, zones: nil, at: world.now).timeAfterRun(of: run.secret)
            try commit(.rotationResult(result), value)
            step(.ended(run.call, ending))
            count += 1
        }
        return count
    }

    mutating func step(_ event: DriverAndHookPacer.Event) {
        let around = DriverAndHookPacer.Surroundings(Observations(tasks: world.reported), leader: World.node(1))
        let now = Moment.zero + .seconds(world.now.seconds)
        for run in pacer.step(event, store: world.store, around, at: now, time: world.now) {
            if run.call.program == .check { endCheck(run) } else { running.append(run) }
        }
    }

    private mutating func endCheck(_ run: DriverOrHookRun) {
        checks += 1
        let files = (verdict?.files ?? [:]).mapValues { SecretBox(SecretBytes(copying: Bytes(utf8: $0))) }
        let output = CheckOutput(
            of: run.secret, failure: verdict?.code.map { _ in "no" }, verdict?.code, files,
            restSeconds: run.restSeconds(after: verdict?.code, files), hiding: [], stores: [world.store])
        if world.store.rotationQueries.differsFromStored(output.check, of: run.secret) {
            var result = HookResult { ($0.secretID, $0.version) = (run.call.secret, run.call.version) }
            (result.since, result.credentialCheck) = (run.call.since, output.check)
            world.run(.hookResult(result))
        }
        step(.ended(run.call, output.ending))
    }

    private static func envelope(_ value: UInt8) -> Bytes { ValueEnvelope { $0.digest = [value] }.encoded() }
}
