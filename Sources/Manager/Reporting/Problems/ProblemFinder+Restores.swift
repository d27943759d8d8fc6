import DriverContract
import Meanings
import Model
import Queries
import SharedRules
import Store
import Text
import Wire

// Problems of a cluster that was restored from a backup.
//
// A restore loses what came after the backup. So it brings back credentials that may have been revoked since, and it lacks
// values that running tasks and servers still have.

extension ProblemFinder {
    var restoreProblems: [Problem] { unknownValues + revivedCredentials }

    // MARK: Values that the cluster lacks

    /// One problem for each secret, about the newest value that a task has of it.
    private var unknownValues: [Problem] {
        let files = observed.unknownValues.flatMap { node, files in
            files.filter { store.valueGuards.isUnknown($0, on: node) }.map { (node: node, file: $0) }
        }
        let byName = Dictionary(grouping: files, by: \.file.name)
        return byName.sorted { $0.key < $1.key }.compactMap { name, same in
            // A login's user name is renewed together with it.
            if let head = store.secret(named: name)?.head, byName[head] != nil, head != name { return nil }
            let newest = same.max {
                ($0.file.guarded?.created ?? .zero, $0.file.taskID) < (
                    $1.file.guarded?.created ?? .zero, $1.file.taskID
                )
            }
            guard let (id, file) = newest, let row = store.node(id) else { return nil }
            let node = store.shownName(row)
            let host = SocketAddress(row.address)?.host ?? node
            let noun =
                file.guarded?.isDataKey == true ? "data key" : file.guarded?.isRenewable == true ? "login" : "password"
            return Problem(
                .valueUnknown, file.object, since: store.valueGuards.era,
                "task \(file.taskName.printable) on \(node) has a newer \(noun) \(file.name.printable) than the restored cluster, and is left as it is",
                try: takeOverAdvice(for: file, at: host, among: Set(byName.keys)))
        }
    }

    /// - Parameter unknown: the names of all secrets with this problem.
    private func takeOverAdvice(for file: GuardedFile, at host: String, among unknown: Set<String>) -> String {
        let name = file.name.printable.shellWord
        let accept = "conclave problem accept value-unknown \(name)"
        let secret = store.secret(file.secretID)
        guard file.guarded?.isRenewable != true else {
            guard let head = secret.map(store.head) else {
                return "deploy its service again; or, to stop the task: \(accept)"
            }
            let seed = head.rotationSpec.seedNames.first(where: unknown.contains)
            return (seed.map { "take \($0) over first, and then: " } ?? "") + "conclave secret rotate \(head.name)"
        }
        let read =
            "ssh root@\(host.printable.shellWord) cat \(file.path.printable.shellWord.shellWord) | conclave secret"
        guard secret != nil else {
            let mark = file.guarded?.isDataKey == true ? "--key data " : ""
            return "before it ends: \(read) create \(mark)\(name) -; deploy its service again; then: \(accept)"
        }
        return "before it ends: \(read) update --force \(name) -; or, to give that value up: \(accept)"
    }

    /// How to get in again at a server whose administrator's password has changed after the backup; `nil`: the secret's seed
    /// is not from a backup.
    func resetAdvice(forSeedOf login: Secret) -> String? {
        guard let record = store.cluster?.restore, let kind = DatabaseServer.Kind(rawValue: login.driverName),
            let seed = login.rotationSpec.seeds["password"].flatMap(store.secret(named:)), isFromBackup(seed, record)
        else { return nil }
        let cause = "the password may have changed after the backup, so "
        let service = login.boundServices.first.flatMap(store.service(boundAs:))
        guard kind == .postgres, let service, let program = service.spec?.task?.program,
            case let server = DatabaseServer(kind, variables: program.variables), let account = server.administrator,
            program.secret(inVariable: account.variable)?.secretID == seed.id
        else {
            let way =
                kind == .postgres
                ? "psql's \\password on the server's own host" : "ALTER USER in the server's --init-file"
            return cause + "set a new one with \(way), and store it: conclave secret update \(seed.name) FILE"
        }
        // The image trusts its own socket, and the password reaches no argument list.
        let password = "\"$\(account.variable)\""
        let client = "psql -U \(account.user.shellWord) -d \((server.database ?? "").shellWord) -c \"\\password\""
        let script = "printf \"%s\\n\" \(password) \(password) | \(client)"
        return cause
            + "reset it: conclave exec \(service.name) sh -c \(script.shellQuoted); then conclave secret check \(login.name)"
    }

