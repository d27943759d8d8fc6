import Bytes
import Model
import Queries
import Store

/// Decides which hooks and drivers the leader starts now.
///
/// The store only says which runs are due, such as a rotation whose time has come. Starting all of them at once could
/// overload the leader, and repeating a failed one at once could overload its server. So each secret has one run at a
/// time, the number of runs is limited, and a failed run rests for a time that doubles with each failure.
///
///     due ──run──▶ running ──ended──▶ being committed ──still due──▶ resting ──▶ due
///
/// The pauses of a failed rotation are also in the store, so that a new leader keeps them.
package struct DriverAndHookPacer {
    package enum Event {
        case tick
        /// The program has ended, and its result was applied or refused.
        case ended(HookCall, Ending)
    }

    /// How a run has ended, as far as that matters for later runs.
    package enum Ending: Equatable, Sendable {
        case succeeded, failed
        /// The program's login was refused, and repeating it may lock the account.
        case refused
        /// The server is not ready, which is not a failure yet; nothing was committed.
        case postponed
        /// A check has passed, and asks that the next one does not come within this time.
        case rests(Duration)
        /// The program has failed, and its server asks for no request within this time.
        case limited(Duration)
        /// A check was not run, and so says nothing about the credential.
        case skipped
    }

    /// The leader's observations that are not in the store.
    package struct Surroundings {
        let observed: Observations
        let leader: NodeID

        package init(_ observed: Observations = Observations(), leader: NodeID = .none) {
            self.observed = observed
            self.leader = leader
        }
    }

    /// The pause after a run, during which the same call is not repeated.
    private struct Rest {
        var until: Moment
        /// Gives the rest after a further failure.
        var backoff: Backoff<Duration>
        /// If the latest runs were all postponed, when the first of them ended.
        var postponedSince: Moment?
        /// The run after which the rest began.
        var run: DriverOrHookRun

        /// Whether a run must wait. It need not if something has changed that may make it succeed, such as a seed, an
        /// option or its server's task.
        func holdsBack(_ next: DriverOrHookRun, at now: Moment) -> Bool {
            // The trial before a `retire` has the successor's options, which may always differ.
            guard run.call == next.call || run.program == next.program else { return now < until }
            return now < until && run.seeds == next.seeds && run.program == next.program && run.servers == next.servers
                && run.isHeld == next.isHeld
        }
    }

    /// Programs mostly wait for their servers, so many can run at once. The limit bounds the number of processes.
    private static let maxAtOnce = 256
    private static let maxHooksAtOnce = 4
    private static let maxChecksAtOnce = 32
    /// A check that has run for this long is taken to be waiting for its server, and so to need no processor.
    private static let busyTimeOfCheck = Duration.milliseconds(250)
    /// How long a credential may take to work everywhere.
    private static let longestPostponement = Duration.seconds(300)
    /// Starting a process takes the loop about a millisecond.
    private static let maxStartsAtOnce = 4
    private static let backoff = Backoff<Duration>(from: .seconds(1), upTo: .seconds(300))
    /// A rollout waits for a trial, and should go on soon after its server is back.
    private static let trialBackoff = Backoff<Duration>(from: .seconds(1), upTo: .seconds(8))

    private var running: [SecretID: DriverOrHookRun] = [:]
    private var rests: [HookCall: Rest] = [:]
    private var logins = LoginGuard()
    private var checks = CheckSchedule()
    private var endings = LoginEndings()
    /// When each running check began.
    private var checkStarts: [SecretID: Moment] = [:]

    package init() {}

    /// Takes one event and returns the programs to start.
    package mutating func step(
        _ event: Event, store: ReplicatedStore, _ around: Surroundings = Surroundings(), at now: Moment, time: Timestamp
    ) -> [DriverOrHookRun] {
        checks.noticeChanges(store, observed: around.observed.tasks, at: now)
        if case .ended(let call, let ending) = event, let run = running.removeValue(forKey: call.secret) {
            noteEnd(of: run, ending, store, at: now)
        }
        guard running.count < Self.maxAtOnce else { return [] }
        let due = store.dueHooks + store.rotationQueries.dueRotations(at: time)
        if !rests.isEmpty {
            let isDue = Set(due)
            rests = rests.filter { isDue.contains($0.key) }
        }
        var started: [DriverOrHookRun] = []
        // Programs that have not failed go first, so that broken ones starve no other.
        let calls = due.filter { rests[$0] == nil } + due.filter { rests[$0] != nil }
        for call in calls + checks.dueChecks(in: store, at: now, atMost: Self.maxChecksAtOnce)
        where running[call.secret] == nil {
            guard started.count < Self.maxStartsAtOnce, running.count < Self.maxAtOnce else { break }
            guard call.program != .check || hasRoomForCheck(at: now) else { break }
            guard let run = admitRun(call, store, around, at: now, time: time) else {
                // Postpones this check, so that the ones behind it can run.
                if call.program == .check { checks.plan(call.secret, at: now + .seconds(1)) }
                continue
            }
            logins.noteStart(of: run, at: now)
            if call.program == .check {
                checks.noteStart(of: call.secret)
                checkStarts[call.secret] = now
            }
            running[call.secret] = run
            started.append(run)
        }
        return started
    }

    /// Prepares the run of a call that is due; `nil`: the call has to wait.
    private func admitRun(
        _ call: HookCall, _ store: ReplicatedStore, _ around: Surroundings, at now: Moment, time: Timestamp
    ) -> DriverOrHookRun? {
        let next = endings.nextCall(for: call, in: store, at: now)
        guard var run = DriverOrHookRun(next, for: call, in: store, around, at: time), mayStart(run, store, at: now)
        else { return nil }
        // Tasks that are to return from a bad version must not wait for the pause after a refused seed.
        switch run.isBeforeReturn ? .start : logins.judgeStart(of: run, in: store, at: now, time: time) {
        case .start: break
        case .wait: return nil
        case .fail(let obstacle): run.obstacle = obstacle
        }
        run.mayBePostponed = rests[call]?.postponedSince.map { now < $0 + Self.longestPostponement } ?? true
        run.patience = logins.patience(for: run, at: now)
        return run
    }

    /// Whether another check may start. Only one at a time may keep a processor busy, so that checks don't slow down
    /// users' requests.
    private func hasRoomForCheck(at now: Moment) -> Bool {
        checkStarts.count < Self.maxChecksAtOnce && checkStarts.values.allSatisfy { now >= $0 + Self.busyTimeOfCheck }
    }

    private mutating func noteEnd(of run: DriverOrHookRun, _ ending: Ending, _ store: ReplicatedStore, at now: Moment) {
        let call = run.dueCall
        logins.noteEnd(of: run, ending, store, at: now)
        guard !endings.noteEnd(of: run, ending, at: now) else { return }
        guard call.program != .check else {
            checkStarts[call.secret] = nil
            return checks.noteEnd(of: call.secret, ending, store, at: now)
        }
        guard ending != .postponed else {
            rests[call] = Rest(
                until: now + .seconds(1), backoff: Self.backoff,
                postponedSince: rests[call]?.postponedSince ?? now, run: run)
            return
        }
        let backoff = rests[call]?.backoff ?? (call.program == .trial ? Self.trialBackoff : Self.backoff)
        let pause = ending == .refused ? LoginGuard.Refusal.hold : backoff.pause
        rests[call] = Rest(until: now + pause, backoff: backoff.doubled(), run: run)
    }

    private func mayStart(_ run: DriverOrHookRun, _ store: ReplicatedStore, at now: Moment) -> Bool {
        if rests[run.dueCall]?.holdsBack(run, at: now) == true { return false }
        guard !run.awaitsServer, !run.awaitsSeeds(in: store) else { return false }
        guard !run.isOfHook || running.values.count(where: \.isOfHook) < Self.maxHooksAtOnce else { return false }
        // A credential is not retired while another run still needs it to log in.
        return run.dueCall.program != .retire
            || !store.rotationQueries.isSeedInUse(run.dueCall, running: running.values.flatMap(\.seeds))
    }
}
