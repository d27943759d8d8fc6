import DockerJSON
import DockerSpecs
import Model
import Text
import Wire

extension APICall {
    func listNetworks() throws -> Answer {
        let filters = try filters("dangling", "driver", "id", "label", "name", "scope", "type")
        guard hasEngine else {
            try filters.checkPatterns(of: "name")
            return .list(try (networks() + Self.builtInNetworks).filter(filters.admitNetwork).map(\.apiJSON))
        }
        func spanning() throws -> [JSON] {
            try networks().filter { $0.network?.isLocal == false && filters.admitNetwork($0) }.map(\.apiJSON)
        }
        guard filters.admit("scope", word: "local"), filters["driver"] != ["overlay"] else {
            return .list(try spanning())
        }
        // Tools for the swarm must not depend on the engine, nor the engine's tools on a leader.
        guard case .engine(200, let body)? = try tolerating(nil, { try finding(for: .engine) }),
            let local = try? JSON.read(body).array
        else { return .list(try spanning()) }
        let ours = try tolerating(nil, spanning) ?? []
        let names = Set(ours.map { $0["Name"]?.string })
        return .list(ours + local.filter { !names.contains($0["Name"]?.string) })
    }

    func showNetwork(_ reference: String) throws -> Answer {
        guard hasEngine else { return .json(200, try describeNetwork(findNetwork(reference))) }
        if let found = try tolerating(nil, { try findNetwork(reference) }), found.network?.isLocal == false {
            return .json(200, found.apiJSON)
        }
        return try amendEngineAnswer { _ in }
    }

    private func describeNetwork(_ shown: ShownNetwork) throws -> JSON {
        guard scope == .host, shown.tasks > 0, var object = shown.apiJSON.object else { return shown.apiJSON }
        var containers = JSONObject()
        for user in try tolerating(.notFound, { try tasks(ListTasks { $0.services = shown.services }) }) ?? [] {
            guard let task = user.task, task.state == .running else { continue }
            for attached in task.networks where attached.address != 0 && attached.network?.id == shown.network?.id {
                let address = (attached.network ?? Network()).apiText(ofAddress: attached.address)
                var endpoint: JSONObject = ["Name": .string(task.containerName), "IPv4Address": .string(address)]
                endpoint.fill("EndpointID MacAddress IPv6Address", with: "")
                containers.append(user.containerID, .object(endpoint))
            }
        }
        object["Containers"] = .object(containers)
        return .object(object)
    }

    /// Whether a task's creation or removal of a network concerns only its engine.
    func isEngineNetwork(_ reference: String) throws -> Bool {
        guard request.method == "POST" else {
            return try tolerating(nil) { try findNetwork(reference) }?.network?.isLocal != false
        }
        var fields = try bodyFields()
        return try fields.string("Driver") != "overlay" && fields.string("Scope") != "swarm"
    }

    func createNetwork() throws -> Answer {
        let spec = try NetworkSpec(apiJSON: body())
        let reply = try askDaemon(.putNetwork(PutNetwork { $0.spec = spec }))
        return .json(201, ["Id": .string(reply.id.shownID), "Warning": .string(reply.warning)])
    }

    func removeNetwork(_ reference: String) throws -> Answer {
        let shown = try findNetwork(reference)
        let name = shown.network?.name ?? ""
        guard !Network.builtInNames.contains(name) else {
            throw APIError(403, "\(name) is a pre-defined network and cannot be removed")
        }
        // `docker stack rm` removes a network right after its services.
        if shown.services.isEmpty, shown.tasks > 0, waited < Self.removalLimit { throw Question.later }
        return try change(.deleteNetwork(DeleteObject { $0.reference = name }), 204)
    }

    func pruneNetworks() throws -> Answer {
        let filters = try filters("label")
        var removed: [String] = []
        for shown in try networks() where shown.isDangling && filters.admitNetwork(shown) {
            let object = DeleteObject { $0.reference = shown.network?.name ?? "" }
            if try tolerating(.conflict, { try askDaemon(.deleteNetwork(object)) }) != nil {
                removed.append(object.reference)
            }
        }
        return .json(200, ["NetworksDeleted": removed.dockerJSON])
    }

    private func findNetwork(_ reference: String) throws -> ShownNetwork {
        if let found = try tolerating(.notFound, { try find(reference, in: networks) }) { return found }
        // The daemon knows no ID for a network that is only a name.
        var all = Rows<ShownNetwork>("network")
        all.replace(try networks() + Self.builtInNetworks) { $0.network.map { ($0.apiID, $0.name) } }
        return try all.row(reference)
    }
}

extension ShownNetwork {
    fileprivate var isBuiltIn: Bool { Network.builtInNames.contains(network?.name ?? "") }
    fileprivate var isDangling: Bool {
        services.isEmpty && tasks == 0 && !isBuiltIn && network?.name != Network.ingressName
    }
}

extension APIFilters {
    fileprivate func admitNetwork(_ shown: ShownNetwork) -> Bool {
        guard let network = shown.network else { return false }
        return admit("id") { network.apiID.hasPrefix($0) } && admit("name", searching: [network.name])
            && admit(labels: network.spec?.labels) && admit("driver", word: network.apiDriver)
            && admit("scope", word: network.apiScope)
            && admit("type", word: shown.isBuiltIn ? "builtin" : "custom")
            && admit("dangling") { ["1", "true"].contains($0.lowercased()) == shown.isDangling }
    }
}
