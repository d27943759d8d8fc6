import Applying
import Bytes
import DriverContract
import Meanings
import Model
import Queries
import SharedRules
import Store
import Testing
import Wire

@testable import PlanningSupport
@testable import Rotating

/// A secret of the driver `postgres` with two replicas, and a server whose answers a test sets.
private struct Database {
    var leader: Leader
    /// The outcome of a try, by version; the others work.
    var outcomes: [UInt64: CheckOutcome] = [:]
    var seedOutcome = CheckOutcome.unspecified
    /// The runs since the last rotation began, such as `trial 2`.
    var runs: [String] = []

    var secret: Secret { leader.first }
    var rollout: Rollout { (try? leader.world.store.findRollout("s0")) ?? Rollout() }
    var states: [CredentialState] { secret.versions.map(\.credential) }

    init() throws {
        leader = try Leader(driver: "postgres", isSeeded: true)
        leader.running = []
        leader.pacer = DriverAndHookPacer()
        try leader.changeSpec { $0.rotation?.seeds = ["password": "seed"] }
        try pass(seconds: 1)
        try leader.commit(leader.serviceCreation)
        try pass(seconds: 3)
    }

    mutating func rotate(overlap: UInt64 = 0) throws {
        runs = []
        let spec = RolloutSpec { ($0.retiresUntold, $0.overlapMilliseconds) = (true, overlap) }
        try leader.change { ($0.rotate, $0.rollout) = (true, spec) }
    }

    mutating func steer(_ action: RolloutAction) {
        leader.world.run(.steerRollout(SteerRollout { ($0.id, $0.action) = (rollout.id, action) }))
    }

    mutating func pass(seconds: Int) throws {
        for _ in 0..<seconds * 5 {
            leader.step(.tick)
            while let run = leader.running.popLast() { try answer(run) }
            leader.world.pass(milliseconds: 200)
        }
    }

    private mutating func answer(_ run: DriverOrHookRun) throws {
        let version = run.call.version
        runs.append("\(run.call.program.rawValue) \(version)" + (run.loginTry?.remakes == true ? " remade" : ""))
        var result = run.hookResult
        let outcome = run.loginTry?.seed == nil ? outcomes[version] ?? .unspecified : seedOutcome
        switch run.call.program {
        case .obtain:
            var rotation = run.rotationResult()
            rotation.obtained = Obtained { ($0.handle, $0.prepares, $0.driver) = ("h\(version)", true, run.program) }
            rotation.sizes = [UInt64(ValueEnvelope { $0.digest = [UInt8(version)] }.encoded().count)]
            try leader.commit(.rotationResult(rotation), UInt8(version))
            return leader.step(.ended(run.call, .succeeded))
        case .trial where run.loginTry != nil: result.loginTry = LoginTry { $0.outcome = outcome }
        case .trial where outcome.deniesLogin:
            result.reprieve = LoginReprieve {
                $0.successor = CredentialCheck { ($0.version, $0.outcome) = (version, outcome) }
            }
            leader.verdict = (.gone, [:])
        case .trial, .sessions, .check: return leader.step(.ended(run.call, .succeeded))
        case .prepare, .retire: break
        }
        try leader.commit(.hookResult(result))
        leader.step(.ended(run.call, run.call.program == .trial && outcome != .unspecified ? .failed : .succeeded))
    }
}

struct LoginEndingTests {
    @Test(arguments: [0, 3000] as [UInt64])
    func `the server is asked before a rollout completes, and again if the old login ends later`(overlap: UInt64) throws
    {
        var database = try Database()
        try database.rotate(overlap: overlap)
        try database.pass(seconds: 15)
        let trials = overlap == 0 ? ["trial 2"] : ["trial 2", "trial 2"]
        #expect(database.runs == ["obtain 2", "prepare 2"] + trials + ["sessions 1", "retire 1"])
        #expect(database.states == [.retired, .prepared])
    }

    @Test func `a rollout whose login is gone returns to the old one`() throws {
        var database = try Database()
        try database.rotate()
        database.outcomes[2] = .gone
        try database.pass(seconds: 10)
        #expect(database.runs.prefix(4) == ["obtain 2", "prepare 2", "trial 2", "trial 1 remade"])
        #expect(database.rollout.state == .rolledBack && database.rollout.message.contains("s0@2 does not work"))
        #expect(database.states == [.prepared, .retired])
    }

    @Test(arguments: [true, false])
    func `a rollout pauses if its tasks can't return to the old login`(isAborted: Bool) throws {
        var database = try Database()
        try database.rotate()
        database.outcomes = isAborted ? [1: .refused] : [1: .refused, 2: .gone]
        try database.pass(seconds: 1)
        if isAborted { database.steer(.abort) }
        try database.pass(seconds: 10)
        #expect(database.rollout.state == .paused && database.rollout.message.hasPrefix("no way back"))
        #expect(database.states == [.prepared, .prepared])
    }

    @Test func `a server that is away makes a rollout wait and say so, but holds no abort back`() throws {
        var database = try Database()
        try database.rotate()
        database.outcomes = [1: .away, 2: .away]
        try database.pass(seconds: 30)
        #expect(database.rollout.state == .monitoring && database.rollout.message.contains("can be tried"))
        var aborted = database
        database.outcomes = [:]
        try database.pass(seconds: 10)
        #expect(database.rollout.state == .completed && database.rollout.message.isEmpty)
        aborted.steer(.abort)
        try aborted.pass(seconds: 2)
        #expect(aborted.rollout.state == .rolledBack)
    }

    @Test func `not even a person's order ends the last login that works`() throws {
        var database = try Database()
        try database.leader.change { ($0.rotate, $0.rollout) = (true, RolloutSpec { $0.overlapMilliseconds = 60_000 }) }
        try database.pass(seconds: 10)
        database.outcomes[2] = .gone
        try database.leader.change { $0.retiresOld = true }
        try database.pass(seconds: 90)
        #expect(database.states == [.prepared, .prepared] && database.secret.lastCheck?.outcome == .gone)
        database.leader.verdict = nil
        try database.rotate()
        try database.pass(seconds: 10)
        #expect(database.states == [.retired, .retired, .prepared])
    }

    @Test(arguments: [(CheckOutcome.unspecified, 2), (.seedRefused, 1), (.away, 1)] as [(CheckOutcome, UInt64)])
    func `a seed is replaced only by a value that its server has accepted`(outcome: CheckOutcome, completed: UInt64)
        throws
    {
        var database = try Database()
        database.seedOutcome = outcome
        let seed = SecretID(high: 1, low: 1)
        let change = VersionChange { $0.rollout = RolloutSpec { $0.triesSeeds = true } }
        try database.leader.commit(.updateSecret(UpdateSecret { ($0.id, $0.change) = (seed, change) }), 2)
        database.leader.step(.tick)
        #expect(database.leader.running.map { $0.seeds.map(\.version) } == [[2]])
        try database.pass(seconds: 10)
        #expect(database.leader.world.store.secret(seed)?.completed == completed)
    }
}
