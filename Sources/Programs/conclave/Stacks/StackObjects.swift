import Meanings
import Model
import Text
import Wire

/// The services, secrets, configs and networks that a stack has in the cluster at one moment.
///
/// The reply to a deploy does not say what has changed. So the command reads the stack before and after, and compares
/// the versions and revisions. That gives lines such as `Updating secret shop_db (version 3)`.
struct StackObjects {
    let services: [Service]
    private(set) var secrets: [String: (current: UInt64, secret: Secret)] = [:]
    /// The current version of each config.
    private(set) var configs: [String: UInt64] = [:]
    /// The revision of each network's spec.
    private var networks: [String: Index] = [:]

    init(of stack: String, _ ownNetworks: StackNetworks, _ session: Session) throws(Failure) {
        let list = ListObjects { $0.filters = [StackCommands.namespaceFilter(stack)] }
        guard case .secrets(let shownSecrets)? = try session.askDaemon(.listSecrets(list)).result,
            case .configs(let shownConfigs)? = try session.askDaemon(.listConfigs(list)).result
        else { throw .unexpected }
        services = try StackCommands.stackServices(stack, session)
        for shown in shownSecrets.secrets {
            if let secret = shown.secret { secrets[secret.name] = (shown.current, secret) }
        }
        for shown in shownConfigs.configs { configs[shown.config?.spec?.name ?? ""] = shown.current }
        for network in try ownNetworks.list(of: stack).compactMap(\.network) {
            networks[network.name] = network.meta?.specRevision ?? .zero
        }
    }

    var servicesByName: [String: Service] { Dictionary(services.map { ($0.name, $0) }) { first, _ in first } }

    /// The services that are new or have another spec.
    func changedServices(since before: StackObjects) -> [Service] {
        let earlier = Dictionary(before.services.map { ($0.id, $0.meta?.specRevision) }) { first, _ in first }
        return services.filter { earlier[$0.id] != .some($0.meta?.specRevision) }
    }

    /// A line for each secret or config that is new or has a new version, and for each secret with a new mark or
    /// new driver settings.
    func changedValues(since before: StackObjects) -> [String] {
        var lines: [String] = []
        let versions = [before, self].map { $0.secrets.mapValues(\.current) }
        for (kind, old, new) in [("secret", versions[0], versions[1]), ("config", before.configs, configs)] {
            for (name, version) in new.sorted(by: { $0.key.precedesNaturally($1.key) }) where version != old[name] {
                lines.append(
                    old[name] == nil ? "Creating \(kind) \(name)" : "Updating \(kind) \(name) (version \(version))")
            }
        }
        for (name, new) in secrets.sorted(by: { $0.key < $1.key }) {
            if let old = before.secrets[name], let kind = new.secret.spec?.applicationKey,
                kind != old.secret.spec?.applicationKey
            {
                lines.append("Marking secret \(name) as a \(kind.rawValue) key")
            }
            guard let old = before.secrets[name], old.current == new.current,
                (old.secret.spec?.driver, old.secret.spec?.rotation) != (
                    new.secret.spec?.driver, new.secret.spec?.rotation
                )
            else { continue }
            lines.append("Updating the settings of secret \(name)")
        }
        return lines
    }

    /// A line for each changed object, worded as `docker stack deploy` words it.
    func changes(since before: StackObjects) -> [String] {
        var lines: [String] = []
        for (name, revision) in networks.sorted(by: { $0.key.precedesNaturally($1.key) })
        where revision != before.networks[name] {
            lines.append("\(before.networks[name] == nil ? "Creating" : "Updating") network \(name)")
        }
        lines += changedValues(since: before)
        let earlier = Set(before.services.map(\.id))
        let remaining = Set(services.map(\.id))
        let stopped = Set(before.services.filter(\.isStopped).map(\.id))
        lines += services.filter { stopped.contains($0.id) && !$0.isStopped }.map { "Starting service \($0.name)" }
        lines += changedServices(since: before).map {
            earlier.contains($0.id) ? "Updating service \($0.name) (id: \($0.id))" : "Creating service \($0.name)"
        }
        return lines + before.services.filter { !remaining.contains($0.id) }.map { "Removing service \($0.name)" }
    }
}
