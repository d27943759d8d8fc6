import Model
import Queries
import SharedRules
import Store

/// Decides when the leader checks that each secret's credential still works.
///
/// A credential can stop working without the cluster's doing, for example when a database is restored from a backup. So
/// each one is checked every few minutes. It is checked at once when the secret has a new version, when a task of its
/// server was replaced, when a user asks, and when the leader is new.
///
/// Servers lock an account after some wrong logins in a row, however far apart those are. So a refused credential is
/// checked only once more without a user's request, and only when its server has a new task.
struct CheckSchedule {
    /// The state of a secret when its credential was last checked.
    private struct Entry {
        var version: UInt64 = 0
        var asked = Index.zero
        /// The time of its next check, and so its key in `queue`; `nil`: no check is planned.
        var due: Moment?
    }

    static let interval = Duration.seconds(300)
    /// The interval while a server can't be reached. It is short, so that the server's return is soon known.
    private static let awayInterval = Duration.seconds(30)
    /// How often the token issuer's URL is read, and how often while a new key waits to be seen there.
    private static let issuerInterval = Duration.seconds(60)
    private static let waitingKeyInterval = Duration.seconds(5)
    /// A secret has one run at a time, and a user may be waiting for the end of the login that a tried one has replaced.
    private static let pauseAfterTry = Duration.seconds(3)
    private static let maxRefusals: UInt32 = 2

    private var entries: [SecretID: Entry] = [:]
    private var queue = OrderedMap<CompositeKey<Moment, SecretID>, Bool>()
    /// The index up to which the store's changes were processed; `nil`: none yet.
    private var seen: Index?
    /// The running tasks of each service that drivers connect to.
    private var servers: [String: [TaskID]] = [:]

    /// The checks that are due, the most urgent first.
    func dueChecks(in store: ReplicatedStore, at now: Moment, atMost count: Int) -> [HookCall] {
        queue.lazy.prefix { $0.key.first <= now }.prefix(count).compactMap { pair in
            store.secret(pair.key.second).map { HookCall(checking: $0) }
        }
    }

    /// Follows the changes of secrets and of their servers' tasks.
    mutating func noticeChanges(_ store: ReplicatedStore, observed: [TaskID: TaskStatus], at now: Moment) {
        if let changes = seen.flatMap(store.changes(after:)) {
            for change in changes {
                switch change.object {
                case .secret(let id): noticeSecret(id, store, at: now)
                case .rollout(let id):
                    for step in store.rollouts[id]?.steps ?? [] { noticeSecret(step.secretID, store, at: now) }
                default: break
                }
            }
        } else {
            for id in Set(store.secretIDsWithPrograms).union(entries.keys).sorted() {
                noticeSecret(id, store, at: now)
            }
        }
        seen = store.index
        noticeServers(store, observed, at: now)
    }

    private mutating func noticeSecret(_ id: SecretID, _ store: ReplicatedStore, at now: Moment) {
        guard let row = store.sharedSecret(id), row.value.hasPrograms, store.rotationState.hasValueToCheck(row.value)
        else {
            if entries[id] != nil { plan(id, at: nil) }
            return entries[id] = nil
        }
        let secret = row.value
        let known = entries[id]
        let asked = secret.lastCheck?.asked ?? .zero
        entries[id] = Entry(version: secret.completed, asked: asked, due: known?.due)
        if asked != .zero, asked != known?.asked {
            plan(id, at: .zero)
        } else if known?.version != secret.completed {
            let isJustTried = known != nil && secret[version: secret.completed]?.hook?.ownTry != nil
            plan(id, at: refusals(of: secret) == 0 ? now + (isJustTried ? Self.pauseAfterTry : .zero) : nil)
        }
    }

    private mutating func noticeServers(_ store: ReplicatedStore, _ observed: [TaskID: TaskStatus], at now: Moment) {
        guard !store.boundServices.isEmpty || !servers.isEmpty else { return }
        let known = exchange(&servers, with: [:])
        for (name, secrets) in store.boundServices {
            let running = store.taskIDs(ofServiceNamed: name).filter { observed[$0]?.state == .running }
            servers[name] = running
            guard running.contains(where: { known[name]?.contains($0) != true }) else { continue }
            for secret in secrets.compactMap(store.secret) where refusals(of: secret) < Self.maxRefusals {
                plan(secret.id, at: .zero)
            }
        }
    }

    /// How often in a row the server has refused the login that the next check would use.
    private func refusals(of secret: Secret) -> UInt32 {
        guard let check = secret.lastCheck else { return 0 }
        // A refused seed stays refused for other versions, unless a rotation has logged in with it since.
        let isSeedStillRefused = check.outcome == .seedRefused && secret.rotation?.last ?? .zero < check.since
        return check.version == secret.completed || isSeedStillRefused ? check.refusals : 0
    }

    mutating func noteStart(of id: SecretID) { plan(id, at: nil) }

    /// Plans the next check, unless one has become due meanwhile.
    mutating func noteEnd(
        of id: SecretID, _ ending: DriverAndHookPacer.Ending, _ store: ReplicatedStore, at now: Moment
    ) {
        guard entries[id]?.due == nil, let secret = store.secret(id) else { return }
        switch ending {
        case .postponed: plan(id, at: now + .seconds(1))
        case _ where secret.traits.isPublished:
            plan(id, at: now + (secret.authority?.other == 0 ? Self.issuerInterval : Self.waitingKeyInterval))
        case _ where refusals(of: secret) > 0, .refused: break
        case .rests(let pause), .limited(let pause): plan(id, at: now + max(pause, Self.interval))
        case .failed where secret.lastCheck?.outcome == .away: plan(id, at: now + Self.awayInterval)
        // The spread keeps the checks of a new leader from coming in one wave for ever.
        case .succeeded, .failed, .skipped: plan(id, at: now + (Self.interval - .milliseconds(id.low % 60_000)))
        }
    }

    /// Sets the time of a secret's next check; `nil`: it gets none.
    mutating func plan(_ id: SecretID, at due: Moment?) {
        guard let entry = entries[id] else { return }
        if let old = entry.due { queue[CompositeKey(old, id)] = nil }
        if let due { queue[CompositeKey(due, id)] = true }
        entries[id]?.due = due
    }
}
