import DriverContract
import Model
import Store
import Wire

/// Facts about *rotating logins*: those that the shipped drivers for databases make, one for each version of a secret.
///
/// The cluster's record says only what it has sent. A restored database may lack a login, and a program may go on using one
/// that it has saved. So the server and the nodes are asked about these logins; `Manual/Contributors/Logins.md` says when.
package struct RotatingLogins {
    let store: ReplicatedStore

    /// The secrets whose logins a task uses as a client.
    package func secrets(usedBy task: StoredTask) -> [Secret] {
        guard !store.earlier.endsLoginsUnasked else { return [] }
        return Set(task.spec.secretIDs).sorted().compactMap { id in
            guard let row = store.sharedSecret(id), row.value.versions.haveHooks,
                row.value.versions.contains(where: \.isValidLogin),
                !store.rotationState.isServed(.secret(id), by: task.serviceName)
            else { return nil }
            return row.value
        }
    }

    /// Whether a task can write files that outlive it.
    package func writesData(_ task: StoredTask) -> Bool {
        guard task.kind != .grant else { return false }
        return !task.spec.writableMounts.isEmpty
            || store.services.read(task.serviceID) { !$0.keptVolumes.isEmpty } == true
    }

    /// The logins that a rollout gives its tasks; or, with `back`, those that it takes from them.
    package func logins(of rollout: Rollout, back: Bool = false) -> [SourceVersion] {
        guard !store.earlier.endsLoginsUnasked else { return [] }
        return rollout.steps.filter { $0.from != $0.to }.map { SourceVersion($0.source, back ? $0.from : $0.to) }
            .filter { store.sharedSecret($0.secretID)?.value[version: $0.version]?.isValidLogin == true }
    }

    package func latestTry(of login: SourceVersion) -> LoginTry? {
        store.sharedSecret(login.secretID)?.value[version: login.version]?.hook?.ownTry
    }

    /// The secrets whose drivers have logged in as the administrator with the present `seed`. A Redis that starts with its seed is left out: it
    /// accepts a new one only after the restart that the seed's rollout brings.
    package func secrets(administeredWith seed: Secret) -> [Secret] {
        if store.earlier.endsLoginsUnasked { return [] }
        guard seed.workingSeedVersion != 0, seed.workingSeedVersion == seed.completed, seed.updatesNoServer else {
            return []
        }
        return store.seededSecrets(of: seed).filter { user in
            guard user.rotationSpec.seeds[LoginContract.passwordSeed]?.folded == seed.name.folded,
                let present = user[version: user.completed], present.isValidLogin,
                present.obtained?.driver == user.spec?.driver
            else { return false }
            let isGivenToServer = user.boundServices.compactMap(store.service(boundAs:)).contains {
                ($0.spec?.task).secretIDs.contains(seed.id)
            }
            return !(user.driverTraits.keepsUserName && isGivenToServer)
        }
    }
}

// MARK: - Saved logins

extension RotatingLogins {
    /// The most files that are remembered for one version. Any one of them keeps the login.
    private static let mostSaved = 32

    /// The secret with the files that a search of `task` has found. Only a reading of a file makes the cluster forget it.
    ///
    /// A file that also has the completed version's password is no reason to keep an older one: it may be a history.
    package func taking(_ findings: LoginFindings, of task: StoredTask, into secret: Secret, at time: Timestamp)
        -> Secret
    {
        var secret = secret
        let found = findings.found.filter { $0.secretID == secret.id }
        let upToDate = Set(found.filter { $0.version == secret.completed }.map(\.path))
        let coming = store.activeRollout(of: secret).flatMap { $0.state.isForward ? $0.steps[secret.source]?.to : nil }
        for version in secret.versions where version.isValidLogin {
            guard findings.searched.contains(SourceVersion(secret.source, version.number)) else { continue }
            let isReplaced = version.number != secret.completed && version.number != coming
            let paths = found.filter { $0.version == version.number }.map(\.path).filter {
                !isReplaced || !upToDate.contains($0)
            }
            var saved = (version.hook?.savedIn ?? []).filter { file in
                let isReadAgain = file.path.isEmpty || findings.reread.contains(file.path)
                let isConfirmed = file.isAt(task) && paths.contains(file.path)
                return isConfirmed || !isReadAgain || !answers(task, for: file)
            }
            for path in paths where saved.count < Self.mostSaved {
                if !saved.contains(where: { $0.isAt(task) && $0.path == path }) {
                    saved.append(SavedLogin(path, of: task, since: time))
                }
            }
            if saved != version.hook?.savedIn { secret[version: version.number]?.hook?.savedIn = saved }
        }
        return secret
    }

    /// The secret with the record that any file of a position may have any of its valid logins.
    package func doubting(_ position: SavedLogin, in secret: Secret) -> Secret {
        var secret = secret
        for version in secret.versions where version.isValidLogin {
            let saved = version.hook?.savedIn ?? []
            let isKnown = saved.contains {
                ($0.service, $0.slot, $0.nodeID, $0.path) == (position.service, position.slot, position.nodeID, "")
            }
            if !isKnown, saved.count < Self.mostSaved {
                secret[version: version.number]?.hook?.savedIn.append(position)
            }
        }
        return secret
    }

    /// Whether a task's search replaces an earlier one: the task has taken over that one's slot or its node's disk, and no
    /// other task is there to answer.
    package func answers(_ task: StoredTask, for file: SavedLogin) -> Bool {
        guard file.service == task.serviceName else { return false }
        if file.isAt(task) { return true }
        let isSuccessor =
            file.nodeID == .none || task.slot != 0 && file.slot == task.slot
            || file.nodeID == task.nodeID && sharesWithOtherSlots(file.path, task)
        return isSuccessor
            && !store.sharedTasks(of: task.serviceID).contains { $0.value.isAlive && file.isAt($0.value) }
    }

    /// Whether all of a service's tasks on one node see the same file at a path; or, for an empty path, at every path.
    private func sharesWithOtherSlots(_ path: String, _ task: StoredTask) -> Bool {
        let hasOwnSource = task.spec.writableMounts.contains { $0.source.isEmpty || $0.source.contains("{{") }
        let kept = store.services.read(task.serviceID) { $0.keptVolumes.map(\.target) } ?? []
        return !hasOwnSource && !kept.contains { path.isEmpty || path.hasPrefix($0) }
    }
}

extension SavedLogin {
    package init(_ path: String, of task: StoredTask, since: Timestamp) {
        self.init()
        service = task.serviceName
        slot = task.slot
        nodeID = task.nodeID
        self.path = path
        self.since = since
    }

    fileprivate func isAt(_ task: StoredTask) -> Bool {
        service == task.serviceName && slot == task.slot && nodeID == task.nodeID
    }
}

extension ReplicatedStore {
    package var rotatingLogins: RotatingLogins { RotatingLogins(store: self) }
}
