import Applying
import Bytes
import Meanings
import Model
import Queries
import Reporting
import SharedRules
import Store
import Wire

// MARK: - Answers from the store

extension RequestPlanner {
    /// The page of a list that `request.page` asks for.
    ///
    /// - Parameter access: for a report, that of its earlier pages.
    /// - Throws: `Failure` for an object that is not found, or an unknown filter.
    package func readList(_ request: Request, _ observed: Observations, asked: NodeID, access: AccessIndex? = nil)
        throws(Failure) -> Reply
    {
        var page = Page(request.page)
        var reply = Reply()
        switch request.operation {
        case .listNodes(let list): reply.result = .nodes(try listNodes(list, &page, observed, asked: asked))
        case .listSecrets(let list): reply.result = .secrets(try listSecrets(list, &page, observed))
        case .reportSecrets(let list): reply.result = .report(try reportSecrets(list, &page, observed, access))
        case .listConfigs(let list): reply.result = .configs(try listConfigs(list, &page, observed))
        case .listRollouts(let list): reply.result = .rollouts(try listRollouts(list, &page, observed))
        case .listServices(let list): reply.result = .services(try listServices(list, &page, observed))
        case .listGrants(let list): reply.result = .services(try listGrants(list, &page, observed))
        case .listNetworks(let list): reply.result = .networks(try listNetworks(list, &page))
        case .listVolumes(let list): reply.result = .volumes(try listVolumes(list, &page))
        case .listUsers(let list): reply.result = .users(try listUsers(list, &page))
        case .listStacks(let list): reply.result = .stacks(try listStacks(list, &page))
        case .listReaders(let list): reply.result = .readers(try listReaders(list, at: observed.time))
        case .listTasks(let list): reply.result = .tasks(try listTasks(list, &page, observed))
        default: throw Failure(.unimplemented, "this manager does not support that request")
        }
        if let rights { reply.result = rights.cut(reply.result) }
        reply.index = store.index
        reply.nextPage = page.next
        return Reply(pages: [reply], of: request.operation)
    }

    /// The most service names in one row: the names of all services would not fit in a message.
    private static let maxUsers = 1000

    static func shortened(_ users: [String]) -> [String] {
        users.count <= maxUsers ? users : users.prefix(maxUsers) + ["and \(users.count - maxUsers) more"]
    }

    private func listNodes(_ list: ListObjects, _ page: inout Page, _ observed: Observations, asked: NodeID)
        throws(Failure)
        -> NodeList
    {
        let filters = try Filters(
            list.filters, known: ["id", "label", "membership", "name", "node.label", "role"],
            choices: ["membership": ["accepted", "pending"], "role": ["manager", "worker"]])
        var answer = NodeList()
        answer.asked = asked
        answer.nodes = try page.rows(of: store.nodes, named: list.references, find: store.findNode) { node in
            filters.matchObject(
                id: node.id.description, name: node.name, labels: node.spec?.labels
            ) { key in
                switch key {
                case "role": node.role == .manager ? "manager" : "worker"
                case "membership": node.pending ? "pending" : "accepted"
                default: nil
                }
            }
        } row: { node in
            ShownNode {
                $0.node = node
                $0.leader = node.id == observed.leader
                $0.reachable = observed.reachable.contains(node.id)
                $0.problem = observed.problems[node.id] ?? ""
            }
        }
        return answer
    }

    private func listSecrets(_ list: ListObjects, _ page: inout Page, _ observed: Observations) throws(Failure)
        -> SecretList
    {
        let filters = try Filters(list.filters.filter { $0.key != "node" }, known: ["id", "label", "name", "node"])
        var nodes: Set<NodeID> = []
        for reference in list.filters.filter({ $0.key == "node" }).flatMap(\.values) {
            nodes.formUnion(try ExposureRules.findExposedNodes(reference, store))
        }
        let exposed = store.exposedSecrets(to: nodes)
        var answer = SecretList()
        answer.secrets = try page.rows(of: store.secrets, named: list.references, find: store.findSecret) { secret in
            rights?.sees(secret) != false && (nodes.isEmpty || exposed(secret.id))
                && filters.matchObject(
                    id: secret.id.description, name: secret.name,
                    labels: rights?.labels(of: secret, secret.spec?.labels) ?? secret.spec?.labels)
        } row: { secret in
            var shown = ShownSecret()
            var bare = secret
            for index in bare.versions.indices { bare.versions[index].sealed = Bytes() }
            bare.leakedDigests = []
            if store.hasStoppedServer(secret) { bare.rotation?.isServerStopped = true }
            shown.secret = bare
            shown.seedOf = Self.shortened(store.seededSecrets(of: secret).map(\.name).sorted())
            (shown.current, shown.holding, shown.using, shown.rollout) = use(of: secret, observed)
            shown.services = Self.shortened(store.users(of: secret.source))
            guard !list.references.isEmpty else { return shown }
            shown.set = store.rolloutQueries.rollbackSteps(of: secret)
            (shown.loginHolders, shown.awaitsVerdict) = store.loginHolds.holders(of: secret, observed)
            let exposures = store.exposures(of: secret.id)
            shown.exposures = exposures.prefix(fitting: Page.bytes * 4)
            shown.exposedNodes = UInt64(exposures.count)
            return shown
        }
        return answer
    }

