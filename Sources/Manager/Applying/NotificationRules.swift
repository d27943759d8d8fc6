import DriverContract
import Model
import SharedRules
import Store
import Wire

/// Stores where notifications go, and what the leader has sent.
///
/// A URL for notifications often contains a token, so it is kept as a secret with a reserved name, a *receiver*. It
/// belongs to no stack, so only administrators change it. The problems that were notified are stored too, so that the
/// next leader knows of them.
enum NotificationRules {
    /// Checks a secret that a command creates or changes, and marks a new one that has a reserved name.
    static func admitReceiver(_ secret: inout Secret, isNew: Bool, _ tx: Transaction) throws(Failure) {
        let takesReservedName = isNew && !tx.earlier.lacksNotifications && secret.spec?.reservedRole == .notificationURL
        guard secret.isOfNotifications || takesReservedName else { return }
        guard secret.isPlain,
            [StackLabel.namespace, StackLabel.dockerNamespace].allSatisfy({ secret.spec?.labels[$0] == nil })
        else {
            throw Failure(
                .invalid, "the name \(secret.name) is reserved for notifications", try: "conclave notify set --help")
        }
        if let hook = secret.notifyHook { try RotationSpecRules.checkDriverName(hook) }
        secret.isOfNotifications = true
    }

    /// Makes every manager take a snapshot after a receiver has changed. A manager that starts without a leader applies
    /// no entries, and must still find the URL.
    static func noticeReceiver(_ secret: Secret, _ tx: inout Transaction) {
        if secret.traits.isReadWithoutLeader { tx.editCluster { cluster, at in cluster.keyState?.purge = at.index } }
    }

    static func askForNotificationTest(_ tx: inout Transaction) throws(Failure) -> Outcome {
        guard let id = tx.store.cluster?.id, tx.store.messageReceiver != nil || tx.store.heartbeatReceiver != nil else {
            throw Failure(.notFound, "no URL for notifications is set", try: "conclave notify set -")
        }
        let test = NotificationTest { $0.asked = tx.index }
        amendNotifications(&tx) { $0.test = test }
        return tx.success(id)
    }

    static func recordNotifications(_ command: NoteNotifications, _ tx: inout Transaction) -> Outcome {
        amendNotifications(&tx) { record in
            guard let test = command.test else {
                return record.problems = Array(command.problems.prefix(NotificationRecord.mostProblems))
            }
            if test.asked == record.test?.asked { record.test = test }
        }
        return Outcome { $0.revision = tx.index }
    }

    /// The record is the leader's own, so a change of it is no event.
    private static func amendNotifications(_ tx: inout Transaction, _ edit: (inout NotificationRecord) -> Void) {
        var record = tx.store.cluster?.notifications ?? NotificationRecord()
        edit(&record)
        tx.cluster?.notifications = record
    }
}
