import DriverContract
import Model
import Text

/// Why specs of a stack reach beyond what it is allowed.
package struct Violation {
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
    static func joined(_ all: [Violation]) -> Violation? {
        var seen: Set<String> = []
        let texts = all.map(\.text).filter { seen.insert($0).inserted }
        guard !texts.isEmpty else { return nil }
        let more = texts.count > 3 ? ["and \(texts.count - 3) more"] : []
        return Violation(
            text: (texts.prefix(3) + more).joined(separator: "; "), missing: all.flatMap(\.missing),
            isForAdministrators: all.contains(where: \.isForAdministrators))
    }
}

extension StackBounds {
    /// Why the stack is not confined; `nil`: it is. Whoever deploys a stack can enter all its tasks, so that role counts
    /// only while none of them has more than the stack is allowed.
    package var violation: Violation? { violation(among: store.services(in: stack)) }

    func violation(among services: [Service]) -> Violation? {
        let overlap = store.stacks(overlapping: stack).first.map {
            Violation(text: "its name overlaps that of stack \($0)")
        }
        return Violation.joined((overlap.map { [$0] } ?? []) + services.flatMap(violations))
    }

    private func violations(of service: Service) -> [Violation] {
        let specs = service.runnableSpecs
        var found = specs.compactMap { violation(of: $0) }
        var known = specs.map(\.task)
        for task in store.sharedTasks(of: service.id) where task.value.isAlive && !known.contains(task.value.spec) {
            let spec = task.value.spec ?? TaskSpec()
            known.append(spec)
            let missing = missing(for: spec, of: service.name)
            if let one = violation("task \(task.value.name)", missing, root: rootReason(of: spec)) { found.append(one) }
        }
        guard let user = store.user(of: service.id), !has(.root) else { return found }
        return found + [
            Violation(text: "service \(service.name) acts as user \(user.name), which needs --root", missing: [.root])
        ]
    }

    func violation(of spec: ServiceSpec, declaring declared: Set<String> = []) -> Violation? {
        let hasNoNetwork = spec.task?.container != nil && spec.task?.networks.isEmpty == true && !missingBridge.isEmpty
        return violation(
            "service \(spec.name)" + (hasNoNetwork ? ", unless it joins a network of the stack," : ""),
            missing(for: spec, declaring: declared),
            root: rootReason(of: spec.task ?? TaskSpec()) ?? "a dependency in another stack")
    }

    func violation(of spec: SecretSpec) -> Violation? {
        guard !has(.root), DriverTraits.of(spec.driver?.name).isForAdministrators else {
            return violation("secret \(spec.name)", missing(for: spec))
        }
        let text =
            "secret \(spec.name) has the driver \(spec.driver?.name ?? ""), whose settings only an administrator chooses"
        return Violation(text: text, missing: [.root], isForAdministrators: true)
    }

    func violation(_ object: String, _ missing: [Allowance], root reason: @autoclosure () -> String? = nil)
        -> Violation?
    {
        guard !missing.isEmpty else { return nil }
        let cause = missing.contains(.root) ? reason().map { " for \($0.prefix(bytes: 200).printable)" } ?? "" : ""
        return Violation(
            text: "\(object) needs \(missing.flags.prefix(bytes: 300).printable)\(cause)", missing: missing)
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
    package func hasDeployers(_ stack: String) -> Bool {
        let deployers = indexes.users.deployers
        return !stack.isEmpty && (deployers[stack] != nil || deployers[""] != nil && allowances[stack] != nil)
    }
}
