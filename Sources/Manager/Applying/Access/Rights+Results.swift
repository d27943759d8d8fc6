import Model
import SharedRules
import Store

// The second check of a user's command, after it has run on a copy of the store. The command must leave its own stacks,
// and their neighbours, *confined*: within what an administrator has allowed them.

extension Rights {
    /// Checks the store that a command would leave. That covers what no request names: a network that turns out local, an
    /// earlier spec that comes back, or a neighbour whose volume is now shared.
    ///
    /// - Returns: stacks that are confined after it.
    func checkResult(_ after: ReplicatedStore) throws(Failure) -> Set<String> {
        var services: [String: [Service]] = [:]
        let hasNetworks = after.changes.contains { $0.object.kind == .network }
        for change in after.changes where change.action != .removed {
            if case .service(let id) = change.object, let service = after.services[id] {
                services[change.stack, default: []].append(service)
            }
            if case .secret(let id) = change.object, let secret = after.secrets[id] {
                try checkServers(of: secret, after)
            }
            guard case .network(let id) = change.object, change.name != Network.ingressName else { continue }
            // A network that is allowed by its name may be made when a service first names it.
            let countsRoot = !store.earlier.createsOnlyOwnNetworks
            func admitsNetwork(_ bounds: StackBounds) -> Bool {
                let admitsEverything = countsRoot && bounds.has(.root)
                return admitsEverything || bounds.allows(network: change.name)
            }
            if after.networks[id]?.isImplicit == true, isAllowed(admitsNetwork) { continue }
            try require(.deploy, on: change.stack, to: "change network \(change.name)")
            guard after.networks[id]?.isLocal == true else { continue }
            let bounds = StackBounds(of: change.stack, in: after)
            try refuse(
                Violation(of: "network \(change.name), which is local,", missing: bounds.missingBridge),
                in: change.stack)
        }
        // An operator's change of a stack that is not confined passes.
        let stacks = services.keys.sorted().filter { violation(of: $0) == nil }
        for stack in stacks {
            // Only a network changes what the stack's other services need.
            let bounds = StackBounds(of: stack, in: after)
            let changed = hasNetworks ? after.services(in: stack) : services[stack] ?? []
            try refuse(bounds.violation(among: changed), in: stack)
            for service in services[stack] ?? [] {
                let spec = service.spec ?? ServiceSpec()
                let old = store.service(service.id)?.spec
                try refuse(bounds.violation(ofNamesIn: spec, beside: old), in: stack)
            }
            for other in bounds.neighbours(through: changed) where violation(of: other) == nil {
                guard let ended = StackBounds(of: other, in: after).violation else { continue }
                throw refusal(
                    "make this change",
                    why: "stack \(other) would no longer be confined, since it shares a name or a volume",
                    try: ended.advice(for: other, lead: Self.lead))
            }
        }
        return Set(stacks)
    }

    /// Refuses a driver that would call a service beyond its stack's reach. The request alone can't tell: a host's name
    /// is bound to a service only when the command is executed.
    private func checkServers(of secret: Secret, _ after: ReplicatedStore) throws(Failure) {
        guard !after.earlier.leavesDriverServersUnchecked, secret.hasOtherSettings(than: store.secret(secret.id)),
            let bound = StackBounds(of: secret.stack, in: after).unreachable(
                among: secret.boundServices(in: secret.programOptions))
        else { return }
        throw refusal(
            "let secret \(secret.name) connect to \(bound.host)",
            why:
                "a deployer's driver reaches only services of stack \(secret.stack), or on a network that it is allowed",
            try: "let an administrator create the secret, or allow the stack a network of that service")
    }
}
