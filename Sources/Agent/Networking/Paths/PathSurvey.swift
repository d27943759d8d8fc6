import Meanings
import Model
import NameService
import Text
import Wire

/// One survey of a node's paths: the probes to send, and their results.
///
///     routes ──▶ probes ⟲ ──all are answered──▶ no breaks
///                   └──▶ WireGuard's counters, the firewall's trace, smaller probes ──▶ `breaks`, with their causes
package struct PathSurvey: Sendable {
    private struct Item: Sendable {
        /// The other node's number; 0: the leg stays on this host.
        var peer: UInt32
        var leg: PathLeg
        var probe: PathProbe
    }

    let plan: NetworkPlan
    let peers: [NetworkPlan.Peer]
    private let host: ObservedHost
    private var items: [Item] = []
    private var answered: Set<PathProbe> = []
    private var routes: RouteCheck
    /// The bytes that WireGuard had received from each peer, by its key, when the path first failed; and by now.
    var receivedBefore: [String: UInt64] = [:]
    private var received: [String: UInt64] = [:]
    /// The probes that look for the largest packet that gets through, each with the MTU that it stands for.
    private var smaller: [(peer: UInt32, mtu: Int64, probe: PathProbe)] = []
    /// The further probes that measure how many packets a peer's path loses.
    private var samples: [(peer: UInt32, probe: PathProbe)] = []
    /// The probes that were answered the first time that they were sent; `nil`: none has been sent.
    private var answeredAtOnce: Set<PathProbe>?
    package var drops: [FirewallDrop] = []

    /// The MTUs of PPPoE, tunnels, cloud networks and IPv6, and some lower ones.
    private static let usualMTUs: [Int64] = [
        1492, 1480, 1460, 1450, 1440, 1420, 1400, 1380, 1350, 1300, 1280, 1200, 1000, 760,
    ]
    /// The most peers that get the smaller probes.
    private static let mostMeasured = 3

    init(_ plan: NetworkPlan, _ host: ObservedHost, peers: [NetworkPlan.Peer], triesPorts: Bool) {
        self.plan = plan
        self.host = host
        self.peers = peers
        routes = RouteCheck(plan, peers: peers, triesPorts: triesPorts)
        // A manager that is connected only for its drivers has no tasks whose paths need probing.
        guard plan.forwards else { return }
        func add(_ peer: UInt32, _ leg: PathLeg, _ address: IPv4Address, _ port: UInt16, _ bytes: Int64? = nil) {
            let size = bytes.map { UInt16(clamping: $0) } ?? PathProbe.smallBytes
            items.append(
                Item(peer: peer, leg: leg, probe: PathProbe(address: address.rawValue, port: port, bytes: size)))
        }
        add(0, .names, plan.pool.ownAddress, 53)
        add(0, .forwarding, plan.pool.ownAddress, PathProbe.echoPort)
        for peer in peers {
            let address = plan.pool.address(ofNode: peer.number)
            add(peer.number, .tasks, address, PathProbe.echoPort)
            add(peer.number, .size, address, PathProbe.echoPort, host.tunnelMTU)
            guard triesPorts else { continue }
            add(peer.number, .ports, address, HostNames.ingressProbePort)
            add(peer.number, .size, address, HostNames.ingressProbePort, host.ingressMTU)
        }
    }

    /// The survey for a check that a user has requested.
    ///
    /// - Parameter nodes: none: those that this node needs.
    package init(_ plan: NetworkPlan, _ host: ObservedHost, checking nodes: [NodeID]) {
        let peers = plan.peers.filter { nodes.isEmpty ? $0.isNeeded : nodes.contains($0.nodeID) }
        self.init(
            plan, host, peers: Array(peers.prefix(CheckPaths.mostPeers)), triesPorts: plan.sharesPorts || !nodes.isEmpty
        )
    }

    // MARK: - What the driver does

    package var routeQuery: HostCommand? { routes.query }
    package mutating func readRoutes(_ output: String) { routes.readRoutes(output) }

    package var openProbes: [PathProbe] {
        (items.map(\.probe) + smaller.map(\.probe) + (answeredAtOnce == nil ? samples.map(\.probe) : []))
            .filter { !answered.contains($0) }
    }
    package var isAnswered: Bool { items.allSatisfy { answered.contains($0.probe) } }

    /// - Parameter repeated: those of `probes` that had to be sent again.
    package mutating func takeAnswers(_ probes: [PathProbe], repeated: [PathProbe] = []) {
        answered.formUnion(probes)
        answeredAtOnce = answeredAtOnce ?? Set(probes).subtracting(repeated)
    }

    /// Adds small probes for one peer; each has another size, since equal ones would count as one.
    mutating func addSamples(_ count: UInt16, to peer: UInt32) {
        guard let first = items.first(where: { $0.peer == peer })?.probe else { return }
        samples += (1...count).map {
            (peer, PathProbe(address: first.address, port: first.port, bytes: first.bytes + $0))
        }
    }

    /// How many small probes a peer was sent, and how many of them were lost; `nil`: it has answered none.
    func loss(to peer: UInt32) -> (sent: Int, lost: Int)? {
        let probes =
            items.filter { $0.peer == peer && $0.leg != .size }.map(\.probe)
            + samples.filter { $0.peer == peer }.map(\.probe)
        guard let answeredAtOnce, probes.contains(where: answered.contains) else { return nil }
        return (probes.count, probes.count { !answeredAtOnce.contains($0) })
    }

    package var transferQuery: HostCommand { HostCommand(["wg", "show", HostNames.tunnel(of: plan.node), "transfer"]) }

    package mutating func readTransfer(_ output: String) {
        for words in output.split(separator: "\n").map({ $0.split(separator: "\t") }) where words.count == 3 {
            received[String(words[0])] = UInt64(words[1]) ?? 0
        }
        receivedBefore.merge(received) { before, _ in before }
    }

    /// Adds smaller probes for the paths that only small packets pass.
    package mutating func measureSizes() {
        guard smaller.isEmpty else { return }
        for peer in peers.filter({ failedLeg(to: $0) == .size }).prefix(Self.mostMeasured) {
            let address = plan.pool.address(ofNode: peer.number).rawValue
            // Over IPv4, WireGuard adds 60 bytes to a packet that it has padded to a multiple of 16.
            for mtu in Self.usualMTUs where mtu - 60 < host.tunnelMTU {
                let probe = PathProbe(address: address, port: PathProbe.echoPort, bytes: UInt16((mtu - 60) / 16 * 16))
                smaller.append((peer.number, mtu, probe))
            }
        }
    }

    // MARK: - Results

    private func hasFailed(_ leg: PathLeg, _ peer: UInt32) -> Bool {
        items.contains { $0.peer == peer && $0.leg == leg && !answered.contains($0.probe) }
    }

    private func failedLeg(to peer: NetworkPlan.Peer) -> PathLeg? {
        let key = Base64.text(peer.publicKey)
        if routes.detour(to: peer.number) != nil { return .route }
        guard plan.forwards else { return host.hasSession(with: key) ? nil : .tunnel }
        if hasFailed(.tasks, peer.number) {
            return received[key] == receivedBefore[key] && !hasFailed(.forwarding, 0) ? .tunnel : .tasks
        }
        return [.ports, .size].first { hasFailed($0, peer.number) }
    }

    /// The host's own legs that fail, and the first on the path to each peer.
    var breaks: [PathBreak] {
        let own =
            [PathLeg.names, .forwarding].filter { hasFailed($0, 0) } + (routes.detour(to: 0) == nil ? [] : [.route])
        return own.map { PathBreak(peer: nil, leg: $0, cause: cause(of: $0, to: 0)) }
            + peers.compactMap { peer in
                failedLeg(to: peer).map { PathBreak(peer: peer, leg: $0, cause: cause(of: $0, to: peer.number)) }
            }
    }

    private func cause(of leg: PathLeg, to peer: UInt32) -> PathBreak.Cause {
        if leg == .route, let detour = routes.detour(to: peer) { return .route(detour) }
        var distinct: [FirewallDrop] = []
        for var drop in drops where drop.explains(leg) {
            drop.engineBridges = host.engineBridges
            if !distinct.contains(where: { $0.commands == drop.commands }) { distinct.append(drop) }
        }
        // A firewall may stop both directions, each in a chain of its own.
        if !distinct.isEmpty {
            return .firewall(distinct.sorted { $0.location < $1.location }.prefix(2).map(\.verdict))
        }
        guard leg == .size else { return leg == .tunnel ? .closedPort : .unknown(isHere: peer == 0) }
        // A peer that was not measured most likely lies behind the same link as those that were.
        let measured = smaller.contains { $0.peer == peer } ? smaller.filter { $0.peer == peer } : smaller
        // If one probe covers two MTUs, it confirms only the lower one.
        let largest = measured.filter { answered.contains($0.probe) }.map(\.probe.bytes).max()
        return .size(mtu: measured.filter { $0.probe.bytes == largest }.map(\.mtu).min(), link: host.uplink)
    }

    /// Whether the name responder gives no answer, though its host passes packets and no firewall drops the query.
    package var isResponderSilent: Bool {
        !hasFailed(.forwarding, 0) && breaks.contains { $0.leg == .names && $0.cause == .unknown(isHere: true) }
    }

    package var report: PathReport {
        let breaks = breaks
        func path(_ node: NodeID, _ name: String, _ number: UInt32) -> TriedPath {
            var path = TriedPath {
                $0.nodeID = node
                $0.name = name
            }
            path.brokenStep = breaks.first { $0.number == number }?.leg.rawValue ?? ""
            return path
        }
        var report = PathReport()
        report.paths =
            [path(plan.node, plan.name, 0)]
            + peers.map { path($0.nodeID, $0.name.isEmpty ? $0.endpoint : $0.name, $0.number) }
        report.faults = PathBreak.faults(of: breaks)
        return report
    }
}
