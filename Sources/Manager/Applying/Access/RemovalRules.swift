import Model
import SharedRules
import Store
import Wire

/// Follows each permit that was taken away, until nothing that its user may have left behind still runs.
///
/// A new value is safe from a former deployer only once their code is gone. So the permit is first *settled*, when the
/// specs, configs and drivers that they could change have been deployed again or accepted. It is then *closed*, when
/// the tasks from before that have stopped. `Removal` finds what is left.
package enum RemovalRules {
    /// Settles and closes the removals that have nothing left after this command.
    static func advanceRemovals(after command: Command, _ tx: inout Transaction) {
        guard !tx.store.indexes.users.withOpenRemovals.isEmpty else { return }
        if case .recordAccess = command { return }
        if case .observeNodes = command, !tx.store.changes.contains(where: { $0.object.kind == .task }) { return }
        amendOpenRemovals(&tx) { permit, removal, tx in
            if permit.settled == .zero, removal.changes(atMost: 1).isEmpty {
                permit.settled = AccountRules.endOfAccess(tx)
            }
        }
        amendOpenRemovals(&tx) { permit, removal, tx in
            guard permit.settled != .zero, removal.tasks(atMost: 1).isEmpty else { return }
            permit.closed = permit.removal == tx.index ? permit.expires : AccountRules.endOfAccess(tx)
        }
    }

    /// Accepts the specs, configs and drivers that the users of this name could have changed.
    static func settleRemovals(of name: String, _ tx: inout Transaction) throws(Failure) -> Outcome {
        let open = try findLeaver(name, tx.store).removals.filter { $0.permit.settled == .zero }
        if let held = open.flatMap(\.drivers).first(where: \.isHeld) {
            throw Failure(
                .conflict, "the changes of \(name) were not accepted",
                why: "\(name) has set the driver of \(held.name), \(held.detail), which would get new seeds",
                try: "remove that secret; or check its settings, then: conclave problem accept driver-held \(held.name)"
            )
        }
        amendOpenRemovals(&tx) { permit, removal, tx in
            if permit.settled == .zero, removal.user.name.folded == name.folded {
                permit.settled = AccountRules.endOfAccess(tx)
            }
        }
        return Outcome { $0.revision = tx.index }
    }

    /// The removals of the users of this name; none for a user who has lost nothing.
    package static func findLeaver(_ name: String, _ store: ReplicatedStore) throws(Failure) -> Leaver {
        if let found = store.leavers.first(where: { $0.name.folded == name.folded }) { return found }
        if !store.users.contains(where: { $0.value.name.folded == name.folded }) { _ = try store.findUser(name) }
        return Leaver(name: name, removals: [])
    }

    private static func amendOpenRemovals(_ tx: inout Transaction, _ edit: (inout Permit, Removal, Transaction) -> Void)
    {
        for held in tx.store.users.values(of: tx.store.indexes.users.withOpenRemovals.sorted()) {
            var user = held
            for (offset, permit) in held.endedPermits.enumerated() where permit.isOpen {
                edit(&user.endedPermits[offset], Removal(permit, of: held, in: tx.store), tx)
            }
            if user != held { tx.putSilently(user) }
        }
    }

    // MARK: - Reviews

    /// Records that a deploy has given the whole of these objects, so that nothing of a removed user's changes is left
    /// in them.
    static func noteReview(of sources: [Source], _ services: [ServiceID], _ tx: inout Transaction) {
        guard case let time = reviewTime(tx), time != .zero else { return }
        for source in sources {
            switch source {
            case .secret(let id): tx.edit(secret: id, revising: .nothing) { secret, _ in secret.meta?.reviewed = time }
            case .config(let id):
                guard var config = tx.store.configs[id] else { continue }
                config.meta?.reviewed = time
                tx.putSilently(config)
            }
        }
        for var service in tx.store.services.values(of: services) {
            service.meta?.reviewed = time
            tx.putSilently(service)
        }
    }

    /// The time to record for a review: later than the end of every permit that is still open; zero: there is none.
    static func reviewTime(_ tx: Transaction) -> Timestamp {
        let open = tx.store.users.values(of: tx.store.indexes.users.withOpenRemovals.sorted()).flatMap(\.endedPermits)
            .filter(\.isOpen)
        return open.map { max(tx.time, $0.expires.adding(milliseconds: 1)) }.max() ?? .zero
    }
}
