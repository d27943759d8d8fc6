import DriverContract
import Model
import Store
import Wire

/// What the specs of one stack may use: its own objects, and what it is allowed.
///
/// A user who may deploy one stack must not reach other stacks or the hosts through a spec. So anything outside the
/// stack needs an *allowance* from an administrator. For example, a service of `shop` may use the secret `shop_db`, but
/// needs `--port 443` to publish that port. The `missing` functions list the allowances that a spec lacks; `--root`
/// includes all others.
///
/// A field that is not looked at here is free for whoever deploys. `AccessFieldTests` fails for a field that nobody has
/// classified.
package struct StackBounds {
    package let store: ReplicatedStore
    package let stack: String
    package let allowances: [Allowance]

    package init(of stack: String, in store: ReplicatedStore) {
        self.store = store
        self.stack = stack
        allowances = store.allowances[stack]?.allowances ?? []
    }

    package func has(_ kind: AllowanceKind, where matches: (Allowance) -> Bool = { _ in true }) -> Bool {
        allowances.contains { $0.kind == kind && matches($0) }
    }

    /// Whether a new object of the stack may have this name.
    package func owns(name: String) -> Bool { name.begins(with: stack + "_") }

    /// The allowances that a service's spec needs, and the stack lacks.
    ///
    /// - Parameter declared: the networks that the same deploy creates.
    package func missing(for spec: ServiceSpec, declaring declared: Set<String> = []) -> [Allowance] {
        guard !has(.root) else { return [] }
        return missing(for: spec.task ?? TaskSpec(), of: spec.name, declaring: declared)
            + (waitsForOthers(spec) ? [.root] : [])
    }

    /// Whether a service depends on one outside the stack. That needs `--root`, since the reason why a deploy waits
    /// shows the state of the dependency.
    func waitsForOthers(_ spec: ServiceSpec) -> Bool {
        spec.dependencies.contains { !owns(name: $0.service) && store.service(named: $0.service)?.stack != stack }
    }

    func missing(for task: TaskSpec, of service: String, declaring declared: Set<String> = []) -> [Allowance] {
        guard !has(.root) else { return [] }
        let mounts = (task.program?.mounts ?? []).filter { !$0.isEngineSocket || task.dockerAPI != .discover }
        var found: [Allowance] = []
        Optional(task).forEachReference { source, _, name in found += missing(for: source, named: name) }
        found += missingNetworks(of: task, declared) + mounts.compactMap { missing(for: $0, of: service) }
        found += task.ports.compactMap(missing)
        if task.container == nil, !has(.hostPrograms) { found.append(Allowance(.hostPrograms)) }
        if task.dockerAPI == .discover, !has(.discover) { found.append(Allowance(.discover)) }
        return found + (rootCauses(of: task).isEmpty ? [] : [.root])
    }

    /// The allowances that a secret's driver and hook lack. Whoever sets a driver's address gets the secrets that it
    /// logs in with (its *seeds*), so the stack must be able to use those too.
    package func missing(for spec: SecretSpec) -> [Allowance] {
        guard spec.driver != nil || !spec.hook.isEmpty || spec.rotation != nil, !has(.root) else { return [] }
        if let driver = spec.driver, spec.driverRole == .certificate {
            return (has(.certificates) ? [] : [Allowance(.certificates)]) + missingNames(in: driver.options)
        }
        guard spec.driverRole != .identityToken else { return missingAudience(of: spec.driver) }
        let programs = [spec.driver?.name ?? "", spec.hook].filter { name in
            !name.isEmpty && !has(.driver) { $0.value == name }
        }
        return programs.map { Allowance(.driver, $0) } + missingAudience(of: spec.driver)
            + (spec.rotation?.seedNames ?? []).compactMap { missing(.secret, store.secret(named: $0), named: $0) }
    }

    /// The allowance that a token lacks. A server may trust every token of the cluster that names it as its audience.
    private func missingAudience(of driver: Driver?) -> [Allowance] {
        guard !store.earlier.lacksIdentityTokens, let audience = driver?.tokenAudience else { return [] }
        return has(.audience) { $0.value == audience } ? [] : [Allowance(.audience, audience)]
    }

    /// The names in a certificate's options that need an allowance: all but the full names of the stack's own services.
    private func missingNames(in options: StringMap) -> [Allowance] {
        let service = options["service"] ?? ""
        let isOwn = store.service(named: service).map { $0.stack == stack } ?? owns(name: service)
        let names = ((isOwn ? [] : [service.lowercased()]) + CertificateContract.names(in: options["names"] ?? ""))
            .filter { name in
                !has(.certificateName) { $0.value == name }
            }
        return names.map { Allowance(.certificateName, $0) }
    }

    /// The allowances that a network lacks. A chosen subnet needs one, since it captures the nodes' traffic to its
    /// addresses.
    package func missing(for spec: NetworkSpec) -> [Allowance] {
        guard !has(.root) else { return [] }
        let found = spec.driver == "bridge" ? missingBridge : []
        guard let subnet = Subnet(spec.subnet) else { return found }
        let isAllowed = has(.subnet) {
            Subnet($0.value).map { $0.prefix <= subnet.prefix && $0.overlaps(subnet) } == true
        }
        return found + (isAllowed ? [] : [Allowance(.subnet, "\(subnet)")])
    }

    /// The allowance for the engine's local networks, if the stack lacks it. Podman lets other networks into a local
    /// one.
    package var missingBridge: [Allowance] {
        has(.root) || has(.network) { $0.value == "bridge" } ? [] : [Allowance(.network, "bridge")]
    }

    // MARK: - Objects

    private func missing(for source: Source, named name: String) -> [Allowance] {
        switch source {
        case .secret(let id):
            let secret =
                id != .none ? store.secrets[id] : SecretID(name).flatMap(store.secret) ?? store.secret(named: name)
            if let lacking = missing(.secret, secret, named: name) { return [lacking] }
            if let secret, secret.role == .identityToken { return missingAudience(of: secret.spec?.driver) }
            // A user who enters the task gets each renewed key, also after a name was withdrawn or given to another stack.
            guard let secret, secret.role == .certificate, secret.stack == stack else { return [] }
            return missingNames(in: secret.spec?.driver?.options ?? StringMap())
        case .config(let id):
            let config =
                id != .none ? store.configs[id] : ConfigID(name).flatMap(store.config) ?? store.config(named: name)
            return missing(.config, config, named: name).map { [$0] } ?? []
        }
    }

    /// The allowance that using a secret or config lacks. Another stack's object gets the same answer as one that does
    /// not exist, so the answer reveals nothing.
    private func missing(_ kind: AllowanceKind, _ object: (some Versioned)?, named name: String) -> Allowance? {
        let isUsable = object.map { $0.stack == stack || allows($0.source) } ?? owns(name: name)
        return isUsable ? nil : Allowance(kind, name)
    }

    package func allows(_ source: Source) -> Bool {
        switch source {
        case .secret(let id): has(.secret) { $0.id == id.bytes }
        case .config(let id): has(.config) { $0.id == id.bytes }
        }
    }

    /// Whether the stack is allowed a network. An allowance is for one network, and not for a later one of the same
    /// name. One that was given before the network existed has no ID; from level 12 on, it does not cover a
    /// cluster-wide network that another stack declares.
    package func allows(network name: String) -> Bool {
        has(.network) { allowance in
            guard allowance.value == name else { return false }
            let network = store.network(named: name)
            guard allowance.id.isEmpty else { return allowance.id == network?.id.bytes }
            guard let network, !store.earlier.allowsNetworksByName else { return true }
            return network.isImplicit || network.isLocal || network.meta?.stack == stack
        }
    }

    private func missingNetworks(of task: TaskSpec, _ declared: Set<String>) -> [Allowance] {
        let usesBridge =
            task.networks.isEmpty ? task.container != nil : task.networks.contains { $0.network == "bridge" }
        return (usesBridge ? missingBridge : [])
            + task.networkNames.flatMap { name -> [Allowance] in
                if allows(network: name) { return [] }
                guard let network = store.network(named: name) else {
                    return declared.contains(name) ? [] : [Allowance(.network, name)]
                }
                guard network.meta?.stack == stack else { return [Allowance(.network, name)] }
                return network.isLocal ? missingBridge : []
            }
    }

    // MARK: - The hosts

    private func missing(for port: PortConfig) -> Allowance? {
        let isAllowed = port.published == 0 || has(.port) { Self.ports($0.value)?.contains(port.published) == true }
        return isAllowed ? nil : Allowance(.port, "\(port.published)")
    }

    /// Reads `443` or `8000-8099`.
    package static func ports(_ text: String) -> ClosedRange<UInt32>? {
        let ends = text.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false).map { UInt16($0) }
        guard let low = ends[0], let high = ends[ends.count - 1], 0 < low, low <= high else { return nil }
        return UInt32(low)...UInt32(high)
    }

    private func missing(for mount: Mount, of service: String) -> Allowance? {
        if mount.type == .bind {
            guard let path = mount.bindPath, !store.needsRoot(path), !store.isFree(path) else { return nil }
            return has(.bind) { BindPath($0.value)?.allows(path) == true } ? nil : Allowance(.bind, path.text)
        }
        guard let volume = Wildcard(mount, of: service), !volume.start.isEmpty else { return nil }
        return mayUse(volume) ? nil : Allowance(.volume, volume.text)
    }

    /// Whether nodes must check the links in the sources of the stack's bind mounts.
    package var guardsBinds: Bool {
        let isMeantToBeConfined = store.allowances[stack] != nil || store.hasDeployers(stack)
        return isMeantToBeConfined && !has(.root)
    }

    /// Whether a volume is allowed, or is the stack's own: it has the stack's prefix, no other stack uses it, and no
    /// driver or option makes it lead elsewhere.
    func mayUse(_ volume: Wildcard) -> Bool {
        if has(.volume, where: { Wildcard($0.value).includes(volume) }) { return true }
        return owns(name: volume.start) && store.stacks(using: volume).isSubset(of: [stack])
            && !store.leadsElsewhere(volume)
    }
}

extension Allowance {
    package static let root = Allowance(.root)
}
