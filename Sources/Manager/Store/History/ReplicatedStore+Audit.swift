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

    mutating func appendToAudit(_ audited: [AuditRecord]) {
        guard level >= FeatureLevel.audit else { return }
        for record in audited { audit.append(record, days: auditDays) }
    }

    private var auditDays: UInt32 { (cluster?.spec ?? ClusterSpec()).effectiveAuditDays }
}

// MARK: - What a command did

// Every manager must word a record alike, or their hashes differ: a change of any text here needs a new level.
extension ReplicatedStore {
    /// The records for a command that has just been executed or refused.
    func auditRecords(of command: Command, _ outcome: Outcome, _ at: ApplyContext) -> [AuditRecord] {
        var audited: [AuditRecord] = []
        if var record = auditRecord(of: command, outcome, at) {
            if let failure = outcome.failure { record.refusal = UInt32(failure.code.exitCode) }
            // A refused command of the cluster itself is not audited: no user asked for it, and it is retried at once.
            if record.refusal == 0 || at.actor?.kind != .cluster { audited.append(record) }
        }
        if case .publishStack = command { audited += deployedObjects(at) }
        for change in changes where change.isNewState {
            guard case .rollout(let id) = change.object, let rollout = rollouts[id],
                rollout.state == .completed || rollout.state == .rolledBack
            else { continue }
            let verb = rollout.state == .completed ? "complete" : "rollback"
            audited.append(
                auditRecord(verb, change.object, at, at.level >= FeatureLevel.sets ? Self.detail(rollout, at) : ""))
        }
        return audited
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
    func auditRecord(
        _ verb: String, _ object: Change.Object, _ at: ApplyContext, _ detail: String = "",
        else wanted: String? = nil
    ) -> AuditRecord {
        let name = changes.first { $0.object == object }?.name ?? auditTexts(of: object)?.name ?? wanted ?? ""
        if object.kind == .service, at.level >= FeatureLevel.consumers {
            let workload = Workload(storedName: name)
            return AuditRecord("\(workload.noun).\(verb)", at, name: workload.name, id: object.id, detail: detail)
        }
        return AuditRecord("\(object.kind.word).\(verb)", at, name: name, id: object.id, detail: detail)
    }

    /// The versions and, for a rollback, its cause; never what a program printed.
    private static func detail(_ rollout: Rollout, _ at: ApplyContext) -> String {
        let steps = rollout.steps.prefix(8).map { "\($0.name) v\($0.from) → v\($0.to)" }
        let versions = (steps + (rollout.steps.count > 8 ? ["…"] : [])).joined(separator: ", ")
        let cause =
            at.level < FeatureLevel.problems ? EarlierTexts.withoutOutput(rollout.message) : rollout.fault?.text ?? ""
        return rollout.state == .completed ? versions : "\(versions); \(cause)"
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
