import DockerJSON
import DockerSpecs
import Model
import Text

// MARK: - The tasks of all nodes, as containers

extension APICall {
    func listContainers() throws -> Answer {
        let filters = try filters(
            "ancestor", "exited", "health", "id", "is-task", "label", "name", "network", "publish", "status", "volume")
        try filters.checkChoices(
            of: "status", ["created", "dead", "exited", "paused", "removing", "restarting", "running"])
        try filters.checkPatterns(of: "name")
        let limit = Int(request.text("limit")) ?? 0
        let showsAll = request.isSet("all") || limit > 0 || !filters["status"].isEmpty
        let admitted = try visibleContainers().map(TaskContainer.init).filter {
            (showsAll || $0.isRunning) && $0.passes(filters)
        }
        let newest = admitted.sorted { $0.created > $1.created }.prefix(limit > 0 ? limit : .max)
        return .list(newest.map { $0.summary(at: request.time) })
    }

    func showContainer(_ reference: String) throws -> Answer {
        guard case .task(let own, true) = scope else {
            return .json(200, TaskContainer(try findContainer(reference)).details)
        }
        // A proxy looks at its own container to learn which of the swarm's networks it is in.
        return try amendEngineAnswer { container in
            guard container["Config"]?["Labels"]?[EngineLabel.task] == "\(own)",
                var settings = container["NetworkSettings"]?.object, var attached = settings["Networks"]?.object
            else { return }
            for network in try tolerating(nil, knownNetworks) ?? [] where !network.isLocal {
                guard var endpoint = attached[network.engineName]?.object else { continue }
                endpoint["NetworkID"] = .string(network.apiID)
                attached[network.engineName] = .object(endpoint)
            }
            settings["Networks"] = .object(attached)
            container["NetworkSettings"] = .object(settings)
        }
    }

    func awaitContainer(_ reference: String) throws -> Answer {
        let container: TaskContainer
        do {
            container = TaskContainer(try awaitedContainer.map(findTask) ?? findContainer(reference))
        } catch let failure as Failure where hasEarlyHead {
            // The tasks of a removed service are forgotten as they end, with their exit codes.
            let error: JSON = failure.code == .notFound ? .null : ["Message": .string(failure.explanation)]
            return .json(200, ["StatusCode": -1, "Error": error])
        }
        awaitedContainer = container.name
        guard !container.isRunning else { throw Question.later }
        return .json(200, ["StatusCode": JSON(container.exitCode), "Error": nil])
    }

    /// A node removes an ended task's container by itself.
    func refusalToRemoveContainer(_ reference: String) throws -> APIError {
        guard TaskContainer(try findContainer(reference)).isRunning else { return Self.noContainer(reference) }
        return .unsupported(
            "removing a task's container", try: "docker service scale, or docker service update --force")
    }

    /// By Docker's name, by a task's name such as `web.1`, or by the beginning of the container's ID.
    func findContainer(_ reference: String) throws -> ShownTask {
        var found: [ShownTask] = []
        if scope != .host {
            found = try visibleContainers().filter { shown in
                let container = TaskContainer(shown)
                return container.id.hasPrefix(reference) || [container.name, container.hostname].contains(reference)
            }
        } else if reference.contains(".") {
            found = try tolerating(.notFound) { [try findTask(reference)] } ?? []
        } else if reference.count >= leastIDPrefix, reference.allSatisfy(\.isHexDigit) {
            found = try visibleContainers().filter { $0.containerID.hasPrefix(reference) }
        }
        guard found.count <= 1 else { throw APIError(400, "Multiple IDs found with provided prefix: \(reference)") }
        guard let shown = found.first else { throw Self.noContainer(reference) }
        return shown
    }

    /// A task sees only its own container.
    private func visibleContainers() throws -> [ShownTask] {
        guard case .task(let own, _) = scope else { return try tasks().filter(\.hasContainer) }
        let shown = try findTask(own.description)
        // The program may ask before its node has reported the container.
        if !shown.hasContainer, waited < .seconds(5) { throw Question.later }
        return [shown]
    }

    private static func noContainer(_ reference: String) -> APIError {
        APIError(404, "No such container: \(reference)")
    }
}

extension ShownTask {
    fileprivate var hasContainer: Bool {
        guard let task, let status = task.status else { return false }
        return task.spec?.container == nil ? status.state >= .starting : !status.containerID.isEmpty
    }
}
