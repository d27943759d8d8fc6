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

    /// Which sessions at the server would show that an old login is in use.
    ///
    /// A task that has ended may have left connections in a pooler, which stay idle. A task that was notified instead may go
    /// on working with its open connections, and may need a moment before its new ones have the new login.
    package func sessionRule(of secret: Secret, ledger: [TaskID: [HeldVersion]]) -> SessionRule {
        var rule = SessionRule()
        let oldest = secret.oldCredentials.first?.created ?? .zero
        rule.since = max(secret.standing?.lastClientEnd ?? .zero, oldest)
        let meta = store.rollouts[secret.standing?.rolloutID ?? .none]?.meta
        let changed = meta?.updated ?? secret.standing?.replaced ?? .zero
        let clients = store.tasks(using: secret.source).filter {
            !store.rotationState.isServed(secret.source, by: $0.serviceName)
        }
        func wasNotified(_ task: StoredTask) -> Bool {
            let isOlder = task.meta?.created ?? .zero <= changed
            return isOlder && (ledger[task.id]?[secret.source]?.atStart != true || task.kind == .grant)
        }
        guard clients.contains(where: wasNotified) else { return rule }
        // One notified service must not excuse the sessions of another that was restarted.
        let restarted = clients.filter { !wasNotified($0) }.flatMap(\.addresses)
        rule.restarted = restarted.prefix(Self.mostAddresses).map { "\(IPv4Address($0.address))" }
        rule.ended = rule.since
        rule.noticed = meta?.created ?? changed
        let overlap = store.rollouts[secret.standing?.rolloutID ?? .none]?.spec?.overlapMilliseconds ?? 0
        rule.since = max(rule.since, changed.adding(milliseconds: max(overlap, Self.noticeMilliseconds)))
        return rule
    }

    private static let noticeMilliseconds: UInt64 = 60_000
    private static let mostAddresses = 256
}

// MARK: - In words

extension LoginHolds {
    package func holder(_ hold: Hold, of version: UInt64, in secret: Secret) -> LoginHolder {
        var holder = LoginHolder()
        holder.version = version
        let retire = "conclave secret retire \(secret.name)"
        switch hold {
        case .silentTask(let task):
            let node = nodeName(task.nodeID)
            holder.reason = "task \(task.name) may still run with it on \(node), which is down"
            holder.advice = "bring that node back; or, if its host is off: conclave node lost \(node)"
        case .saved(let file) where file.path.isEmpty:
            let service = Workload(storedName: file.service)
            let place = file.nodeID == .none ? "" : " on \(nodeName(file.nodeID))"
            holder.reason = "\(service) may have saved it in its data\(place), which could not be searched"
            holder.advice =
                "let \(service) run, so that its files are searched, and upgrade Conclave on its node if that is older; "
                + "or, to retire it anyway: \(retire)"
            holder.outlivesTasks = true
        case .saved(let file):
            holder.reason =
                "\(Workload(storedName: file.service)) has saved it in \(file.path.printable) on \(nodeName(file.nodeID))"
            holder.advice =
                "make the program take its login from the secret at each start; or put the current login into that file, "
                + "then \(Workload(storedName: file.service).restartAdvice). To lock the program out instead: \(retire)"
            holder.isEvidence = true
            holder.outlivesTasks = true
        case .session(let address):
            holder.reason =
                "a client at \(address.printable) used it after it was replaced; that may be a program "
                + "that has kept it, or a thief"
            holder.advice = "if that client is yours, give it the current login and restart it; then: \(retire)"
            holder.isEvidence = true
            holder.outlivesTasks = true
        case .search(let task):
            let node = nodeName(task.nodeID)
            holder.reason = "\(node) has not said whether task \(task.name) has saved it in its data"
            holder.advice =
                "check that node's engine, and upgrade Conclave there if it is older; or, to retire it anyway: \(retire)"
        case .noSuccessor:
            holder.reason = "the login of v\(secret.completed), which is to replace it, does not work"
            holder.advice = "conclave secret rotate \(secret.name)"
            holder.isOfSuccessor = true
        }
        return holder
    }

    private func nodeName(_ id: NodeID) -> String { store.node(id).map(store.shownName) ?? "a removed node" }

    /// All who would be locked out of the logins of `secret`, and whether an old login's fate is about to be decided.
    package func holders(of secret: Secret, _ observed: Observations) -> (holders: [LoginHolder], awaitsVerdict: Bool) {
        if store.traits(of: secret).hasTwoRounds { return (keyHolder(of: secret, observed).map { [$0] } ?? [], false) }
        guard secret.head.isEmpty, secret.versions.haveHooks else { return ([], false) }
        let holds = holds(on: secret, observed: observed.tasks)
        let present = secret[version: secret.completed].map(rememberedHolds(on:)) ?? []
        var holders = (holds + present.map { (secret.completed, $0) }).map {
            holder($0.hold, of: $0.version, in: secret)
        }
        let readers = store.versionReaders.oldReaders(of: secret, ledger: observed.ledger).map { ($0.version, $0.task) }
        for (version, task) in readers + store.credentialNeeds.keptCredentials(of: secret)
        where secret[version: version]?.mayHaveCredential == true {
            holders.append(
                LoginHolder {
                    $0.version = version
                    $0.reason = "task \(task.name) may still use it"
                    $0.advice = task.workload.restartAdvice
                })
        }
        // A search that is under way may show that a file no longer has the login.
        let isSearching = holds.contains { if case .search = $0.hold { true } else { false } }
        let lasting = holds.filter {
            switch $0.hold {
            case .search: false
            case .saved: !isSearching
            case .silentTask, .session, .noSuccessor: true
            }
        }.map(\.version)
        let soon = observed.time.adding(milliseconds: Self.verdictMilliseconds)
        let isDue = store.credentialNeeds.unneededCredentials(of: secret, sparing: lasting + readers.map(\.0)).contains
        {
            $0.isValidLogin && $0.hook?.retireAfter ?? .zero <= soon
        }
        let isRetiring = secret.versions.contains { $0.hook?.ending != nil && $0.hook?.error.isEmpty == true }
        return (Array(holders.prefix(Self.mostHolders)), isRetiring || isDue && store.credentialNeeds.isAtRest(secret))
    }

    /// The task on a silent node for which a signing key's old version stays accepted.
    package func keyHolder(of key: Secret, _ observed: Observations) -> LoginHolder? {
        guard key.overlapEnd != nil,
            case .absent(let task)? = store.keyProgress.missingTask(of: key.source, ledger: observed.ledger)
        else { return nil }
        return holder(.silentTask(task), of: key.standing?.formerKey ?? 0, in: key)
    }

    /// A verdict that is due within this time is worth waiting for.
    private static let verdictMilliseconds: UInt64 = 6000
    private static let mostHolders = 64
}

extension ReplicatedStore {
    package var loginHolds: LoginHolds { LoginHolds(store: self) }
}
