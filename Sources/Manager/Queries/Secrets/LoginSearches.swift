import Bytes
import Meanings
import Model
import SharedRules
import Store
import Wire

/// Says what the nodes are asked about logins that tasks may have saved in files, and which of their answers count.
///
/// Gitea and Nextcloud copy their login into a file at the first start, and never read the variable again. A restart with
/// the new login therefore proves nothing.
package struct LoginSearches {
    let store: ReplicatedStore

    /// The question about a task, without the logins' marks; `nil`: it has no rotating login, or keeps no files.
    package func search(of task: StoredTask) -> LoginSearch? {
        guard store.rotatingLogins.writesData(task) else { return nil }
        let secrets = store.rotatingLogins.secrets(usedBy: task)
        guard !secrets.isEmpty else { return nil }
        var search = LoginSearch()
        search.taskID = task.id
        search.round = round(of: secrets)
        for secret in secrets {
            for version in secret.versions where version.isValidLogin && search.logins.count < LoginFindings.mostLogins
            {
                search.logins.append(
                    SoughtLogin {
                        $0.secretID = secret.id
                        $0.version = version.number
                    })
                for file in version.hook?.savedIn ?? []
                where !file.path.isEmpty && store.rotatingLogins.answers(task, for: file) {
                    search.remembered.append(FoundLogin(SourceVersion(secret.source, version.number), in: file.path))
                }
            }
        }
        search.remembered = Array(search.remembered.prefix(LoginFindings.mostRemembered))
        return search
    }

    /// A task gets an old login only in a rollout, so one search after each is enough.
    private func round(of secrets: [Secret]) -> UInt64 {
        let due = secrets.filter { secret in
            store.credentialNeeds.isAtRest(secret) && secret.oldCredentials.contains(where: \.isValidLogin)
        }
        guard !due.isEmpty else { return 0 }
        var hash = RollingHash(0)
        for secret in due {
            hash.fold(secret.standing?.rolloutID.low ?? 0)
            hash.fold(secret.completed)
        }
        return hash.value | 1
    }

    /// The live tasks that may have saved a login of `secret`, each with its answer if that is up to date. Of two tasks in
    /// one place, only the newer answers for the files.
    package func answers(about secret: Secret, observed: [TaskID: TaskStatus]) -> [(
        task: StoredTask, findings: LoginFindings?
    )] {
        guard secret.versions.contains(where: \.isValidLogin) else { return [] }
        var seen: Set<String> = []
        let tasks = store.tasks(using: secret.source).filter(store.rotatingLogins.writesData)
        return tasks.sorted { $0.creation > $1.creation }.compactMap { task in
            let secrets = store.rotatingLogins.secrets(usedBy: task)
            guard secrets.contains(where: { $0.id == secret.id }) else { return nil }
            // The search at its end is still to come.
            guard task.isActive else { return (task, nil) }
            guard seen.insert("\(task.name) \(task.nodeID)").inserted else { return nil }
            let findings = observed[task.id]?.loginFindings
            return (task, findings?.round == round(of: secrets) ? findings : nil)
        }
    }

    /// Whether the store lacks something that a search has found, or has found to be gone.
    package func isNews(_ findings: LoginFindings, of task: StoredTask, about secret: Secret) -> Bool {
        store.rotatingLogins.taking(findings, of: task, into: secret, at: .zero) != secret
    }
}

extension ReplicatedStore {
    package var loginSearches: LoginSearches { LoginSearches(store: self) }
}
