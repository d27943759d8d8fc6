import Model

/// The difference between our routes and routing rules on a host, and those that a plan needs.
struct Routing {
    private let plan: NetworkPlan
    private let host: ObservedHost

    private static let proto = "proto \(HostNames.routeProtocol)"

    init(_ plan: NetworkPlan, _ host: ObservedHost) {
        self.plan = plan
        self.host = host
    }

    /// The peers that clients are passed to and from.
    private var entries: [NetworkPlan.Peer] {
        plan.hasIngress && host.links[HostNames.ingress] != nil ? plan.peers : []
    }

    /// The engine routes a whole subnet to its bridge. The two halves are longer, and so take what is not on this node;
    /// without the tunnel they lead to the anchor, so that nothing leaves the host unencrypted.
    private var wanted: Set<ObservedHost.Route> {
        let tunnel = HostNames.tunnel(of: plan.node)
        func halves(_ subnet: Subnet) -> [Subnet] {
            [subnet.base, subnet.last].map { Subnet($0, prefix: subnet.prefix + 1) }
        }
        var routes: [ObservedHost.Route] = []
        for subnet in [Subnet.transit] + plan.subnets.flatMap(halves) {
            routes.append(ObservedHost.Route(destination: "\(subnet)", link: HostNames.anchor, metric: 100))
            routes.append(ObservedHost.Route(destination: "\(subnet)", link: tunnel, metric: 50))
        }
        routes += plan.tasks.flatMap(\.members).map { ObservedHost.Route(destination: "\($0.address)", link: $0.link) }
        for network in plan.attached where network.isAttachable {
            routes.append(ObservedHost.Route(destination: "\(network.subnet.guests)", link: network.bridge ?? ""))
        }
        routes += entries.map {
            ObservedHost.Route(destination: "default", link: HostNames.ingress, table: Mark.steered | $0.number)
        }
        return Set(routes.filter { host.links[$0.link] != nil })
    }

    var steps: [HostStep] {
        let wanted = wanted
        var (neighbours, lines, passing): ([String], [String], [String]) = ([], [], [])
        passing = host.routes.subtracting(wanted).sorted().map { "route delete \(Self.words($0))" }
        for route in wanted.subtracting(host.routes).sorted() {
            guard route.table != 0 else {
                let line = "route replace \(Self.words(route)) src \(plan.address)"
                if route.metric == 0 { passing.append(line) } else { lines.append(line) }
                continue
            }
            let number = route.table & 0xffff
            let (address, hardware) = (HostNames.address(ofNode: number), HostNames.hardwareAddress(ofNode: number))
            neighbours.append("fdb replace \(hardware) dev \(route.link) dst \(address)")
            lines.append("neighbour replace \(address) lladdr \(hardware) dev \(route.link) nud permanent")
            lines.append("route replace \(Self.words(route)) via \(address) onlink")
        }
        let tables = Set(entries.isEmpty ? [] : [0] + entries.map { Mark.steered | $0.number })
        lines += host.ruleTables.subtracting(tables).sorted().map(Self.deletion)
        lines += tables.subtracting(host.ruleTables).sorted().map { "rule add \(Self.rule($0))" }
        // A task's link goes when the task ends, which may be at any moment.
        let batches = [
            ("bridge", neighbours, HostReconciler.routesSubject), ("ip", passing, nil),
            ("ip", lines, HostReconciler.routesSubject),
        ]
        return batches.compactMap { program, lines, subject in
            HostCommand.batch(program, lines).map { .run($0, subject: subject) }
        }
    }

    private static func words(_ route: ObservedHost.Route) -> String {
        "\(route.destination) dev \(route.link) metric \(route.metric) \(proto)"
            + (route.table == 0 ? "" : " table \(route.table)")
    }

    /// The outer packet of VXLAN inherits the inner one's mark. The first rule keeps it from going in a circle.
    private static func rule(_ table: UInt32) -> String {
        table == 0
            ? "priority 90 iif lo to \(Subnet.transit) lookup main \(proto)"
            : "priority 91 fwmark \(Mark.text(Mark.steering(toNode: table & 0xffff)))/\(Mark.text(Mark.steeringMask)) "
                + "lookup \(table) \(proto)"
    }

    static func deletion(_ table: UInt32) -> String { "rule delete \(rule(table))" }
}
