import Meanings
import Model
import SharedRules
import Store
import Text
import Wire

// MARK: - What would fail, or be lost, after the first stop

extension MovePlan {
    package var objections: [Objection] {
        swarm.nodes.flatMap(objections(to:)) + networks.flatMap(objections(to:)) + services.flatMap(objections(to:))
    }

    // MARK: Nodes

    private func objections(to theirs: SwarmNode) -> [Objection] {
        let name = theirs.hostname
        let isUsed = services.contains { $0.nodes.contains(theirs.id) }
        guard let node = hosts.bySwarmID[theirs.id] else {
            guard theirs.isReady || isUsed else { return [] }
            let namesake = cluster.nodes.first { $0.name.lowercased() == name.lowercased() }
            let force = isUsed && theirs.isReady ? nil : "move without it"
            guard let namesake else {
                return [
                    Objection(
                        "Swarm's node \(name) has not joined the cluster",
                        why: theirs.isReady ? "" : "it is down, and has the data of a service",
                        try: "on that host, run the command that conclave swarm join-token worker prints", force: force)
                ]
            }
            let why = cluster.surveys[namesake.id]?.failure?.message ?? "its conclaved uses another container engine"
            return [
                Objection(
                    "node \(name) can't take over from Swarm", why: why, try: "conclave node inspect \(name)",
                    force: force)
            ]
        }
        var found = theirs.labels.pairs.filter { node.spec?.labels[$0.key] != $0.value }.map { key, value in
            Objection(
                "node \(node.name) has another value than Swarm's for the label \(key)",
                try: "conclave node update --label-add \(key)=\(value) \(node.name)", force: "keep the cluster's")
        }
        if isUsed, node.spec?.availability.effective != .active {
            found.append(
                Objection(
                    "node \(node.name) runs tasks in Swarm, and takes none in the cluster",
                    try: "conclave node update --availability active \(node.name)"))
        }
        if !theirs.isReady, cluster.surveys[node.id]?.containers.count != strangers(on: node.id).count {
            found.append(
                Objection(
                    "Swarm can't stop its tasks on \(name)", why: "it takes that node for down",
                    try: "restart Docker on that host, and wait until docker node ls shows it as ready"))
        }
        if isUsed, !networks.isEmpty, let why = node.lackOfNetworks(needsTunnel: cluster.nodes.count > 1) {
            found.append(
                Objection(
                    "node \(node.name) can't join the cluster's networks", why: why,
                    try: "conclaved diagnose on that host"))
        }
        return found
    }

    // MARK: Networks

    private func objections(to network: MoveJournal.MovedNetwork) -> [Objection] {
        let name = network.name
        var found = cluster.nodes.flatMap { node in
            // Swarm's other services are named by the group, and the cluster's own network may have the same name.
            strangers(on: node.id).filter { $0.networks.contains(name) && ($0.serviceID.isEmpty || $0.isOurs) }.map {
                Objection(
                    "container \($0.name) on \(node.name) uses network \(name), which must leave Swarm",
                    try: $0.isOurs
                        ? "remove its service, and create it again after the move"
                        : "on that host: docker network disconnect \(name) \($0.name); connect it again after the move")
            }
        }
        if !["overlay", "bridge"].contains(network.creation.text(at: "Driver")) {
            found.append(
                Objection(
                    "network \(name) has the driver \(network.creation.text(at: "Driver")), which the cluster lacks",
                    try: "move its stacks by hand, with a network of that driver in each node's engine"))
        } else if cluster.networks.contains(where: { $0.name == name && $0.isLocal }) {
            found.append(
                Objection(
                    "the cluster has a network \(name) that does not span the nodes",
                    try: "remove the services that use it, and then: conclave network rm \(name)"))
        }
        return found
    }

    // MARK: Services

    private func objections(to moved: MovedService) -> [Objection] {
        let spec: ServiceSpec
        do throws(Failure) {
            spec = try naming(piece: "service \(moved.name)") { () throws(Failure) in
                try moved.clusterSpec(on: hosts, isPinned: false)
            }
        } catch {
            return [Objection(error)]
        }
        guard !cluster.services.contains(where: { $0.name.lowercased() == moved.name.lowercased() }) else {
            return [
                Objection(
                    "the cluster has a service \(moved.name) already",
                    try: "remove the one of the two that you don't need, with conclave service rm or docker service rm")
            ]
        }
        return stateObjections(moved) + placementObjections(moved, spec) + portObjections(moved, spec)
            + dataObjections(moved) + containerObjections(moved)
    }

