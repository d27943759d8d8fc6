import Meanings
import Model

/// The nftables table that keeps one run of a deployer's driver out of other stacks' networks, however it spells an
/// address. The run is known by a group of its own.
package struct DriverFence {
    private let user: UInt32
    private let group: UInt32
    private var table: String { "inet conclave_driver_\(group)" }
    private var removalText: String { "table \(table)\ndelete table \(table)\n" }

    package init(user: UInt32, group: UInt32) {
        self.user = user
        self.group = group
    }

    /// The chain comes before any translation, so a published port of this host stays open, unless the hosts are closed.
    ///
    /// - Parameter hosts: the nodes' addresses; `nil`: hosts stay open.
    package func raising(except open: [Subnet], closing hosts: [String]?, andLoopback: Bool) -> HostCommand {
        var rules = ["meta skuid \(user) meta skgid \(group) goto fenced", "}", "chain fenced {"]
        // A packet for a published port is wrapped on its way to another node, and keeps its socket.
        rules.append("udp dport \(HostNames.ingressPort) accept")
        // These come before the open subnets, in each of which this host has an address too.
        if let hosts { rules += Self.rules(closing: hosts) }
        if andLoopback { rules += Self.loopbackRules }
        rules += open.map { "ip daddr \($0) accept" }
        rules += (HostNames.linkPrefixes + [HostNames.localPrefix]).map { "oifname \"\($0)*\" reject" }
        let head = "table \(table) {\nchain output { type filter hook output priority -150;\n"
        return HostCommand(["nft", "-f", "-"], text: removalText + head + rules.joined(separator: "\n") + "\n}\n}\n")
    }

    package var removal: HostCommand { HostCommand(["nft", "-f", "-"], text: removalText) }

    /// The host's resolver may be on loopback. The kernel has already made `0.0.0.0` and `::` loopback addresses here.
    private static let loopbackRules = ["ip daddr 127.0.0.0/8", "ip6 daddr ::1"].flatMap {
        ["\($0) tcp dport != 53 reject with tcp reset", "\($0) udp dport != 53 reject"]
    }

    /// Only TCP is closed: a host's resolver is often on loopback or link-local, and a tunnel's packets go to the nodes.
    private static func rules(closing hosts: [String]) -> [String] {
        let version4 = ["169.254.0.0/16"] + hosts.filter { !$0.utf8.contains(0x3a) }
        // The second range has EC2's metadata service.
        let version6 = ["fe80::/10", "fd00:ec2::/32"] + hosts.filter { $0.utf8.contains(0x3a) }
        // Every address of this host is behind lo. Tasks without a network are on their engine's bridge.
        return [
            #"oifname { "lo", "docker0", "podman0" }"#, "ip daddr { \(version4.joined(separator: ", ")) }",
            "ip6 daddr { \(version6.joined(separator: ", ")) }",
        ].map { "meta l4proto tcp \($0) reject with tcp reset" }
    }
}
