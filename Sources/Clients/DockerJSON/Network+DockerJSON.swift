import Meanings
import Model
import Text

extension ShownNetwork {
    /// The network in detail, with Docker's field names where they exist.
    package var dockerJSON: JSON {
        let network = network ?? Network()
        let spec = network.spec ?? NetworkSpec()
        let pools: [JSON] = network.subnet.map { [["Subnet": "\($0)", "Gateway": "\($0.gateway)"]] } ?? []
        return [
            "Name": .string(spec.name), "Id": .string(network.shownID),
            "Created": (network.meta?.created ?? .zero).dockerJSON, "Scope": .string(network.scopeWord),
            "Driver": .string(network.driverWord), "EnableIPv4": true, "EnableIPv6": false,
            "IPAM": ["Driver": "default", "Options": [:], "Config": .array(pools)],
            "Internal": .bool(spec.isInternal), "Attachable": .bool(spec.isAttachable),
            "Ingress": .bool(spec.name == Network.ingressName), "ConfigFrom": ["Network": ""], "ConfigOnly": false,
            "Containers": .null,
            "Options": spec.options.dockerJSON, "Labels": spec.labels.dockerJSON,
            "EngineName": .string(network.engineName), "Services": services.dockerJSON, "Tasks": JSON(tasks),
        ]
    }
}

extension TaskNetwork {
    /// An element of a task's `NetworksAttachments`.
    var dockerJSON: JSON {
        let network = network ?? Network()
        let spec: JSON = [
            "Name": .string(network.name), "Internal": .bool(network.spec?.isInternal ?? false),
            "Ingress": .bool(network.name == Network.ingressName), "Scope": .string(network.scopeWord),
        ]
        return [
            "Network": [
                "ID": .string(network.shownID), "Spec": spec, "DriverState": ["Name": JSON(network.driverWord)],
            ],
            "Addresses": .array(address == 0 ? [] : [.string(network.text(ofAddress: address))]),
        ]
    }
}

// MARK: - Words

extension Network {
    /// Empty for a bridge of an earlier release, which is only a name in its services' specs.
    package var shownID: String { id == .none ? "" : id.description }
    package var driverWord: String { isLocal ? "bridge" : "overlay" }
    package var scopeWord: String { isLocal ? "local" : "swarm" }

    /// `10.0.0.2/24`; the address alone if the subnet is not known.
    func text(ofAddress address: UInt32) -> String { "\(IPv4Address(address))" + (prefix == 0 ? "" : "/\(prefix)") }
}
