import Meanings
import Model
import SharedRules
import Store
import Text
import Wire

// Puts the holds into words, for problems and for the commands that would end a login.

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
                "put the current login into that file, or take the old one out and let the program read the secret at each "
                + "start; then \(Workload(storedName: file.service).restartAdvice). If no program needs the login: \(retire)"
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
        let isSearching = holds.contains(where: \.hold.isSearch)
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
