import Meanings
import Model
import Text

/// The current network state of a host.
package struct ObservedHost: Sendable {
    struct Link: Sendable {
        var index: Int64
        var isUp: Bool
        var mtu: Int64
        /// The bridge that it is a port of; empty: none.
        var master: String
        var isEthernet: Bool
    }

    /// A routing rule of ours; `Routing` derives its other parts from these.
    struct Rule: Hashable, Comparable, Sendable {
        var priority: Int64
        /// 0: the main table.
        var table: UInt32 = 0
        var destination = ""

        static func < (left: Rule, right: Rule) -> Bool {
            (left.priority, left.table, left.destination) < (right.priority, right.table, right.destination)
        }
    }

    /// A route of ours.
    struct Route: Hashable, Comparable, Sendable {
        /// As `ip` takes it.
        var destination: String
        var link: String
        var metric: Int64 = 0
        /// 0: the main table.
        var table: UInt32 = 0

        static func < (left: Route, right: Route) -> Bool {
            (left.table, left.destination, left.metric, left.link) < (
                right.table, right.destination, right.metric, right.link
            )
        }
    }

    private(set) var links: [String: Link] = [:]
    private(set) var routes: Set<Route> = []
    private(set) var rules: Set<Rule> = []
    /// Whether somebody else has a rule that comes before the main table, as a VPN does.
    private(set) var hasForeignRule = false
    /// The link by which the first peer is reached.
    private(set) var uplink = ""
    /// The names in `HostNames.namespaceFolder`.
    package var namespaces: [String] = []
    package var hasTable = false
    /// The output of `iptables-save`; `nil`: the host has no such program, or it fails.
    package var firewall: String?
    /// `nil`: it does not run.
    package var firewalld: Firewalld?
    /// How the names of its container engine's own bridges begin.
    package var engineBridges: [String] = []
    /// The process of `conclave-net probes`, once it has a network namespace of its own.
    package var prober: Int32?
    /// The `routedLinks` whose packets are not forwarded.
    package var closedLinks: Set<String> = []
    /// The time of each peer's latest handshake by its key in base64, in seconds since 1970; 0: there was none.
    private(set) var handshakes: [String: UInt64] = [:]
    /// Whether the host checks reverse paths strictly on all links.
    package var filtersStrictly = false
    /// The switch for the whole host.
    package var forwards = false
    /// When the host was looked at, in seconds since 1970.
    package var time: UInt64 = 0

    package var hasProber: Bool { prober != nil && links[HostNames.probeLink] != nil }

    /// WireGuard renews a session after two minutes, and gives it up after three.
    private static let sessionSeconds: UInt64 = 180

    /// - Parameter key: the peer's, in base64.
    func hasSession(with key: String) -> Bool {
        handshakes[key].map { $0 != 0 && $0 >= time - min(time, Self.sessionSeconds) } ?? false
    }

    /// The command whose output `init(listing:)` reads.
    package static func listing(for plan: NetworkPlan) -> HostCommand {
        var lines = ["link show", "route show table all proto \(HostNames.routeProtocol)", "rule show"]
        if let host = plan.peers.lazy.compactMap({ SocketAddress($0.endpoint)?.host }).first {
            lines.append("route get \(host)")
        }
        return HostCommand(["ip", "-json", "-force", "-batch", "-"], input: lines)
    }

    package static let tableQuery = HostCommand(["nft", "list", "chain", "inet", "conclave", RuleSet.witness])
    package static let firewallQuery = HostCommand(["iptables-save"])

    package static func peersQuery(for plan: NetworkPlan) -> HostCommand {
        HostCommand(["wg", "show", HostNames.tunnel(of: plan.node), "latest-handshakes"])
    }

    /// Reads the output of `peersQuery`.
    package mutating func readPeers(_ output: String) {
        for words in output.split(separator: "\n").map({ $0.split(separator: "\t") }) where words.count == 2 {
            handshakes[String(words[0])] = UInt64(words[1]) ?? 0
        }
    }

    /// Reads one JSON array a line; `nil`: the first three are not all there.
    package init?(listing: String) {
        let parts = listing.split(separator: "\n").map { (try? JSON.read(String($0)))?.array }
        guard parts.count >= 3, let linkList = parts[0], let routeList = parts[1], let ruleList = parts[2] else {
            return nil
        }
        for link in linkList {
            links[link["ifname"]?.string ?? ""] = Link(
                index: link["ifindex"]?.integer ?? 0, isUp: link["flags"]?.array?.contains("UP") == true,
                mtu: link["mtu"]?.integer ?? 0, master: link["master"]?.string ?? "",
                isEthernet: link["link_type"]?.string == "ether")
        }
        for route in routeList {
            routes.insert(
                Route(
                    destination: route["dst"]?.string ?? "", link: route["dev"]?.string ?? "",
                    metric: route["metric"]?.integer ?? 0, table: UInt32(route["table"]?.string ?? "") ?? 0))
        }
        for rule in ruleList {
            let priority = rule["priority"]?.integer ?? 0
            guard [HostNames.routeProtocol, HostNames.ruleProtocol].contains(Int(rule["protocol"]?.string ?? "") ?? 0)
            else {
                if (1..<32_766).contains(priority) { hasForeignRule = true }
                continue
            }
            let destination = rule["dst"]?.string.map { "\($0)/\(rule["dstlen"]?.integer ?? 32)" } ?? ""
            rules.insert(
                Rule(priority: priority, table: UInt32(rule["table"]?.string ?? "") ?? 0, destination: destination))
        }
        uplink = parts.dropFirst(3).first??.first?["dev"]?.string ?? ""
    }

    /// Whether a link is one that a node makes, or has its engine make.
    package static func isOurs(link name: some StringProtocol) -> Bool {
        name.hasPrefix("conclave") || name == HostNames.probeLink
            || name.utf8.count == 15 && ["cnb", "cnk", "cnl", "cnt"].contains(name.prefix(3))
    }

    static func isPodmans(link name: String) -> Bool {
        ["podman", "cni-podman", HostNames.localPrefix].contains(where: name.hasPrefix)
    }

    /// The host's own links that are not ports of a bridge, and the anchor, which stands for all of ours.
    package var routedLinks: [String] {
        links.filter { $0.value.master.isEmpty && (!Self.isOurs(link: $0.key) || $0.key == HostNames.anchor) }.map(
            \.key)
    }

    /// The host's own routes, for `NodeNetwork.routes`, from the text of `/proc/net/route`.
    package static func ownRoutes(inKernelTable text: String) -> [String] {
        let routes = text.split(separator: "\n").dropFirst().compactMap { line -> String? in
            let words = line.split(whereSeparator: \.isWhitespace)
            guard words.count > 7, !isOurs(link: words[0]), let base = UInt32(words[1], radix: 16),
                let mask = UInt32(words[7], radix: 16), (4...30).contains(mask.nonzeroBitCount)
            else { return nil }
            // The kernel prints the bytes of the wire as a number of this host.
            return "\(Subnet(IPv4Address(UInt32(bigEndian: base)), prefix: UInt32(mask.nonzeroBitCount))) \(words[0])"
        }
        // A node's description is bounded.
        return Array(Set(routes).sorted().prefix(96))
    }
}