    /// The current version, the running tasks that have taken it, all running tasks, and the latest rollout's state.
    private func use(of object: some Versioned, _ observed: Observations) -> (UInt64, UInt64, UInt64, RolloutState) {
        let source = object.source
        let current = store.currentVersion(of: object)
        let running = store.tasks(using: source).filter { task in
            observed.status(of: task).state == .running && task.spec.files.contains { $0.source == source }
        }
        let holding = running.count { task in
            observed.ledger[task.id]?[source].map { $0.version == current && $0.hasReached(.swapped) } ?? false
        }
        let state = object.standing.flatMap { store.rollouts[$0.rolloutID] }?.state ?? .unspecified
        return (current, UInt64(holding), UInt64(running.count), state)
    }

    private func listConfigs(_ list: ListObjects, _ page: inout Page, _ observed: Observations) throws(Failure)
        -> ConfigList
    {
        let filters = try Filters(list.filters, known: ["id", "label", "name"])
        var answer = ConfigList()
        answer.configs = try page.rows(of: store.configs, named: list.references, find: findConfigVersion) { config in
            rights?.sees(config) != false
                && filters.matchObject(
                    id: config.id.description, name: config.name,
                    labels: rights?.labels(of: config, config.spec?.labels) ?? config.spec?.labels)
        } row: { config in
            var bare = config
            for index in bare.versions.indices { bare.versions[index].data = Bytes() }
            // The data of a few configs would fill a message.
            if list.references.isEmpty { bare.data = Bytes() }
            var shown = ShownConfig { $0.config = bare }
            (shown.current, shown.holding, shown.using, shown.rollout) = use(of: config, observed)
            shown.services = Self.shortened(store.users(of: config.source))
            if !list.references.isEmpty { shown.set = store.rolloutQueries.rollbackSteps(of: config) }
            return shown
        }
        return answer
    }

    /// A config with the data of the version that `NAME@3` names, or else of its current one.
    private func findConfigVersion(_ text: String) throws(Failure) -> Config {
        let reference = try VersionReference(text)
        var config = try store.findConfig(reference.name)
        config.data = try reference.version(of: config, else: store.currentVersion(of: config)).data
        return config
    }

    private func listRollouts(_ list: ListObjects, _ page: inout Page, _ observed: Observations) throws(Failure)
        -> RolloutList
    {
        let filters = try Filters(list.filters, known: ["id", "name", "state"])
        var answer = RolloutList()
        answer.rollouts = try page.rows(of: store.rollouts, named: list.references, find: store.findRollout) {
            rollout in
            rollout.steps.contains { step in
                rights?.sees(step.source) != false
                    && filters.matchObject(id: rollout.id.description, name: step.name, labels: nil) { _ in
                        rollout.state.word
                    }
            }
        } row: { rollout in
            var shown = ShownRollout {
                $0.rollout = rollout
                $0.batches = UInt64(rollout.batches.count)
            }
            shown.rollout?.forgetBatches()
            if !rollout.state.hasEnded { countTasks(of: rollout, in: &shown, observed) }
            return shown
        }
        return answer
    }

    private func countTasks(of rollout: Rollout, in shown: inout ShownRollout, _ observed: Observations) {
        let sources = Set(rollout.steps.map(\.source))
        // A task without a node comes first: the task that it is to replace only waits for it.
        let active = RolloutRules.affectedTasks(of: rollout, store).filter(\.value.isActive)
        for row in active.filter({ $0.value.nodeID == .none }) + active.filter({ $0.value.nodeID != .none }) {
            countTask(row.value, of: rollout, following: sources, in: &shown, observed)
        }
    }

