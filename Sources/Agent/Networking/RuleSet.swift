import Meanings
import Model
import NameService

/// The node's nftables table. Its rules are fixed, but for `GuestQueries`; a plan gives the elements of its sets and maps.
///
/// The table is loaded whole, in one transaction, so nothing stale can stay. It is made of numbers and of `HostNames`.
package struct RuleSet {
    let plan: NetworkPlan
    private let ports: [NetworkPlan.Published]
    private let upstreams: Set<IPv4Address>
    private let hosting: Set<NetworkID>
    private let leaving: Set<IPv4Address>
    let driverUser: UInt32
    let forwarding: Forwarding
    var tunnel: String { "\"\(HostNames.tunnel(of: plan.node))\"" }
    var ingress: String { "\"\(HostNames.ingress)\"" }
    var probe: String { "\"\(HostNames.probeLink)\"" }
    var own: IPv4Address { plan.pool.ownAddress }
    var transit: Subnet { plan.pool.subnet }

    /// The range that is divided among the tasks behind an address or a port.
    static let shares = 10_000
    /// nft fails if one command has more than a few hundred elements.
    private static let elementsAtOnce = 200

    /// - Parameters:
    ///   - held: the ports that no host program has.
    ///   - upstreams: the host's resolvers, which an engine gives to containers that are not tasks.
    ///   - hosting: as for `GuestQueries`.
    ///   - leaving: as `HostReconciler.leavingTasks` gives them.
    ///   - driverUser: the user as which drivers and hooks run.
    package init(
        _ plan: NetworkPlan, held: Set<HeldPort>, upstreams: Set<IPv4Address> = [], hosting: Set<NetworkID> = [],
        leaving: Set<IPv4Address> = [], driverUser: UInt32 = 0,
        forwarding: Forwarding = Forwarding()
    ) {
        self.forwarding = forwarding
        self.driverUser = driverUser
        self.upstreams = upstreams
        self.hosting = hosting
        self.leaving = leaving
        self.plan = plan
        ports = plan.ports.filter { held.contains($0.port) }
    }

    /// The chain whose absence or emptiness shows that somebody has flushed the table.
    static let witness = "allow"
    static var removal: String { "table \(HostNames.table)\ndelete table \(HostNames.table)\n" }

    /// For after `text`, if the kernel has zones. A client that uses one source port towards two nodes gives a task two connections that look alike.
    /// With a zone for each node they are told apart, and the kernel gives the second another port.
    package var zoning: String {
        let zones = plan.peers.map { "\(HostNames.hardwareAddress(ofNode: $0.number)) : \($0.number & 0xffff)" }
        return """
            add map \(HostNames.table) zones { typeof ether saddr : ct zone; }
            insert rule \(HostNames.table) early iifname \(ingress) ip daddr @zoned ct original zone set ether saddr map @zones

            """ + Self.additions(zones, to: "zones")
    }

    /// The input of `nft -f`.
    package var text: String {
        Self.removal + "table \(HostNames.table) {\n" + Self.declarations + chains + "}\n"
            + elements.map { Self.additions($1, to: $0) }.joined() + GuestQueries(plan, hosting: hosting).text
    }

    private static func additions(_ elements: [String], to name: String) -> String {
        stride(from: 0, to: elements.count, by: elementsAtOnce).map { start in
            "add element \(HostNames.table) \(name) { \(elements[start...].prefix(elementsAtOnce).joined(separator: ", ")) }\n"
        }.joined()
    }

    // MARK: - Elements

    private var elements: [(name: String, elements: [String])] {
        let guests = plan.attached.filter { $0.isAttachable && $0.bridge != nil }
        let members = plan.tasks.flatMap(\.members)
        let links = Set(members.map { "\"\($0.link)\"" }).sorted() + [probe]
        let open = Set(plan.attached.filter { !$0.isIngress }.map(\.subnet))
        // A task with several links answers a client through the one with its default route.
        let sources = plan.tasks.flatMap { own in
            own.members.flatMap { member in own.members.map { "\"\(member.link)\" . \($0.address)" } }
        }
        let targets = plan.tasks.flatMap { own in
            own.task.ports.filter { !$0.isHostMode }.compactMap { port in
                own.members.first.map { "\($0.address) . \(port.protocolName) . \(port.target)" }
            }
        }
        let far =
            ports.flatMap(\.backends).compactMap { backend in backend.node.map { (backend.address, $0) } }
            + plan.peers.map { (plan.pool.address(ofNode: $0.number), $0.number) }
        let reach = members.filter { open.contains($0.subnet) }.map { "\"\($0.link)\" . \($0.subnet)" }
        return [
            ("links", links), ("ours", links + [tunnel, ingress]), ("networks", plan.subnets.map { "\($0)" }),
            ("sources", Set(sources).sorted() + ["\(probe) . \(plan.pool.prober)"]),
            ("zoned", addresses { !$0.task.ports.isEmpty }),
            ("shut", forwarding.shut.map { "\"\($0)\"" }),
            ("bridged", forwarding.bridges.map { "\"\($0)\" . \"\($0)\"" }),
            ("visitors", guests.map { "\"\($0.bridge ?? "")\" . \($0.subnet.guests)" }),
            ("reach", Set(reach).sorted()), ("guests", guests.map { "\($0.subnet.guests)" }),
            ("outward", addresses(of: \.isOutward) + guests.filter { !$0.isInternal }.map { "\($0.subnet.guests)" }),
            ("resolvers", plan.attached.map { "\($0.subnet.gateway)" }), ("targets", Set(targets).sorted()),
            ("virtuals", plan.virtuals.keys.sorted().map { "\($0)" }),
            ("gateways", plan.attached.map { "\($0.subnet) : \($0.subnet.gateway)" }),
            ("hosts", hosts), ("upstreams", upstreams.sorted().map { "\($0)" }), ("services", services),
            ("ports", published), ("servers", servers), ("held_ports", heldPorts),
            ("held_virtuals", plan.heldVirtuals.sorted().map { "\($0)" }), ("awaited", awaitedPorts),
            ("leaving", leaving.sorted().map { "\($0)" }),
            (
                "exits",
                Dictionary(far) { first, _ in first }.map { "\($0) : \(Mark.text(Mark.steering(toNode: $1)))" }.sorted()
            ),
            (
                "entries",
                plan.peers.map {
                    "\(HostNames.hardwareAddress(ofNode: $0.number)) : \(Mark.text(Mark.steering(toNode: $0.number)))"
                }
            ),
        ]
    }

    private func addresses(of isIncluded: (NetworkPlan.OwnTask) -> Bool) -> [String] {
        Set(plan.tasks.filter(isIncluded).flatMap(\.members).map { "\($0.address)" }).sorted()
    }

    private var servers: [String] {
        plan.reached.filter { address in !plan.attached.contains { !$0.isIngress && $0.subnet.contains(address) } }
            .sorted().map { "\($0)" }
    }

    private var hosts: [String] {
        plan.peers.flatMap { peer in peer.hosts.map { "\(Mark.text(Mark.steering(toNode: peer.number))) . \($0)" } }
    }

    private var services: [String] {
        plan.virtuals.sorted { $0.key < $1.key }.flatMap { address, tasks in
            Self.shared(among: tasks).map { "\(address) . \($0) : \($1)" }
        }
    }

    private var published: [String] {
        ports.flatMap { published -> [String] in
            let port = published.port
            let address = addresses(of: port)
            return Self.shared(among: published.backends).map {
                "\(address) . \(port.isUDP ? "udp" : "tcp") . \(port.port) . \($0) : \($1.address) . \($1.port)"
            }
        }
    }

    private var heldPorts: [String] { ports.filter(\.isHeld).map { "\(addresses(of: $0.port)) . \($0.port.port)" } }

    private var awaitedPorts: [String] {
        let all = plan.tasks.flatMap { own in
            own.members.flatMap { member in own.task.awaitedPorts.map { "\(member.address) . \($0)" } }
        }
        return Set(all).sorted()
    }

    /// A port of one IPv6 address is reached only through the relay.
    private func addresses(of port: HeldPort) -> String {
        port.address.isEmpty ? "0.0.0.0/0" : "\(IPv4Address(port.address) ?? own)"
    }

    private static func shared<Element>(among elements: [Element]) -> [(range: String, element: Element)] {
        let count = min(elements.count, shares)
        return (0..<count).map { ("\($0 * shares / count)-\(($0 + 1) * shares / count - 1)", elements[$0]) }
    }
}
