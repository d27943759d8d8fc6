import Meanings
import Model
import Text

/// Finds the actions that make a host match a plan, by comparing what the host has with what it should have.
///
///     look ──▶ `table`, `links` ──▶ look again if links were made ──▶ `settings` ──▶ `finishPass`
///
/// A pass runs after each change, and every few seconds: an engine, an operator or a crash may have removed anything.
package struct HostReconciler: Sendable {
    /// The texts that were last loaded.
    private var table = ""
    var tunnelText = ""
    /// The endpoint that the leader last named for each peer, by its key.
    private var endpoints: [String: String] = [:]
    /// The same, until it is known that `wg` has taken them.
    private var offeredEndpoints: [String: String]?
    /// The links that have their settings, by the kernel's index, which a link that is made again does not keep.
    var configured: Set<Int64> = []
    var filteredStrictly = false
    private var flows = FlowCleaner()
    /// The driver keeps it for the next daemon.
    package var record = HostRecord()

    /// The private key in base64. It goes to `wg` through a pipe.
    let privateKey: String
    let port: UInt32

    package init(privateKey: String, port: UInt32) {
        self.privateKey = privateKey
        self.port = port
    }

    /// The tasks to which the table must not let a translated connection begin.
    package func leavingTasks(in plan: NetworkPlan) -> Set<IPv4Address> { flows.leaving(in: plan) }

    /// The table comes first, so that no link exists without its rules.
    package mutating func table(_ text: String, zoning: String = "", _ host: ObservedHost) -> [HostAction] {
        guard text != table || !host.hasTable else { return [] }
        table = text
        // A kernel may be built without zones.
        let loads = [text + zoning, text].map { HostCommand(["nft", "-f", "-"], text: $0) }
        return [.runOr(first: loads[0], [loads[1]], subject: Self.tableSubject)]
    }

    package static let tableSubject = "the firewall's table"
    static let tunnelSubject = "the tunnel"
    static let settingsSubject = "the links"
    /// These actions fail also because a task has just ended, and its link has gone. Only a lasting failure counts.
    package static let passingSubject = "the tasks' links"
    static let routesSubject = "the routes"
    /// Without these, a packet for a task could leave by the host's default route.
    package static let routeSubjects = [tableSubject, tunnelSubject, settingsSubject, routesSubject]

    /// The actions for existing links: their settings, peers and routes, and the engine's firewall.
    package mutating func settings(_ plan: NetworkPlan, _ host: ObservedHost) -> [HostAction] {
        let tunnel = tunnelActions(plan, host)
        let zone = host.firewalld?.actions(&record) ?? []
        return linkSettings(plan, host) + tunnel + Routing(plan, host).actions
            + EngineFirewall(host.firewall).actions(for: plan) + zone + flows.actions(for: plan)
    }

    /// Forgets what was remembered as done, but has failed.
    package mutating func finishPass(failed subjects: Set<String>) {
        if subjects.contains(Self.tableSubject) { table = "" }
        let offered = offeredEndpoints.take()
        if subjects.contains(Self.tunnelSubject) { tunnelText = "" } else { endpoints = offered ?? endpoints }
        flows.finishPass(hasFailed: subjects.contains(FlowCleaner.subject))
        if !subjects.isDisjoint(with: [Self.settingsSubject, Self.passingSubject]) { configured = [] }
    }

    /// The actions that leave nothing of a node on its host.
    package mutating func removal(of plan: NetworkPlan, _ host: ObservedHost) -> [HostAction] {
        finishPass(failed: [Self.tableSubject, Self.tunnelSubject, Self.settingsSubject])
        let nothing = NetworkPlan(NetworkView(), [], node: plan.node, own: NodeNetwork())
        let shared = Self.sharedLinks(host).map { "link delete \($0)" }
        let rules = host.rules.sorted().map(Routing.deletion)
        let switches = Forwarding.removal(host, record) + (host.firewalld?.removal(record) ?? [])
        record.opened = []
        record.isOpenedByPodman = false
        record.zoned = []
        record.address = nil
        return flows.actions(for: nothing) + leftovers(nothing, host)
            + (HostCommand.batch("ip", shared + rules).map { [.run($0, subject: "the removal of the links")] } ?? [])
            + EngineFirewall(host.firewall).actions(for: nil) + switches
            + [
                .run(
                    HostCommand(["nft", "-f", "-"], text: RuleSet.removal + FirewallDrop.removal),
                    subject: "the removal of the table")
            ]
    }

    /// The links that belong to no task.
    static func sharedLinks(_ host: ObservedHost) -> [String] {
        host.links.keys.filter { $0.hasPrefix("conclave") || $0 == HostNames.probeLink }.sorted()
    }

    // MARK: - The tunnel

    private mutating func tunnelActions(_ plan: NetworkPlan, _ host: ObservedHost) -> [HostAction] {
        let name = HostNames.tunnel(of: plan.node)
        guard let link = host.links[name] else { return [] }
        let whole = tunnelConfiguration(plan) { _, _ in true }
        guard whole != tunnelText || host.handshakes.count != plan.peers.count || !configured.contains(link.index)
        else {
            return []
        }
        tunnelText = whole
        // Behind a NAT, only the endpoint that WireGuard has learnt from the peer's packets works.
        let text = tunnelConfiguration(plan) { [endpoints] key, endpoint in
            !host.hasSession(with: key) || endpoints[key, default: endpoint] != endpoint
        }
        offeredEndpoints = Dictionary(plan.peers.map { (Base64.text($0.publicKey), $0.endpoint) }) { first, _ in first }
        return [.run(HostCommand(["wg", "syncconf", name, "/dev/stdin"], text: text), subject: Self.tunnelSubject)]
    }

    /// - Parameter isSet: whether the peer with this key is given this endpoint; else it keeps the one that it has.
    private func tunnelConfiguration(_ plan: NetworkPlan, isSet: (_ key: String, _ endpoint: String) -> Bool) -> String
    {
        var text = "[Interface]\nPrivateKey = \(privateKey)\nListenPort = \(port)\n"
        for peer in plan.peers {
            let addresses = ([plan.pool.address(ofNode: peer.number)] + peer.addresses).map { "\($0)/32" }
            let key = Base64.text(peer.publicKey)
            text += "[Peer]\nPublicKey = \(key)\n"
            if !peer.endpoint.isEmpty {
                if isSet(key, peer.endpoint) { text += "Endpoint = \(peer.endpoint)\n" }
                // The keepalive keeps the return path through a NAT open.
                text += "PersistentKeepalive = 25\n"
            }
            text += "AllowedIPs = \(addresses.joined(separator: ","))\n"
        }
        return text
    }
}
