import Model
import Store

extension Caveats {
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
        return affected.sorted().filter(store.hasDeployers).compactMap(confinementCaveat)
    }

    private func confinementCaveat(of stack: String) -> String? {
        StackBounds(of: stack, in: store).violation.map { "\($0.sentence(for: stack)); try: \($0.advice(for: stack))" }
    }

    /// What an administrator should know after a change of a user, a line each.
    package func text(after change: ChangeUser) -> String {
        let deploying = change.permitsAdded.filter { $0.role == .deploy }
        var lines = deploying.map(\.stack).filter { !$0.isEmpty }.compactMap(confinementCaveat)
        let unknown = Set(change.permitsAdded.map(\.stack)).filter {
            !$0.isEmpty && store.allowances[$0] == nil && store.services(in: $0).isEmpty
        }
        lines += unknown.sorted().map { "there is no stack \($0) yet" }
        let old = deploying.isEmpty ? [] : store.allNodes.filter { $0.hasRegistered && !$0.knowsPaths }
        if !old.isEmpty {
            lines.append(
                "\(Names.list(old.map(store.shownName))) can't report volumes until upgraded, so a stack could use one there "
                    + "that has its prefix and leads to the host")
        }
        if let service = try? store.findService(change.service), !change.service.isEmpty {
            lines.append(
                "only new tasks of \(service.name) on managers act as this user; "
                    + "to replace its tasks: conclave service update --force \(service.name)")
            if store.hasDeployers(service.stack), let line = confinementCaveat(of: service.stack) { lines.append(line) }
        }
        return lines.joined(separator: "\n")
    }

    /// The same after a change of allowances.
    package func text(after change: ChangeAllowances) -> String {
        let isRoot = StackBounds(of: change.stack, in: store).has(.root) { $0.since == store.time }
        let root =
            "--root amounts to admin: whoever deploys \(change.stack) can be root on every node, and read every value"
        return [isRoot ? root : nil, confinementCaveat(of: change.stack)].compactMap(\.self).joined(separator: "\n")
    }
}
