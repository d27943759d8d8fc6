import Meanings
import Model
import SharedRules
import Store
import Text
import Wire

extension LoginHolds {
    /// Which sessions at the server would show that an old login is in use.
    ///
    /// A task that has ended may have left connections in a pooler, which stay idle. A task that was notified instead may go
    /// on working with its open connections, and may need a moment before its new ones have the new login.
    ///
    /// - Parameter orphansEnd: when the programs ended that had run on after their silent nodes' tasks were given up.
    package func sessionRule(of secret: Secret, ledger: [TaskID: [HeldVersion]], orphansEnd: Timestamp) -> SessionRule {
        var rule = SessionRule()
        let oldest = secret.oldCredentials.first?.created ?? .zero
        rule.since = max(secret.standing?.lastClientEnd ?? .zero, oldest, orphansEnd)
        let meta = store.rollouts[secret.standing?.rolloutID ?? .none]?.meta
        let changed = meta?.updated ?? secret.standing?.replaced ?? .zero
        let clients = store.tasks(using: secret.source).filter {
            !store.rotationState.isServed(secret.source, by: $0.serviceName)
        }
        func wasNotified(_ task: StoredTask) -> Bool {
            let isOlder = task.meta?.created ?? .zero <= changed
            return isOlder && (ledger[task.id]?[secret.source]?.atStart != true || task.kind == .grant)
        }
        guard clients.contains(where: wasNotified) else { return rule }
        // One notified service must not excuse the sessions of another that was restarted.
        let restarted = clients.filter { !wasNotified($0) }.flatMap(\.addresses)
        rule.restarted = restarted.prefix(Self.mostAddresses).map { "\(IPv4Address($0.address))" }
        rule.ended = rule.since
        rule.noticed = meta?.created ?? changed
        let overlap = store.rollouts[secret.standing?.rolloutID ?? .none]?.spec?.overlapMilliseconds ?? 0
        rule.since = max(rule.since, changed.adding(milliseconds: max(overlap, Self.noticeMilliseconds)))
        return rule
    }

    private static let noticeMilliseconds: UInt64 = 60_000
    private static let mostAddresses = 256
}
