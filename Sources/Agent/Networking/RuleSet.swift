import Model
import NameService

/// The node's nftables table. Its rules are fixed; a plan gives the elements of its sets and maps.
///
/// The table is loaded whole, in one transaction, so nothing stale can stay. It is made of numbers and of `HostNames`.
package struct RuleSet {
    private let plan: NetworkPlan
    private let ports: [NetworkPlan.Published]
    private let upstreams: Set<IPv4Address>
    private let driverUser: UInt32
    private var tunnel: String { "\"\(HostNames.tunnel(of: plan.node))\"" }
    private var ingress: String { "\"\(HostNames.ingress)\"" }

    /// The range that is divided among the tasks behind an address or a port.
    private static let shares = 10_000
    /// nft fails if one command has more than a few hundred elements.
    private static let elementsAtOnce = 200

    /// - Parameters:
    ///   - held: the ports that no program of the host has.
    ///   - upstreams: the host's resolvers, which an engine gives to containers that are no tasks.
    ///   - driverUser: the user as which drivers and hooks run.
    package init(_ plan: NetworkPlan, held: Set<HeldPort>, upstreams: Set<IPv4Address> = [], driverUser: UInt32 = 0) {
        self.driverUser = driverUser
        self.upstreams = upstreams
        self.plan = plan
        ports = plan.ports.filter { held.contains($0.port) }
    }

    /// The chain whose absence or emptiness shows that somebody has flushed the table.
    static let witness = "allow"
    static var removal: String { "table \(HostNames.table)\ndelete table \(HostNames.table)\n" }

    /// The input of `nft -f`.
    package var text: String {
        var text = Self.removal + "table \(HostNames.table) {\n" + Self.declarations + chains + "}\n"
        for (name, elements) in self.elements {
            for start in stride(from: 0, to: elements.count, by: Self.elementsAtOnce) {
                let part = elements[start..<min(start + Self.elementsAtOnce, elements.count)]
                text += "add element \(HostNames.table) \(name) { \(part.joined(separator: ", ")) }\n"
            }
        }
        return text
    }

    // MARK: - Elements

    private var elements: [(name: String, elements: [String])] {
        let guests = plan.attached.filter { $0.isAttachable && $0.bridge != nil }
        let members = plan.tasks.flatMap(\.members)
        let links = Set(members.map { "\"\($0.link)\"" }).sorted()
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
        let far = ports.flatMap(\.backends).compactMap { backend in backend.node.map { (backend.address, $0) } }
        let outward = plan.tasks.filter(\.isOutward).flatMap(\.members).map { "\($0.address)" }
        let reach = members.filter { open.contains($0.subnet) }.map { "\"\($0.link)\" . \($0.subnet)" }
        return [
            ("links", links), ("ours", links + [tunnel, ingress]), ("networks", plan.subnets.map { "\($0)" }),
            ("sources", Set(sources).sorted()),
            ("visitors", guests.map { "\"\($0.bridge ?? "")\" . \($0.subnet.guests)" }),
            ("reach", Set(reach).sorted()), ("guests", guests.map { "\($0.subnet.guests)" }),
            ("outward", Set(outward).sorted() + guests.filter { !$0.isInternal }.map { "\($0.subnet.guests)" }),
            ("resolvers", plan.attached.map { "\($0.subnet.gateway)" }), ("targets", Set(targets).sorted()),
            ("virtuals", plan.virtuals.keys.sorted().map { "\($0)" }),
            ("gateways", plan.attached.map { "\($0.subnet) : \($0.subnet.gateway)" }),
            ("hosts", hosts), ("upstreams", upstreams.sorted().map { "\($0)" }), ("services", services),
            ("ports", published), ("servers", servers),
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
            // A port of one IPv6 address is reached only through the relay.
            let address = port.address.isEmpty ? "0.0.0.0/0" : "\(IPv4Address(port.address) ?? HostNames.ownAddress)"
            return Self.shared(among: published.backends).map {
                "\(address) . \(port.isUDP ? "udp" : "tcp") . \(port.port) . \($0) : \($1.address) . \($1.port)"
            }
        }
    }

    private static func shared<Element>(among elements: [Element]) -> [(range: String, element: Element)] {
        let count = min(elements.count, shares)
        return (0..<count).map { ("\($0 * shares / count)-\(($0 + 1) * shares / count - 1)", elements[$0]) }
    }

    // MARK: - Rules

    private static let declarations = """
         # The links to tasks; and those together with the links to other nodes.
         set links { type ifname; }
         set ours { type ifname; }
         set networks { type ipv4_addr; flags interval; }
         # The addresses that may send on a link, and the subnet that it may open connections with.
         # Each packet is looked up in `sources`, so it has no ranges; those of guests are in `visitors`.
         set sources { type ifname . ipv4_addr; }
         set visitors { type ifname . ipv4_addr; flags interval; }
         set reach { type ifname . ipv4_addr; flags interval; }
         # Containers that are no tasks; and whatever may leave its networks.
         set guests { type ipv4_addr; flags interval; }
         set outward { type ipv4_addr; flags interval; }
         set resolvers { type ipv4_addr; }
         set upstreams { type ipv4_addr; }
         # What other nodes may send their clients to.
         set targets { type ipv4_addr . inet_proto . inet_service; }
         # A node can't answer its own address through another node, so it is not named to itself as a client.
         set hosts { type mark . ipv4_addr; }
         set virtuals { type ipv4_addr; }
         # The tasks that this host reaches only for its drivers.
         set servers { type ipv4_addr; }
         map gateways { type ipv4_addr : ipv4_addr; flags interval; }
         map services { typeof ip daddr . numgen random mod \(shares) : ip daddr; flags interval; }
         map ports { typeof ip daddr . ip protocol . th dport . numgen random mod \(shares) : ip daddr . th dport; flags interval; }
         # The node of a task behind a port, and the node that a client came in by.
         map exits { type ipv4_addr : mark; }
         map entries { type ether_addr : mark; }

        """

    private var chains: String { translation + steering + filters }

    private var translation: String {
        let (own, transit) = (HostNames.ownAddress, Subnet.transit)
        let query = "meta l4proto { tcp, udp } th dport 53 dnat ip to \(own):\(HostNames.responderPort)"
        let virtual = "dnat ip to ip daddr . numgen random mod \(Self.shares) map @services"
        let port =
            "meta l4proto { tcp, udp } fib daddr type local dnat ip to "
            + "ip daddr . ip protocol . th dport . numgen random mod \(Self.shares) map @ports"
        return """
             chain prerouting { type nat hook prerouting priority -110;
              iifname { \(tunnel), \(ingress) } return
              ip daddr { 127.0.0.0/8, \(transit) } return
              iifname @links ip daddr @resolvers \(query)
              iifname @links ip saddr @guests ip daddr @upstreams \(query)
              iifname @links \(virtual)
              \(port)
             }
             chain output { type nat hook output priority -110;
              \(virtual)
              ip daddr \(own) th dport \(HostNames.responderPort) return
              \(port)
             }
             # A task must answer through this host, and can't answer the host's loopback or another network.
             chain postrouting { type nat hook postrouting priority 90;
              oifname @links fib saddr type local snat ip to ip daddr map @gateways
              ct status dnat oifname . ip saddr @sources snat ip to ip daddr map @gateways
              ct status dnat oifname . ip saddr @visitors snat ip to ip daddr map @gateways
              oifname @links ct status dnat ct original ip daddr != @networks ip saddr @networks snat ip to ip daddr map @gateways
              oifname \(ingress) fib saddr type local snat ip to \(plan.address)
              oifname \(ingress) ip saddr @networks snat ip to \(plan.address)
              oifname \(ingress) ct mark . ip saddr @hosts snat ip to \(plan.address)
              oifname \(tunnel) ip saddr @guests snat ip to \(plan.address)
              oifname != @ours ip saddr @networks ip daddr != @networks masquerade
             }

            """
    }

    /// A connection through a published port of another node remembers that node, in both nodes, and is routed to it.
    private var steering: String {
        let isSteered = "ct mark & \(Mark.text(~Mark.steeringMask | Mark.steered)) == \(Mark.text(Mark.steered))"
        let exit = "ct state new ct status dnat ct original ip daddr != @networks ct mark set ip daddr map @exits"
        return """
             chain steer { type filter hook prerouting priority -90;
              iifname \(ingress) ct state new ct mark set ether saddr map @entries
              iifname \(ingress) return
              \(exit)
              \(isSteered) meta mark set ct mark
             }
             chain steer_own { type route hook output priority -90;
              # An error for a task of this node, such as "fragmentation needed", has its connection's mark too.
              oifname @links return
              \(exit)
              \(isSteered) ct direction original meta mark set ct mark
              ct status dnat ct direction original ct original ip daddr \(HostNames.ownAddress) \(Self.setting(Mark.relayed))
             }

            """
    }

    private static func setting(_ mark: UInt32) -> String { "meta mark set meta mark | \(Mark.text(mark))" }

    private var filters: String {
        let transit = Subnet.transit
        return """
             # Our links route loopback addresses, for the host's own connections to a port.
             chain early { type filter hook prerouting priority -300;
              ip daddr 127.0.0.0/8 iifname @ours drop
              iifname . ip saddr @sources return
              iifname != @ours return
              ip saddr 127.0.0.0/8 drop
              iifname @links ip saddr != 0.0.0.0 iifname . ip saddr != @visitors drop
             }
             # While the responder restarts, a query is lost and asked again; a refusal would fail the lookup at once.
             chain quiet { type filter hook output priority -10;
              icmp type destination-unreachable ct reply ip saddr \(HostNames.ownAddress) ct reply proto-src \(HostNames.responderPort) drop
             }
             chain drivers { type filter hook output priority -10;
              ct status dnat return
              ct state new ip daddr @servers meta skuid != { \(Set([0, driverUser]).sorted().map { "\($0)" }.joined(separator: ", ")) } reject
             }
             chain segments { type filter hook postrouting priority 0;
              tcp flags & (syn | rst) == syn oifname { \(tunnel), \(ingress) } tcp option maxseg size set rt mtu
             }
             chain input { type filter hook input priority -10;
              iifname != \(tunnel) udp dport \(HostNames.ingressPort) drop
              iifname @ours goto inbound
              iifname != "lo" ip daddr \(transit) drop
             }
             chain inbound {
              ct state established,related goto allow
              iifname \(tunnel) ip saddr \(transit) udp dport \(HostNames.ingressPort) goto allow
              iifname \(tunnel) ip saddr \(transit) icmp type echo-request goto allow
              iifname != @links drop
              meta nfproto ipv6 drop
              ct status dnat ip daddr \(HostNames.ownAddress) goto allow
              ip daddr \(transit) drop
              ip daddr @networks iifname . ip daddr != @reach drop
              ip saddr != @outward reject with icmpx admin-prohibited
             }
             chain forward { type filter hook forward priority -10;
              meta nfproto ipv6 return
              # Most packets: those of a connection with the outside.
              ct state established iifname @ours oifname != @ours \(Self.setting(Mark.foreign | Mark.accepted)) return
              ct state established oifname @ours iifname != @ours \(Self.setting(Mark.foreign | Mark.accepted)) return
              iifname @ours goto check
              oifname @ours goto check
             }
             chain check {
              iifname != @ours \(Self.setting(Mark.foreign))
              oifname != @ours \(Self.setting(Mark.foreign))
              ct state established,related goto allow
              iifname \(ingress) ip daddr . ip protocol . th dport @targets goto allow
              iifname \(ingress) drop
              iifname \(tunnel) oifname . ip saddr @reach goto allow
              iifname \(tunnel) ip saddr \(transit) oifname @links goto allow
              iifname \(tunnel) drop
              ct status dnat ct original ip daddr != @networks goto published
              iifname != @links drop
              iifname . ip daddr @reach ip daddr @virtuals reject
              iifname . ip daddr @reach goto allow
              ip daddr 224.0.0.0/3 goto allow
              ip daddr @networks drop
              oifname @ours drop
              oifname "\(HostNames.anchor)" drop
              ip saddr != @outward reject with icmpx admin-prohibited
              # A bridge of the engine keeps the protection that its engine gives it.
              oifname "docker*" return
              oifname "br-*" return
              oifname "podman*" return
              goto allow
             }
             chain published {
              iifname @links ip saddr != @outward reject with icmpx admin-prohibited
              goto allow
             }
             chain \(Self.witness) { \(Self.setting(Mark.accepted)); }

            """
    }
}
