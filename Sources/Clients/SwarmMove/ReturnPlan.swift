import Model
import Text
import Wire

/// What has happened to moved stacks in the cluster, and what Swarm would therefore get back.
package struct ReturnPlan {
    /// With the nodes on which they run now.
    package private(set) var services: [MovedService]
    package private(set) var objections: [Objection] = []
    fileprivate let hosts: Hosts

    /// - Parameters:
    ///   - held: all of the cluster's services.
    ///   - tasks: those of the moved services, with their present states.
    ///   - versions: the current one of each secret and config, under a name such as `secret db`.
    package init(
        for stacks: Set<String>, in journal: MoveJournal, hosts: Hosts, held: [Service], tasks: [StoredTask],
        volumes: [ShownVolume], versions: [String: Int64]
    ) {
        (services, self.hosts) = (journal.services(of: stacks), hosts)
        let then = stacks.flatMap { journal.versions[$0] ?? [:] }
        for name in Set(then.filter { versions[$0.key] ?? $0.value != $0.value }.map(\.key)).sorted() {
            objections.append(
                Objection(
                    "\(name) has changed since the move, and Swarm has the earlier value",
                    try: "conclave \(name.replacing(" ", with: " rollback ", maxReplacements: 1))",
                    force: "return to Swarm's value"))
        }
        for place in services.indices {
            guard let service = held.first(where: { $0.name == services[place].name }) else { continue }
            services[place].ownID = service.id
            compareSpec(of: service, with: services[place])
            follow(service, tasks.filter { $0.serviceID == service.id }, volumes, into: place)
        }
        let (names, leaving) = (Set(services.map(\.name)), Set(journal.networks(of: stacks).map(\.name)))
        for service in held where !names.contains(service.name) {
            guard let network = service.spec?.task?.networkNames.first(where: leaving.contains) else { continue }
            objections.append(
                Objection(
                    "service \(service.name) was not moved from Swarm, and uses network \(network), which returns there",
                    try: "conclave service rm \(service.name), or take it off that network"))
        }
    }

    /// An earlier program may not cope with the data that a later one has left.
    private mutating func compareSpec(of service: Service, with moved: MovedService) {
        guard let then = try? moved.clusterSpec(on: hosts, isPinned: false).task,
            service.spec?.task?.isWritten(byDockerAs: then) == false
        else { return }
        objections.append(
            Objection(
                "service \(moved.name) has changed since the move, and Swarm would run its earlier spec",
                try: "conclave service rollback \(moved.name)", force: "run that spec on the present data"))
    }

    private mutating func follow(
        _ service: Service, _ tasks: [StoredTask], _ volumes: [ShownVolume], into place: Int
    ) {
        let (moved, active) = (
            services[place], tasks.filter { $0.desired <= .running && $0.status?.state ?? .unspecified <= .running }
        )
        if service.spec?.job != nil, tasks.contains(where: { $0.status?.state == .running }) {
            objections.append(Objection("job \(moved.name) is running", try: "wait for its end", force: "stop it"))
        } else if moved.service.isMeantToEnd, active.isEmpty, tasks.contains(where: { $0.status?.state == .complete }) {
            services[place].hasCompleted = true
        }
        // A home outlasts its task, so a service that is down returns to its data too.
        let homes = volumes.flatMap(\.homes).filter { $0.service == moved.name && !$0.isOpen }
        var now = active.filter { $0.status?.state == .running }.map { (slot: $0.slot, node: $0.nodeID) }
        if now.isEmpty || service.hasOneReplica, let node = homes.first?.place?.nodeID { now = [(1, node)] }
        guard !now.isEmpty else { return }
        let hosts = hosts
        services[place].homes = now.compactMap { slot, node in
            hosts.swarmID(of: node).map { MovedService.Home(slot: slot, node: $0) }
        }
        guard moved.keepsData else { return }
        let data = moved.places.map { "\(PlaceName($0))" }.joined(separator: ", ")
        let name = { (id: NodeID) in hosts.nodes.first { $0.id == id }?.name ?? id.description }
        if let outside = now.first(where: { hosts.swarmID(of: $0.node) == nil }) {
            objections.append(
                Objection(
                    "\(data) of service \(moved.name) is now on \(name(outside.node)), which is not in the Swarm",
                    try: "let that host join the Swarm, or move the data back with conclave volume move"))
        } else if !moved.homes.isEmpty,
            let other = now.first(where: { !moved.nodes.contains(hosts.swarmID(of: $0.node) ?? "") })
        {
            objections.append(
                Objection(
                    "\(data) of service \(moved.name) has moved to \(name(other.node)) since",
                    try: "move it back with conclave volume move", force: "have Swarm run the service there"))
        }
    }
}

extension MoveJournal {
    /// Enters a way back that is about to stop its first service.
    package mutating func record(_ plan: ReturnPlan, for stacks: Set<String>) {
        services = services.filter { !stacks.contains($0.stack) } + plan.services
        nodes = plan.hosts.ids
        begin(.returning, for: stacks)
    }
}
