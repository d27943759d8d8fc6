import DockerJSON
import Model
import Text

/// What a person must end on the hosts, so that stacks can go back to Swarm while the cluster has no leader.
///
/// Only a leader can stop a task, and a daemon would start a stopped container again. So the daemon goes first. The
/// containers of other services keep running.
package struct HostCleanup {
    private let stacks: Set<String>
    private let journal: MoveJournal
    private let services: [MovedService]
    private let networks: [String]

    package init(of stacks: Set<String>, in journal: MoveJournal) {
        self.stacks = stacks
        self.journal = journal
        services = journal.services(of: stacks)
        networks = journal.movingNetworks(of: stacks).sorted()
    }

    private var ports: [JSON] { services.flatMap { $0.service.spec["EndpointSpec"]?["Ports"]?.array ?? [] } }

    /// Whether the stacks publish a port, which the hosts must give up.
    package var freesPorts: Bool { !ports.isEmpty }

    // MARK: - The hosts

    /// The names of the hosts on which the stacks may have a container, a network or a port.
    ///
    /// - Parameter cluster: a manager's own copy of the state; `nil`: no manager answers.
    package func findHosts(in swarm: SwarmState, seeing cluster: ReturnPlan.Origin?) -> Set<String> {
        let told = Set(stacks.flatMap { journal.cleanups[$0]?.hosts ?? [] })
        let everyHost = Set(journal.nodes.keys.map(swarm.hostname(of:)))
        // Tasks may have gone anywhere since the move, unless a manager has said where they are.
        guard let cluster else { return wasTold ? told : everyHost }
        let hosts = Hosts(nodes: cluster.nodes, ids: journal.nodes)
        let homes = services.flatMap(\.nodes).map(swarm.hostname(of:))
        let busy = Set(cluster.tasks.filter { !$0.hasEnded }.map(\.nodeID))
        let others = cluster.nodes.filter { busy.contains($0.id) }.map { node in
            hosts.swarmID(of: node.id).map(swarm.hostname(of:)) ?? node.name.printable
        }
        // Every node redirects such a port, and would keep its clients from Swarm.
        let usesEveryHost = ports.contains { $0.text(at: "PublishMode") != "host" }
        return Set(homes + others).union(usesEveryHost ? everyHost : [])
    }

    private var wasTold: Bool { stacks.allSatisfy { journal.cleanups[$0] != nil } }

    /// Whether an earlier run has printed the commands for all of these hosts.
    package func wasTold(of hosts: Set<String>) -> Bool {
        stacks.allSatisfy { journal.cleanups[$0]?.hosts.isSuperset(of: hosts) == true }
    }

    // MARK: - The commands

    /// For root's shell on each host. They can be repeated, and remove no volume.
    package var commands: [String] {
        let grace = services.map(\.service.stopGrace).max() ?? .zero
        let seconds = Int((grace / .seconds(1)).rounded(.up))
        // Another service's task in one of the networks would keep Swarm from creating it again.
        let filters = services.map { "label=\(Self.serviceLabel)=\($0.name)" } + networks.map { "network=\($0)" }
        var lines = [
            "systemctl disable --now conclaved",
            "for f in \(Self.words(filters)); do docker ps -aq -f label=\(EngineLabel.task) -f \"$f\"; done | sort -u"
                + " | xargs -r docker stop -t \(seconds) | xargs -r docker rm",
        ]
        if !networks.isEmpty {
            lines.append(
                "for n in \(Self.words(networks)); do docker network ls -q -f \"label=\(EngineLabel.network)=$n\"; done"
                    + " | xargs -r docker network rm")
        }
        guard freesPorts else { return lines }
        return lines + [
            "nft flush map inet conclave ports",
            // The name guards against a process that has got the holder's ID since.
            "pkill --pidfile /run/conclave/network/ports.process --exact conclave-net || true",
        ]
    }

    private static let serviceLabel = "com.docker.swarm.service.name"

    private static func words(_ texts: [String]) -> String { texts.map(\.printable.shellWord).joined(separator: " ") }

    /// What an engine still has of the stacks, in words, from its lists of running containers and of networks.
    package func findLeftovers(containers: [JSON], networks listed: [JSON]) -> [String] {
        let names = Set(services.map(\.name))
        let running = containers.filter {
            $0["Labels"]?[EngineLabel.task] != nil && names.contains($0.text(at: "Labels", Self.serviceLabel))
        }
        let kept = listed.filter { $0["Labels"]?[EngineLabel.network] != nil && networks.contains($0.text(at: "Name")) }
        return running.map { "container \(SurveyedContainer(dockerJSON: $0).name)" }
            + kept.map { "network \($0.text(at: "Name").printable)" }
    }
}

extension MoveJournal {
    /// The hosts for which a person was given the commands of a `HostCleanup`.
    package struct Cleanup: Equatable {
        package var hosts: Set<String>
        /// Nanoseconds since 1970.
        package var time: Int64
    }

    /// A later `--force` may be meant for something else, and the tasks may be elsewhere by then; nanoseconds.
    private static let cleanupLife: Int64 = 6 * 3600 * 1_000_000_000

    package mutating func recordCleanup(on hosts: Set<String>, for stacks: Set<String>, now: Int64) {
        for stack in stacks { cleanups[stack] = Cleanup(hosts: hosts, time: now) }
    }

    package mutating func forgetOldCleanups(now: Int64) {
        cleanups = cleanups.filter { $0.value.time > now - Self.cleanupLife }
    }
}
