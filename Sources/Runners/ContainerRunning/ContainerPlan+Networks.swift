import Containers
import DockerJSON
import Meanings
import Model
import Networking
import Platform
import SecretFiles
import Supervision
import Text
import Wire

// MARK: - A container's networks

extension ContainerPlan {
    /// All its networks by the engine's names: those of the spec, and then the one for its ports if it needs that.
    private var attachments: [NetworkAttachment] {
        let named = launch.spec.networks.map { attachment in
            var attachment = attachment
            let given = launch.networks.first { $0.network?.name == attachment.network }
            attachment.network = given?.network?.engineName ?? attachment.network
            if isForPodman { attachment.links = [] }
            return attachment
        }
        let others = launch.networks.compactMap(\.network?.engineName).filter { !named.map(\.network).contains($0) }
        return named + others.map { name in NetworkAttachment { $0.network = name } }
    }

    /// Networks that are not built in, in the order in which they are joined.
    var networks: [NetworkAttachment] { attachments.filter { !Network.builtInNames.contains($0.network) } }

    /// The first network, which is joined when the container is created; the others are joined before it starts.
    var mode: String { attachments.first?.network ?? "bridge" }

    var recipes: [NetworkRecipe] {
        launch.networks.compactMap(\.network).map { network in
            var recipe = NetworkRecipe(network.engineName, network)
            recipe.dialect = isForPodman ? .podman : version >= APIVersion(1, 48) ? .dockerWithGatewayModes : .docker
            return recipe
        }
    }

    /// The task's addresses by the engine's names of their networks.
    var addresses: [String: IPv4Address] {
        let pairs = launch.networks.filter { $0.address != 0 }.map {
            ($0.network?.engineName ?? "", IPv4Address($0.address))
        }
        return Dictionary(pairs) { first, _ in first }
    }

    /// Whether the container asks our responder directly. One that is also on a bridge of the engine keeps the engine's
    /// resolver, which knows that bridge's names and passes the others on.
    var hasOwnResolver: Bool {
        let targets = program.mounts.map(\.target) + ContainerLayout(launch).files.map(\.target)
        return !addresses.isEmpty && networks.count == addresses.count && !targets.contains(TaskResolver.path)
    }

    /// `nil`: the engine answers at Docker's address, or the container has no network of the cluster.
    func loopbackResolver(pid: Int32) -> HostCommand? {
        guard isForPodman, let server = TaskResolver.server(of: launch), let own = addresses.values.min() else {
            return nil
        }
        return LoopbackResolver.command(pid: pid, own: own, server: server)
    }

    /// Podman 4 does not know the word `host-gateway`; the host also has each network's gateway address.
    var extraHosts: JSON {
        var program = program
        guard isForPodman, let gateway = TaskResolver.server(of: launch) else { return program.engineHostsJSON }
        let word = "host-gateway "
        program.hosts = program.hosts.map { $0.hasPrefix(word) ? "\(gateway) \($0.dropFirst(word.count))" : $0 }
        return program.engineHostsJSON
    }

    /// Beside the secrets, where it has a label that SELinux lets a container read.
    var resolverPath: String { "\(launch.memoryFolder ?? launch.stateDirectory)/resolv.conf" }

    /// Gives the engine the container's name servers. With our responder among them, Docker's resolver at 127.0.0.11, which
    /// many configurations of nginx name, knows our names too; the responder asks the service's own servers for the others.
    func addResolver(to host: inout JSONObject) {
        // Podman refuses name servers for a container without a network.
        guard mode != "none" else { return }
        var dns = program.dns
        if let server = TaskResolver.server(of: launch),
            hasOwnResolver
                || launch.networks.contains(where: { $0.address != 0 && $0.network?.name != Network.ingressName })
        {
            dns = dns ?? DNSConfig()
            dns?.servers = ["\(server)"]
            // When `ndots` is set, Docker does not forward names without a dot.
            if !isForPodman { dns?.options.removeAll { $0.hasPrefix("ndots:") } }
        }
        guard let dns else { return }
        host["Dns"] = dns.normalisedServers.dockerJSON
        if !dns.search.isEmpty { host["DnsSearch"] = dns.search.dockerJSON }
        if !dns.options.isEmpty { host["DnsOptions"] = dns.options.dockerJSON }
    }
}
