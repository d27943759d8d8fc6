import DriverContract
import Model
import Wire

// The URLs for notifications are secrets with reserved names. They belong to no stack, so only administrators change them.

extension ReplicatedStore {
    /// The secret with the URL for messages; `nil`: none is set.
    package var messageReceiver: Secret? { receiver(named: NotifyContract.messageSecret) }
    package var heartbeatReceiver: Secret? { receiver(named: NotifyContract.heartbeatSecret) }

    private func receiver(named name: String) -> Secret? {
        secret(named: name).flatMap { $0.isOfNotifications ? $0 : nil }
    }

    /// Checks a secret that a command creates or changes, and marks a new one that has a reserved name.
    func admitReceiver(_ secret: inout Secret, isNew: Bool, _ at: ApplyContext) throws(Failure) {
        guard
            secret.isOfNotifications
                || isNew && at.level >= FeatureLevel.slowFaults && NotifyContract.secrets.contains(secret.name)
        else { return }
        guard secret.isPlain,
            [StackLabel.namespace, StackLabel.dockerNamespace].allSatisfy({ secret.spec?.labels[$0] == nil })
        else {
            throw Failure(
                .invalid, "the name \(secret.name) is reserved for notifications", try: "conclave notify set --help")
        }
        if let hook = secret.notifyHook { try RotationSpecRules.checkDriverName(hook) }
        secret.isOfNotifications = true
    }

    /// Has every manager take a snapshot: one that starts without a leader applies no entries, and must still find the URL.
    mutating func noticeReceiver(_ secret: Secret, _ at: ApplyContext) {
        if secret.isOfNotifications { cluster?.keyState?.purge = at.index }
    }

    mutating func askForNotificationTest(_ at: ApplyContext) throws(Failure) -> Outcome {
        guard let id = cluster?.id, messageReceiver != nil || heartbeatReceiver != nil else {
            throw Failure(.notFound, "no URL for notifications is set", try: "conclave notify set -")
        }
        amendNotifications { $0.test = NotificationTest { $0.asked = at.index } }
        return Self.successOutcome(id, at)
    }

    mutating func recordNotifications(_ command: NoteNotifications, _ at: ApplyContext) -> Outcome {
        amendNotifications { record in
            guard let test = command.test else {
                return record.problems = Array(command.problems.prefix(NotificationRecord.mostProblems))
            }
            if test.asked == record.test?.asked { record.test = test }
        }
        return Outcome { $0.revision = at.index }
    }

    /// The record is the leader's own, so a change of it is no event.
    private mutating func amendNotifications(_ edit: (inout NotificationRecord) -> Void) {
        var record = cluster?.notifications ?? NotificationRecord()
        edit(&record)
        cluster?.notifications = record
    }
}

extension Secret {
    /// The administrator's hook that gets the messages; `nil`: the shipped driver does.
    package var notifyHook: String? { spec?.labels[NotifyContract.hookLabel] }
}
