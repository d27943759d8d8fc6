import Applying
import Bytes
import Meanings
import Model
import Planning
import Queries
import Rotating
import Store
import Wire

/// A year of rotations: the store, the planner and the pacer of hooks against model sources and model tasks.
///
/// Sources fail, hang and give partial output; tasks refuse values; users rotate and roll back; leaders change while
/// programs run, and the cluster is off for a month. The clock jumps to the next event, so a year takes seconds.
package final class ScheduleSimulation {
    /// The cases that a run should meet.
    package enum Situation: CaseIterable, Sendable {
        case rotated, sameContent, sourceFailed, partialOutput, prepareFailed, retired, taskRefused
        case leaderDiedInRun, rollbackRefused, rollbackTaken, caughtUp
    }

    package struct Violation: Error, CustomStringConvertible {
        package let description: String
    }

    /// A program that runs, and has its effect when it ends.
    struct Program {
        let run: DriverOrHookRun
        let start: Timestamp
        let end: Timestamp
        /// The values of its seeds.
        let logins: [String]
    }

    static let day: UInt64 = 86_400_000
    static let start = Timestamp(seconds: 1_800_000_000)

    package private(set) var situations: [Situation: Int] = [:]
    package private(set) var events = 0
    private(set) var now = start
    private(set) var store = ReplicatedStore()
    var sources = SimulatedSources()
    var programs: [Program] = []
    var observed: [TaskID: TaskStatus] = [:]
    var ledger: [TaskID: [HeldVersion]] = [:]
    /// The value that each task really uses.
    var held: [TaskID: String] = [:]
    var hasFaults = false
    private let seed: UInt64
    private var generator: SplitMix
    private var planner: Planner
    private var pacer = DriverAndHookPacer()
    private var violation: String?
    private var outage = start..<start

    package init(seed: UInt64) {
        self.seed = seed
        generator = SplitMix(seed: seed)
        planner = Planner(generator: SplitMix(seed: ~seed))
    }

    package func run(days: UInt64) throws(Violation) {
        createSecrets()
        runCluster(for: 60_000)
        createServices()
        hasFaults = true
        let off = below(days)
        for day in 0..<days where violation == nil {
            strikeDailyFaults()
            let morning = below(Self.day)
            runCluster(for: morning)
            if day == off { switchOff(for: 30 * Self.day) }
            runCluster(for: Self.day - morning)
        }
        hasFaults = false
        sources.stored = "mended"
        runCluster(for: 20 * Self.day)
        checkCalendar(off: outage)
        checkNothingIsForgotten()
        if let violation {
            throw Violation(
                description: "\(violation)\nrepeat: Tools/simulate --schedules --seed \(seed) --days \(days)")
        }
    }

    func below(_ bound: UInt64) -> UInt64 { generator.next() % max(bound, 1) }
    func strikes(oneIn count: UInt64) -> Bool { hasFaults && below(count) == 0 }
    func note(_ situation: Situation) { situations[situation, default: 0] += 1 }

    func recordViolation(_ text: String) {
        violation = violation ?? "day \((now.seconds - Self.start.seconds) / 86_400): \(text)"
    }

    @discardableResult
    func commit(_ command: Command, sealed: Bytes = Bytes()) -> Outcome {
        var entry = Entry(term: Term(1), index: store.index.next, body: Proposal(command, at: now).encoded())
        entry.sealed = sealed
        do throws(StoreError) {
            let outcome = try store.apply(entry).outcome
            if let rule = store.brokenInvariant() { recordViolation(rule) }
            return outcome
        } catch {
            recordViolation("\(error)")
            return Outcome()
        }
    }

    /// The old leader's programs are killed, before or after their effect.
    func changeLeader() {
        for program in programs where below(2) == 0 {
            note(.leaderDiedInRun)
            finishProgram(program, isHeard: false)
        }
        programs = []
        pacer = DriverAndHookPacer()
        ledger = [:]
        planner = Planner(generator: SplitMix(seed: generator.next()))
    }

    private func switchOff(for milliseconds: UInt64) {
        changeLeader()
        outage = now..<now.adding(milliseconds: milliseconds)
        now = outage.upperBound
    }

    private func runCluster(for milliseconds: UInt64) {
        let end = now.adding(milliseconds: milliseconds)
        while now < end, violation == nil { now = min(end, max(now.adding(milliseconds: 100), takeTurn() ?? end)) }
    }

    /// - Returns: when something happens next.
    private func takeTurn() -> Timestamp? {
        events += 1
        let before = store.index
        if !programs.isEmpty, strikes(oneIn: 40) { changeLeader() }
        while let index = programs.firstIndex(where: { $0.end <= now }) {
            let program = programs.remove(at: index)
            stepPacer(.ended(program.run.call, finishProgram(program, isHeard: true)))
        }
        let isBehind = moveTasks()
        let plan = planner.plan(store, observed: observed, ledger: ledger, changedTasks: Set(observed.keys), at: now)
        if !plan.isEmpty { commit(.changeTasks(plan.command)) }
        stepPacer(.tick)
        guard store.index == before, !isBehind else { return now.adding(milliseconds: 1000) }
        let runs = store.secrets.values.compactMap(\.nextRotationRun)
        var times = runs.filter { $0 > now } + programs.map(\.end) + [plan.wakeAt].compactMap { $0 }
        // The pacer has no alarm: a leader ticks it.
        if !store.dueHooks.isEmpty || !store.rotationQueries.dueRotations(at: now).isEmpty {
            times.append(now.adding(milliseconds: 120_000))
        }
        return times.min()
    }

    private func stepPacer(_ event: DriverAndHookPacer.Event) {
        let moment = Moment.zero + .milliseconds((now.rawValue - Self.start.rawValue) / 1_000_000)
        for run in pacer.step(event, store: store, at: moment, time: now) {
            let length = run.isOfDriver && strikes(oneIn: 5) ? 30_000 : below(1000)
            let logins = run.seeds.map { value(of: $0) }
            programs.append(Program(run: run, start: now, end: now.adding(milliseconds: length), logins: logins))
        }
    }

    /// The store compares digests and opens nothing, so a model value is its own digest.
    static func envelope(_ value: String) -> Bytes { ValueEnvelope { $0.digest = Bytes(utf8: value) }.encoded() }

    func value(of version: SourceVersion) -> String {
        let sealed = store.secret(version.secretID)?[version: version.version]?.sealed ?? Bytes()
        return String(decoding: (try? ValueEnvelope.decode(sealed))?.digest.array ?? [], as: UTF8.self)
    }
}
