import Model

/// The nftables table that keeps one run of a deployer's driver out of other stacks' networks, however it spells an
/// address. The run is known by a group of its own.
package struct DriverFence {
    private let user: UInt32
    private let group: UInt32
    private var table: String { "inet conclave_driver_\(group)" }
    private var removalText: String { "table \(table)\ndelete table \(table)\n" }

    package init(user: UInt32, group: UInt32) { (self.user, self.group) = (user, group) }

    /// The chain comes before any translation, so a published port of this host stays open.
    package func raising(except open: [Subnet]) -> HostCommand {
        let rules =
            ["meta skuid \(user) meta skgid \(group) goto fenced", "}", "chain fenced {"]
            // A packet for a published port is wrapped on its way to another node, and keeps its socket.
            + ["udp dport \(HostNames.ingressPort) accept"]
            + open.map { "ip daddr \($0) accept" }
            + (HostNames.linkPrefixes + [HostNames.localPrefix]).map { "oifname \"\($0)*\" reject" }
        let head = "table \(table) {\nchain output { type filter hook output priority -150;\n"
        return HostCommand(["nft", "-f", "-"], text: removalText + head + rules.joined(separator: "\n") + "\n}\n}\n")
    }

    package var removal: HostCommand { HostCommand(["nft", "-f", "-"], text: removalText) }
}
