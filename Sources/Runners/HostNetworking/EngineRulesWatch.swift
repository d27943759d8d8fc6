import DockerJSON
import HostAccess
import Meanings
import Model
import Networking
import Platform
import Supervision

/// Watches what a node's tasks need of the engine's own firewall, also on a node without networks of the cluster.
final class EngineRulesWatch {
    private(set) var faults: [Fault] = []
    /// The owners of the rules that were last seen: Docker's processes, or `podman`. An engine that was started anew
    /// without rules is meant to have none.
    var owners: Set<String> = []
    /// Whether a task runs on the engine's default bridge.
    var hasBridgedTask = false
    /// Called when `faults` or `owners` may have changed.
    var changed: () -> Void = {}
    private let host: any Host
    private var dueAt: Moment?
    private var isLooking = false
    /// firewalld takes Docker's rules away for a moment when it is reloaded.
    private var wasLost = false
    private var areExpected = false
    /// Podman switches forwarding on only after it has made a network.
    private var wasOff = false
    let fence: LocalFence

    private static let pause = Duration.seconds(14)

    init(host: any Host) {
        self.host = host
        fence = LocalFence(host: host)
    }

    /// Docker has reported missing rules, which may have been removed before this daemon ever saw them.
    func expectRules() {
        areExpected = true
        dueAt = nil
    }

    /// - Parameter networks: the engine's, as it has just listed them.
    func lookIfDue(_ networks: [EngineNetwork], isPodman: Bool) {
        guard !isLooking, dueAt.map({ host.time.now >= $0 }) ?? true || wasLost || wasOff || fence.isNeeded else {
            return
        }
        isLooking = true
        dueAt = host.time.now + Self.pause
        HostPrograms(host: host).run(EngineChains.query) { [self] outcome in
            let files = host.files
            let owners = owners
            let areExpected = exchange(&areExpected, with: false)
            host.work.diskJob {
                let chains = EngineChains(listing: outcome.output)
                let isAlive = !owners.isEmpty && owners.allSatisfy(Self.isDocker)
                let docker =
                    isPodman || !(chains.hasDockerRules || areExpected) || isAlive
                    ? nil : ((try? files.list("/proc")) ?? []).filter(Self.isDocker)
                return (chains, isAlive, docker, (try? files.list("/sys/class/net")) ?? [])
            } done: { [self] chains, isAlive, docker, links in
                isLooking = false
                // The node's own table can't be loaded either then, which is reported.
                guard outcome.failure == nil else { return }
                if let docker { self.owners = Set(docker) }
                let isAlive = isAlive || docker?.isEmpty == false
                let found =
                    (isPodman ? judgePodman(chains, links, networks) : judgeDocker(chains, isAlive, networks))
                    + judgeForwarding(chains, networks) + fence.keep(chains, links, networks)
                judgeChains(chains.closedChains[...], localBridges(of: networks, among: links)) { [self] in
                    faults = found + $0
                    changed()
                }
            }
        }
    }

    /// The bridges of the local networks from which tasks may reach the outside.
    private func localBridges(of networks: [EngineNetwork], among links: [String]) -> [String] {
        let own = networks.filter { $0.isOurs && $0.clusterID.isEmpty && !$0.isInternal }
        return (own.map { $0.bridge ?? "br-\($0.id.prefix(12))" } + (hasBridgedTask ? ["docker0", "podman0"] : []))
            .filter(links.contains)
    }

    /// Finds the first chain that stops one of the bridges.
    private func judgeChains(_ chains: ArraySlice<ForwardChain>, _ bridges: [String], done: @escaping ([Fault]) -> Void)
    {
        guard let chain = chains.first, !bridges.isEmpty else { return done([]) }
        HostPrograms(host: host).run(chain.query) { [self] outcome in
            if let fault = chain.fault(listing: outcome.output, bridges: bridges) { return done([fault]) }
            judgeChains(chains.dropFirst(), bridges, done: done)
        }
    }

    private static func isDocker(_ pid: String) -> Bool {
        SmallFile.text("/proc/\(pid)/comm") == "dockerd\n"
            && NetworkLock.namespace(of: pid) == NetworkLock.namespace(of: "self")
    }

    private func lossFault(isLost: Bool, of product: String, advice: String) -> [Fault] {
        guard exchange(&wasLost, with: isLost), isLost else { return [] }
        let text =
            "\(product)'s firewall rules are gone, as after nft flush ruleset or a start of firewalld, so its own networks "
            + "can't reach the outside, and tasks of new networks may be rejected"
        return [Fault(.engineRulesLost, text: text, advice: advice)]
    }

    /// An engine switches the host's forwarding on when it starts, and does not notice if that is undone.
    private func judgeForwarding(_ chains: EngineChains, _ networks: [EngineNetwork]) -> [Fault] {
        let isNeeded = hasBridgedTask || networks.contains { $0.isOurs && $0.clusterID.isEmpty && !$0.isInternal }
        let isOff =
            isNeeded && (chains.hasDockerRules || chains.hasPodmanRules)
            && KernelSettings.forwards == false
        guard exchange(&wasOff, with: isOff), isOff else { return [] }
        let text = "the host's forwarding was switched off, so the engine's own networks can't reach the outside"
        return [
            Fault(
                .engineRulesLost, text: text,
                advice: "take that setting out of /etc/sysctl.d, and run: sysctl -w net.ipv4.ip_forward=1")
        ]
    }

    private func judgeDocker(_ chains: EngineChains, _ isAlive: Bool, _ networks: [EngineNetwork]) -> [Fault] {
        let closed = networks.filter { chains.hasDockerTable && !$0.clusterID.isEmpty && !$0.isUnprotected }
        return lossFault(
            isLost: isAlive && !chains.hasDockerRules, of: "Docker", advice: "restart Docker: systemctl restart docker")
            + closed.prefix(1).map {
                Fault(
                    .bridgeClosed,
                    text:
                        "Docker's nftables rules keep other nodes from network \($0.name), which an earlier version of Docker created"
                )
            }
    }

    private func judgePodman(_ chains: EngineChains, _ links: [String], _ networks: [EngineNetwork]) -> [Fault] {
        // Podman has a network's bridge, and its rules, only while that has a container. An internal one has no rules.
        let needsRules = (["podman0"] + networks.filter { !$0.isInternal }.compactMap(\.bridge)).contains(
            where: links.contains)
        if chains.hasPodmanRules || !needsRules { owners = needsRules ? ["podman"] : [] }
        return lossFault(
            isLost: !owners.isEmpty && !chains.hasPodmanRules, of: "Podman", advice: "run: podman network reload --all")
    }
}
