import Meanings
import Model

// MARK: - Making and removing links

extension HostReconciler {
    /// - Parameter makesBridges: whether the engine is Podman, which makes a bridge only when a container starts, and
    ///   removes it with the last one. Docker makes and removes a bridge with its network.
    package func links(_ plan: NetworkPlan, _ host: ObservedHost, makesBridges: Bool) -> [HostAction] {
        var actions = leftovers(plan, host)
        func make(_ lines: [String], _ subject: String) {
            if let command = HostCommand.batch("ip", lines) { actions.append(.run(command, subject: subject)) }
        }
        if host.links[HostNames.anchor] == nil { make(["link add \(HostNames.anchor) type bridge"], "the node's link") }
        let tunnel = HostNames.tunnel(of: plan.node)
        if !plan.peers.isEmpty, host.links[tunnel] == nil {
            let ways = [["ip", "link", "add", tunnel, "type", "wireguard"], ["wireguard-go", tunnel]]
            actions.append(.runOr(first: HostCommand(ways[0]), [HostCommand(ways[1])], subject: Self.tunnelSubject))
        }
        if plan.hasIngress, host.links[HostNames.ingress] == nil {
            let vxlan = "type vxlan id 1 dstport \(HostNames.ingressPort) local \(plan.address) nolearning"
            make(
                ["link add \(HostNames.ingress) address \(HostNames.hardwareAddress(ofNode: plan.number)) \(vxlan)"],
                "the link for other nodes' ports")
        }
        if let pid = host.prober, host.links[HostNames.probeLink] == nil {
            let mtu = "mtu \(HostNames.taskMTU)"
            // Under SELinux, `ip` may not look at another process, so it is given the namespace already open.
            let command = HostCommand(
                ["sh", "-c", "exec ip -batch - 3</proc/\(pid)/ns/net"],
                input: [
                    "link add \(HostNames.probeLink) \(mtu) type veth peer name probe0 \(mtu) netns /proc/self/fd/3"
                ])
            actions.append(.run(command, subject: Self.passingSubject))
        }
        for bridge in plan.attached.compactMap(\.bridge) where makesBridges {
            let (port, peer) = HostNames.keeper(of: bridge)
            let mtu = "mtu \(HostNames.taskMTU)"
            // A bridge without an address of its own takes that of a port, and changes it when the port goes.
            let own = "link add \(bridge) address \(HostNames.hardwareAddress(ofNode: 0)) \(mtu) type bridge"
            let pair = [
                "link add \(port) \(mtu) master \(bridge) up type veth peer name \(peer)", "link set \(peer) up",
            ]
            let attach = host.links[port]?.master == bridge ? [] : ["link set \(port) master \(bridge)"]
            make((host.links[bridge] == nil ? [own] : []) + (host.links[port] == nil ? pair : attach), "a bridge")
        }
        for own in plan.tasks where !own.task.isContainer && own.task.stage == .starting {
            if own.members.contains(where: { host.links[$0.link] == nil }) {
                actions += namespace(for: own, plan, host)
            }
        }
        return actions
    }

    /// Takes the node's former address from the host, after the cluster has changed its range. The links that belong to no
    /// task are made anew, which is simpler than to change them.
    package mutating func readdressing(_ plan: NetworkPlan, _ host: ObservedHost) -> [HostAction] {
        guard plan.number != 0, let former = exchange(&record.address, with: plan.address), former != plan.address
        else {
            return []
        }
        configured = []
        let taskLinks = Set(plan.tasks.flatMap(\.members).map(\.link)).filter { host.links[$0] != nil }
        let lines =
            Self.sharedLinks(host).map { "link delete \($0)" }
            + taskLinks.sorted().map { "address delete \(former)/32 dev \($0)" }
        return HostCommand.batch("ip", lines).map { [.run($0, subject: Self.passingSubject)] } ?? []
    }

    /// A host program's namespace, with one routed link for each network.
    private func namespace(for own: NetworkPlan.OwnTask, _ plan: NetworkPlan, _ host: ObservedHost) -> [HostAction] {
        let name = HostNames.namespace(of: own.task.id, on: plan.node)
        var outside = host.namespaces.contains(name) ? [] : ["netns add \(name)"]
        var inside = ["link set lo up"]
        for (index, member) in own.members.enumerated() where host.links[member.link] == nil {
            let mtu = "mtu \(HostNames.taskMTU)"
            outside.append("link add \(member.link) \(mtu) type veth peer name eth\(index) \(mtu) netns \(name)")
            inside += [
                "address add \(member.address)/\(member.subnet.prefix) dev eth\(index)", "link set eth\(index) up",
            ]
            if index == 0 { inside.append("route add default via \(member.subnet.gateway)") }
        }
        let enter = ["nsenter", "--net=\(HostNames.namespaceFolder)/\(name)"]
        // As in a container, a program may listen on port 80 of its own namespace.
        let lowPorts = HostCommand(enter + ["sysctl", "-qw", "net.ipv4.ip_unprivileged_port_start=0"])
        let commands = [
            HostCommand(["ip", "-batch", "-"], input: outside),
            HostCommand(enter + ["ip", "-batch", "-"], input: inside),
            lowPorts,
        ]
        return commands.map { .run($0, subject: Self.subject(of: own.task.id)) }
    }

    /// The subject of the actions that only this task needs.
    package static func subject(of task: TaskID) -> String { "the network namespace of task \(task)" }

