import Model
import Store

// Decides which DNS names of a service need the allowance `--alias`. On a network that stacks share, a service could
// otherwise take a name that a neighbour connects to, and receive its passwords.
//
// A task looks a name up in its own stack first, so a short name such as `db` takes nothing from a neighbour. Two kinds
// of names still would. One is a name that a neighbour expects outside its own stack: it has a dot, or another stack's
// prefix. The other is a neighbour's name on a *local* network, where the engine answers and treats all containers
// alike.

/// A name that a service answers to on a shared network, and that needs an allowance there.
package struct NameClaim {
    package let network: String
    package let name: String
    /// The name as it was written, in small letters. For a template, `name` is a sample.
    package let written: String
    package let isOnLocalNetwork: Bool

    package var allowance: Allowance { Allowance(.alias, name) }
}

extension StackBounds {
    /// Whether other stacks may resolve a name of this one, wherever they meet it.
    package func mayShare(name: String) -> Bool {
        if isAllowed(name: name) { return true }
        return !name.utf8.contains(UInt8(ascii: ".")) && !store.hasPrefix(ofOtherThan: stack, name)
    }

    private func isAllowed(name: String) -> Bool { has(.root) || has(.alias) { $0.value == name } }

    /// The stack's names that need an allowance, and work without one, since they are older than the rule or than the
    /// network's sharing.
    package var claimedNames: [NameClaim] {
        var neighbours = Neighbours(self)
        return store.services(in: stack).flatMap { service in
            claims(of: service.spec ?? ServiceSpec(), &neighbours).filter { claim in
                claim.isOnLocalNetwork || !service.deployersNames.contains(claim.written)
            }
        }
    }

    /// The names in a spec that need an allowance which the stack lacks.
    package func claims(of spec: ServiceSpec, _ neighbours: inout Neighbours) -> [NameClaim] {
        guard !store.earlier.allowsAnyNetworkName, !has(.root) else { return [] }
        return (spec.task?.networkNames ?? []).flatMap { network in
            spec.names(on: network).filter { name in
                mayShare(name: name)
                    ? !isAllowed(name: name) && neighbours.engineNames(on: network).contains(name)
                    : neighbours.isShared(network)
            }.map { name in
                let isPlain = name == spec.name.lowercased() || spec.writtenNames.contains(name)
                return NameClaim(
                    network: network, name: name,
                    written: isPlain ? name : spec.task?.program?.hostname.lowercased() ?? "",
                    isOnLocalNetwork: store.network(named: network)?.isLocal != false)
            }
        }
    }

}

extension ReplicatedStore {
    /// Whether a name begins with another stack's name and an underscore.
    fileprivate func hasPrefix(ofOtherThan stack: String, _ name: String) -> Bool {
        name.utf8.indices.contains { end in
            guard name.utf8[end] == UInt8(ascii: "_") else { return false }
            let prefix = String(decoding: name.utf8[..<end], as: UTF8.self)
            return prefix != stack.folded
                && indexes.services.stacks.names.first(from: CompositeKey(prefix, ""))?.key.first == prefix
        }
    }
}
