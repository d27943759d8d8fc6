import Meanings
import Model
import Store
import Wire

extension Caveats {
    /// Warns when a command has changed an unmarked secret that seems to be a data key. Its tasks would start well with
    /// the new value, so nothing else would tell the user in time.
    func dataKeyCaveats(of changes: [Change]) -> [String] {
        Set(changes.flatMap(replacedSecrets)).sorted().compactMap { id in
            guard let row = store.secrets.shared(id) else { return nil }
            let users = store.services.values(of: store.serviceIDs(using: .secret(id)))
            // The name is not quoted, since it may be from a service that this user may not see.
            guard row.value.nameSuggestingDataKey(in: users) != nil else { return nil }
            return
                "the name, target or variable of \(row.value.name) suggests that it encrypts stored data, which another "
                + "value can't read; if so, return to the old one with conclave secret rollback, and mark it with --key data"
        }
    }

    /// The secrets for which a change has asked for another value.
    private func replacedSecrets(by change: Change) -> [SecretID] {
        switch change.object {
        case .secret(let id) where change.action == .updated:
            guard let secret = store.secrets.shared(id) else { return [] }
            let isReplaced = secret.value.standing?.replaced == change.time
            return isReplaced || secret.value.rotation?.asked == change.index ? [id] : []
        case .rollout(let id) where change.action == .created:
            return (store.rollouts[id]?.steps ?? []).filter { $0.from != $0.to }.map(\.secretID)
        default: return []
        }
    }
}
