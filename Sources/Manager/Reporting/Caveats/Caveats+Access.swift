import Meanings
import Model
import SharedRules
import Store
import Text

// Warnings about a command's effect on other users and stacks.
//
// The users who deploy a stack can do so only while it is *confined*, which means that it has no power over hosts or
// other stacks. An administrator's change can end that by accident, so the reply says when it has. Other warnings here
// concern names that two stacks share, and permits or allowances that give more or less than they seem to.

extension Caveats {
    /// Names the stacks with deployers that are not confined after a change of their own services or a neighbour's.
    func confinementCaveats(of changes: [Change]) -> [String] {
        // Only an administrator can end a confinement, or may learn why a neighbour has none.
        guard store.hasUsers, (try? Rights.of(changes.first?.actor, in: store, at: store.time)) == nil else {
            return []
        }
        let stacks = Set(changes.filter { $0.object.kind == .service }.map(\.stack))
        let volumes = changes.flatMap { change -> [Wildcard] in
            if case .service(let id) = change.object { store.services[id]?.volumePatterns ?? [] } else { [] }
        }
        let affected = stacks.union(stacks.flatMap(store.stacks(overlapping:)) + volumes.flatMap(store.stacks(using:)))
        let held = changes.compactMap { change in
            if case .secret(let id) = change.object { store.secrets[id] } else { nil }
        }
        return affected.sorted().filter(store.hasDeployers).compactMap(confinementCaveat) + holdCaveats(among: held)
    }

    /// Warns of a new secret or config that has a stack's prefix but is in no stack. A user's new object joins the
    /// stack whose prefix it has, but an administrator's does not.
    func strayCaveats(of changes: [Change]) -> [String] {
        changes.compactMap { change in
            guard change.action == .created, change.stack.isEmpty, [.secret, .config].contains(change.object.kind),
                store.hasUsers, case let stack = String(change.name.prefix { $0 != "_" }), stack != change.name,
                store.hasDeployers(stack)
            else { return nil }
            let kind = change.object.kind.word
            return
                "\(kind) \(change.name) is in no stack, so the deployers of \(stack) can't use it; create it with --label "
                + "\(StackLabel.namespace)=\(stack), or run: conclave stack allow \(stack) --\(kind) \(change.name)"
        }
    }

    /// Names the secrets whose drivers are held until an administrator has checked their settings.
    private func holdCaveats(among secrets: [Secret]) -> [String] {
        let held = secrets.filter { !$0.authors.isEmpty }
        guard !held.isEmpty else { return [] }
        let finder = ProblemFinder(store, at: store.time)
        return held.lazy.compactMap(finder.heldDriver).prefix(10).map(\.warning)
    }

    /// The short names that the changed services share with another stack, on a network where a third may ask for them.
    func nameCaveats(of changes: [Change]) -> [String] {
        let changed = changes.compactMap { change -> Service? in
            guard case .service(let id) = change.object, let service = store.services[id] else { return nil }
            let isScaled =
                change.action != .created && service.spec?.task == service.previousSpec?.task
                && service.spec?.aliases == service.previousSpec?.aliases
            return service.meta?.specRevision == change.index && !isScaled ? service : nil
        }
        return Set(changed.flatMap { $0.spec?.task?.networkNames ?? [] }).sorted().flatMap { network -> [String] in
            let stacks = Set(changed.map(\.stack))
            let others = store.services(naming: network, outside: stacks)
            guard !others.isEmpty else { return [] }
            let theirs = Set(others.flatMap { $0.spec?.names(on: network) ?? [] })
            let both = changed.flatMap { $0.spec?.names(on: network) ?? [] }.filter(theirs.contains).distinct
            guard !both.isEmpty else { return [] }
            let names = Names.list(both).printable
            let isLocal = store.network(named: network)?.isLocal != false
            return [
                "another stack also answers to \(names) on network \(network); "
                    + (isLocal
                        ? "that network is local, so each task may get either, and must use a service's full name"
                        : "each stack gets its own, and a third stack must use a service's full name")
            ]
        }
    }

    private func confinementCaveat(of stack: String) -> String? {
        StackBounds(of: stack, in: store).violation.map { "\($0.sentence(for: stack)); try: \($0.advice(for: stack))" }
    }

    /// What an administrator should know after a change of a user, a line each.
    package func text(after change: ChangeUser) -> String {
        let deploying = change.permitsAdded.filter { $0.role == .deploy }
        var lines = deploying.map(\.stack).filter { !$0.isEmpty }.compactMap(confinementCaveat)
        if change.removes || !change.permitsRemoved.isEmpty {
            lines += holdCaveats(
                among: store.secretsWithPrograms.filter { $0.authors.contains { $0.name == change.name } })
        }
        let unknown = Set(change.permitsAdded.map(\.stack)).filter {
            !$0.isEmpty && store.allowances[$0] == nil && store.services(in: $0).isEmpty
        }
        lines += unknown.sorted().map { "there is no stack \($0) yet" }
        if let service = try? store.findService(change.service), !change.service.isEmpty {
            lines.append(
                "only new tasks of \(service.name) on managers act as this user; "
                    + "to replace its tasks: conclave service update --force \(service.name)")
            if store.hasDeployers(service.stack), let line = confinementCaveat(of: service.stack) { lines.append(line) }
        }
        return lines.joined(separator: "\n")
    }

    /// What an administrator should know after a change of a stack's allowances, a line each.
    package func text(after change: ChangeAllowances) -> String {
        let isRoot = StackBounds(of: change.stack, in: store).has(.root) { $0.since == store.time }
        let root =
            "--root amounts to admin: whoever deploys \(change.stack) can be root on every node, and read every value"
        let held = change.removed.isEmpty ? [] : store.secretsWithPrograms.filter { $0.stack == change.stack }
        let lines = [isRoot ? root : nil, confinementCaveat(of: change.stack)] + change.added.map(allowanceCaveat)
        return (lines.compactMap(\.self) + holdCaveats(among: held)).distinct.joined(separator: "\n")
    }

    private func allowanceCaveat(_ allowance: Allowance) -> String? {
        let name = allowance.value.printable
        switch allowance.kind {
        case .network
        where allowance.value != "bridge" && (try? store.findNetwork(allowance.value)) == nil
            && store.networkReach.nodeWithEngineNetwork(allowance.value) == nil:
            return "there is no network \(name) yet; the stack may create it, but if anybody else does, allow it again"
        case .volume where store.leadsElsewhere(Wildcard(allowance.value)):
            return "a node has volume \(name) with a driver or options, so the stack gets whatever those lead to"
        default: return nil
        }
    }
}
