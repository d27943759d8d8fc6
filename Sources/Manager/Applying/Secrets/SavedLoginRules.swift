import Model
import SharedRules
import Store

/// Remembers what is known about the clients of a rotating login after their tasks are gone: in which files they have saved
/// it, and when the last of them ended. A stopped application shows no session, and would be locked out at its next start.
enum SavedLoginRules {
    /// Stores what the search of a task has found.
    static func recordFindings(_ findings: LoginFindings, of task: StoredTask, _ tx: inout Transaction) {
        for secret in tx.store.rotatingLogins.secrets(usedBy: task) {
            let changed = tx.store.rotatingLogins.taking(findings, of: task, into: secret, at: tx.time)
            if changed != secret { tx.put(changed) }
        }
    }

    /// Takes note of a task that has just ended, with the findings that its node has reported.
    static func noticeEnd(of task: StoredTask, _ findings: LoginFindings?, _ tx: inout Transaction) {
        guard task.nodeID != .none, task.status?.hasNeverRun != true else { return }
        for var secret in tx.store.rotatingLogins.secrets(usedBy: task) {
            let logins = tx.store.rotatingLogins
            var changed = secret
            if let findings, findings.isFinal {
                changed = logins.taking(findings, of: task, into: secret, at: tx.time)
            } else if logins.writesData(task) {
                changed = logins.doubting(SavedLogin("", of: task, since: tx.time), in: secret)
            }
            let hasNews = exchange(&secret, with: changed) != changed
            if !hadOnlyCompleted(task, of: secret, tx.store) { secret.standing?.lastClientEnd = tx.time }
            if hasNews { tx.put(secret) } else { tx.putSilently(secret) }
        }
    }

    /// The end of a task that never had an old login must not excuse that login's sessions.
    private static func hadOnlyCompleted(_ task: StoredTask, of secret: Secret, _ store: ReplicatedStore) -> Bool {
        guard !secret.oldCredentials.isEmpty else { return false }
        guard let rollout = store.rollouts[secret.standing?.rolloutID ?? .none] else {
            return task.meta?.created ?? .zero > secret.standing?.replaced ?? .zero
        }
        return rollout.state.hasEnded && task.creation > rollout.meta?.revision ?? .zero
    }

    /// Earlier levels have searched no task as it ended, so any stopped client with data may have saved its login.
    static func doubtStoppedClients(_ tx: inout Transaction) {
        doubtClients(&tx) { tasks in !tasks.contains { $0.isAlive && $0.nodeID != .none } }
    }

    /// A restored store lacks what was found since, and the tasks that it takes for alive may have ended long ago.
    static func doubtAllClients(_ tx: inout Transaction) {
        if !tx.store.earlier.endsLoginsUnasked { doubtClients(&tx) { _ in true } }
    }

    private static func doubtClients(_ tx: inout Transaction, whose isDoubted: ([StoredTask]) -> Bool) {
        for var secret in tx.store.secretsWithPrograms where secret.versions.contains(where: \.isValidLogin) {
            for service in tx.store.services.values(of: tx.store.serviceIDs(using: secret.source)) {
                let tasks = tx.store.tasks(of: service.id)
                let hasRun = service.kind == .service || service.kind == .job && !tasks.isEmpty
                guard service.writesData, hasRun, isDoubted(tasks),
                    !tx.store.rotationState.isServed(secret.source, by: service.name)
                else { continue }
                var position = SavedLogin()
                position.service = service.name
                position.since = tx.time
                secret = tx.store.rotatingLogins.doubting(position, in: secret)
            }
            secret.standing?.lastClientEnd = tx.time
            tx.putSilently(secret)
        }
    }
}

extension TaskStatus {
    /// Whether the task has ended before its program began. Nobody knows that of an orphan. Apply can't use
    /// the planner's finer test, which reads the texts of faults.
    fileprivate var hasNeverRun: Bool { state != .orphaned && exitCode == nil && started == .zero }
}
