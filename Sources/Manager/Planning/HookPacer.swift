import Model
import Store

/// Decides which of the due programs of hooks and drivers the leader runs: one per secret, and a failed one again later.
///
///     due ──run──▶ running ──ended──▶ being committed ──still due──▶ resting ──▶ due
///
/// The pauses of a failed rotation are in the store, so that they outlast a leader.
package struct HookPacer {
    package enum Event {
        case tick
        /// The program has ended, and its result was applied or refused.
        case ended(HookCall, Ending)
    }

    package enum Ending: Sendable {
        case succeeded, failed
        /// The program's login was refused, and repeating it may lock the account.
        case refused
    }

    private struct Rest {
        var until: Moment
        var length: Duration
        /// Other seeds or options end the rest.
        var run: HookRun
    }

    /// Programs wait for servers, so many can run; each is a process, though.
    private static let maxAtOnce = 256
    private static let maxHooksAtOnce = 4
    /// Starting a process takes the loop about a millisecond.
    private static let maxStartsInStep = 4
    private static let longestRest = Duration.seconds(300)

    private var running: [SecretID: HookRun] = [:]
    private var rests: [HookCall: Rest] = [:]
    private var logins = LoginGuard()

    package init() {}

    /// Takes one event and returns the programs to start.
    package mutating func step(_ event: Event, store: ReplicatedStore, at now: Moment, time: Timestamp) -> [HookRun] {
        if case .ended(let call, let ending) = event, let run = running.removeValue(forKey: call.secret) {
            logins.noteEnd(of: run, ending, at: now)
            let length = min(rests[call].map { $0.length * 2 } ?? .seconds(1), Self.longestRest)
            rests[call] = Rest(until: now + (ending == .refused ? LoginGuard.hold : length), length: length, run: run)
        }
        guard running.count < Self.maxAtOnce else { return [] }
        let due = store.dueHooks + store.rotationRules.dueRotations(at: time)
        if !rests.isEmpty {
            let isDue = Set(due)
            rests = rests.filter { isDue.contains($0.key) }
        }
        var started: [HookRun] = []
        // Programs that have not failed go first, so that broken ones starve no other.
        for call in due.filter({ rests[$0] == nil }) + due.filter({ rests[$0] != nil })
        where running[call.secret] == nil {
            guard started.count < Self.maxStartsInStep, running.count < Self.maxAtOnce else { break }
            guard let run = HookRun(call, in: store), mayStart(run, store, at: now) else { continue }
            logins.noteStart(of: run)
            running[call.secret] = run
            started.append(run)
        }
        return started
    }

    private func mayStart(_ run: HookRun, _ store: ReplicatedStore, at now: Moment) -> Bool {
        if let rest = rests[run.call], now < rest.until, rest.run.seeds == run.seeds, rest.run.program == run.program {
            return false
        }
        guard logins.allowsStart(of: run, at: now) else { return false }
        guard !run.isOfHook || running.values.count(where: \.isOfHook) < Self.maxHooksAtOnce else { return false }
        return run.call.program != .retire
            || !store.rotationRules.isSeedInUse(run.call, running: running.values.flatMap(\.seeds))
    }
}
