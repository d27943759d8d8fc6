import Model
import Wire

// Reads what has happened in the cluster: the audit trail, which is saved, and the recent changes, which are only in
// memory.

extension ReplicatedStore {
    /// The trail's extent and its last hash; `nil` below level 4, which has no trail.
    package var auditHead: AuditHead? { earlier.lacksAuditTrail ? nil : audit.head(days: auditDays) }

    /// One page of the records that `read` asks for.
    ///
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
        guard earlier.lacksAuditTrail else { return }
        throw Failure(
            .unimplemented, "this cluster has no audit trail yet",
            why: "it works at feature level \(level) until every manager offers level 4",
            try: "conclave status shows each manager's version and level")
    }

    package var auditDays: UInt32 { (cluster?.spec ?? ClusterSpec()).effectiveAuditDays }

    /// How the audit trail describes an object; `nil`: it is not stored.
    package func auditTexts(of object: Change.Object) -> (name: String, detail: String)? {
        switch object {
        case .cluster: nil
        case .node(let id): auditTexts(ofRow: nodes[id])
        case .secret(let id): auditTexts(ofRow: secrets[id])
        case .config(let id): auditTexts(ofRow: configs[id])
        case .service(let id): auditTexts(ofRow: services[id])
        case .task(let id): auditTexts(ofRow: tasks[id])
        case .rollout(let id): auditTexts(ofRow: rollouts[id])
        case .network(let id): auditTexts(ofRow: networks[id])
        }
    }

    private func auditTexts<Object: StoredObject>(ofRow row: Object?) -> (name: String, detail: String)? {
        row.map { ($0.name, $0.auditDetail(in: self)) }
    }

    /// The changes after `index`, in order. `nil`: some are forgotten; list again and watch from `self.index`.
    package func changes(after index: Index) -> [Change]? { watched.changes(after: index) }

    /// The remembered changes from `time` on. `isWhole`: none of them was forgotten.
    package func changes(since time: Timestamp) -> (changes: [Change], isWhole: Bool) { watched.changes(since: time) }
}
