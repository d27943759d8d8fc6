import Meanings
import Model
import Queries
import SharedRules
import Store
import Text

// Problems with who may do what.
//
// A user who may deploy one stack (a *deployer*) must not gain power over hosts or other stacks that way. A stack that
// keeps to these limits is *confined*. This file reports where the limits don't hold or had to stop something, and what
// former users may still know or control.

extension ProblemFinder {
    /// Stacks are checked only if they have deployers, since the limits don't bind administrators.
    var accessProblems: [Problem] {
        let found = leaverProblems + store.secretsWithPrograms.compactMap(heldDriver) + keptLinks
        guard store.hasUsers else { return found }
        let stacks = store.stackNames.filter(store.hasDeployers).flatMap(stackProblems)
        guard store.hasSuspendedUsers else { return stacks + found }
        let fault: Fault = "the users are suspended, since a restore or a recovery may have brought removed ones back"
        return stacks + found + [
            Problem(.usersSuspended, .cluster, fault, try: "conclave user ls, then conclave user resume --all")
        ]
    }

    /// Reports a stack that is not confined, and one whose services answer to network names that other stacks may use
    /// to reach something else.
    private func stackProblems(_ stack: String) -> [Problem] {
        let bounds = StackBounds(of: stack, in: store)
        let object = ProblemObject("stack", stack, id: "")
        let unconfined = bounds.violation.map {
            Problem(.stackNotConfined, object, Fault(text: $0.sentence(for: stack)), try: $0.advice(for: stack))
        }
        let claims = bounds.claimedNames
        guard !claims.isEmpty else { return [unconfined].compactMap(\.self) }
        let names = Names.list(claims.map { "\($0.name) on \($0.network)" }.distinct).printable
        let claimed = Problem(
            .nameClaimed, object,
            "stack \(stack) answers to names that other stacks may mean for something else: \(names)",
            try: "remove them, or: conclave stack allow \(stack.shellWord) \(claims.prefix(10).map(\.allowance).flags)")
        return [unconfined, claimed].compactMap(\.self)
    }

    /// Reports a secret whose driver is *held*: it gets none of its *seeds*, the secrets that it logs in with, until an
    /// administrator has checked its settings.
    func heldDriver(of secret: Secret) -> Problem? {
        store.driverConfinement.holdReason(of: secret, at: time).map { reason in
            Problem(
                .driverHeld, ProblemObject(secret),
                "secret \(secret.name) keeps its value, and its driver \(secret.programText) gets no seed: \(reason)",
                try:
                    "remove the secret; or check its settings, then: conclave problem accept driver-held \(secret.name)"
            )
        }
    }

    /// One problem for each *leaver*, a user who has lost a permit, who has left something behind: for example a secret
    /// that they could read and that is still in use.
    private var leaverProblems: [Problem] {
        guard case let leavers = store.leavers, !leavers.isEmpty else { return [] }
        let finder = LeftoverFinder(store, at: time)
        return leavers.compactMap { leaver in
            guard case let all = finder.leftovers(of: leaver, atMost: 50), !all.isEmpty else { return nil }
            return Problem(
                .accessRemains, leaver.object, since: leaver.removals.last?.permit.expires ?? .zero,
                Fault(text: all.sentence(about: leaver.name, bytes: 400)), try: "conclave user offboard \(leaver.name)")
        }
    }

    /// Reports the services whose running tasks still mount a folder that was reached through a symbolic link, although
    /// their stack's bind mounts are now guarded against links.
    private var keptLinks: [Problem] {
        let kept = store.nodes.flatMap { id, node in
            (node.description?.places?.links ?? []).filter { link in
                StackBounds(of: store.stack(of: link.serviceID), in: store).guardsBinds
                    && store.tasks(of: link.serviceID).contains {
                        $0.nodeID == id && $0.isActive && $0.mounts(link.source)
                    }
            }.map { (node: store.shownName(node), link: $0) }
        }
        return Dictionary(grouping: kept, by: \.link.serviceID).sorted { $0.key < $1.key }.compactMap { id, rows in
            guard let service = store.service(id) else { return nil }
            let mounts = rows.map { "\($0.link.target) for \($0.link.source) on \($0.node)".printable }
            return Problem(
                .linkKept, ProblemObject(service),
                "\(service.name) has mounts through links that are no longer followed, and keeps \(Names.list(mounts))",
                try: "if that is the right folder, allow it to the stack and mount it by its own path")
        }
    }
}

extension StoredTask {
    /// Whether the task may have a bind mount of this path. A source with placeholders could stand for any path.
    fileprivate func mounts(_ source: String) -> Bool {
        spec?.program?.mounts.contains {
            guard $0.type == .bind else { return false }
            return $0.source == source || Placeholders.isTemplate($0.source)
        } == true
    }
}

extension Violation {
    func sentence(for stack: String) -> String {
        "stack \(stack) is not confined, so its deployers can only operate it: \(explanation)"
    }
}
