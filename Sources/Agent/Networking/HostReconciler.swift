import Model
import NameService
import Text

/// Finds the steps that make a host match a plan, by comparing what the host has with what it should have.
///
///     look ──▶ `table`, `links` ──▶ look again if links were made ──▶ `settings` ──▶ `finishPass`
///
/// A pass runs after each change, and every few seconds: an engine, an operator or a crash may have removed anything.
package struct HostReconciler: Sendable {
    /// The texts that were last loaded.
    private var table = ""
    var tunnelText = ""
    /// The links that have their settings, by the kernel's index, which a link that is made again does not keep.
    var configured: Set<Int64> = []
    var filteredStrictly = false
    private var flows = FlowCleaner()

    /// The private key in base64. It goes to `wg` through a pipe.
    let privateKey: String
    let port: UInt32

    package init(privateKey: String, port: UInt32) {
        self.privateKey = privateKey
        self.port = port
    }

    /// The table comes first, so that no link exists without its rules.
    package mutating func table(_ text: String, _ host: ObservedHost) -> [HostStep] {
        guard text != table || !host.hasTable else { return [] }
        table = text
        return [.run(HostCommand(["nft", "-f", "-"], text: text), subject: Self.tableSubject)]
    }

    package static let tableSubject = "the firewall's table"
    static let tunnelSubject = "the tunnel"
    static let settingsSubject = "the links"
    static let routesSubject = "the routes"
    /// Without these, a packet for a task could leave by the host's default route.
    package static let routeSubjects = [tableSubject, tunnelSubject, settingsSubject, routesSubject]

    /// The steps for existing links: their settings, peers and routes, and the engine's firewall.
    package mutating func settings(_ plan: NetworkPlan, _ host: ObservedHost) -> [HostStep] {
        let tunnel = tunnelSteps(plan, host)
        return linkSettings(plan, host) + tunnel + Routing(plan, host).steps
            + EngineFirewall(host.firewall).steps(isWanted: true) + flows.steps(for: plan)
    }

    /// Forgets what was remembered as done, but has failed.
    package mutating func finishPass(failed subjects: Set<String>) {
        if subjects.contains(Self.tableSubject) { table = "" }
        if subjects.contains(Self.tunnelSubject) { tunnelText = "" }
        if subjects.contains(Self.settingsSubject) { configured = [] }
    }

    /// The steps that leave nothing of a node on its host.
    package mutating func removal(of plan: NetworkPlan, _ host: ObservedHost) -> [HostStep] {
        finishPass(failed: [Self.tableSubject, Self.tunnelSubject, Self.settingsSubject])
        let nothing = NetworkPlan(NetworkView(), [], node: plan.node, own: NodeNetwork())
        let shared = host.links.keys.filter { $0.hasPrefix("conclave") }.sorted().map { "link delete \($0)" }
        let rules = host.ruleTables.sorted().map(Routing.deletion)
        return flows.steps(for: nothing) + leftovers(nothing, host)
            + (HostCommand.batch("ip", shared + rules).map { [.run($0, subject: "the removal of the links")] } ?? [])
            + EngineFirewall(host.firewall).steps(isWanted: false)
            + [.run(HostCommand(["nft", "-f", "-"], text: RuleSet.removal), subject: "the removal of the table")]
    }

    // MARK: - The tunnel

    private mutating func tunnelSteps(_ plan: NetworkPlan, _ host: ObservedHost) -> [HostStep] {
        let name = HostNames.tunnel(of: plan.node)
        guard let link = host.links[name] else { return [] }
        var text = "[Interface]\nPrivateKey = \(privateKey)\nListenPort = \(port)\n"
        for peer in plan.peers {
            let addresses = ([HostNames.address(ofNode: peer.number)] + peer.addresses).map { "\($0)/32" }
            text += "[Peer]\nPublicKey = \(Base64.text(peer.publicKey))\n"
            // The keepalive holds the way back open through a NAT.
            if !peer.endpoint.isEmpty { text += "Endpoint = \(peer.endpoint)\nPersistentKeepalive = 25\n" }
            text += "AllowedIPs = \(addresses.joined(separator: ","))\n"
        }
        guard text != tunnelText || host.handshakes.count != plan.peers.count || !configured.contains(link.index) else {
            return []
        }
        tunnelText = text
        return [.run(HostCommand(["wg", "syncconf", name, "/dev/stdin"], text: text), subject: Self.tunnelSubject)]
    }
}
