import Model
import SharedRules
import Store
import Wire

// The words of each command's audit record, such as `secret.update` with `version 3`. Every manager must word a record
// alike, or their hashes differ: a change of any text here needs a new level.

extension AuditRules {
    /// The record of a command; `nil`: it is the cluster's own routine, which is not audited. The `switch` has no
    /// `default`, so a new command must be decided here.
    static func auditRecord(of command: Command, _ outcome: Outcome, _ tx: Transaction) -> AuditRecord? {
        var version: String { outcome.version == 0 ? "" : "version \(outcome.version)" }
        func usedSecrets(_ id: ServiceID) -> String { tx.store.services[id]?.auditDetail(in: tx.store) ?? "" }
        switch command {
        case .bootstrap(let bootstrap):
            return AuditRecord("cluster.create", tx.context, detail: "on \(bootstrap.node?.name ?? "")")
        case .createSecret(let create):
            return auditRecord("create", .secret(create.id), tx, else: create.spec?.name)
        case .updateSecret(let update) where update.change?.retire == true && !tx.earlier.ignoresRetireRequests:
            return auditRecord("retire", .secret(update.id), tx)
        case .updateSecret(let update)
        where update.change?.rollout?.leaked == true && tx.store.traits(of: .secret(update.id)).isPublished:
            return auditRecord("rotate", .secret(update.id), tx, "after a leak")
        case .updateSecret(let update) where update.change?.rotate == true && !tx.earlier.lacksDrivers:
            return auditRecord("rotate", .secret(update.id), tx)
        // A hundred services' tokens would fill the trail within weeks.
        case .rotationResult(let result)
        where result.asked == .zero && tx.store.traits(of: .secret(result.secretID)).renewal == .inPlace:
            return nil
        case .hookResult(let result) where result.credentialCheck?.listedKeys.isEmpty == false:
            guard let issuer = tx.store.tokenIssuer, issuer.authority?.since == tx.time, issuer.authority?.other == 0
            else { return nil }
            let keyID = issuer[version: issuer.completed]?.obtained?.keyID ?? ""
            return AuditRecord("issuer.activate", tx.context, name: keyID, detail: "seen at the issuer's URL")
        case .changeCluster(let change) where !change.confirmedKey.isEmpty && !tx.earlier.lacksIdentityTokens:
            return AuditRecord("issuer.activate", tx.context, name: change.confirmedKey, detail: "confirmed")
        case .changeCluster(let change) where change.recoveryKey != nil && !tx.earlier.lacksRecoveryKey:
            return AuditRecord("cluster.recovery-key", tx.context)
        case .rotationResult(let result):
            return outcome.version == 0 ? nil : auditRecord("update", .secret(result.secretID), tx, version)
        case .updateSecret(let update):
            return auditRecord(
                update.change?.rollback == true ? "rollback" : "update", .secret(update.id), tx, version)
        case .removeSecret(let remove): return auditRecord("remove", .secret(remove.id), tx)
        case .createConfig(let create):
            return auditRecord("create", .config(create.id), tx, else: create.spec?.name)
        case .updateConfig(let update):
            return auditRecord(
                update.change?.rollback == true ? "rollback" : "update", .config(update.id), tx, version)
        case .removeConfig(let remove): return auditRecord("remove", .config(remove.id), tx)
        case .createService(let create):
            let name = tx.earlier.lacksGrants ? create.spec?.name : create.spec?.workload.storedName
            return auditRecord("create", .service(create.id), tx, usedSecrets(create.id), else: name)
        case .updateService(let update):
            return auditRecord(
                update.rollback ? "rollback" : "update", .service(update.id), tx, usedSecrets(update.id)
            )
        case .removeService(let remove): return auditRecord("remove", .service(remove.id), tx)
        case .createNetwork(let create):
            return auditRecord("create", .network(create.id), tx, else: create.spec?.name)
        case .moveNetwork(let move):
            return auditRecord(
                "move", .network(tx.store.network(named: move.name)?.id ?? .none), tx, else: move.name)
        case .removeNetwork(let remove): return auditRecord("remove", .network(remove.id), tx)
        case .publishStack(let publish):
            return AuditRecord(publish.set ? "set.update" : "stack.deploy", tx.context, name: publish.stack)
        case .undoDeploy(let undo): return AuditRecord("stack.rollback", tx.context, name: undo.stack)
        case .steerStack(let steer): return AuditRecord("stack.\(steer.action.word)", tx.context, name: steer.stack)
        case .declareLost(let lost):
            let detail = lost.acceptsEmpty ? "with their data" : ""
            return AuditRecord("node.lost", tx.context, name: Names.list(lost.nodes), detail: detail)
        case .moveVolume(let move):
            let detail = tx.store.nodes[move.nodeID].map { "to \($0.name)" } ?? "empty, on any node"
            return AuditRecord("volume.move", tx.context, name: move.volume, detail: detail)
        case .steerRollout(let steer):
            let verb = steer.action == .pause ? "pause" : steer.action == .abort ? "abort" : "resume"
            return auditRecord(verb, .rollout(steer.id), tx)
        case .recordExec(let exec): return auditRecord("exec", .task(exec.taskID), tx, exec.program)
        case .addNode(let add):
            let detail = "as \(word(add.node?.spec?.role)), token \(add.token.short)"
            return auditRecord("join", .node(add.node?.id ?? .none), tx, detail)
        case .updateNode(let update):
            guard tx.actor?.kind != .cluster else { return nil }
            return auditRecord(
                update.approve ? "approve" : "update", .node(update.id), tx, detail(update.spec))
        case .removeNode(let remove):
            return auditRecord("remove", .node(remove.id), tx, remove.force ? "by force" : "")
        case .rotateToken(let rotate):
            let token = rotate.token ?? JoinToken()
            return AuditRecord(
                token.limited ? "token.create" : "token.rotate", tx.context, name: token.handle.short,
                detail: "for a \(word(token.role))")
        case .noteBackup(let note) where note.automatic != nil && !tx.earlier.lacksRecoveryKey: return nil
        case .noteBackup(let note):
            let verb = note.news == .stored ? "store" : note.news == .rehearsed ? "rehearse" : "fail"
            return AuditRecord("backup.\(verb)", tx.context)
        case .turnKeys(let turn):
            return turn.activated == 0 ? nil : AuditRecord("keys.rotate", tx.context, detail: "epoch \(turn.activated)")
        case .changeCluster(let change) where change.authority != nil && !tx.earlier.lacksAuthority:
            let skipped = change.authority?.skipped.joined(separator: ", ") ?? ""
            return AuditRecord(
                change.authority?.pauses == true ? "authority.pause" : "authority.resume", tx.context,
                detail: skipped.isEmpty ? "" : "without \(skipped)")
        case .changeCluster(let change) where change.concernsProblem && !tx.earlier.lacksAcceptances:
            let problem = change.accept ?? change.reopen ?? Acceptance()
            return AuditRecord(
                change.accept == nil ? "problem.reopen" : "problem.accept", tx.context, name: problem.code,
                detail: [problem.object?.text ?? "", problem.note].filter { !$0.isEmpty }.joined(separator: ": "))
        case .changeCluster(let change) where change.testsNotifications && !tx.earlier.lacksNotifications:
            return AuditRecord("notify.test", tx.context)
        case .changeCluster(let change) where change.concernsMove && !tx.earlier.lacksSwarmMoves: return nil
        case .changeCluster(let change) where change.unlocked != .none:
            return auditRecord("unlock", .node(change.unlocked), tx)
        case .changeCluster(let change) where !change.compromised.isEmpty && !tx.earlier.ignoresCompromisedNodes:
            return AuditRecord("node.compromised", tx.context, name: change.compromised)
        case .changeCluster(let change): return AuditRecord("cluster.update", tx.context, detail: detail(change))
        case .raiseLevel(let raise): return AuditRecord("cluster.upgrade", tx.context, detail: "level \(raise.level)")
        case .changeUser(let change):
            return AuditRecord(
                "user.\(change.verb)", tx.context, name: change.name, id: outcome.id, detail: change.auditDetail)
        case .changeAllowances(let change):
            return AuditRecord(
                "stack.allow", tx.context, name: change.stack, detail: detail(change, tx))
        case .admitKey(let admit):
            let key = admit.key ?? UserKey()
            let user = tx.store.users[admit.userID] ?? User()
            let account = user.signOn.map { "account \(admit.subject) of \($0.issuer), " } ?? ""
            return AuditRecord(
                "user.login", tx.context, name: user.name, id: admit.userID.bytes,
                detail: "\(account)key \(key.digits), \(key.note)")
        case .recordAccess(let record):
            var audited = AuditRecord(record.action, tx.context, name: record.name, detail: record.detail)
            audited.refusal = record.isRefusal ? UInt32(FailureCode.denied.exitCode) : 0
            return audited
        case .observeNodes, .approveMember, .changeTasks, .stagePiece, .renewNode, .hookResult, .noteNotifications,
            .resetTimes:
            return nil
        }
    }

