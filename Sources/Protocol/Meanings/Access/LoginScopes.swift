import Model
import Wire

extension ClusterStatus {
    /// The permits of the user who has asked; `nil`: an administrator has.
    package var limitingPermits: [Permit]? {
        (asker?.permits).flatMap { $0.contains { $0.role == .admin } ? nil : $0 }
    }
}

extension ServiceSpec {
    /// The stack that keeps the registry login of a user's service; an administrator's logins are outside stacks.
    package func stackOfLogin(for permits: [Permit]?) -> String? {
        guard let permits else { return nil }
        return labels[StackLabel.namespace] ?? permits.map(\.stack).first { name.hasPrefix($0 + "_") }
            ?? String(name.prefix { $0 != "_" })
    }
}
