import Wire

extension Network {
    /// The network of tasks that publish a port and have no other address. Its tasks don't reach each other.
    package static let ingressName = "conclave_ingress"
    /// The names that mean a mode of the engine, and no network of the cluster.
    package static let builtInNames = ["none", "host", "bridge"]

    public var name: String { spec?.name ?? "" }

    package var subnet: Subnet? { prefix == 0 ? nil : Subnet(IPv4Address(base), prefix: prefix) }

    /// The network as nodes get it: without the fields that they don't need, or that change with every task.
    package var forNodes: Network {
        var network = self
        network.meta = nil
        network.lastAddress = 0
        network.spec?.labels = StringMap()
        network.spec?.options = StringMap()
        return network
    }
}

extension TaskSpec {
    /// The names of the networks that are not built in, in order.
    package var networkNames: [String] { networks.map(\.network).filter { !Network.builtInNames.contains($0) } }

    /// Whether the task uses the network of its host by name, so that it needs no published port.
    package var usesHostNetwork: Bool { networks.contains { $0.network == "host" } }
    /// The same, or a host program that has no network of its own.
    package var sharesHostNetwork: Bool { usesHostNetwork || container == nil && networks.isEmpty }
}

extension StoredTask {
    /// The task's addresses in networks of the cluster; published ports lead to the first.
    package var addresses: [NetworkAddress] {
        networks.filter { $0.address != 0 }.map { attached in
            NetworkAddress {
                $0.networkID = attached.network?.id ?? .none
                $0.address = attached.address
            }
        }
    }
}