    /// Removes the links that the plan has no use for, and the name of each namespace that its program holds by now.
    func leftovers(_ plan: NetworkPlan, _ host: ObservedHost) -> [HostAction] {
        let used = Set(plan.tasks.flatMap(\.members).map(\.link))
        var lines: [String] = []
        for name in host.links.keys.sorted() where ObservedHost.isOurs(link: name) {
            let bridge = "cnb" + name.dropFirst(3)
            if name.hasPrefix("cnt"), !used.contains(name) { lines.append("link delete \(name)") }
            // Containers that are not tasks may still be on the bridge.
            guard name.hasPrefix("cnk"), !used.contains(bridge),
                !host.links.contains(where: { $0.value.master == bridge && $0.key != name })
            else { continue }
            lines += ["link delete \(name)", "link delete \(bridge)"]
        }
        let awaited = plan.tasks.filter { $0.task.stage == .starting }.map {
            HostNames.namespace(of: $0.task.id, on: plan.node)
        }
        let prefix = HostNames.namespacePrefix(of: plan.node)
        for name in host.namespaces where name.hasPrefix(prefix) && !awaited.contains(name) {
            if TaskID(String(name.dropFirst(prefix.count))) != nil { lines.append("netns delete \(name)") }
        }
        return HostCommand.batch("ip", lines).map { [.run($0, subject: Self.passingSubject)] } ?? []
    }
}

// MARK: - The links' settings

extension HostReconciler {
    mutating func linkSettings(_ plan: NetworkPlan, _ host: ObservedHost) -> [HostAction] {
        let tunnel = HostNames.tunnel(of: plan.node)
        let taskLinks = Set(plan.tasks.flatMap(\.members).map(\.link) + [HostNames.probeLink])
        // Switching the host's forwarding off switches it off on every link, so all links need their settings again.
        if host.closedLinks.contains(HostNames.anchor) { configured = [] }
        let sizes = [tunnel: host.tunnelMTU, HostNames.ingress: host.ingressMTU]
        var actions: [HostAction] = []
        var shared: [String] = []
        var passing: [String] = []
        for (name, link) in host.links.sorted(by: { $0.key < $1.key }) {
            let isShared = name == HostNames.anchor || sizes[name] != nil
            if let size = sizes[name], size != link.mtu { shared.append("link set \(name) mtu \(size)") }
            let isNew = !configured.contains(link.index) || !link.isUp
            // Replies come by other links than the routes say. Of this value and the host's, the higher one counts, and
            // an operator may set either at any time.
            if isShared || taskLinks.contains(name) && (isNew || host.filtersStrictly != filteredStrictly) {
                actions.append(.set("ipv4/conf/\(name)/rp_filter", to: host.filtersStrictly ? "2" : "0"))
            }
            guard isNew else { continue }
            // Hairpin mode: a task's connection to its own service may lead back to it, through the same bridge port.
            if taskLinks.contains(link.master) { passing.append("link set \(name) type bridge_slave hairpin on") }
            guard isShared || taskLinks.contains(name) else { continue }
            actions += ["route_localnet", "forwarding"].map { .set("ipv4/conf/\(name)/\($0)", to: "1") }
            let lines = ["address replace \(plan.address)/32 dev \(name)", "link set \(name) up"]
            if name == HostNames.anchor { shared.append("address replace \(plan.pool.ownAddress)/32 dev \(name)") }
            if name == HostNames.ingress { actions.append(.set("ipv4/conf/\(name)/src_valid_mark", to: "1")) }
            if name == HostNames.probeLink, let pid = host.prober {
                actions.append(Self.proberSettings(pid, plan.pool))
            }
            guard !isShared else {
                shared += lines
                continue
            }
            passing += lines
            // By default, an answer for another host's address waits for up to 0.8 s.
            actions += [.set("ipv4/conf/\(name)/proxy_arp", to: "1"), .set("ipv4/neigh/\(name)/proxy_delay", to: "0")]
            actions.append(.set("ipv4/conf/\(name)/send_redirects", to: "0"))
        }
        filteredStrictly = host.filtersStrictly
        configured = Set(
            host.links.filter {
                $0.key.hasPrefix("conclave") || taskLinks.contains($0.key) || taskLinks.contains($0.value.master)
            }.map(\.value.index))
        if let command = HostCommand.batch("ip", shared) {
            actions.append(.run(command, subject: Self.settingsSubject))
        }
        if let command = HostCommand.batch("ip", passing) {
            actions.append(.run(command, subject: Self.passingSubject))
        }
        return actions
    }

    /// Every line names the prober's link, so none has an effect if the process's ID is another's by now.
    private static func proberSettings(_ pid: Int32, _ pool: NodePool) -> HostAction {
        let lines = [
            "address replace \(pool.prober)/32 dev probe0", "link set probe0 up",
            "route replace \(pool.subnet) via \(pool.proberGateway) dev probe0 onlink",
        ]
        let command = HostCommand(["nsenter", "--net=/proc/\(pid)/ns/net", "ip", "-batch", "-"], input: lines)
        return .run(command, subject: passingSubject)
    }
}

extension ObservedHost {
    /// WireGuard takes 80 bytes of a packet, and VXLAN 50 more.
    var tunnelMTU: Int64 { max(min(links[uplink]?.mtu ?? 1500, 1500), 760) - 80 }
    var ingressMTU: Int64 { tunnelMTU - 50 }
}

extension NetworkPlan {
    /// Whether clients may be passed between this node and others.
    var hasIngress: Bool { !peers.isEmpty && (!ports.isEmpty || isChecked) }
}
