import Bytes
import Model
import Wire

// MARK: - The audit trail

extension ReplicatedStore {
    /// `nil` below level 4.
    package var auditHead: AuditHead? { level < FeatureLevel.audit ? nil : audit.head(days: auditDays) }

    /// - Throws: `unimplemented` below level 4.
    package func readAudit(_ read: ReadAudit) throws(Failure) -> AuditPage {
        try checkHasAudit()
        guard let records = audit.records(read) else { throw Failure(.integrity, "the audit trail can't be decoded") }
        return AuditPage {
            $0.records = records
            $0.head = auditHead
        }
    }

    package func checkHasAudit() throws(Failure) {
        guard level < FeatureLevel.audit else { return }
        throw Failure(
            .unimplemented, "this cluster has no audit trail yet",
            why: "it works at feature level \(level) until every manager offers level \(FeatureLevel.audit)",
            try: "conclave status shows each manager's version and level")
    }

    mutating func appendToAudit(_ deeds: [AuditRecord]) {
        guard level >= FeatureLevel.audit else { return }
        for deed in deeds { audit.append(deed, days: auditDays) }
    }

    private var auditDays: UInt32 { (cluster?.spec ?? ClusterSpec()).effectiveAuditDays }
}

// MARK: - What a command did

// Every manager must word a record alike, or their hashes differ: a change of any text here needs a new level.
extension ReplicatedStore {
    /// The records for a command that has just been executed or refused.
    func deeds(of command: Command, _ outcome: Outcome, _ at: ApplyContext) -> [AuditRecord] {
        var deeds: [AuditRecord] = []
        if var deed = deed(of: command, outcome, at) {
            deed.refusal = UInt32(outcome.failure?.code.exitCode ?? 0)
            // Nobody asked for a command of the cluster itself, which tries again at once.
            if deed.refusal == 0 || at.actor?.kind != .cluster { deeds.append(deed) }
        }
        if case .publishStack = command { deeds += deployedObjects(at) }
        for change in changes where change.isNewState {
            guard case .rollout(let id) = change.object, let rollout = rollouts[id],
                rollout.state == .completed || rollout.state == .rolledBack
            else { continue }
            let action = rollout.state == .completed ? "rollout.complete" : "rollout.rollback"
            deeds.append(deed(action, change.object, at, at.level >= FeatureLevel.sets ? Self.detail(rollout) : ""))
        }
        return deeds
    }

    private func deed(of command: Command, _ outcome: Outcome, _ at: ApplyContext) -> AuditRecord? {
        var version: String { outcome.version == 0 ? "" : "version \(outcome.version)" }
        func usedSecrets(_ id: ServiceID) -> String { services[id]?.auditDetail(in: self) ?? "" }
        switch command {
        case .bootstrap(let bootstrap):
            return AuditRecord("cluster.create", at, detail: "on \(bootstrap.node?.name ?? "")")
        case .createSecret(let create): return deed("secret.create", .secret(create.id), at, else: create.spec?.name)
        case .updateSecret(let update) where update.change?.retire == true && at.level >= FeatureLevel.sets:
            return deed("secret.retire", .secret(update.id), at)
        case .updateSecret(let update):
            return deed(
                update.change?.rollback == true ? "secret.rollback" : "secret.update", .secret(update.id), at, version)
        case .removeSecret(let remove): return deed("secret.remove", .secret(remove.id), at)
        case .createConfig(let create): return deed("config.create", .config(create.id), at, else: create.spec?.name)
        case .updateConfig(let update):
            return deed(
                update.change?.rollback == true ? "config.rollback" : "config.update", .config(update.id), at, version)
        case .removeConfig(let remove): return deed("config.remove", .config(remove.id), at)
        case .createService(let create):
            return deed("service.create", .service(create.id), at, usedSecrets(create.id), else: create.spec?.name)
        case .updateService(let update):
            return deed(
                update.rollback ? "service.rollback" : "service.update", .service(update.id), at, usedSecrets(update.id)
            )
        case .removeService(let remove): return deed("service.remove", .service(remove.id), at)
        case .publishStack(let publish):
            return AuditRecord(publish.set ? "set.update" : "stack.deploy", at, name: publish.stack)
        case .steerRollout(let steer):
            let verb = steer.action == .pause ? "pause" : steer.action == .abort ? "abort" : "resume"
            return deed("rollout.\(verb)", .rollout(steer.id), at)
        case .recordExec(let exec): return deed("task.exec", .task(exec.taskID), at, exec.program)
        case .addNode(let add):
            let detail = "as \(Self.word(add.node?.spec?.role)), token \(add.token.short)"
            return deed("node.join", .node(add.node?.id ?? .none), at, detail)
        case .updateNode(let update):
            guard at.actor?.kind != .cluster else { return nil }
            return deed(update.approve ? "node.approve" : "node.update", .node(update.id), at, Self.detail(update.spec))
        case .removeNode(let remove): return deed("node.remove", .node(remove.id), at, remove.force ? "by force" : "")
        case .rotateToken(let rotate):
            let token = rotate.token ?? JoinToken()
            return AuditRecord(
                token.limited ? "token.create" : "token.rotate", at, name: token.handle.short,
                detail: "for a \(Self.word(token.role))")
        case .noteBackup(let note):
            let verb = note.news == .stored ? "store" : note.news == .rehearsed ? "rehearse" : "fail"
            return AuditRecord("backup.\(verb)", at)
        case .turnKeys(let turn):
            return turn.activated == 0 ? nil : AuditRecord("keys.rotate", at, detail: "epoch \(turn.activated)")
        case .changeCluster(let change) where change.unlocked != .none:
            return deed("node.unlock", .node(change.unlocked), at)
        case .changeCluster(let change) where !change.compromised.isEmpty && at.level >= FeatureLevel.sets:
            return AuditRecord("node.compromised", at, name: change.compromised)
        case .changeCluster(let change): return AuditRecord("cluster.update", at, detail: Self.detail(change))
        case .raiseLevel(let raise): return AuditRecord("cluster.upgrade", at, detail: "level \(raise.level)")
        case .observeNodes, .approveMember, .changeTasks, .stagePiece, .renewNode, .hookResult: return nil
        }
    }

