import Model
import SharedRules
import Store
import Wire

/// Lets an administrator accept a problem that they know of, so that it no longer calls for attention.
///
/// Problems are not stored: they are derived from the state. So only the acceptance is stored, by the problem's code
/// and its object. Two kinds of problems are ended by their acceptance instead of muted, so that a later one is
/// reported again.
package enum AcceptanceRules {
    /// Accepts a problem, or withdraws an acceptance; and forgets those whose objects have been removed.
    static func changeAcceptances(_ command: ChangeCluster, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard var cluster = tx.store.cluster, let given = command.accept ?? command.reopen, let object = given.object
        else {
            throw Failure(.invalid, "a problem is named by its code and its object")
        }
        guard given.encodedSize <= Limits.sentenceBytes, given.note.utf8.count <= StoreLimits.noteBytes else {
            throw Failure(.invalid, "a note can have at most \(StoreLimits.noteBytes) bytes")
        }
        guard ProblemCode(rawValue: given.code)?.isStateOfDaemon != true else {
            throw Failure(.invalid, "\(given.code) can't be accepted", why: "it is the state of one daemon")
        }
        // Accepting these two must not hide the next held driver or interrupted move, so nothing is stored for them.
        if given.code == ProblemCode.driverHeld.rawValue, command.accept != nil, !tx.earlier.lacksDriverAuthors {
            return try DriverAuthorRules.acceptDriver(of: object, &tx)
        }
        if given.code == ProblemCode.moveInterrupted.rawValue, command.accept != nil, !tx.earlier.lacksSwarmMoves {
            return try SwarmMoveRules.acceptSwarmMove(of: object, &tx)
        }
        cluster.acceptances.removeAll {
            $0.covers(given.code, object) || $0.object.map({ wasRemoved($0, tx.store) }) != false
        }
        if var accepted = command.accept {
            guard cluster.acceptances.count < StoreLimits.acceptances else {
                throw Failure(
                    .conflict, "at most \(StoreLimits.acceptances) problems can be accepted",
                    try: "conclave problem ls --accepted, then conclave problem reopen CODE NAME")
            }
            accepted.time = tx.time
            cluster.acceptances.append(accepted)
        }
        tx.put(cluster)
        return tx.success(cluster.id)
    }

    /// Whether the object that a problem names is gone. An object without an ID never is.
    package static func wasRemoved(_ object: ProblemObject, _ store: ReplicatedStore) -> Bool {
        func has<Kind, Row>(_ rows: OrderedMap<ID<Kind>, Row>) -> Bool {
            ID<Kind>(object.id).flatMap(rows.shared) != nil
        }
        guard !object.id.isEmpty else { return false }
        let hasRow = has(store.nodes) || has(store.services) || has(store.secrets) || has(store.configs)
        return !hasRow && !store.leavers.contains { $0.object.id == object.id }
    }
}

extension ChangeCluster {
    var concernsProblem: Bool { accept != nil || reopen != nil }
}
