import Bytes
import DockerJSON
import Meanings
import Model
import Registries
import Text

extension Network {
    /// The network's ID; for a name without an object, one that follows from the name.
    package var apiID: String { id == .none ? Self.apiID(ofName: name) : id.description }

    /// Docker's clients attach services only to networks of the scope `swarm`, so a bridge of each node has it too.
    package var apiScope: String { Self.builtInNames.contains(name) ? "local" : "swarm" }

    package var apiDriver: String {
        if let driver = spec?.driver, !driver.isEmpty { return driver }
        return name == "host" ? "host" : name == "none" ? "null" : driverWord
    }

    static func apiID(ofName name: String) -> String {
        var generator = SplitMix(seed: name.stableHash)
        return NetworkID(random: &generator).description
    }

    /// Always with a prefix: one address without it makes Traefik and Prometheus drop a whole list.
    package func apiText(ofAddress address: UInt32) -> String { "\(IPv4Address(address))/\(prefix == 0 ? 32 : prefix)" }

    fileprivate var pools: [JSON] {
        guard let subnet else { return [] }
        let pool = JSON.members {
            $0.add("Subnet", subnet.description)
            $0.add("Gateway", subnet.gateway.description)
        }
        return [pool]
    }
}

extension [Network] {
    /// The ID by which Docker's clients know the network with this name, even if it is not in the list.
    func apiID(ofName name: String) -> String { first { $0.name == name }?.apiID ?? Network.apiID(ofName: name) }
}

extension ShownNetwork {
    /// The network as Docker's API answers it.
    package var apiJSON: JSON {
        let network = network ?? Network()
        let spec = network.spec ?? NetworkSpec()
        var object = JSONObject()
        object.append("Name", .string(spec.name))
        object.append("Id", .string(network.apiID))
        object.append("Created", (network.meta?.created ?? .zero).apiJSON)
        object.append("Scope", .string(network.apiScope))
        object.append("Driver", .string(network.apiDriver))
        object.append("EnableIPv4", true)
        object.append("EnableIPv6", false)
        object.append("IPAM", ["Driver": "default", "Options": .null, "Config": .array(network.pools)])
        object.append("Internal", .bool(spec.isInternal))
        object.append("Attachable", .bool(spec.isAttachable))
        object.append("Ingress", .bool(spec.name == Network.ingressName))
        object.append("ConfigFrom", ["Network": ""])
        object.append("ConfigOnly", false)
        object.append("Containers", [:])
        object.append("Options", spec.options.dockerJSON)
        object.append("Labels", spec.labels.apiLabels.dockerJSON)
        return .object(object)
    }
}

extension TaskNetwork {
    private static let allocator: JSON = ["Name": "default"]

    /// An element of a task's `NetworksAttachments`. The task's own copy of the network lacks times and labels.
    func apiJSON(networks: [Network]) -> JSON {
        let own = network ?? Network()
        let network = networks.first { $0.id == own.id && $0.name == own.name } ?? own
        let spec = network.spec ?? NetworkSpec()
        let driver = JSON.members {
            $0.add("Name", network.apiDriver)
            $0.add("Options", spec.options)
        }
        var object = JSONObject(apiID: network.apiID, meta: network.meta)
        object.add("Spec") { members in
            members.add("Name", spec.name)
            members.append("Labels", spec.labels.apiLabels.dockerJSON)
            members.append("DriverConfiguration", driver)
            members.add("Internal", spec.isInternal)
            members.add("Attachable", spec.isAttachable)
            members.add("Ingress", spec.name == Network.ingressName)
            members.add("IPAMOptions") { $0.append("Driver", Self.allocator) }
            members.add("Scope", network.apiScope)
        }
        object.append("DriverState", ["Name": .string(network.apiDriver), "Options": [:]])
        object.add("IPAMOptions") {
            $0.append("Driver", Self.allocator)
            $0.add("Configs", list: network.pools)
        }
        return .members {
            $0.append("Network", .object(object))
            if address != 0 { $0.add("Addresses", [own.apiText(ofAddress: address)]) }
        }
    }
}
