import Meanings
import Model

/// The names and numbers of what a node makes on its host. None of them contains a user's text.
package enum HostNames {
    static let table = "inet conclave"
    /// An empty bridge. It has the node's addresses, and swallows what no other link takes.
    static let anchor = "conclave0"
    /// VXLAN inside the tunnel. WireGuard passes only a peer's own addresses, and this carries a client's.
    static let ingress = "conclave-vx"
    static let ingressPort = 7379
    static let tunnelPrefix = "conclave-wg"
    /// Marks our routes and routing rules; no routing daemon has this number.
    static let routeProtocol = 73

    /// Marks the routing rules that 0.8.0 does not know: after a downgrade it would try to delete them for ever.
    static let ruleProtocol = 74

    package static let responderPort = 7380
    /// A probe for this port goes through VXLAN, as a published port's client does.
    static let ingressProbePort: UInt16 = 7382
    /// The link to `conclave-net probes`. It is named like a bridge, so that a firewall's rules for those apply to it.
    static let probeLink = "cnb-probe"
    /// How the names of our links begin, but for the bridges of local networks.
    static let linkPrefixes = ["conclave", "cnb", "cnt"]
    /// How the names of the bridges of local networks begin: all under Podman, and the internal ones under Docker too.
    package static let localPrefix = "cnp"
    package static let internalPrefix = localPrefix + "i"

    /// An MTU of 1500 bytes, less WireGuard's overhead over IPv6.
    package static let taskMTU = 1420

    /// wireguard-go names its socket after the link, in a folder that all network namespaces of a machine share.
    static func tunnel(of node: NodeID) -> String { tunnelPrefix + node.description.suffix(4) }

    package static func bridge(of network: NetworkID) -> String { "cnb" + network.description.suffix(12) }

    /// The two ends of a pair that keeps Podman from removing a bridge with its last container.
    static func keeper(of bridge: String) -> (port: String, peer: String) {
        ("cnk" + bridge.dropFirst(3), "cnl" + bridge.dropFirst(3))
    }

    /// The host's end of a host program's link to its network number `index`.
    static func link(of task: TaskID, _ index: Int) -> String {
        "cnt" + task.description.suffix(10) + (index < 16 ? "0" : "") + String(index, radix: 16)
    }

    package static let namespaceFolder = "/run/netns"
    static func namespacePrefix(of node: NodeID) -> String { "conclave-\(node.description.suffix(6))-" }
    package static func namespace(of task: TaskID, on node: NodeID) -> String { namespacePrefix(of: node) + "\(task)" }

    static func hardwareAddress(ofNode number: UInt32) -> String {
        "02:63:00:00:"
            + [number >> 8 & 255, number & 255].map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }
            .joined(separator: ":")
    }
}

/// The addresses that follow from the cluster's range for its nodes.
package struct NodePool: Equatable, Sendable {
    package let subnet: Subnet

    /// - Parameter base: 0: the usual range.
    package init(base: UInt32 = 0) { subnet = base == 0 ? .usualNodePool : Subnet(IPv4Address(base), prefix: 16) }

    /// Where the responder listens, and where the relay sends what came over IPv6.
    package var ownAddress: IPv4Address { subnet.gateway }
    /// The prober's, and its gateway's: the same on every node, and above all nodes' addresses.
    var prober: IPv4Address { IPv4Address(subnet.last.rawValue - 1) }
    var proberGateway: IPv4Address { IPv4Address(subnet.last.rawValue - 2) }

    func address(ofNode number: UInt32) -> IPv4Address { IPv4Address(ownAddress.rawValue &+ (number & 0xffff)) }
}

/// The bits that our rules set in a packet's mark.
enum Mark {
    /// The engine's firewall lets the packet pass.
    static let accepted: UInt32 = 0x80_0000
    /// The packet goes to another node. Together with a node's number, this is also that node's routing table.
    static let steered: UInt32 = 0x40_0000
    /// The operator's `DOCKER-USER` sees the packet first: one that is forwarded from or to the outside, or one of the
    /// IPv6 relay. A tunnel's outer packet inherits the mark, so the two need a bit each.
    static let foreign: UInt32 = 0x20_0000
    static let relayed: UInt32 = 0x10_0000

    /// The mark of a packet for a node. The number skips 0x2000, for which Podman masquerades, and the two bits above,
    /// for which Kubernetes masquerades and drops.
    static func steering(toNode number: UInt32) -> UInt32 { steered | number & 0x1fff | (number & 0xe000) << 11 }
    static let steeringMask = steering(toNode: 0xffff)

    static func text(_ mark: UInt32) -> String { "0x" + String(mark, radix: 16) }
}
