import Meanings
import Model

/// A leg of a path that fails, with its likely cause.
struct PathBreak: Sendable {
    enum Cause: Hashable, Sendable {
        case firewall([FirewallDrop.Verdict])
        case route(RouteCheck.Detour)
        case closedPort
        /// - Parameter mtu: the largest that works; `nil`: not known.
        case size(mtu: Int64?, link: String)
        /// - Parameter isHere: whether the leg stays on this host.
        case unknown(isHere: Bool)
    }

    /// `nil`: the leg stays on this host.
    var peer: NetworkPlan.Peer?
    var leg: PathLeg
    var cause: Cause

    var number: UInt32 { peer?.number ?? 0 }

    /// A node's description is bounded.
    private static let mostFaults = 4

    /// One fault for each cause.
    static func faults(of breaks: [PathBreak]) -> [Fault] {
        var causes: [Cause] = []
        for cause in breaks.map(\.cause) where !causes.contains(cause) { causes.append(cause) }
        return causes.prefix(mostFaults).map { cause in fault(of: breaks.filter { $0.cause == cause }, cause) }
    }

    private static func fault(of breaks: [PathBreak], _ cause: Cause) -> Fault {
        let text = PathLeg.allCases.flatMap { leg -> [String] in
            let failed = breaks.filter { $0.leg == leg }
            let peers = failed.compactMap(\.peer)
            return (failed.count > peers.count ? [symptom(of: leg, [])] : [])
                + (peers.isEmpty ? [] : [symptom(of: leg, peers)])
        }.joined(separator: "; ")
        let subject = breaks.count == 1 ? breaks[0].peer.map { "\($0.nodeID)" } ?? "" : ""
        switch cause {
        case .firewall(let verdicts):
            let locations = verdicts.map(\.location).joined(separator: " and ")
            let run =
                verdicts.allSatisfy(\.isSaved)
                ? "run" : "run this, and put the same first in that chain of the firewall's saved rules"
            return Fault(
                .firewallDrops, text: "\(text), since the host's firewall drops the packets in \(locations)",
                advice: "\(run): \(verdicts.flatMap(\.commands).joined(separator: " && "))")
        case .route(let detour): return fault(text, detour)
        case .closedPort:
            let port = breaks.first?.peer?.endpoint.split(separator: ":").last ?? ""
            return Fault(
                .peerSilent, text: "\(text); UDP port \(port) is likely closed between the hosts", subject: subject,
                advice: "at the other end and in any firewall between them, open UDP port \(port) in both directions")
        case .size(let mtu?, let link) where link.isPlainName:
            return Fault(
                .packetsTooLarge, text: "\(text), since the path has an MTU of about \(mtu), less than that of \(link)",
                advice: "run this, and set the same MTU in the network's configuration: ip link set \(link) mtu \(mtu)")
        case .size:
            return Fault(.packetsTooLarge, text: "\(text); the path likely has a lower MTU than the host's link")
        case .unknown(isHere: true):
            return Fault(
                .pathBroken, text: "\(text), and no rule of nftables drops the packets",
                advice: "look for a rule that drops them in: iptables-legacy-save")
        case .unknown(isHere: false):
            return Fault(
                .pathBroken, text: "\(text); the cause is likely on the other host", subject: subject, advice: "")
        }
    }

    private static func fault(_ text: String, _ detour: RouteCheck.Detour) -> Fault {
        let way = detour.link.isPlainName ? "by \(detour.link)" : "nowhere"
        guard !detour.table.isEmpty || detour.link.isEmpty else {
            return Fault(
                .wrongRoute, text: "\(text), since a route of the host leads \(detour.address) \(way)",
                advice:
                    "remove that route, or give the network another subnet; this shows it: ip route get fibmatch \(detour.address)"
            )
        }
        let matches = detour.ranges.prefix(4).map { range in
            range.map { "to \($0)" } ?? "fwmark \(Mark.text(Mark.steered))/\(Mark.text(Mark.steered))"
        }
        let table = detour.table.isPlainName ? " (table \(detour.table))" : ""
        return Fault(
            .wrongRoute, text: "\(text), since a routing rule of the host leads \(detour.address) \(way)\(table)",
            advice: "run this, now and after each boot: "
                + matches.map { "ip rule add priority 1 \($0) goto \(Routing.Priority.first)" }.joined(
                    separator: " && "))
    }

    private static func symptom(of leg: PathLeg, _ peers: [NetworkPlan.Peer]) -> String {
        let names = peers.sorted { $0.name < $1.name }.prefix(3).map { peer in
            peer.name.prefix(bytes: 40) + (leg == .tunnel ? " (\(peer.endpoint))" : "")
        }
        let others = names.joined(separator: ", ") + (peers.count > 3 ? " and \(peers.count - 3) more" : "")
        return switch leg {
        case .names: "tasks get no answer from the name responder"
        case .forwarding: "the host does not forward its tasks' packets"
        case .route: "packets for \(peers.isEmpty ? "its own tasks" : "the tasks of \(others)") take a wrong route"
        case .tunnel: "WireGuard gets no answer from \(others)"
        case .tasks: "packets don't get through to the tasks of \(others)"
        case .ports: "published ports don't lead to or from \(others)"
        case .size: "packets of full size don't get through to \(others)"
        }
    }
}
