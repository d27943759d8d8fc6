import Meanings
import Model
import Wire

extension APICall {
    func nodes(_ list: ListObjects = ListObjects()) throws -> [ShownNode] {
        guard case .nodes(let found)? = try askDaemon(.listNodes(list)).result else { throw Failure.unexpected }
        return found.nodes
    }

    func services(_ list: ListObjects = ListObjects()) throws -> [ShownService] {
        guard case .services(let found)? = try askDaemon(.listServices(list)).result else { throw Failure.unexpected }
        return found.services
    }

    func secrets(_ list: ListObjects = ListObjects()) throws -> [ShownSecret] {
        guard case .secrets(let found)? = try askDaemon(.listSecrets(list)).result else { throw Failure.unexpected }
        return found.secrets
    }

    func configs(_ list: ListObjects = ListObjects()) throws -> [ShownConfig] {
        guard case .configs(let found)? = try askDaemon(.listConfigs(list)).result else { throw Failure.unexpected }
        return found.configs
    }

    func networks(_ list: ListObjects = ListObjects()) throws -> [ShownNetwork] {
        guard case .networks(let found)? = try askDaemon(.listNetworks(list)).result else { throw Failure.unexpected }
        return found.networks
    }

    func tasks(_ list: ListTasks = ListTasks()) throws -> [ShownTask] {
        guard case .tasks(let found)? = try askDaemon(.listTasks(list)).result else { throw Failure.unexpected }
        if scope == .host, waited < Self.reportLimit, found.tasks.contains(where: isUnreported) { throw Question.later }
        return found.tasks
    }

    /// How long a list waits for nodes to find a new leader.
    private static let reportLimit = Duration.seconds(8)

    /// Until its node has reported, a new leader knows of a running task only that it was assigned.
    private func isUnreported(_ shown: ShownTask) -> Bool {
        guard let task = shown.task, let meta = task.meta else { return false }
        return task.state == .assigned && task.desired == .running
            && meta.updated.adding(milliseconds: 2000) < request.time
    }

    /// The object that a name, an ID or the beginning of an ID stands for.
    func find<Shown>(_ reference: String, in list: (ListObjects) throws -> [Shown]) throws -> Shown {
        guard let found = try list(ListObjects { $0.references = [reference] }).first else { throw Failure.unexpected }
        return found
    }

    func findTask(_ reference: String) throws -> ShownTask {
        // Docker's name for a task ends with its ID.
        let id = reference.split(separator: ".").dropFirst(2).last.flatMap { TaskID(String($0)) }
        return try find(id?.description ?? reference) { list in try tasks(ListTasks { $0.references = list.references })
        }
    }

    func clusterStatus(isLocal: Bool = false) throws -> ClusterStatus {
        guard case .status(let status)? = try askDaemon(.getStatus(GetStatus { $0.local = isLocal })).result else {
            throw Failure.unexpected
        }
        return status
    }

    /// Every network that a spec may name.
    func knownNetworks() throws -> [Network] { try (networks() + Self.builtInNetworks).compactMap(\.network) }

    static let builtInNetworks = Network.builtInNames.map { name in
        ShownNetwork {
            $0.network = Network {
                $0.spec = NetworkSpec { $0.name = name }
                $0.isLocal = true
            }
        }
    }
}

extension StringMap {
    /// The changes that turn these labels into `wanted`.
    func changes(to wanted: StringMap) -> (added: StringMap, removed: [String]) {
        var added = StringMap()
        for pair in wanted.pairs where self[pair.key] != pair.value { added[pair.key] = pair.value }
        return (added, pairs.map(\.key).filter { wanted[$0] == nil })
    }
}
