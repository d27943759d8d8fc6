import Meanings
import Model

/// Lets a host forward our packets without making it a router.
///
/// The host's own switch, `ip_forward`, is never set. Forwarding is switched on link by link, and our table drops what
/// those links would pass among each other. So Docker, libvirt or a VPN still finds the switch off, sets it, and adds its
/// own protection; from then on the host's forwarding is theirs. Podman sets the switch for any container and protects
/// nothing, so there the drop stays, between the Ethernet links that were shut before.
package struct Forwarding: Equatable, Sendable {
    /// The links from which only our own packets are forwarded.
    private(set) var shut: [String] = []
    /// The shut links that are bridges. The kernel may show the firewall the frames that they pass between their ports.
    private(set) var bridges: [String] = []
    /// Whether only packets to another shut link are dropped.
    private(set) var isNarrow = false
    /// For after the table is loaded.
    package private(set) var actions: [HostAction] = []

    package init() {}

    /// Brings `record` up to date.
    package init(_ plan: NetworkPlan, _ host: ObservedHost, _ record: inout HostRecord, isPodman: Bool) {
        let own = host.ownLinks
        record.opened.formIntersection(own.keys)
        if !host.forwards {
            record.isOpenedByPodman = false
            let closed = plan.forwards ? own.keys.filter(host.closedLinks.contains).sorted() : []
            record.opened.formUnion(closed)
            actions = closed.map { .set("ipv4/conf/\($0)/forwarding", to: "1") }
        } else if isPodman, plan.tasks.contains(where: \.task.isContainer) || host.hasPodmanBridge {
            record.isOpenedByPodman = !record.opened.isEmpty
        } else if !record.isOpenedByPodman {
            record.opened = []
        }
        isNarrow = record.isOpenedByPodman
        let masters = Set(host.links.values.map(\.master))
        shut = record.opened.filter { !isNarrow || own[$0]?.isEthernet == true && !masters.contains($0) }.sorted()
        bridges = shut.filter(masters.contains)
    }

    /// The actions that leave the host's switches as they were found, unless somebody else needs them by now.
    static func removal(_ host: ObservedHost, _ record: HostRecord) -> [HostAction] {
        guard host.forwards else { return record.opened.sorted().map { .set("ipv4/conf/\($0)/forwarding", to: "0") } }
        let hasNewLink = host.ownLinks.keys.contains { !record.opened.contains($0) }
        return record.isOpenedByPodman && !hasNewLink && !host.hasPodmanBridge ? [.set("ipv4/ip_forward", to: "0")] : []
    }
}

extension ObservedHost {
    /// The links that packets may be routed from, and that neither we nor an engine have made. A name that can't be
    /// written in a rule is left out, so that link stays shut.
    fileprivate var ownLinks: [String: Link] {
        links.filter { name, link in
            link.master.isEmpty && name != "lo" && !Self.isOurs(link: name) && !Self.isPodmans(link: name)
                && name.isPlainName
        }
    }

    fileprivate var hasPodmanBridge: Bool { links.keys.contains(where: Self.isPodmans) }
}

extension StringProtocol {
    /// Whether the text can stand in a rule or a shell's command as it is.
    var isPlainName: Bool {
        !isEmpty && first != "-" && allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "_-.+".contains($0)) }
    }
}
