import Model
import SharedRules
import Store
import Wire

/// Applies the commands that create, move and remove networks.
///
/// A network either *spans* the nodes, or is *local*: a separate bridge in each node's container engine. Services that
/// name the same network must end up in the same one, or they would silently lose each other. So a name that is already
/// in use for a bridge stays local, until `network move` takes all its services to a spanning network at once.
package enum NetworkRules {
    static func createNetwork(_ command: CreateNetwork, _ tx: inout Transaction) throws(Failure) -> Outcome {
        var spec = try NetworkSpecRules.normalised(command.spec ?? NetworkSpec(), nodePool: tx.store.nodePool)
        spec.labels.followStack(of: nil, tx.context)
        guard tx.store.network(named: spec.name) == nil else {
            throw Failure(.conflict, "network with name \(spec.name) already exists").because(.networkNameTaken)
        }
        guard !tx.store.isNamedByServices(spec.name) else {
            throw Failure(
                .conflict, "network with name \(spec.name) already exists",
                why: "services use it as a bridge of each node",
                try: "conclave network move \(spec.name), to make it span the nodes"
            ).because(.networkNameTaken)
        }
        if spec.driver == "overlay", let node = tx.store.networkReach.nodeWithEngineNetwork(spec.name) {
            throw Failure(
                .conflict, "network with name \(spec.name) already exists",
                why: "the container engine of node \(tx.store.shownName(node)) has one",
                try: "another name, or remove that network with the engine's own command"
            ).because(.networkNameTaken)
        }
        let network = try makeNetwork(command.id, spec, beside: [], tx.store)
        try FootprintRules.checkFootprint(of: spec, replacing: nil, tx)
        tx.put(network, spec: true)
        return tx.success(network.id)
    }

    /// Creates a stack's network, or brings it up to date. A network that services use as a bridge of each node stays
    /// one: its services must move together.
    static func publishNetwork(_ staged: CreateNetwork, _ stack: String, _ tx: inout Transaction) throws(Failure) {
        var spec = try NetworkSpecRules.normalised(staged.spec ?? NetworkSpec(), nodePool: tx.store.nodePool)
        spec.labels.followStack(of: nil, tx.context)
        guard var held = tx.store.network(named: spec.name) else {
            try FootprintRules.checkFootprint(of: spec, replacing: nil, tx)
            return tx.put(try makeNetwork(staged.id, spec, beside: [], tx.store), spec: true)
        }
        // Stacks share a network by giving it the same name; it stays as its first stack made it.
        guard held.isImplicit || held.spec?.labels[StackLabel.namespace] == stack else { return }
        let isKept = spec.subnet.isEmpty || spec.subnet == held.spec?.subnet || Subnet(spec.subnet) == held.subnet
        guard isKept, spec.driver != "bridge" || held.isLocal else {
            throw Failure(
                .conflict, "the subnet and the driver of network \(spec.name) can't be changed",
                try: "give the network another name, or remove the stack first")
        }
        // An engine can't make an existing network internal, or the reverse.
        guard !held.isLocal || spec.isInternal == held.spec?.isInternal || tx.earlier.allowsChangeOfInternal else {
            throw Failure(
                .conflict, "internal can't be changed for the local network \(spec.name)",
                why: "each node's engine has already created it",
                try: "give the network another name, or remove the stack first")
        }
        guard spec != held.spec || held.isImplicit else { return }
        try FootprintRules.checkFootprint(of: spec, replacing: held.spec, tx)
        held.spec = spec
        held.isImplicit = false
        // An implicitly created network joins the stack.
        held.meta?.stack = stack
        tx.putSilently(held)
        tx.put(held, spec: true)
    }

    /// Makes a local network span the nodes, and has the tasks of all its services replaced.
    static func moveNetwork(_ command: MoveNetwork, _ tx: inout Transaction) throws(Failure) -> Outcome {
        let name = command.name
        let held = tx.store.network(named: command.name)
        guard held != nil || tx.store.isNamedByServices(name) else {
            throw Failure(.notFound, "network \(name) not found").because(.noSuchObject)
        }
        guard held?.isLocal != false else { throw Failure(.conflict, "network \(name) spans the nodes already") }
        let spec = held?.spec ?? NetworkSpec { $0.name = name }
        // Tasks in an engine's network keep it from being removed, so its removal can't be a condition of their move.
        let leavesEngine = command.leavesEngineNetwork && !tx.earlier.staysInEngineNetworks
        if let why = tx.store.networkReach.reasonToStayLocal(spec, leavingEngine: leavesEngine) {
            throw Failure(
                .conflict, "network \(name) can't span the nodes", why: why,
                try: adviceToSpan(spec, leavingEngine: leavesEngine, tx.store))
        }
        var network = held ?? Network { $0.id = command.id }
        if held == nil { network.spec = spec }
        guard network.id != .none, held != nil || tx.store.networks[network.id] == nil else {
            throw SecretRules.idTaken(network.id)
        }
        do throws(Failure) { try tx.store.addressRules.allocateSubnet(of: &network, beside: []) } catch {
            // The engine's network was probably made from the same file, and so has the same subnet.
            guard !spec.subnet.isEmpty, let owner = tx.store.networkReach.nodeWithEngineNetwork(name) else {
                throw error
            }
            var failure = error
            failure.advice = adviceToRemoveEngineNetwork(name, on: owner, tx.store)
            throw failure
        }
        network.isLocal = false
        // The engines keep the old bridge until its last task has ended.
        network.engineName = "\(name).\(network.id.short)"
        var draft = tx
        draft.put(network, spec: true)
        for var service in tx.store.services(naming: name) {
            // A job, or a task that has done its work, must not run again.
            if var spec = service.spec, spec.job == nil, tx.store.tasks(of: service.id).contains(where: \.isActive) {
                spec.task?.forceUpdate &+= 1
                service.replaceSpec(by: spec, tx.context)
                service.updateStatus = nil
            }
            ConnectionRules.putConnected(try ConnectionRules.connecting(service, draft), &draft)
        }
        tx.adopt(draft)
        return tx.success(network.id)
    }

    static func removeNetwork(_ command: RemoveNetwork, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard let network = tx.store.networks[command.id] else { throw SecretRules.notFound("network", command.id) }
        try checkUnused(network.name, tx.store)
        guard tx.store.indexes.networks.liveTasks[network.id] == nil else {
            throw Failure(
                .conflict, "network \(network.name) is in use by tasks that have not ended", try: "again in a moment")
        }
        tx.remove(network)
        return tx.success(network.id)
    }

    /// - Throws: `conflict`, with the services that name the network.
    package static func checkUnused(_ name: String, _ store: ReplicatedStore) throws(Failure) {
        let users = store.services(naming: name).map(\.name).sorted()
        guard !users.isEmpty else { return }
        throw Failure(
            .conflict, "network \(name) is in use by service\(users.count == 1 ? "" : "s") \(Names.list(users))")
    }

    /// Makes a network local again if it was created implicitly within the last minute, and this node's engine turns
    /// out to have one of that name. A node reports its engine's networks only every few seconds, so the service
    /// probably meant that one.
    static func yieldToEngineNetworks(of node: Node, _ tx: inout Transaction) {
        if tx.earlier.lacksNetworks { return }
        for name in node.description?.network?.engineNetworks ?? [] {
            guard var network = tx.store.network(named: name), network.isImplicit, !network.isLocal,
                tx.time < (network.meta?.created ?? .zero).adding(milliseconds: 60_000)
            else { continue }
            // A network that was moved has another name in the engines, and has left this one on purpose.
            if network.engineName != name, !tx.earlier.staysInEngineNetworks { continue }
            network.isLocal = true
            network.prefix = 0
            tx.put(network)
            for var service in tx.store.services(naming: name) {
                service.virtualAddresses.removeAll { $0.networkID == network.id }
                tx.put(service)
            }
        }
    }
}

