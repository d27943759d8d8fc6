import Model
import SharedRules
import Store

/// Remembers which DNS names of a service a deployer has chosen, as opposed to an administrator.
///
/// A name such as `smtp.example.com` is harmless while the stack is alone on its network. But another stack may join
/// the network later, or get the name's prefix. Other stacks then resolve a deployer's name only if it has an
/// allowance.
enum DeployerNameRules {
    /// Records the names with a dot, an underscore or a placeholder that the command has added, and forgets those that
    /// no spec or live task has any more.
    static func noteDeployersNames(after before: ReplicatedStore, _ tx: inout Transaction) {
        if tx.store.earlier.lacksDeployerNames { return }
        for case .service(let id) in tx.store.changes.map(\.object) {
            guard var service = tx.store.services[id] else { continue }
            let written = service.spec?.writtenNames ?? []
            let old = before.services[id]?.spec?.writtenNames ?? []
            let added = written.filter { name in !old.contains(name) && name.utf8.contains(where: "._{".utf8.contains) }
            guard !added.isEmpty || !service.deployersNames.isEmpty else { continue }
            let running = tx.store.tasks(of: id).filter(\.isAlive).compactMap {
                $0.spec?.program?.hostname.lowercased()
            }
            service.deployersNames = Set(service.deployersNames + added).intersection(written + running).sorted()
            tx.putSilently(service)
        }
    }
}
