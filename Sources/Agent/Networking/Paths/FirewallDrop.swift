import Meanings
import Model
import NameService

/// A location where somebody else's firewall has dropped one of our packets, as the kernel's own trace shows it.
///
/// The trace covers nftables, and iptables and ufw where they run on it.
package struct FirewallDrop: Hashable, Sendable {
    /// The kind of packet that was dropped.
    enum Packet: Hashable, Sendable {
        case query, probe, ingress
        /// WireGuard's, with the cluster's port.
        case tunnel(port: UInt32, isIncoming: Bool)
    }

    /// The line that lets the packet pass.
    enum Remedy: Hashable, Sendable {
        /// Our table had accepted it, and has said so in its mark.
        case mark
        case port(UInt32)
        /// By the links that it comes from and goes to, as far as its chain can tell them.
        case links(from: Bool, to: Bool)
    }

    var family: String
    var table: String
    var chain: String
    var packet: Packet
    var remedy: Remedy
    /// Whether it had passed a chain of ufw.
    var hasUFW = false
    /// Whether it was passing through the host. Such a chain most likely stops the engine's own bridges too.
    var isForwarded = false
    /// How the names of those begin.
    var engineBridges: [String] = []

    /// A dropped probe explains every leg that needs the same way.
    func explains(_ leg: PathLeg) -> Bool {
        switch (packet, leg) {
        case (.query, .names), (.ingress, .ports), (.probe, .forwarding), (.probe, .tasks), (.probe, .tunnel),
            (.tunnel, .tunnel), (.tunnel, .tasks):
            true
        default: false
        }
    }

    // MARK: - Tracing

    private static let traceTable = "inet conclave_trace"
    static let removal = "table \(traceTable)\ndelete table \(traceTable)\n"

    /// Has a few of our packets each second traced.
    package static func beginning(_ plan: NetworkPlan, port: UInt32) -> HostCommand {
        let echo = "{ \(PathProbe.echoPort), \(HostNames.ingressProbePort) }"
        let matches = [
            "ip saddr \(plan.pool.prober) udp dport 53",
            "ip daddr \(plan.pool.prober) udp sport \(HostNames.responderPort)",
            "ip daddr \(plan.pool.subnet) udp dport \(echo)", "ip daddr \(plan.pool.subnet) udp sport \(echo)",
            "ip daddr \(plan.pool.subnet) udp dport \(HostNames.ingressPort)", "udp dport \(port)",
        ]
        let rules = matches.map { "  \($0) limit rate 8/second burst 8 packets meta nftrace set 1\n" }.joined()
        let chains = ["prerouting", "output"].map {
            " chain \($0) { type filter hook \($0) priority -450;\n\(rules) }\n"
        }
        return HostCommand(["nft", "-f", "-"], text: removal + "table \(traceTable) {\n\(chains.joined())}\n")
    }

    /// It lasts longer than the pauses between WireGuard's handshakes, and between other nodes' probes.
    package static let trace = HostCommand(["timeout", "6", "nft", "monitor", "trace"])
    package static let ending = HostCommand(["nft", "-f", "-"], text: removal)

    /// The drops in the output of `trace`, each once.
    ///
    /// - Parameter port: the cluster's UDP port.
    package static func all(inTrace output: String, port: UInt32) -> [FirewallDrop] {
        var packets: [Substring: (words: [Substring], isAccepted: Bool, hasUFW: Bool)] = [:]
        var drops: [FirewallDrop] = []
        for line in output.split(separator: "\n") {
            // trace id ID FAMILY TABLE CHAIN KIND …
            let words = line.split(separator: " ")
            guard words.count > 7, words[0] == "trace" else { continue }
            var packet = packets[words[2]] ?? ([], false, false)
            defer { packets[words[2]] = packet }
            if words[6] == "packet:" { packet.words = words }
            if words[5].hasPrefix("ufw") { packet.hasUFW = true }
            guard !words[4].hasPrefix("conclave") else {
                if words[4] == "conclave_trace" { packet.isAccepted = false }
                if words[5] == RuleSet.witness { packet.isAccepted = true }
                continue
            }
            let isDrop =
                words[6] == "rule" ? words.suffix(2) == ["(verdict", "drop)"] : words[6...7] == ["policy", "drop"]
            guard isDrop, words[3...5].allSatisfy(\.isPlainName),
                var drop = FirewallDrop(at: words, of: packet.words, isAccepted: packet.isAccepted, port: port)
            else { continue }
            drop.hasUFW = packet.hasUFW
            if !drops.contains(drop) { drops.append(drop) }
        }
        return drops
    }

    private init?(at head: [Substring], of words: [Substring], isAccepted: Bool, port: UInt32) {
        func value(_ key: Substring) -> Substring { words.drop { $0 != key }.dropFirst().first ?? "" }
        let ports = [value("sport"), value("dport")].compactMap { Int($0) }
        family = String(head[3])
        table = String(head[4])
        chain = String(head[5])
        isForwarded = !value("iif").isEmpty && !value("oif").isEmpty
        remedy = isAccepted ? .mark : .links(from: !value("iif").isEmpty, to: !value("oif").isEmpty)
        if ports.last == Int(port) {
            packet = .tunnel(port: port, isIncoming: !value("iif").isEmpty)
            remedy = .port(port)
        } else if ports.contains(53) || ports.contains(HostNames.responderPort) {
            packet = .query
        } else if ports.contains(HostNames.ingressPort) || ports.contains(Int(HostNames.ingressProbePort))
            || words.contains("\"\(HostNames.ingress)\"")
        {
            packet = .ingress
        } else if ports.contains(Int(PathProbe.echoPort)) {
            packet = .probe
        } else {
            return nil
        }
    }

    // MARK: - Words

    /// The advice for an operator; the same for all packets that one rule would let pass.
    struct Verdict: Hashable, Sendable {
        var location: String
        var commands: [String]
        var isSaved: Bool
    }

    var verdict: Verdict { Verdict(location: location, commands: commands, isSaved: isSaved) }

    var location: String { "chain \(chain) of table \(family) \(table)" }

    /// Whether the firewall keeps what `commands` add.
    var isSaved: Bool {
        if case .tunnel(_, let isIncoming) = packet { return hasUFW || table == "firewalld" && isIncoming }
        return hasUFW && directions == ["o"]
    }

    /// The commands that let the packet pass.
    var commands: [String] {
        if case .tunnel(let port, let isIncoming) = packet, isSaved {
            return hasUFW
                ? ["ufw allow \(isIncoming ? "" : "out ")\(port)/udp"]
                : ["firewall-cmd --add-port=\(port)/udp", "firewall-cmd --permanent --add-port=\(port)/udp"]
        }
        if isSaved { return HostNames.linkPrefixes.map { "ufw allow out on \($0)+" } }
        let isOfIPTables =
            family != "inet" && ["filter", "mangle", "raw"].contains(table)
            && (hasUFW || chain.first?.isUppercase == true)
        return isOfIPTables
            ? iptablesMatches.map { "\(family == "ip6" ? "ip6" : "ip")tables -t \(table) -I \(chain) \($0) -j ACCEPT" }
            : (nftMatches + engineMatches).map { "nft 'insert rule \(family) \(table) \(chain) \($0) accept'" }
    }

    private var directions: [String] {
        if case .links(let from, let to) = remedy { (from ? ["i"] : []) + (to ? ["o"] : []) } else { [] }
    }

    /// The engine's own rules still apply. In iptables it puts them first by itself.
    private var engineMatches: [String] {
        guard isForwarded, !engineBridges.isEmpty else { return [] }
        return engineBridges.map { "iifname \"\($0)*\"" } + ["ct state established,related"]
    }

    private var nftMatches: [String] {
        switch remedy {
        case .mark: ["meta mark & \(Mark.text(Mark.accepted)) != 0"]
        case .port(let port): ["udp dport \(port)"]
        // A problem has room for only so many commands, and `cn` covers all links of tasks.
        case .links: directions.flatMap { way in ["conclave", "cn"].map { "\(way)ifname \"\($0)*\"" } }
        }
    }

    private var iptablesMatches: [String] {
        switch remedy {
        case .mark: ["-m mark --mark \(Mark.text(Mark.accepted))/\(Mark.text(Mark.accepted))"]
        case .port(let port): ["-p udp --dport \(port)"]
        case .links: directions.flatMap { way in HostNames.linkPrefixes.map { "-\(way) \($0)+" } }
        }
    }
}
