import Meanings
import Model

/// Facts about the host's container engine, derived from the names of its nftables chains.
package struct EngineChains: Sendable {
    /// Whether Docker's own rules are there, in iptables or in its nftables back end.
    package private(set) var hasDockerRules = false
    package private(set) var hasDockerTable = false
    package private(set) var hasPodmanRules = false
    package private(set) var hasFence = false
    /// The host's own chains that drop forwarded packets unless a rule accepts them.
    package private(set) var closedChains: [ForwardChain] = []

    package static let query = HostCommand(["nft", "list", "chains"])

    /// Reads the output of `query`.
    package init(listing: String) {
        var current = ForwardChain()
        for words in listing.split(separator: "\n").map({ $0.split(whereSeparator: \.isWhitespace) })
        where words.count > 2 {
            if words[0] == "table" {
                if words[2] == "docker-bridges" {
                    hasDockerRules = true
                    hasDockerTable = true
                }
                if words[2] == "netavark" { hasPodmanRules = true }
                if words[2] == Self.fenceName { hasFence = true }
                current.family = String(words[1])
                current.table = String(words[2])
            } else if words[0] == "chain" {
                if words[1] == "DOCKER" { hasDockerRules = true }
                if words[1].hasPrefix("NETAVARK") || words[1].hasPrefix("CNI-") { hasPodmanRules = true }
                current.name = String(words[1])
            } else if words.starts(with: ["type", "filter", "hook", "forward"]), words.last == "drop;", current.isHosts
            {
                closedChains.append(current)
            }
        }
    }

    // MARK: - The fence around local networks

    private static let fenceName = "conclave_local"
    private static let removal = "table inet \(fenceName)\ndelete table inet \(fenceName)\n"

    /// Keeps the bridges of local networks and Podman's other bridges apart, as Docker does by itself, and an internal one
    /// from its host's sockets and published ports, but for Podman's name server. It is a table of its
    /// own, since a node with only local networks needs nothing else of ours. A chain of this type sees only the first
    /// packet of a connection, and before a published port has changed its address.
    package static var fence: HostCommand {
        let ours = "\"\(HostNames.localPrefix)*\""
        let closed = "\"\(HostNames.internalPrefix)*\""
        let rules = """
            table inet \(fenceName) {
             chain prerouting { type nat hook prerouting priority -120;
              iifname \(closed) meta l4proto { tcp, udp } th dport 53 fib daddr . iif type local return
              iifname \(closed) fib daddr type local drop
              iifname \(ours) fib daddr . iif oif exists return
              iifname \(ours) fib daddr oifname \(ours) drop
              iifname \(ours) fib daddr oifname "podman*" drop
              iifname "podman*" fib daddr oifname \(ours) drop
             }
            }

            """
        return HostCommand(["nft", "-f", "-"], text: removal + rules)
    }

    package static let fenceRemoval = HostCommand(["nft", "-f", "-"], text: removal)
}
