import Model
import Wire

// A problem is derived from the state. Only its acceptance is stored, by code and object.

extension ReplicatedStore {
    package var acceptances: [Acceptance] { cluster?.acceptances ?? [] }

    /// Accepts a problem, or withdraws an acceptance; and forgets those whose objects have been removed.
    mutating func changeAcceptances(_ command: ChangeCluster, _ at: ApplyContext) throws(Failure) -> Outcome {
        guard var cluster, let given = command.accept ?? command.reopen, let object = given.object else {
            throw Failure(.invalid, "a problem is named by its code and its object")
        }
        guard given.encodedSize <= Limits.sentenceBytes, given.note.utf8.count <= StoreLimits.noteBytes else {
            throw Failure(.invalid, "a note can have at most \(StoreLimits.noteBytes) bytes")
        }
        guard ProblemCode(rawValue: given.code)?.isStateOfDaemon != true else {
            throw Failure(.invalid, "\(given.code) can't be accepted", why: "it is the state of one daemon")
        }
        // This acceptance ends its problem, so that it covers no later one.
        if given.code == ProblemCode.driverHeld.rawValue, command.accept != nil, at.level >= FeatureLevel.leavers {
            return try acceptDriver(of: object, at)
        }
        if given.code == ProblemCode.moveInterrupted.rawValue, command.accept != nil, at.level >= FeatureLevel.moves {
            return try acceptSwarmMove(of: object, at)
        }
        cluster.acceptances.removeAll { $0.covers(given.code, object) || $0.object.map(wasRemoved) != false }
        if var accepted = command.accept {
            guard cluster.acceptances.count < StoreLimits.acceptances else {
                throw Failure(
                    .conflict, "at most \(StoreLimits.acceptances) problems can be accepted",
                    try: "conclave problem ls --accepted, then conclave problem reopen CODE NAME")
            }
            accepted.time = at.time
            cluster.acceptances.append(accepted)
        }
        put(cluster, at)
        return Self.successOutcome(cluster.id, at)
    }

    package func wasRemoved(_ object: ProblemObject) -> Bool {
        func has<Kind, Row>(_ rows: OrderedMap<ID<Kind>, Row>) -> Bool {
            ID<Kind>(object.id).flatMap(rows.shared) != nil
        }
        return !object.id.isEmpty && !(has(nodes) || has(services) || has(secrets) || has(configs))
            && !leavers.contains { $0.object.id == object.id }
    }
}

extension ChangeCluster {
    var concernsProblem: Bool { accept != nil || reopen != nil }
}
