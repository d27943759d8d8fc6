import Meanings
import Model

/// The difference between our routes and routing rules on a host, and those that a plan needs.
struct Routing {
    private let plan: NetworkPlan
    private let host: ObservedHost

    private static let proto = "proto \(HostNames.routeProtocol)"

    /// Our routing rules, by their priorities.
    enum Priority {
        /// The outer packet of VXLAN inherits the inner one's mark. This rule keeps it from going in a circle.
        static let first: Int64 = 90
        static let steering: Int64 = 91
        /// Our subnets are looked up in the main table before a VPN's table can take them.
        static let subnets: Int64 = 92
        /// After the main table. A host that checks reverse paths drops a client from another node unless it has some
        /// route to that client, and it may have no default route.
        static let reverse: Int64 = 32_800
    }

    init(_ plan: NetworkPlan, _ host: ObservedHost) {
        self.plan = plan
        self.host = host
    }

    /// One table for each peer that clients are passed to and from, and the one for `Priority.reverse`.
    private var tables: [UInt32] {
        guard plan.hasIngress, host.links[HostNames.ingress] != nil else { return [] }
        return [Mark.steered] + plan.peers.map { Mark.steered | $0.number }
    }

    /// The engine routes a whole subnet to its bridge. The two halves are longer, and so take what is not on this node;
    /// without the tunnel they lead to the anchor, so that nothing leaves the host unencrypted.
    private var wanted: Set<ObservedHost.Route> {
        let tunnel = HostNames.tunnel(of: plan.node)
        func halves(_ subnet: Subnet) -> [Subnet] {
            [subnet.base, subnet.last].map { Subnet($0, prefix: subnet.prefix + 1) }
        }
        var routes: [ObservedHost.Route] = []
        for subnet in [plan.pool.subnet] + plan.subnets.flatMap(halves) {
            routes.append(ObservedHost.Route(destination: "\(subnet)", link: HostNames.anchor, metric: 100))
            routes.append(ObservedHost.Route(destination: "\(subnet)", link: tunnel, metric: 50))
        }
        routes += plan.tasks.flatMap(\.members).map { ObservedHost.Route(destination: "\($0.address)", link: $0.link) }
        routes.append(ObservedHost.Route(destination: "\(plan.pool.prober)", link: HostNames.probeLink))
        for network in plan.attached where network.isAttachable {
            routes.append(ObservedHost.Route(destination: "\(network.subnet.guests)", link: network.bridge ?? ""))
        }
        routes += tables.map { ObservedHost.Route(destination: "default", link: HostNames.ingress, table: $0) }
        return Set(routes.filter { host.links[$0.link] != nil })
    }

    private var wantedRules: Set<ObservedHost.Rule> {
        var rules = [ObservedHost.Rule(priority: Priority.first, destination: "\(plan.pool.subnet)")]
        rules += tables.map {
            ObservedHost.Rule(priority: $0 == Mark.steered ? Priority.reverse : Priority.steering, table: $0)
        }
        // Each rule costs every packet a little.
        for subnet in host.hasForeignRule ? [plan.pool.subnet] + plan.subnets : [] {
            rules.append(ObservedHost.Rule(priority: Priority.subnets, destination: "\(subnet)"))
        }
        return Set(rules)
    }

    var actions: [HostAction] {
        let wanted = wanted
        var peers: (forwarding: [String], neighbours: [String], routes: [String]) = ([], [], [])
        var lines: [String] = []
        var passing: [String] = []
        passing = host.routes.subtracting(wanted).sorted().map { "route delete \(Self.words($0))" }
        for route in wanted.subtracting(host.routes).sorted() {
            guard route.table != 0 else {
                let line = "route replace \(Self.words(route)) src \(plan.address)"
                if route.metric == 0 { passing.append(line) } else { lines.append(line) }
                continue
            }
            let number = route.table & 0xffff
            guard number != 0 else {
                lines.append("route replace \(Self.words(route))")
                continue
            }
            let address = plan.pool.address(ofNode: number)
            let hardware = HostNames.hardwareAddress(ofNode: number)
            peers.forwarding.append("fdb replace \(hardware) dev \(route.link) dst \(address)")
            peers.neighbours.append("neighbour replace \(address) lladdr \(hardware) dev \(route.link) nud permanent")
            peers.routes.append("route replace \(Self.words(route)) via \(address) onlink")
        }
        let rules = wantedRules
        lines += host.rules.subtracting(rules).sorted().map(Self.deletion)
        lines += rules.subtracting(host.rules).sorted().map { "rule add \(Self.words($0))" }
        let own = [(passing, HostReconciler.passingSubject), (lines, HostReconciler.routesSubject)].compactMap {
            lines, subject in HostCommand.batch("ip", lines).map { HostAction.run($0, subject: subject) }
        }
        // Of a peer's three entries, only its route is looked at again.
        let steps = [("bridge", peers.forwarding), ("ip", peers.neighbours), ("ip", peers.routes)]
        let commands = steps.compactMap(HostCommand.batch)
        return own + (commands.isEmpty ? [] : [.runInTurn(commands, subject: HostReconciler.routesSubject)])
    }

    private static func words(_ route: ObservedHost.Route) -> String {
        "\(route.destination) dev \(route.link) metric \(route.metric) \(proto)"
            + (route.table == 0 ? "" : " table \(route.table)")
    }

    private static func words(_ rule: ObservedHost.Rule) -> String {
        let mark = "\(Mark.text(Mark.steering(toNode: rule.table & 0xffff)))/\(Mark.text(Mark.steeringMask))"
        let match = rule.table == 0 ? "to \(rule.destination) lookup main" : "fwmark \(mark) lookup \(rule.table)"
        let number = rule.priority <= Priority.steering ? HostNames.routeProtocol : HostNames.ruleProtocol
        return "priority \(rule.priority) \(rule.priority == Priority.first ? "iif lo " : "")\(match) proto \(number)"
    }

    static func deletion(_ rule: ObservedHost.Rule) -> String { "rule delete \(words(rule))" }
}
