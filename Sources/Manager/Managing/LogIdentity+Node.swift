import Model
import RaftLog
import Sealing

extension LogIdentity {
    package init(_ identity: NodeIdentity) {
        self.init(cluster: identity.clusterID, member: identity.member, incarnation: identity.incarnation)
    }
}

extension LogKeys {
    /// Bug: a manager's keyring without a log key.
    package init(_ keyring: Keyring) {
        self.init(keyring.logKeys.compactMap { key in key.key.map { LogKey(id: key.epoch, secret: $0) } })
    }
}