    private static func word(_ role: Role?) -> String { role == .manager ? "manager" : "worker" }

    private static func detail(_ spec: NodeSpec?) -> String {
        guard let spec else { return "" }
        let availability = spec.availability == .drain ? "drain" : spec.availability == .pause ? "pause" : "active"
        return "\(word(spec.role)), \(availability)"
    }

    private static func detail(_ change: ChangeCluster) -> String {
        let parts: [(Bool, String)] = [
            (change.certificateSeconds != 0, "cert-expiry \(change.certificateSeconds)s"),
            (change.taskHistory != 0, "task-history-limit \(change.taskHistory)"),
            (change.auditDays != 0, "audit-days \(change.auditDays)"),
            (!change.addressPools.isEmpty, "default-addr-pool \(change.addressPools.joined(separator: " "))"),
            (change.subnetPrefix != 0, "default-addr-pool-mask-length \(change.subnetPrefix)"),
            (!change.nodePool.isEmpty, "node-addr-pool \(change.nodePool)"),
            (change.autolock != nil, "autolock \(change.autolock == true)"),
            (change.defaultLock != nil, "lock \(change.defaultLock == true)"),
            (change.peerUnlock != nil, "peer-unlock \(change.peerUnlock == true)"),
            (change.passphrase != nil, "passphrase set"), (change.removePassphrase, "passphrase removed"),
            (!change.rotate.isEmpty, "new keys wanted"), (change.seenUnlockEpoch != 0, "unlock key shown"),
        ]
        return parts.filter(\.0).map(\.1).joined(separator: ", ")
    }

    private static func detail(_ change: ChangeAllowances, _ tx: Transaction) -> String {
        let current =
            change.addsCurrent ? tx.store.allowances[change.stack]?.allowances.filter { $0.since == tx.time } ?? [] : []
        let removed = change.removed.isEmpty ? "" : "no longer \(change.removed.flags)"
        return [(change.added + current).flags, removed].filter { !$0.isEmpty }.joined(separator: "; ")
    }
}

extension ChangeUser {
    var verb: String { creates ? "create" : removes ? "remove" : resumes ? "resume" : "update" }

    var auditDetail: String {
        var parts =
            permitsAdded.map(\.text)
            + permitsRemoved.map { "no longer \($0.role == .unspecified ? "on \($0.stack)" : $0.text)" }
        if let key { parts.append("key \(key.digits)") }
        if invitation != nil { parts.append("invited") }
        if let trust { parts.append(trust.text) }
        if let signOn { parts.append(signOn.text) }
        if endsSignOn { parts.append("no longer single sign-on") }
        if !service.isEmpty { parts.append("service \(service)") }
        if settles { parts.append("changes accepted") }
        if !keyRemoved.isEmpty { parts.append("key \(keyRemoved) removed") }
        return parts.joined(separator: "; ")
    }
}
