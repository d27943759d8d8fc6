import Bytes
import Model
import Text
import Wire

extension ReplicatedStore {
    mutating func create(_ command: CreateSecret, _ at: Circumstances) throws(Failure) -> Outcome {
        let spec = command.spec ?? SecretSpec()
        try Self.checkSecretSpec(spec)
        try Self.checkEnvelope(envelope: at.sealed)
        guard indexes.secretNames[spec.name.folded] == nil else {
            throw Failure(.conflict, "secret \(spec.name) already exists")
        }
        guard command.id != .none, secrets[command.id] == nil else { throw Self.idTaken(command.id) }
        try checkRoom(at.sealed.count)
        try checkFootprint(of: spec, replacing: nil, at)
        var secret = Secret()
        secret.id = command.id
        secret.spec = spec
        secret.versions = [Self.makeVersion(1, at)]
        put(secret, at, spec: true)
        var outcome = Self.successOutcome(secret.id, at)
        outcome.version = 1
        return outcome
    }

    mutating func updateSecret(_ command: UpdateSecret, _ at: Circumstances) throws(Failure) -> Outcome {
        guard var secret = secrets[command.id] else { throw Self.notFound("secret", command.id) }
        let revision = secret.meta?.specRevision ?? .zero
        try Self.checkRevision(command.expected, revision, "secret", secret.name)
        if let spec = command.spec {
            guard spec.name == secret.name else { throw Failure(.invalid, "only updates to Labels are allowed") }
            try Self.checkSecretSpec(spec)
            try checkFootprint(of: spec, replacing: secret.spec, at)
            secret.spec = spec
        }
        if !at.sealed.isEmpty {
            try Self.checkEnvelope(envelope: at.sealed)
            try checkRoom(at.sealed.count)
            let (number, isOver) = (secret.current?.number ?? 0).addingReportingOverflow(1)
            guard !isOver else {
                throw Failure(.conflict, "secret \(secret.name) has used up its version numbers", try: "a new secret")
            }
            secret.versions.append(Self.makeVersion(number, at))
        } else if command.spec == nil {
            throw Failure(.invalid, "the request changes nothing in secret \(secret.name)")
        }
        pruneVersions(&secret)
        guard at.footprintBytes == nil || secret.versions.count <= StoreLimits.versionsPinnedMost else {
            throw Failure(
                .conflict, "secret \(secret.name) can't have more than \(StoreLimits.versionsPinnedMost) versions",
                why: "services are pinned to its old versions", try: "let some of those services use the newest version"
            )
        }
        put(secret, at, spec: true)
        var outcome = Self.successOutcome(secret.id, at)
        outcome.version = secret.current?.number ?? 0
        return outcome
    }

    mutating func remove(_ command: RemoveSecret, _ at: Circumstances) throws(Failure) -> Outcome {
        guard let secret = secrets[command.id] else { throw Self.notFound("secret", command.id) }
        try checkUnused("secret", secret.name, by: users(of: secret.id), tasks(using: secret.id), at)
        removeObject(.secret(secret.id), at)
        cluster?.keyState?.purge = at.index
        markPreviousUnusable(at) { $0.task.secretIDs.contains(secret.id) }
        return Self.successOutcome(secret.id, at)
    }

    mutating func create(_ command: CreateConfig, _ at: Circumstances) throws(Failure) -> Outcome {
        let spec = command.spec ?? ConfigSpec()
        try Names.checkName(spec.name)
        try Names.checkLabels(labels: spec.labels)
        try Self.checkTemplating(templating: spec.templating)
        try Self.checkConfigData(data: command.data)
        guard indexes.configNames[spec.name.folded] == nil else {
            throw Failure(.conflict, "config \(spec.name) already exists")
        }
        guard command.id != .none, configs[command.id] == nil else { throw Self.idTaken(command.id) }
        try checkRoom(command.data.count)
        try checkFootprint(of: spec, replacing: nil, at)
        var config = Config()
        config.id = command.id
        config.spec = spec
        config.data = command.data.copied()
        put(config, at)
        return Self.successOutcome(config.id, at)
    }

    mutating func remove(_ command: RemoveConfig, _ at: Circumstances) throws(Failure) -> Outcome {
        guard let config = configs[command.id] else { throw Self.notFound("config", command.id) }
        try checkUnused("config", config.name, by: users(of: config.id), tasks(using: config.id), at)
        removeObject(.config(config.id), at)
        markPreviousUnusable(at) { $0.task.configIDs.contains(config.id) }
        return Self.successOutcome(config.id, at)
    }
}

// MARK: - Versions

extension ReplicatedStore {
    private static func makeVersion(_ number: UInt64, _ at: Circumstances) -> SecretVersion {
        SecretVersion {
            $0.number = number
            $0.created = at.time
            $0.sealed = Bytes(at.sealed.array).copied()
            $0.actor = at.actor
        }
    }

    /// Keeps the newest `keep` versions, and every version that a service or a live task pins.
    private func pruneVersions(_ secret: inout Secret) {
        let keep = secret.spec.map { $0.keep == 0 ? StoreLimits.versionsKept : Int($0.keep) } ?? 0
        guard secret.versions.count > keep else { return }
        let id = secret.id
        var pinned: [UInt64] = []
        func collect(_ spec: TaskSpec?) {
            for reference in spec?.secrets ?? [] where reference.secretID == id && reference.version != 0 {
                pinned.append(reference.version)
            }
        }
        for service in indexes.servicesBySecret.secondKeys(of: id, from: ServiceID.none) {
            collect(services[service]?.spec?.task)
            if services[service]?.updateStatus?.state == .updating {
                collect(services[service]?.previousSpec?.task)
            }
        }
        for task in indexes.tasksBySecret.secondKeys(of: id, from: TaskID.none) { collect(tasks[task]?.spec) }
        let surplus = secret.versions.count - max(1, keep)
        secret.versions = secret.versions.enumerated()
            .filter { $0.offset >= surplus || pinned.contains($0.element.number) }.map(\.element)
    }
}