    // MARK: Credentials that have come back

    private typealias Revived = (name: String, words: String, remedy: String)

    private static let namedValues = 4

    /// One problem for each credential that is still the one from the restored backup, and one for the applications' values
    /// together. The cluster can't know whether any was revoked in the time that the restore has lost.
    private var revivedCredentials: [Problem] {
        guard let cluster = store.cluster, let record = cluster.restore else { return [] }
        let revived = revivedOwnKeys(of: cluster, record) + revivedSigningKeys(record) + revivedValues(record)
        return revived.map { name, words, remedy in
            Problem(
                .credentialRevived, Self.credential(name), since: record.restored,
                "\(words) is that of the restored backup from \(record.taken.wholeSecondsText), and may have been revoked since",
                try: "\(remedy); or, if it was not: conclave problem accept credential-revived \(name)")
        }
    }

    private static func credential(_ name: String) -> ProblemObject { ProblemObject("credential", name, id: "") }

    private func revivedOwnKeys(of cluster: Cluster, _ record: RestoreRecord) -> [Revived] {
        var revived: [Revived] = []
        for (role, word, handle) in [
            (Role.manager, "manager", record.managerToken), (.worker, "worker", record.workerToken),
        ]
        where cluster.standingToken(role)?.handle == handle {
            revived.append(
                ("\(word)-token", "the join token for \(word)s", "conclave swarm join-token --rotate \(word)"))
        }
        if store.secret(record.authorityID)?[version: record.authorityVersion] != nil {
            revived.append(("authority-root", "the certificate authority's root", "conclave authority rotate"))
        }
        if hasRestoredIssuerKey {
            revived.append(("issuer-key", "the key that signs identity tokens", "conclave issuer rotate --leaked"))
        }
        if let lock = cluster.lock, lock.autolock, lock.epoch == record.unlockEpoch {
            revived.append(("unlock-key", "the unlock key", "conclave swarm unlock-key --rotate"))
        }
        return revived
    }

    private func revivedSigningKeys(_ record: RestoreRecord) -> [Revived] {
        record.signingKeys.compactMap(store.secret).filter { isFromBackup($0, record) }.map { key in
            let recipe = key.rotationRecipe
            let command = recipe.isEmpty ? "update --leaked \(key.name) FILE" : "rotate --leaked \(key.name)"
            return (key.name, "the signing key \(key.name)", "conclave secret \(command)")
        }
    }

    private func revivedValues(_ record: RestoreRecord) -> [Revived] {
        let name = "other-secrets"
        let isAccepted = store.acceptances.contains {
            $0.covers(ProblemCode.credentialRevived.rawValue, Self.credential(name))
        }
        guard record.namesValues, !isAccepted else { return [] }
        var names: [String] = []
        store.secrets.scan(from: .none) { id, secret in
            if isFromBackup(secret, record), !record.signingKeys.contains(id), !hasOwnReport(secret) {
                names.append(secret.name)
            }
            return names.count <= Self.namedValues
        }
        guard !names.isEmpty else { return [] }
        let list = names.prefix(Self.namedValues).sorted().joined(separator: ", ")
        let more = names.count > Self.namedValues ? " and more" : ""
        return [(name, "the value of \(list)\(more)", "replace again each one that had leaked or was changed")]
    }

    /// Whether another problem covers a secret's return. No `default`, so that a new role has to answer.
    private func hasOwnReport(_ secret: Secret) -> Bool {
        switch secret.traits.remedy {
        // A token is revoked with its issuer's key.
        case .newRoot, .withdrawal, .expiry: true
        case .newValue, .newKey, .reencryption, .newLogin, .newURL:
            store.head(of: secret).rotation?.hasRestoredRemark == true
        }
    }

    private func isFromBackup(_ secret: Secret, _ record: RestoreRecord) -> Bool {
        secret[version: secret.completed].map { $0.created <= record.taken } == true
    }
}
