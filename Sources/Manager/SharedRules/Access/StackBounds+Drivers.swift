import DriverContract
import Model
import Store
import Text
import Wire

// What a deployer's driver may do. A driver runs on the leader, which reaches every network, and it sends secrets to
// the servers that its settings name. So it is held to the services that the stack's own tasks could reach.

extension StackBounds {
    /// Whether a network is the stack's own, or is allowed to it.
    package func reaches(_ network: Network) -> Bool {
        network.meta?.stack == stack || allows(network: network.name)
    }

    /// The first of a driver's servers that is neither the stack's own service nor on a network that it reaches; `nil`:
    /// there is none. A service that was removed passes, since nothing is sent to it.
    package func unreachable(among servers: [BoundService]) -> BoundService? {
        servers.first { bound in
            guard bound.stack != stack, !has(.root), let service = store.service(boundAs: bound) else { return false }
            return !(service.spec?.task?.networkNames ?? []).compactMap(store.network(named:)).contains(where: reaches)
        }
    }
}

extension Secret {
    /// Whether the secret has a driver or hook whose settings could name a server. The cluster's own certificate
    /// authority calls none.
    package var hasChosenSettings: Bool { hasPrograms && !driverTraits.holdsKey && traits.owner == nil }

    /// The program and its servers in words, without the login that a URL may have.
    package var programText: String {
        let servers = programOptions.hostValues.map { $0.split(separator: "@").last ?? "" }.joined(separator: ", ")
            .prefix(bytes: 120).printable
        return programName + (servers.isEmpty ? "" : " at \(servers)")
    }
}

extension ReplicatedStore {
    /// How a secret's driver or hook goes beyond what its stack is allowed; `nil`: it does not. Only an administrator
    /// may change a secret that has such a reason.
    package func guardReason(of head: Secret) -> Violation? {
        guard let spec = head.spec, head.hasPrograms else { return nil }
        return StackBounds(of: head.stack, in: self).violation(of: spec)
    }
}