    /// One record for each secret, config and service that a stack has changed.
    private func deployedObjects(_ at: ApplyContext) -> [AuditRecord] {
        var seen: Set<Change.Object> = []
        return changes.compactMap { change in
            guard change.object.kind.isInStacks, seen.insert(change.object).inserted else { return nil }
            let detail = auditTexts(of: change.object)?.detail ?? ""
            let action = "\(change.object.kind.word).\(change.action.word)"
            return AuditRecord(action, at, name: change.name, id: change.object.id, detail: detail)
        }
    }

    /// - Parameter wanted: the name of an object that was not created.
    private func deed(
        _ action: String, _ object: Change.Object, _ at: ApplyContext, _ detail: String = "",
        else wanted: String? = nil
    ) -> AuditRecord {
        let name = changes.first { $0.object == object }?.name ?? auditTexts(of: object)?.name ?? wanted ?? ""
        return AuditRecord(action, at, name: name, id: object.id, detail: detail)
    }

    private static func word(_ role: Role?) -> String { role == .manager ? "manager" : "worker" }

    /// The versions and, for a rollback, its cause; never what a program printed.
    private static func detail(_ rollout: Rollout) -> String {
        let steps = rollout.steps.prefix(8).map { "\($0.name) v\($0.from) → v\($0.to)" }
        let versions = (steps + (rollout.steps.count > 8 ? ["…"] : [])).joined(separator: ", ")
        return rollout.state == .completed ? versions : "\(versions); \(rollout.message.withoutProgramOutput)"
    }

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
            (change.autolock != nil, "autolock \(change.autolock == true)"),
            (change.peerUnlock != nil, "peer-unlock \(change.peerUnlock == true)"),
            (change.passphrase != nil, "passphrase set"), (change.removePassphrase, "passphrase removed"),
            (!change.rotate.isEmpty, "new keys wanted"), (change.seenUnlockEpoch != 0, "unlock key shown"),
        ]
        return parts.filter(\.0).map(\.1).joined(separator: ", ")
    }
}

extension AuditRecord {
    /// The bound of each text: a refused command may carry any name.
    private static let textBytes = 1024

    init(_ action: String, _ at: ApplyContext, name: String = "", id: Bytes = Bytes(), detail: String = "") {
        self.init()
        let actor = at.actor ?? Actor()
        index = at.index
        time = at.time
        self.action = action
        self.id = id
        self.actor = (actor.kind == .cluster && !actor.name.isEmpty ? actor.name : actor.shown).prefix(
            bytes: Self.textBytes)
        self.name = name.prefix(bytes: Self.textBytes)
        self.detail = detail.prefix(bytes: Self.textBytes)
    }
}