// MARK: - Checks

extension ReplicatedStore {
    private static func checkSecretSpec(_ spec: SecretSpec) throws(Failure) {
        try Names.checkName(spec.name)
        try Names.checkLabels(labels: spec.labels)
        try checkTemplating(templating: spec.templating)
        if let driver = spec.driver {
            guard !driver.name.isEmpty else { throw Failure(.invalid, "secret driver must have a name") }
            throw Failure(.notFound, "plugin \"\(driver.name)\" not found")
        }
        guard spec.keep <= StoreLimits.versionsKeptMost else {
            throw Failure(.invalid, "at most \(StoreLimits.versionsKeptMost) versions of a secret can be kept")
        }
    }

    private static func checkTemplating(templating driver: Driver?) throws(Failure) {
        guard let driver else { return }
        throw Failure(
            .invalid, "template driver '\(driver.name)' is not known", why: "this version has no template drivers")
    }

    static func checkConfigData(data: Bytes) throws(Failure) {
        guard (1..<StoreLimits.configBytes).contains(data.count) else {
            throw Failure(.invalid, "config data must be larger than 0 and less than \(StoreLimits.configBytes) bytes")
        }
    }

    static func checkEnvelope(envelope: Bytes) throws(Failure) {
        guard (1...StoreLimits.envelopeBytes).contains(envelope.count) else {
            throw Failure(.invalid, "secret data must be larger than 0 and less than \(StoreLimits.secretBytes) bytes")
        }
    }

    func checkRoom(_ bytes: Int) throws(Failure) {
        guard weight + bytes <= StoreLimits.stateBytes else {
            throw Failure(
                .unavailable, "the cluster's state is full",
                why: "it has \(weight) bytes of at most \(StoreLimits.stateBytes)",
                try: "remove secrets and configs that nothing uses")
        }
    }

    static func idTaken<Kind>(_ id: ID<Kind>) -> Failure {
        Failure(.conflict, "ID \(id) is taken", try: "send the request again")
    }

    static func notFound<Kind>(_ kind: String, _ id: ID<Kind>) -> Failure {
        Failure(.notFound, "\(kind) \(id) not found")
    }

    /// Refuses a change that is based on a stale spec revision.
    static func checkRevision(
        _ expected: Revision, _ revision: Revision, _ kind: String, _ name: String
    ) throws(Failure) {
        guard expected == .zero || expected == revision else {
            throw Failure(
                .conflict, "\(kind) \"\(name)\" was not changed",
                why: "it is at revision \(revision); you read revision \(expected)",
                try: "conclave \(kind) inspect \(name), then repeat your change")
        }
    }

    /// The sorted names of the services that use the secret in their current spec or in a task that has not ended.
    package func users(of secret: SecretID) -> [String] {
        sortedServiceNames(
            indexes.servicesBySecret.secondKeys(of: secret, from: ServiceID.none),
            indexes.tasksBySecret.secondKeys(of: secret, from: TaskID.none))
    }

    /// The sorted names of the services that use the config, by the same rule.
    package func users(of config: ConfigID) -> [String] {
        sortedServiceNames(
            indexes.servicesByConfig.secondKeys(of: config, from: ServiceID.none),
            indexes.tasksByConfig.secondKeys(of: config, from: TaskID.none))
    }

    private func sortedServiceNames(_ services: [ServiceID], _ tasks: [TaskID]) -> [String] {
        let names = services.compactMap { self.services[$0]?.name } + tasks.compactMap { self.tasks[$0]?.serviceName }
        return Set(names).sorted()
    }

    private func checkUnused(
        _ kind: String, _ name: String, by users: [String], _ tasks: [StoredTask], _ at: Circumstances
    ) throws(Failure) {
        guard !users.isEmpty else { return }
        var failure = Failure(
            .conflict,
            "\(kind) '\(name)' is in use by the following service\(users.count == 1 ? "" : "s"): "
                + users.joined(separator: ", "))
        if let last = tasks.filter({ $0.desired >= .shutdown }).max(by: { $0.graceEnd < $1.graceEnd }) {
            let task = "task \(last.name)" + (services[last.serviceID] == nil ? ", whose service was removed," : "")
            let end = Moments.timestamp(Int64(clamping: last.graceEnd.rawValue))
            if at.time <= last.graceEnd {
                failure.why = "\(task) is being stopped, and has until \(end) to end"
                failure.advice = "again after that time"
            } else {
                let node = nodes[last.nodeID].map(shownName) ?? last.nodeID.description
                failure.why = "\(task) had until \(end) to end, and node \(node) has not reported its end"
                failure.advice = "again in a moment; if that node is lost for good: conclave node rm \(node)"
            }
        }
        throw failure
    }

    /// Marks the previous specs that name the object just removed: a rollback to them would destroy the service.
    private mutating func markPreviousUnusable(_ at: Circumstances, where names: (ServiceSpec) -> Bool) {
        let spoilt = services.filter { pair in
            !pair.value.previousUnusable && pair.value.previousSpec.map(names) ?? false
        }
        for var service in spoilt.map(\.value) {
            service.previousUnusable = true
            put(service, at, spec: false)
        }
    }
}

extension StoredTask {
    /// When the task will be killed, if its last change was the request to stop; rounded up to a second.
    fileprivate var graceEnd: Timestamp {
        let seconds = (meta?.updated ?? .zero).rawValue / 1_000_000_000 + graceMilliseconds / 1000 + 1
        return Timestamp(seconds: min(seconds, .max / 1_000_000_000))
    }
}
