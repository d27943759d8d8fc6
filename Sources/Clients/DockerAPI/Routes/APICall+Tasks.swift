import DockerJSON
import DockerSpecs
import Model
import Text
import Wire

extension APICall {
    func listTasks() throws -> Answer {
        let filters = try filters("_up-to-date", "desired-state", "id", "label", "name", "node", "runtime", "service")
        try filters.checkChoices(of: "desired-state", ["accepted", "ready", "remove", "running", "shutdown"])
        var list = ListTasks {
            $0.services = filters["service"]
            $0.nodes = filters["node"]
        }
        let isForProgress = !filters["_up-to-date"].isEmpty
        var owners: [ServiceID: Service]?
        if isForProgress || !filters["label"].isEmpty {
            // As in Swarm, a task has its service's labels.
            var narrowed = ListObjects { $0.references = list.services }
            narrowed.filters = filters.narrowing.filters.filter { $0.key == "label" }
            let found = try services(narrowed).compactMap(\.service).filter { filters.admit(labels: $0.spec?.labels) }
            guard !found.isEmpty else { return .list(try describeTasks(tasksOfRemovedStack(filters, list))) }
            owners = Dictionary(found.map { ($0.id, $0) }) { first, _ in first }
            list.services = found.map(\.id.description)
        }
        let all: [ShownTask]
        do { all = try tasks(list) } catch let failure as Failure where failure.reason == .noSuchService {
            guard owners == nil else { throw Question.later }
            throw APIError(404, "service \(failure.subject) not found")
        }
        let admitted = all.filter { shown in
            guard let task = shown.task else { return false }
            if isForProgress, owners?[task.serviceID]?.isRun(by: task, task.status) != true { return false }
            return filters.admit(id: task.id.description, name: task.containerName)
                && filters.admit("desired-state", word: task.desired.dockerWord)
                && filters.admit("runtime", word: "container")
        }
        return .list(try describeTasks(admitted))
    }

    /// `docker stack rm --detach=false` waits for these. Their services are gone, but their containers have the label.
    private func tasksOfRemovedStack(_ filters: APIFilters, _ list: ListTasks) throws -> [ShownTask] {
        guard filters["label"].contains(where: { $0.hasPrefix(StackLabel.dockerNamespace) }) else { return [] }
        return try tasks(list).filter { shown in
            guard let task = shown.task, !task.hasEnded, let container = task.spec?.container else { return false }
            return filters.admit(labels: container.labels.apiLabels)
                && filters.admit("desired-state", word: task.desired.dockerWord)
        }
    }

    func describeTasks(_ tasks: [ShownTask]) throws -> [JSON] {
        let networks = tasks.isEmpty ? [] : try knownNetworks()
        return tasks.map { $0.apiJSON(networks: networks) }
    }
}
