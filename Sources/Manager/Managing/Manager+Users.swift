import ClientAPI
import Logging
import Meanings
import Model
import SharedRules
import Store
import Wire

extension Manager {
    /// Puts a refusal, or the reading of logs, into the audit trail. Nothing waits for that.
    func recordAccess(_ record: RecordAccess, by actor: Actor) {
        guard recorder.admits(record, by: actor, at: now) else { return }
        member.proposeEntry(Proposal(.recordAccess(record), for: Request { $0.actor = actor }, at: wallClock)) {
            [logger] in
            guard let failure = $0.failure else { return }
            logger.warning(
                "a record may be missing from the audit trail",
                ["action": record.action, "by": actor.shown, "why": failure.message])
        }
    }

    /// The status as its asker may see it, with that user's own permits.
    func shown(_ status: ClusterStatus, to actor: Actor?) throws(Failure) -> ClusterStatus {
        guard let actor else { return status }
        var status = try Rights.of(actor, in: store, at: wallClock)?.cut(status) ?? status
        let user = store.users[actor.userID] ?? User()
        status.asker = User {
            $0.name = user.name
            $0.permits = user.permits(at: wallClock)
        }
        return status
    }
}
