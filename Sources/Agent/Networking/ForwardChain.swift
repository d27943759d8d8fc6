import Meanings
import Model

/// A chain of the host's own firewall whose policy drops forwarded packets.
///
/// No probe travels on the engine's bridges, so the chain's rules are read instead. Any rule that might accept a
/// container's packet counts as doing so.
package struct ForwardChain: Equatable, Sendable {
    var family = ""
    var table = ""
    var name = ""

    /// Engines put their own rules first into the chains of iptables.
    var isHosts: Bool {
        ["ip", "inet"].contains(family) && name != "FORWARD" && [table, name].allSatisfy(\.isPlainName)
            && !["conclave", "docker-bridges", "netavark"].contains(where: table.hasPrefix)
    }

    package var query: HostCommand { HostCommand(["nft", "list", "chain", family, table, name]) }

    /// - Parameters:
    ///   - listing: the output of `query`.
    ///   - bridges: those of the local networks that tasks use.
    /// - Returns: `nil` unless the chain stops every new connection from one of them.
    package func fault(listing: String, bridges: [String]) -> Fault? {
        let lines = listing.split(separator: "\n").map { $0.split(whereSeparator: \.isWhitespace) }
        guard lines.contains(where: { $0.suffix(2) == ["policy", "drop;"] }) else { return nil }
        let verdicts: Set<Substring> = ["accept", "jump", "goto", "vmap", "queue"]
        let rules = lines.filter { !verdicts.isDisjoint(with: $0) }
        let stopped = bridges.filter { bridge in !rules.contains { Self.mayPass($0, from: bridge) } }
        guard !stopped.isEmpty else { return nil }
        let prefixes = ["docker", "br-", "podman", HostNames.localPrefix].filter { prefix in
            stopped.contains { $0.hasPrefix(prefix) }
        }
        let commands = (prefixes.map { "iifname \"\($0)*\"" } + ["ct state established,related"]).map {
            "nft 'insert rule \(family) \(table) \(name) \($0) accept'"
        }
        return Fault(
            .firewallDrops,
            text:
                "tasks on local networks can't reach the outside, since the host's firewall drops the packets in chain "
                + "\(name) of table \(family) \(table)", subject: "local",
            advice: "run this, and put the same first in that chain of the firewall's saved rules: "
                + commands.joined(separator: " && "))
    }

    private static func mayPass(_ rule: [Substring], from bridge: String) -> Bool {
        /// The values after a key, which may be a set; `nil`: the rule lacks the key, or negates it.
        func values(after keys: [Substring]) -> [Substring]? {
            let rest = rule.drop { !keys.contains($0) }.dropFirst()
            guard let first = rest.first, first != "!=", first != "vmap", !first.hasPrefix("@") else { return nil }
            let words = first == "{" ? rest.dropFirst().prefix { $0 != "}" } : [first]
            return words.flatMap { $0.split { "\",".contains($0) } }
        }
        if let links = values(after: ["iifname", "iif"]),
            !links.contains(where: { $0.hasSuffix("*") ? bridge.hasPrefix($0.dropLast()) : bridge == $0 })
        {
            return false
        }
        if values(after: ["oifname", "oif"])?.allSatisfy({ $0.hasPrefix("cn") || $0.hasPrefix("conclave") }) == true {
            return false
        }
        if rule.contains("ct"), values(after: ["state"])?.contains("new") == false { return false }
        // The rule that lets our own table's packets pass.
        return !rule.contains { $0.hasPrefix("0x") && UInt32($0.dropFirst(2), radix: 16) == Mark.accepted }
    }
}
