import Bytes
import DockerSpecs
import Meanings
import Model
import Text
import Wire

// MARK: - Secrets

extension APICall {
    func listSecrets() throws -> Answer {
        let filters = try filters("id", "label", "name", "names")
        let admitted = try secrets(filters.narrowing).filter { shown in
            guard let secret = shown.secret else { return false }
            return filters.admit(id: secret.id.description, name: secret.name)
                && filters.admit(labels: secret.spec?.labels)
        }
        return .list(admitted.map(\.apiJSON))
    }

    func createSecret() throws -> Answer {
        let given = try ContentSpec(bodyFields(), isSecret: true)
        var put = PutSecret()
        put.spec = SecretSpec {
            $0.name = given.name
            $0.labels = given.labels.storedLabels(held: nil)
            $0.driver = given.driver
            $0.templating = given.templating
        }
        put.value = try Self.secretValue(given.data)
        put.change = Self.valueChange(of: given)
        return .json(201, ["ID": .string(try askDaemon(.putSecret(put)).id.shownID)])
    }

    func updateSecret(_ reference: String) throws -> Answer {
        let revision = try request.revision(of: "secret")
        let given = try ContentSpec(bodyFields(), isSecret: true)
        let secret = try find(reference, in: secrets).secret ?? Secret()
        guard secret.meta?.specRevision == revision else { throw APIError.outOfSequence }
        var requested = ReplaceSecret {
            $0.reference = secret.id.description
            $0.expected = revision
        }
        requested.value = try Self.secretValue(given.data)
        // Each `docker stack deploy` sends the value again, and only the leader can compare it.
        if requested.value != nil,
            case .preview(let preview)? = try askDaemon(.previewChange(PreviewChange { $0.secret = requested })).result,
            preview.objects.allSatisfy(\.keepsValue)
        {
            requested.value = nil
        }
        if requested.value != nil { requested.change = Self.valueChange(of: given) }
        let held = ContentSpec(secret)
        try given.checkUpdate(of: held, hasNewData: requested.value != nil)
        var labels = given.labels.storedLabels(held: held.labels)
        // Each `docker stack deploy` sends only the labels of its files, and must not drop the mark of a key.
        labels.keepKeyMark(of: secret)
        (requested.labelsAdded, requested.labelsRemoved) = held.labels.changes(to: labels)
        return labels == held.labels && requested.value == nil
            ? .empty(200) : try change(.replaceSecret(requested), 200)
    }

    /// Marks the stack's own secrets that its deploy treats as external, so that they outlive the stack.
    func keepExternalSecrets(of spec: ServiceSpec) throws {
        guard let deploy, spec.labels[StackLabel.namespace] == deploy.stack else { return }
        for name in Set((spec.task?.program?.secrets ?? []).map(\.secretName)).subtracting(deploy.secrets).sorted() {
            let secret = try tolerating(.notFound) { try find(name, in: secrets).secret }
            if let requested = secret?.keepAsExternal(of: deploy.stack) { try askDaemon(.replaceSecret(requested)) }
        }
    }

    /// `docker stack deploy` reads a secret only from a file.
    private static func valueChange(of given: ContentSpec) -> VersionChange {
        VersionChange { $0.isFromFile = given.labels[StackLabel.dockerNamespace] != nil }
    }

    private static func secretValue(_ data: Bytes) throws(APIError) -> SecretBox? {
        guard data.count < StoreLimits.secretBytes else {
            throw .invalid("secret data must be larger than 0 and less than \(StoreLimits.secretBytes) bytes")
        }
        defer { data.wipe() }
        return data.isEmpty ? nil : SecretBox(SecretBytes(copying: data))
    }
}

// MARK: - Configs

extension APICall {
    func listConfigs() throws -> Answer {
        let filters = try filters("id", "label", "name", "names")
        let ids = try configs(filters.narrowing).compactMap(\.config).filter {
            filters.admit(id: $0.id.description, name: $0.name) && filters.admit(labels: $0.spec?.labels)
        }.map(\.id.description)
        guard !ids.isEmpty else { return .list([]) }
        // Only a config that is asked for by name comes with its data, and it may be gone by now.
        guard let whole = try tolerating(.notFound, { try configs(ListObjects { $0.references = ids }) }) else {
            throw Question.later
        }
        return .list(whole.map(\.apiJSON))
    }

    func createConfig() throws -> Answer {
        let given = try ContentSpec(bodyFields(), isSecret: false)
        var put = PutConfig {
            $0.data = given.data
            $0.change = VersionChange()
        }
        put.spec = ConfigSpec {
            $0.name = given.name
            $0.labels = given.labels.storedLabels(held: nil)
            $0.templating = given.templating
        }
        return .json(201, ["ID": .string(try askDaemon(.putConfig(put)).id.shownID)])
    }

    func updateConfig(_ reference: String) throws -> Answer {
        let revision = try request.revision(of: "config")
        let given = try ContentSpec(bodyFields(), isSecret: false)
        let config = try find(reference, in: configs).config ?? Config()
        guard config.meta?.specRevision == revision else { throw APIError.outOfSequence }
        var requested = ReplaceConfig {
            $0.reference = config.id.description
            $0.expected = revision
        }
        let held = ContentSpec(config)
        if given.data != held.data { requested.data = given.data }
        try given.checkUpdate(of: held, hasNewData: !requested.data.isEmpty)
        let labels = given.labels.storedLabels(held: held.labels)
        (requested.labelsAdded, requested.labelsRemoved) = held.labels.changes(to: labels)
        return labels == held.labels && requested.data.isEmpty
            ? .empty(200) : try change(.replaceConfig(requested), 200)
    }
}

// MARK: - Removal

extension APICall {
    func removeSecret(_ reference: String) throws -> Answer {
        let shown = try find(reference, in: secrets)
        let id = shown.secret?.id ?? .none
        // `docker stack rm` names a secret by its ID, and a person by its name.
        if let secret = shown.secret, let reason = secret.reasonToKeep,
            deploy?.stack == secret.spec?.labels[StackLabel.namespace], reference != secret.name
        {
            let command = secret.traits.keepsValue ? "conclave secret rm --force" : "docker secret rm"
            throw APIError(
                409, "secret \(secret.name) is kept, since \(reason); to remove it: \(command) \(secret.name)")
        }
        try awaitOldTasks(of: shown.services) { $0.secretIDs.contains(id) }
        return try change(.deleteSecret(DeleteObject { $0.reference = id.description }), 204)
    }

    func removeConfig(_ reference: String) throws -> Answer {
        let shown = try find(reference, in: configs)
        let id = shown.config?.id ?? .none
        try awaitOldTasks(of: shown.services) { $0.configIDs.contains(id) }
        return try change(.deleteConfig(DeleteObject { $0.reference = reference }), 204)
    }

    /// For Swarm only services use a file. The daemon also counts the tasks of a service that is gone or has changed.
    private func awaitOldTasks(of users: [String], isUsedBy: (TaskSpec?) -> Bool) throws {
        guard !users.isEmpty, waited < Self.removalLimit,
            !users.contains(where: { Workload(storedName: $0).kind == .grant })
        else {
            return
        }
        let named = try services(
            ListObjects {
                $0.filters = [
                    Filter {
                        $0.key = "name"
                        $0.values = users
                    }
                ]
            })
        for shown in named {
            if let spec = shown.service?.spec, isUsedBy(spec.task) { return }
        }
        throw Question.later
    }
}
