import DriverContract
import Model
import Text
import Wire

/// Why specs of a stack reach beyond what it is allowed.
package struct Trespass {
    /// The cause in words, such as `service shop_web needs --port 443`.
    package var text: String
    package var missing: [Allowance] = []
    /// No allowance short of `--root` would admit it.
    var isForAdministrators = false

    /// What an administrator would do.
    package func advice(for stack: String) -> String {
        isForAdministrators
            ? "let an administrator make this change"
            : missing.isEmpty
                ? "give one of the two stacks another name" : "conclave stack allow \(stack.shellWord) \(missing.flags)"
    }

    /// Joins those of several objects; `nil`: there are none.
    static func joined(_ all: [Trespass]) -> Trespass? {
        var seen: Set<String> = []
        let texts = all.map(\.text).filter { seen.insert($0).inserted }
        guard !texts.isEmpty else { return nil }
        let more = texts.count > 3 ? ["and \(texts.count - 3) more"] : []
        return Trespass(
            text: (texts.prefix(3) + more).joined(separator: "; "), missing: all.flatMap(\.missing),
            isForAdministrators: all.contains(where: \.isForAdministrators))
    }
}

extension StackBounds {
    /// Why the stack is not confined; `nil`: it is. Whoever deploys a stack can enter all its tasks, so that role counts
    /// only while none of them has more than the stack is allowed.
    package var trespass: Trespass? { trespass(among: store.services(in: stack)) }

    func trespass(among services: [Service]) -> Trespass? {
        let overlap = store.stacks(overlapping: stack).first.map {
            Trespass(text: "its name overlaps that of stack \($0)")
        }
        return Trespass.joined((overlap.map { [$0] } ?? []) + services.flatMap(trespasses))
    }

    private func trespasses(of service: Service) -> [Trespass] {
        let specs = service.runnableSpecs
        var found = specs.compactMap { trespass(of: $0) }
        var known = specs.map(\.task)
        for task in store.sharedTasks(of: service.id) where task.value.isAlive && !known.contains(task.value.spec) {
            let spec = task.value.spec ?? TaskSpec()
            known.append(spec)
            let missing = missing(for: spec, of: service.name)
            if let one = trespass("task \(task.value.name)", missing, root: rootReason(of: spec)) { found.append(one) }
        }
        guard let user = store.user(of: service.id), !has(.root) else { return found }
        return found + [
            Trespass(text: "service \(service.name) acts as user \(user.name), which needs --root", missing: [.root])
        ]
    }

    func trespass(of spec: ServiceSpec, declaring declared: Set<String> = []) -> Trespass? {
        let hasNoNetwork = spec.task?.container != nil && spec.task?.networks.isEmpty == true && !missingBridge.isEmpty
        return trespass(
            "service \(spec.name)" + (hasNoNetwork ? ", unless it joins a network of the stack," : ""),
            missing(for: spec, declaring: declared),
            root: rootReason(of: spec.task ?? TaskSpec()) ?? "a dependency in another stack")
    }

    func trespass(of spec: SecretSpec) -> Trespass? {
        guard !has(.root), [CertificateContract.acme, CertificateContract.authority].contains(spec.driver?.name) else {
            return trespass("secret \(spec.name)", missing(for: spec))
        }
        let text =
            "secret \(spec.name) has the driver \(spec.driver?.name ?? ""), whose settings only an administrator chooses"
        return Trespass(text: text, missing: [.root], isForAdministrators: true)
    }

    func trespass(_ object: String, _ missing: [Allowance], root reason: @autoclosure () -> String? = nil) -> Trespass?
    {
        guard !missing.isEmpty else { return nil }
        let cause = missing.contains(.root) ? reason().map { " for \($0.prefix(bytes: 200).printable)" } ?? "" : ""
        return Trespass(text: "\(object) needs \(missing.flags.prefix(bytes: 300).printable)\(cause)", missing: missing)
    }

    /// The other stacks whose confinement depends on this one's name, and on the volumes of these services.
    func neighbours(through services: [Service]) -> [String] {
        let sharing = services.flatMap(\.volumePatterns).flatMap(store.stacks(using:))
        return Set(store.stacks(overlapping: stack) + sharing).subtracting([stack, ""]).sorted()
    }
}

extension ReplicatedStore {
    /// Whether somebody relies on a stack's confinement. A permit for all stacks counts only where one has allowances, or
    /// every stack of the administrators would be a problem.
    func hasDeployers(_ stack: String) -> Bool {
        let deployers = indexes.users.deployers
        return !stack.isEmpty && (deployers[stack] != nil || deployers[""] != nil && allowances[stack] != nil)
    }
}

extension ProblemFinder {
    var accessProblems: [Problem] {
        guard store.hasUsers else { return [] }
        let found = store.stackNames.filter(store.hasDeployers).compactMap { stack in
            StackBounds(of: stack, in: store).trespass.map {
                Problem(
                    .stackNotConfined, ProblemObject("stack", stack, id: ""), Fault(text: $0.sentence(for: stack)),
                    try: $0.advice(for: stack))
            }
        }
        guard store.indexes.users.suspended > 0 else { return found }
        let fault: Fault = "the users are suspended, since a restore or a recovery may have brought removed ones back"
        return found + [
            Problem(.usersSuspended, .cluster, fault, try: "conclave user ls, then conclave user resume --all")
        ]
    }
}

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
        StackBounds(of: stack, in: store).trespass.map { "\($0.sentence(for: stack)); try: \($0.advice(for: stack))" }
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
                "\(Self.list(old.map(store.shownName))) can't report volumes until upgraded, so a stack could use one there "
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

extension Trespass {
    fileprivate func sentence(for stack: String) -> String {
        "stack \(stack) is not confined, so its deployers can only operate it: \(text)"
    }
}
