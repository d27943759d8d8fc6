import Bytes
import Model
import Store
import Wire

// MARK: - Answers from the store

extension Gateway {
    /// The page of a list that `request.page` asks for.
    ///
    /// - Throws: `Failure` for an object that is not found, or an unknown filter.
    package func readList(_ request: Request, _ observed: Observations, asked: NodeID) throws(Failure) -> Reply {
        var page = Page(request.page)
        var reply = Reply()
        switch request.operation {
        case .listNodes(let list): reply.result = .nodes(try listNodes(list, &page, observed, asked: asked))
        case .listSecrets(let list): reply.result = .secrets(try listSecrets(list, &page, observed))
        case .listConfigs(let list): reply.result = .configs(try listConfigs(list, &page))
        case .listServices(let list): reply.result = .services(try listServices(list, &page, observed))
        case .listTasks(let list): reply.result = .tasks(try listTasks(list, &page, observed))
        case .getStatus, .initCluster, .joinCluster, .leaveCluster, .getJoinToken, .changeNode, .deleteNode,
            .putSecret, .replaceSecret, .deleteSecret, .putConfig, .deleteConfig, .putService, .replaceService,
            .deleteService, .putPiece, .deployStack, .watchEvents, .createBackup, .restoreCluster, .noteBackup,
            .changeCluster, .getUnlockKey, .unlockNode, nil:
            throw Failure(.unimplemented, "this manager does not support that request")
        }
        reply.index = store.index
        reply.nextPage = page.next
        return Reply(pages: [reply], of: request.operation)
    }

    /// The most service names in one row: the names of all services would not fit in a message.
    private static let mostUsers = 1000

    private static func shortened(_ users: [String]) -> [String] {
        users.count <= mostUsers ? users : users.prefix(mostUsers) + ["and \(users.count - mostUsers) more"]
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
        let filters = try Filters(list.filters, known: ["id", "label", "name"])
        var answer = SecretList()
        answer.secrets = try page.rows(of: store.secrets, named: list.references, find: store.findSecret) { secret in
            filters.matchObject(
                id: secret.id.description, name: secret.name, labels: secret.spec?.labels)
        } row: { secret in
            var shown = ShownSecret()
            shown.current = secret.versions.last?.number ?? 0
            var bare = secret
            for place in bare.versions.indices { bare.versions[place].sealed = Bytes() }
            shown.secret = bare
            for task in store.tasks(using: secret.id) where observed.status(of: task).state == .running {
                guard (task.spec?.program?.secrets ?? []).contains(where: { $0.secretID == secret.id }) else {
                    continue
                }
                shown.using += 1
                let held = observed.held[task.id]?.first { $0.secretID == secret.id }
                if held?.version == shown.current, held?.stage == .swapped { shown.holding += 1 }
            }
            shown.services = Self.shortened(store.users(of: secret.id))
            return shown
        }
        return answer
    }

    private func listConfigs(_ list: ListObjects, _ page: inout Page) throws(Failure) -> ConfigList {
        let filters = try Filters(list.filters, known: ["id", "label", "name"])
        var answer = ConfigList()
        answer.configs = try page.rows(of: store.configs, named: list.references, find: store.findConfig) { config in
            filters.matchObject(
                id: config.id.description, name: config.name, labels: config.spec?.labels)
        } row: { config in
            var shown = ShownConfig()
            shown.config = config
            // The data of a few configs would fill a message.
            if list.references.isEmpty { shown.config?.data = Bytes() }
            shown.services = Self.shortened(store.users(of: config.id))
            return shown
        }
        return answer
    }

    private func listServices(_ list: ListObjects, _ page: inout Page, _ observed: Observations) throws(Failure)
        -> ServiceList
    {
        let filters = try Filters(
            list.filters, known: ["id", "label", "mode", "name"], choices: ["mode": ["replicated", "global"]])
        var answer = ServiceList()
        answer.services = try page.rows(of: store.services, named: list.references, find: store.findService) {
            service in
            filters.matchObject(
                id: service.id.description, name: service.name, labels: service.spec?.labels
            ) { $0 == "mode" ? service.spec?.global == nil ? "replicated" : "global" : nil }
        } row: { service in
            var shown = ShownService()
            shown.service = service
            let tasks = store.tasks(of: service.id).filter { $0.desired == .running && !$0.hasEnded }
            shown.desired = desiredTaskCount(service, tasks)
            shown.running = UInt64(tasks.count { observed.status(of: $0).state == .running })
            // One service with two huge specs must not keep all others from being listed.
            if shown.encodedSize > Page.rowBytes { shown.service?.previousSpec = nil }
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
        let selection = try TaskSelection(list, store)
        var answer = TaskList()
        answer.tasks = page.rows(of: store.tasks, accept: selection.includes) { task in
            ShownTask {
                $0.task = task
                $0.task?.status = observed.status(of: task)
                $0.nodeName = store.node(task.nodeID).map(store.shownName) ?? ""
                $0.held = observed.held[task.id] ?? []
            }
        }
        return answer
    }
}
