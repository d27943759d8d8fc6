import Meanings
import Model
import SharedRules
import Store
import Text
import Wire

/// Finds who would miss an old credential, beyond the tasks that the leader sees holding it.
///
/// The planner releases no credential that has a hold, and problems and commands name the hold with the advice that ends it.
/// A version that a compromised node has held ends whoever would miss it.
package struct LoginHolds {
    package enum Hold {
        /// A task may run on with it on a node that is down, and no other task has replaced it.
        case silentTask(StoredTask)
        /// A file has it; or may have it, since a task has ended without a search.
        case saved(SavedLogin)
        /// The server has shown a session from this address.
        case session(from: String)
        /// The search of a live task is not over.
        case search(StoredTask)
        /// The server refuses the completed version.
        case noSuccessor

        package var isSearch: Bool { if case .search = self { true } else { false } }
    }

    let store: ReplicatedStore

    /// The holds on each old credential that has any.
    package func holds(on secret: Secret, observed: [TaskID: TaskStatus]) -> [(version: UInt64, hold: Hold)] {
        let old = secret.oldCredentials
        guard !old.isEmpty else { return [] }
        let silent = silentTasks(using: secret)
        let unanswered = store.loginSearches.answers(about: secret, observed: observed).first { task, findings in
            findings.map { store.loginSearches.isNews($0, of: task, about: secret) } ?? true
        }
        let lacksSuccessor = secret.lastCheck.map { $0.version == secret.completed && $0.outcome.deniesLogin } == true
        return old.flatMap { version in
            var holds: [Hold] = []
            let holder = silent.first { version.created <= store.node($0.nodeID)?.status?.since ?? .zero }
            if let holder, !version.exposed { holds.append(.silentTask(holder)) }
            if !version.exposed { holds += rememberedHolds(on: version) }
            if version.isValidLogin {
                if let unanswered, !version.exposed { holds.append(.search(unanswered.task)) }
                if lacksSuccessor { holds.append(.noSuccessor) }
            }
            return holds.map { (version.number, $0) }
        }
    }

    /// The holds that the store remembers, the surest first. Nobody waits for the search of a node that is lost for good.
    package func rememberedHolds(on version: StoredVersion) -> [Hold] {
        guard let status = version.hook else { return [] }
        let unsearched = status.savedIn.filter {
            $0.path.isEmpty && ($0.nodeID == .none || store.node($0.nodeID)?.isLost == false)
        }
        return status.savedIn.filter { !$0.path.isEmpty }.map(Hold.saved)
            + (status.sessionFrom.isEmpty ? [] : [.session(from: status.sessionFrom)])
            + unsearched.map(Hold.saved)
    }

    private func silentTasks(using secret: Secret) -> [StoredTask] {
        store.serviceIDs(using: secret.source).flatMap { id in
            let rows = store.sharedTasks(of: id)
            return rows.filter { row in
                guard store.mayRunUnseen(row.value), row.value.spec.secretIDs.contains(secret.id),
                    !store.rotationState.isServed(secret.source, by: row.value.serviceName)
                else { return false }
                let orphan = row.value
                return !rows.contains {
                    $0.value.id != orphan.id && $0.value.position == orphan.position && $0.value.hasReplaced(orphan)
                }
            }.map(\.value)
        }
    }

    /// Whether an ended task is the only record that a credential may still be in use.
    package func mayHoldCredential(_ task: StoredTask) -> Bool {
        store.mayRunUnseen(task)
            && task.spec.secretIDs.contains { store.sharedSecret($0)?.value.versions.haveHooks == true }
    }
}

extension ReplicatedStore {
    package var loginHolds: LoginHolds { LoginHolds(store: self) }
}