    @inline(never)
    private func countTask(
        _ task: StoredTask, of rollout: Rollout, following sources: Set<Source>, in shown: inout ShownRollout,
        _ observed: Observations
    ) {
        func noteWait(_ fault: @autoclosure () -> Fault) {
            if shown.waiting.count < 4 { shown.waiting.append(store.deliveries.taskFailure(of: task, fault())) }
        }
        if task.nodeID != .none { shown.tasks += 1 }
        guard rollout.state == .rollingBack || rollout.batch(of: RolloutPosition(task)) != nil else {
            if shown.waiting.count < 4, store.awaitedMigrations.isHeldBack(rollout, by: task.serviceID) {
                noteWait("the deploy of its service is held back")
            }
            return
        }
        guard task.nodeID != .none else { return noteWait(Fault(text: Self.whyUnplaced(task))) }
        shown.reached += 1
        switch store.deliveries.deliveryStatus(
            of: sources, by: task, observed.status(of: task), ledger: observed.ledger[task.id] ?? [])
        {
        case .confirmed: shown.confirmed += 1
        case .failed: shown.failed += 1
        case .behind(let lag): noteWait(reasonToKeep(task, observed) ?? Fault(text: lag.text))
        case .obstructed(let fault): noteWait(fault)
        }
    }

    private func reasonToKeep(_ task: StoredTask, _ observed: Observations) -> Fault? {
        guard store.versionChoice.isOutdated(task), let service = store.service(task.serviceID) else { return nil }
        return RestartCheck(of: service, in: store).reasonToKeep(task, observed.status(of: task))?
            .prefixed("it has to be restarted, but ")
    }

    private static func whyUnplaced(_ task: StoredTask) -> String {
        if let why = task.status?.error, !why.isEmpty { return "no node has room for its replacement: \(why)" }
        return task.failures > 0 ? "its replacement waits for the restart delay" : "its replacement has no node yet"
    }

    private func listServices(_ list: ListObjects, _ page: inout Page, _ observed: Observations) throws(Failure)
        -> ServiceList
    {
        let filters = try Filters(
            list.filters, known: ["id", "label", "mode", "name"],
            choices: ["mode": ["replicated", "global", "replicated-job", "global-job"]])
        var answer = ServiceList()
        answer.services = try page.rows(of: store.services, named: list.references, find: store.findService) {
            service in
            service.kind != .grant && rights?.has(.view, on: service.stack) != false
                && filters.matchObject(
                    id: service.id.description, name: service.name,
                    labels: rights?.labels(of: service) ?? service.spec?.labels
                ) { $0 == "mode" ? service.spec?.modeName : nil }
        } row: { service in
            var shown = ShownService()
            shown.service = service
            let tasks = store.tasks(of: service.id).filter { $0.desired == .running && !$0.hasEnded }
            shown.desired = desiredTaskCount(service, tasks)
            shown.running = UInt64(tasks.count { observed.status(of: $0).state == .running })
            shown.addProgress(ofJob: service, in: store, zones: zones)
            if service.isStopped {
                shown.desired = 0
                shown.nextRun = .zero
            }
            if !list.references.isEmpty, shown.running > 0 {
                let check = RestartCheck(of: service, in: store)
                shown.restartProblem = check.problem() ?? check.waitOfUpdate(observed)
            }
            if service.hold != nil, !service.isStopped {
                let order = DeployOrder(
                    store, observed, at: observed.time)
                shown.holdReason = order.reason(toHold: service)
                if shown.encodedSize > Page.rowBytes { shown.service?.hold?.spec?.task = nil }
            }
            // One service with two huge specs must not keep all others from being listed.
            if service.previousSpec != nil, shown.encodedSize > Page.rowBytes { shown.service?.previousSpec = nil }
            return shown
        }
        return answer
    }

    /// How many tasks the service should have now.
    private func desiredTaskCount(_ service: Service, _ tasks: [StoredTask]) -> UInt64 {
        guard service.spec?.global != nil, let spec = service.spec?.task else {
            return service.spec?.replicated?.replicas ?? 0
        }
        let constraints = spec.constraints
        let byNode = Dictionary(tasks.map { ($0.nodeID, $0) }) { first, _ in first }
        return UInt64(store.allNodes.count { GlobalNodes.includes($0, spec, constraints, task: byNode[$0.id]) })
    }

    private func listTasks(_ list: ListTasks, _ page: inout Page, _ observed: Observations) throws(Failure) -> TaskList
    {
        let selection = try TaskSelection(list, store, for: rights)
        var answer = TaskList()
        answer.tasks = page.rows(of: selection, in: store) { task in
            ShownTask {
                $0.task = task
                $0.task?.status = observed.status(of: task)
                $0.nodeName = store.node(task.nodeID).map(store.shownName) ?? ""
                $0.held = task.hasEnded ? [] : observed.ledger[task.id] ?? []
                $0.due =
                    task.isAlive
                    ? store.taskVersions.assignedVersions(store.taskVersions.versions(for: task), of: task).versions
                    : []
            }
        }
        return answer
    }
}