    private func stateObjections(_ moved: MovedService) -> [Objection] {
        let service = moved.service
        let name = moved.name
        if ["updating", "paused", "rollback_started", "rollback_paused"].contains(service.updateState) {
            return [
                Objection(
                    "service \(name) is in the middle of an update in Swarm",
                    why: "its spec is not the one that all its tasks run",
                    try: "wait for the update, or end it with docker service rollback \(name)",
                    force: "start its latest spec")
            ]
        }
        guard service.runsOnDemand, !moved.hasCompleted else { return [] }
        return [Objection("job \(name) is still running in Swarm", try: "wait for its end", force: "cut it off")]
    }

    private func placementObjections(_ moved: MovedService, _ spec: ServiceSpec) -> [Objection] {
        let nodes = moved.nodes.compactMap { hosts.bySwarmID[$0] }
        return (spec.task?.placement?.constraints ?? []).compactMap { text in
            // A constraint that can't be read is refused with the spec.
            guard let constraint = try? Constraint(text), let node = nodes.first(where: { !constraint.matches($0) })
            else { return nil }
            let advice =
                constraint.key == .role
                ? "conclave node \(node.role == .manager ? "demote" : "promote") \(node.name)"
                : "replace it in Swarm by a constraint on a node's label"
            return Objection(
                "service \(moved.name) runs on \(node.name), which does not meet \(text) in the cluster", try: advice)
        }
    }

    /// A port in host mode is free as soon as Swarm's task has ended. Swarm redirects the others even if a program has them.
    private func portObjections(_ moved: MovedService, _ spec: ServiceSpec) -> [Objection] {
        (spec.task?.ports ?? []).filter { !$0.isHostMode }.map(\.publishedText).flatMap { port in
            cluster.nodes.compactMap { node in
                let container = strangers(on: node.id).first { $0.ports.contains(port) }
                guard container != nil || cluster.surveys[node.id]?.takenPorts.contains(port) == true else {
                    return nil
                }
                return Objection(
                    "port \(port) of service \(moved.name) will not be free on \(node.name)",
                    why: container.map { "container \($0.name) publishes it" } ?? "another program listens there",
                    try: "free the port on that host", force: "do without it there")
            }
        }
    }

    private func dataObjections(_ moved: MovedService) -> [Objection] {
        var found = otherWriters(of: moved).map {
            Objection(
                "container \($0.container) on \($0.node) also writes to \(PlaceName($0.place)) of service \(moved.name)",
                try: "stop it, or move it too", force: "start beside it")
        }
        let isRenamed = moved.nodes.contains { hosts.bySwarmID[$0]?.name != swarm.node($0)?.hostname }
        let changing = [".Node.ID", ".Service.ID"] + (isRenamed ? [".Node.Hostname"] : [])
        for place in moved.places where changing.contains(where: place.contains) {
            found.append(
                Objection(
                    "\(PlaceName(place)) of service \(moved.name) would have another name in the cluster",
                    try: "copy its data to one with a fixed name, and mount that in Swarm",
                    force: "start without the data"))
        }
        if moved.nodes.count > 1, moved.data(at: 1).hasSlotVolumes {
            found.append(
                Objection(
                    "service \(moved.name) has a volume for each slot, so the way back may not find its data",
                    why: "Swarm can't be told which slot runs on which node", try: "a service for each slot",
                    force: "move it all the same"))
        }
        return found
    }

    private func containerObjections(_ moved: MovedService) -> [Objection] {
        var found: [Objection] = []
        for node in cluster.nodes {
            let own = (cluster.surveys[node.id]?.containers ?? []).filter { $0.serviceID == moved.service.id }
            if own.contains(where: \.lacksImage) {
                found.append(
                    Objection(
                        "on \(node.name), \(moved.service.image) is no longer the image that service \(moved.name) runs",
                        try: "give that image its name back, or docker service update --force \(moved.name)",
                        force: "start whatever has that name"))
            }
            guard !moved.service.isGlobal, moved.homes.count == 1 else { continue }
            found += own.flatMap(\.writtenVolumes).map {
                Objection(
                    "service \(moved.name) has written to the unnamed volume \($0.name) at \($0.target) on \(node.name)",
                    why: "Swarm deletes such a volume with its container",
                    try: "copy the data into a named volume, and mount that at \($0.target) in Swarm",
                    force: "give that data up")
            }
        }
        return found
    }
}
