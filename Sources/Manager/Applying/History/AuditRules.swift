import Bytes
import Model
import Store

/// Decides what an entry adds to the audit trail: a record of its command, also if that was refused, one for each
/// object that a deploy has changed, and one for each rollout that has ended.
///
/// Every manager writes the trail itself, and must word a record alike, or their hashes differ. So a change of any text
/// here needs a new level.
enum AuditRules {
    /// Adds records to the audit trail.
    static func append(_ records: [AuditRecord], _ tx: inout Transaction) {
        if tx.store.earlier.lacksAuditTrail { return }
        for record in records { tx.appendToAudit(record) }
    }

    /// The records for a command that has just been executed or refused.
    static func auditRecords(of command: Command, _ outcome: Outcome, _ tx: Transaction) -> [AuditRecord] {
        var audited: [AuditRecord] = []
        if var record = auditRecord(of: command, outcome, tx) {
            if let failure = outcome.failure { record.refusal = UInt32(failure.code.exitCode) }
            // A refused command of the cluster itself is not audited: no user asked for it, and it is retried at once.
            if record.refusal == 0 || tx.actor?.kind != .cluster { audited.append(record) }
        }
        if case .publishStack = command { audited += deployedObjects(tx) }
        for change in tx.store.changes where change.isNewState {
            guard case .rollout(let id) = change.object, let rollout = tx.store.rollouts[id],
                rollout.state == .completed || rollout.state == .rolledBack
            else { continue }
            let verb = rollout.state == .completed ? "complete" : "rollback"
            audited.append(
                auditRecord(
                    verb, change.object, tx, tx.earlier.auditsRolloutsWithoutDetail ? "" : detail(rollout, tx.context)))
        }
        return audited
    }

    /// One record for each secret, config and service that a stack has changed.
    private static func deployedObjects(_ tx: Transaction) -> [AuditRecord] {
        var seen: Set<Change.Object> = []
        return tx.store.changes.compactMap { change in
            guard change.object.kind.isInStacks, seen.insert(change.object).inserted else { return nil }
            let detail = tx.store.auditTexts(of: change.object)?.detail ?? ""
            let action = "\(change.object.kind.word).\(change.action.word)"
            return AuditRecord(action, tx.context, name: change.name, id: change.object.id, detail: detail)
        }
    }

    /// The record of something done to one object, such as `secret.create`.
    ///
    /// - Parameter wanted: the name of an object that was not created.
    static func auditRecord(
        _ verb: String, _ object: Change.Object, _ tx: Transaction, _ detail: String = "",
        else wanted: String? = nil
    ) -> AuditRecord {
        let name =
            tx.store.changes.first { $0.object == object }?.name ?? tx.store.auditTexts(of: object)?.name ?? wanted
            ?? ""
        if object.kind == .service, !tx.earlier.lacksGrants {
            let workload = Workload(storedName: name)
            return AuditRecord(
                "\(workload.noun).\(verb)", tx.context, name: workload.name, id: object.id, detail: detail)
        }
        return AuditRecord("\(object.kind.word).\(verb)", tx.context, name: name, id: object.id, detail: detail)
    }

    /// The versions and, for a rollback, its cause; never what a program printed.
    private static func detail(_ rollout: Rollout, _ at: ApplyContext) -> String {
        let steps = rollout.steps.prefix(8).map { "\($0.name) v\($0.from) → v\($0.to)" }
        let versions = (steps + (rollout.steps.count > 8 ? ["…"] : [])).joined(separator: ", ")
        let cause =
            at.earlier.storesFaultsAsText ? EarlierTexts.withoutOutput(rollout.message) : rollout.fault?.text ?? ""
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
