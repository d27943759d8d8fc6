import DriverContract
import Model
import SharedRules
import Store

// Rotations are planned by the leader's clock. If that clock was a year ahead and is then corrected, the stored times
// would put off every rotation for a year. So each status records when its times were computed, and a leader that finds
// that moment in the future proposes to reset them.

extension RotationRules {
    /// Moves a secret's pauses back by the clock's error. A value that was made in the future is made again, since a
    /// certificate is not valid yet, and a lease ends earlier than its version says.
    static func resetTimes(_ command: ResetTimes, _ tx: inout Transaction) -> Outcome {
        let outcome = tx.success(command.secretID)
        guard var secret = tx.store.secrets[command.secretID], var status = secret.rotation,
            secret.lastComputed > tx.time
        else {
            return outcome
        }
        let error = secret.lastComputed.rawValue - tx.time.rawValue
        func corrected(_ time: Timestamp) -> Timestamp {
            time > tx.time ? Timestamp(rawValue: max(time.rawValue, tx.time.rawValue + error) - error) : time
        }
        status.retry = corrected(status.retry)
        status.restsUntil = corrected(status.restsUntil)
        status.owed = min(status.owed, tx.time)
        status.last = min(status.last, tx.time)
        status.next = min(status.next, command.next)
        if let newest = secret.newest, newest.created > tx.time {
            if secret.driverTraits.placesOrders {
                // The authority has set this certificate's dates by its own clock.
                secret[version: newest.number]?.obtained?.renews = tx.time.twoThirds(to: newest.expires)
            } else if secret.renewalTime != nil || secret.traits.renewal == .beforeExpiry {
                status.owed = status.owed.unlessZero ?? tx.time
                status.retry = .zero
                status.turn = tx.index
                status.asked = tx.index
            }
            for index in secret.versions.indices {
                guard let end = secret.versions[index].hook?.retireAfter else { continue }
                secret.versions[index].hook?.retireAfter = corrected(end)
            }
            if let end = secret.standing?.overlapEnd { secret.standing?.overlapEnd = corrected(end) }
        }
        status.recorded = tx.time
        secret.rotation = status
        tx.putSilently(secret)
        return outcome
    }
}

extension RotationStatus {
    /// Records when the status's times were computed. A record from the future stays until `resetTimes` has corrected
    /// those times.
    mutating func stamp(_ at: ApplyContext) {
        if !at.earlier.lacksRotationStamps { recorded = max(recorded, at.time) }
    }
}
