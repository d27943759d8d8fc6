import Bytes
import Containers
import Cryptography
import DockerJSON
import HTTP
import Meanings
import Model
import Networking
import Text

extension NetworkRecipe {
    /// The request that creates the network for the daemon `node`.
    func creation(node: String) -> HTTPRequest {
        var labels: JSONObject = [EngineLabel.network: JSON(name), EngineLabel.node: JSON(node)]
        if !clusterID.isEmpty { labels[EngineLabel.clusterNetwork] = JSON(clusterID) }
        let bridge = isFenced ? fencedBridge(node: node) : nil
        if let bridge { labels[EngineLabel.bridge] = JSON(bridge) }
        guard dialect == .podman, let network, !network.isLocal, let subnet = network.subnet else {
            return HTTPRequest(.post, "networks", "create", body: Bytes(utf8: dockerBody(labels, bridge: bridge).text))
        }
        // Only Podman's own route turns off its DNS service, which would need the gateway's address on the bridge.
        let range: JSON = [
            "start_ip": JSON("\(subnet.guests.base)"), "end_ip": JSON("\(IPv4Address(subnet.last.rawValue - 1))"),
        ]
        let body: JSON = [
            "name": JSON(name), "driver": "bridge", "network_interface": JSON(HostNames.bridge(of: network.id)),
            "subnets": [["subnet": JSON("\(subnet)"), "gateway": JSON("\(subnet.gateway)"), "lease_range": range]],
            "dns_enabled": false, "options": ["mtu": JSON("\(HostNames.taskMTU)")], "labels": .object(labels),
        ]
        return HTTPRequest(.post, "libpod", "networks", "create", body: Bytes(utf8: body.text))
    }

    /// Whether it is a local network that its engine does not keep apart as it should.
    var isFenced: Bool { clusterID.isEmpty && (dialect == .podman || network?.spec?.isInternal == true) }

    /// The name by which `EngineChains.fence` knows the bridge. A host may have several daemons, each with an engine.
    private func fencedBridge(node: String) -> String {
        let prefix = network?.spec?.isInternal == true ? HostNames.internalPrefix : HostNames.localPrefix
        return String((prefix + Hex.text(BLAKE2b.digest(Bytes(utf8: "\(name) \(node)")).bytes)).prefix(15))
    }

    private func dockerBody(_ labels: JSONObject, bridge: String?) -> JSON {
        var body: JSONObject = [
            "Name": JSON(name), "Driver": "bridge", "CheckDuplicate": true, "Labels": .object(labels),
        ]
        if let bridge { body["Options"] = ["com.docker.network.bridge.name": JSON(bridge)] }
        guard let network else { return .object(body) }
        guard !network.isLocal, let subnet = network.subnet else {
            if network.spec?.isInternal == true { body["Internal"] = true }
            if let subnet = network.subnet { body["IPAM"] = ["Config": [["Subnet": JSON("\(subnet)")]]] }
            return .object(body)
        }
        body["IPAM"] = [
            "Config": [
                [
                    "Subnet": JSON("\(subnet)"), "IPRange": JSON("\(subnet.guests)"),
                    "Gateway": JSON("\(subnet.gateway)"),
                ]
            ]
        ]
        // Never `Internal`: our own table decides what leaves, for all nodes alike.
        var options: JSONObject = [
            "com.docker.network.bridge.name": JSON(HostNames.bridge(of: network.id)),
            "com.docker.network.bridge.enable_ip_masquerade": "false",
            "com.docker.network.driver.mtu": JSON("\(HostNames.taskMTU)"),
        ]
        if dialect == .dockerWithGatewayModes {
            options["com.docker.network.bridge.gateway_mode_ipv4"] = "nat-unprotected"
        }
        body["Options"] = .object(options)
        return .object(body)
    }
}

extension NetworkAttachment {
    /// The engine is given no aliases for a network of the cluster: it would answer them for this node alone.
    func engineEndpoint(address: IPv4Address?) -> JSON {
        address.map { ["IPAMConfig": ["IPv4Address": JSON("\($0)")]] } ?? engineEndpointJSON
    }
}
