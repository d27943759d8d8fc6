import Model
import Store

/// Keeps the secrets that share a login from locking it, or from exceeding its rate limit.
///
/// Servers lock an account after a few refusals in a row, Infisical after three. If a deploy fetched twenty secrets at once
/// with a mistyped token, the account would be locked before anybody saw the first error. So only a run or two may try a login
/// that is not known to work, and the others wait for the answer:
///
///     untried ──a run succeeds───▶ trusted: many may run
///        │  └──a run is limited──▶ resting: none may run until the store's pause is over
///        └─────a run is refused──▶ refused: see `LoginGuard+Refusals.swift`
///
/// The guard is strict with outside stores. It is more tolerant with other programs, since their runs may go to different
/// servers, and one server's answer need not hold for the others.
struct LoginGuard {
    enum Verdict {
        case start, wait
        /// The run fails without being started, so that a command which waits for it gets an answer.
        case fail(Obstacle)
    }

    /// Why a run fails without being started.
    struct Obstacle: Sendable {
        let fault: Fault
        /// What is left of the store's pause.
        var restSeconds: UInt64 = 0
    }

    /// How many runs may use a login at once.
    private struct Pace {
        /// The most runs at once while the login is not known to work.
        let maxUntried: Int
        /// How long a success counts as evidence that the login works.
        let trustTime: Duration

        /// A store's login may be revoked at any time, so each wave of runs begins with a single one.
        static let ofStore = Pace(maxUntried: 1, trustTime: .milliseconds(500))
        static let ofOtherProgram = Pace(maxUntried: 2, trustTime: memory)
        /// Well below the connections that a database allows by default.
        static let maxTrusted = 32
    }

    /// What the guard knows about one login.
    struct Login {
        var running: Set<SecretID> = []
        /// The runs that began before a store's latest refusal or limit. Their success does not show that it is over.
        var overtaken: Set<SecretID> = []
        var trustedUntil = Moment.zero
        var refusal: Refusal?
        var limit: Limit?
        var lastEnd = Moment.zero
    }

    /// How long an unused login is remembered.
    private static let memory = Duration.seconds(3600)

    private(set) var logins: [LoginID: Login] = [:]

    /// Decides whether a run that is due may use its login now.
    func judgeStart(of run: DriverOrHookRun, in store: ReplicatedStore, at now: Moment, time: Timestamp) -> Verdict {
        guard let id = run.login else { return .start }
        if run.awaitsStoredPause(at: time) { return .wait }
        guard let login = logins[id] else { return .start }
        if let limit = login.limit, now < limit.until, !run.isForced(after: limit.index) {
            return judgeLimited(run, by: limit, at: now)
        }
        let maxRunning = now < login.trustedUntil ? Pace.maxTrusted : Self.pace(of: id).maxUntried
        guard login.running.count < maxRunning else { return .wait }
        return login.refusal?.judgeStart(of: run, in: store, at: now) ?? .start
    }

    mutating func noteStart(of run: DriverOrHookRun, at now: Moment) {
        guard let id = run.login, run.obstacle == nil else { return }
        if logins[id] == nil { logins = logins.filter { Self.isRemembered($0.value, at: now) } }
        logins[id, default: Login()].running.insert(run.call.secret)
    }

    mutating func noteEnd(
        of run: DriverOrHookRun, _ ending: DriverAndHookPacer.Ending, _ store: ReplicatedStore, at now: Moment
    ) {
        guard let id = run.login, run.obstacle == nil, var login = logins[id] else { return }
        login.running.remove(run.call.secret)
        let isOvertaken = login.overtaken.remove(run.call.secret) != nil
        switch ending {
        case .succeeded, .rests:
            if !isOvertaken { login = Login(running: login.running, trustedUntil: now + Self.pace(of: id).trustTime) }
        case .refused:
            login.refusal = Refusal(of: run, after: login.refusal, in: store, at: now)
            login.trustedUntil = .zero
            if id.isOfStore { login.overtaken = login.running }
        case .limited(let pause) where id.isOfStore:
            var limit = login.limit.flatMap { $0.isRecent(at: now) ? $0 : nil } ?? Limit(since: now)
            if !isOvertaken { limit.count += 1 }
            limit.index = store.index
            limit.until = max(limit.until, now + pause)
            login.limit = limit
            login.trustedUntil = .zero
            login.overtaken = login.running
        case .limited, .failed, .postponed, .skipped: break
        }
        login.lastEnd = now
        logins[id] = login
    }

    private static func pace(of id: LoginID) -> Pace { id.isOfStore ? .ofStore : .ofOtherProgram }

    private static func isRemembered(_ login: Login, at now: Moment) -> Bool {
        !login.running.isEmpty || now < max(login.lastEnd, login.limit?.until ?? .zero) + memory
    }
}