// MARK: - A new network

extension NetworkRules {
    /// Makes a network without storing it. It is local if its driver is `bridge`, if its name is in use for a bridge
    /// already, or if its spec leaves the driver open and some node can't join a spanning network.
    ///
    /// - Parameter others: networks of the same command that are not stored yet.
    static func makeNetwork(_ id: NetworkID, _ spec: NetworkSpec, beside others: [Network], _ store: ReplicatedStore)
        throws(Failure) -> Network
    {
        guard id != .none, store.networks[id] == nil else { throw SecretRules.idTaken(id) }
        guard store.networks.count + others.count < StoreLimits.networks else {
            throw Failure(
                .unavailable, "there can be no more than \(StoreLimits.networks) networks",
                try: "conclave network prune")
        }
        var network = Network()
        network.id = id
        network.spec = spec
        network.engineName = spec.name
        let isTaken = store.isNamedByServices(spec.name) || store.networkReach.nodeWithEngineNetwork(spec.name) != nil
        let mayStayLocal = spec.driver.isEmpty && spec.name != Network.ingressName
        var fallsBackToLocal: Bool { mayStayLocal && store.networkReach.obstacleToSpanning != nil }
        network.isLocal = spec.driver == "bridge" || isTaken || fallsBackToLocal
        // A bridge that exists already keeps the subnet that its engine gave it.
        let getsRequestedSubnet = !spec.subnet.isEmpty && !isTaken
        if !network.isLocal || getsRequestedSubnet {
            try store.addressRules.allocateSubnet(of: &network, beside: others)
        }
        return network
    }

    /// What to do about the `reasonToStayLocal`.
    static func adviceToSpan(_ spec: NetworkSpec, leavingEngine: Bool = false, _ store: ReplicatedStore) -> String {
        if spec.driver == "bridge" { return "give its services a network of another name, without that driver" }
        guard !leavingEngine, let owner = store.networkReach.nodeWithEngineNetwork(spec.name) else {
            return "conclaved diagnose on that host, and then conclave network move \(spec.name)"
        }
        if store.earlier.staysInEngineNetworks { return adviceToRemoveEngineNetwork(spec.name, on: owner, store) }
        return "conclave network move --force \(spec.name), which takes the tasks out of the engine's network"
    }
}
