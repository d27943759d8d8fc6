import DockerJSON
import Meanings
import Model
import Text
import Wire

// MARK: - The table of routes

extension APICall {
    func routeRequest() throws -> Answer {
        if let version = request.version, version < APIRequest.oldestVersion {
            let text =
                "client version \(version) is too old. Minimum supported API version is \(APIRequest.oldestVersion), "
                + "please upgrade your client to a newer version\n"
            return .bytes(400, type: Self.plainText, Array(text.utf8))
        }
        let kind = request.parts.first ?? ""
        let name = request.parts.dropFirst().first ?? ""
        let verb = request.parts.dropFirst(2).joined(separator: "/")
        if hasEngine, kind == "networks", !request.isReading, try isEngineNetwork(name) {
            return try amendEngineAnswer { _ in }
        }
        if scope != .host { try checkTaskMayAsk(kind, verb) }
        switch (request.isReading ? "GET" : request.method, kind, name, verb) {
        case ("GET", "_ping", "", ""): return .bytes(200, type: Self.plainText, Array("OK".utf8))
        case ("GET", "version", "", ""): return try showVersion()
        case ("GET", "info", "", ""): return try showInfo()
        case ("GET", "events", "", ""): return try watchEvents()
        case ("GET", "distribution", _, _) where request.parts.last == "json": return try resolveImage()

        case ("GET", "swarm", "", ""): return try showSwarm()
        case ("GET", "swarm", "unlockkey", ""): return try showUnlockKey()
        case ("POST", "swarm", "init", ""): return try initSwarm()
        case ("POST", "swarm", "join", ""): return try joinSwarm()
        case ("POST", "swarm", "update", ""): return try updateSwarm()
        case ("POST", "swarm", "unlock", ""): return try unlockSwarm()
        case ("POST", "swarm", "leave", ""):
            return try change(.leaveCluster(LeaveCluster { $0.force = request.isSet("force") }), 200)

        case ("GET", "nodes", "", ""): return try listNodes()
        case ("GET", "nodes", _, ""): return try showNode(name)
        case ("POST", "nodes", _, "update"): return try updateNode(name)
        case ("DELETE", "nodes", _, ""):
            return try change(
                .deleteNode(
                    DeleteNode {
                        $0.reference = name
                        $0.force = request.isSet("force")
                    }), 200)

        case ("GET", "secrets", "", ""): return try listSecrets()
        case ("GET", "secrets", _, ""): return .json(200, try find(name, in: secrets).apiJSON)
        case ("POST", "secrets", "create", ""): return try createSecret()
        case ("POST", "secrets", _, "update"): return try updateSecret(name)
        case ("DELETE", "secrets", _, ""): return try removeSecret(name)

        case ("GET", "configs", "", ""): return try listConfigs()
        case ("GET", "configs", _, ""): return .json(200, try find(name, in: configs).apiJSON)
        case ("POST", "configs", "create", ""): return try createConfig()
        case ("POST", "configs", _, "update"): return try updateConfig(name)
        case ("DELETE", "configs", _, ""): return try removeConfig(name)

        case ("GET", "services", "", ""): return try listServices()
        case ("GET", "services", _, ""): return try showService(name)
        case ("GET", "services", _, "logs"): return try readServiceLogs(name)
        case ("POST", "services", "create", ""): return try createService()
        case ("POST", "services", _, "update"): return try updateService(name)
        case ("DELETE", "services", _, ""): return try change(.deleteService(DeleteObject { $0.reference = name }), 200)

        case ("GET", "tasks", "", ""): return try listTasks()
        case ("GET", "tasks", _, ""): return .json(200, try describeTasks([findTask(name)])[0])
        case ("GET", "tasks", _, "logs"): return try readLogs(of: findTask(name))

        case ("GET", "networks", "", ""): return try listNetworks()
        case ("GET", "networks", _, ""): return try showNetwork(name)
        case ("POST", "networks", "create", ""): return try createNetwork()
        case ("POST", "networks", "prune", ""): return try pruneNetworks()
        case ("DELETE", "networks", _, ""): return try removeNetwork(name)

        case ("GET", "containers", "json", ""): return try listContainers()
        case ("GET", "containers", _, "json"): return try showContainer(name)
        case ("GET", "containers", _, "logs"): return try readLogs(of: findContainer(name))
        case ("POST", "containers", _, "wait"): return try awaitContainer(name)
        case ("POST", "containers", _, "exec"): return try createExec(in: name)
        case ("DELETE", "containers", _, ""): throw try refusalToRemoveContainer(name)

        case ("POST", "exec", _, "start"): return try startExec(name)
        case ("POST", "exec", _, "resize"): return try resizeExec(name)
        case ("GET", "exec", _, "json"): return .exec(.inspect(id: name))
        default: throw refusal(kind, name)
        }
    }

    private static let plainText = "text/plain; charset=utf-8"

    func change(_ operation: Operation, _ status: UInt32) throws -> Answer {
        try askDaemon(operation)
        return .empty(status)
    }

    /// The managers decide what a task may access. This only explains a refusal, in Docker's terms.
    private func checkTaskMayAsk(_ kind: String, _ verb: String) throws(APIError) {
        guard !request.isReading || verb == "logs" || kind == "distribution" || request.path == "/swarm/unlockkey"
        else {
            return
        }
        throw APIError(
            403,
            "\(request.method) \(request.path.printable) is refused: a task's socket only reads the swarm's services, "
                + "tasks, nodes and networks, unless the task is on a manager and was started with a role; "
                + "try: conclave user add NAME --service SERVICE --role ROLE, then conclave service update --force SERVICE"
        )
    }

    private func refusal(_ kind: String, _ name: String) -> APIError {
        let inner = request.parts.dropFirst().dropLast().joined(separator: "/")
        // `docker inspect` tries every kind, and gives up at any other status than 404.
        let inspects = request.isReading && request.parts.last == "json" && !inner.isEmpty
        switch kind {
        case "images" where inspects:
            return APIError(404, "no such image: \(inner): No such image: \(ImageName(inner).reference)")
        case "plugins" where inspects: return APIError(404, "plugin \"\(inner)\" not found")
        case "volumes" where request.isReading && !name.isEmpty: return APIError(404, "get \(name): no such volume")
        case "auth", "build", "commit", "containers", "grpc", "images", "networks", "plugins", "session", "system",
            "volumes":
            let asked = "\(request.method) \(request.path.printable)"
            guard scope == .host else {
                return APIError(
                    403, "\(asked) is refused: docker-api discover gives no container engine; try: --docker-api default"
                )
            }
            return .unsupported(
                "\(asked), which is for one node's container engine",
                try: "docker -H unix:///var/run/docker.sock, on that node")
        default: return APIError(404, "page not found")
        }
    }
}
