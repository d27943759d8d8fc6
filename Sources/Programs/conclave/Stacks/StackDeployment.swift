import Bytes
import CommandLine
import Compose
import Model
import Registries
import Text
import Wire

/// One deployment of a stack: reads its values, stages its pieces, and publishes them all at once.
struct StackDeployment {
    private let stack: String
    private var definition: StackDefinition
    private let variables: [String: String]
    private let session: Session
    private let networks: StackNetworks
    private var upload: PieceUpload
    private var keepsImage = false
    /// The services whose tags have moved, and were not asked to be resolved.
    private var movedTags: [String] = []
    /// The secrets whose drivers are asked to run again.
    private var repeated: Set<String> = []
    private var outputs = CommandValues()
    /// A dry run assumes that existing objects whose content comes from a command are unchanged.
    private var uncompared = Names()

    init(_ stack: String, _ definition: StackDefinition, variables: [String: String], _ session: Session)
        throws(Failure)
    {
        self.stack = stack
        self.definition = definition
        self.variables = variables
        self.session = session
        guard !stack.isEmpty else { throw Failure(.invalid, "a stack must have a name") }
        upload = try PieceUpload(stack: stack, session)
        networks = try StackNetworks(session)
        guard definition.services.contains(where: { !$0.dependencies.isEmpty }),
            try !session.hasLevel(FeatureLevel.order)
        else { return }
        session.printWarning("depends_on is ignored until every manager is upgraded")
        for place in definition.services.indices { self.definition.services[place].dependencies = [] }
    }

    /// Returns the rollouts of the secrets and configs that have changed.
    mutating func deployStack() throws(Failure) -> [RolloutID] {
        try checkSources()
        let before = try listStackObjects()
        try keepExternalSecrets()
        let drivers = try StackDrivers(stack, definition, session)
        let earlier = try deployDrivers(drivers)
        let rollout = try publishStack(after: drivers)
        guard let after = try? listStackObjects() else {
            session.printNote("Stack \(stack.printable) was deployed; what changed can't be shown")
            return (earlier + [rollout]).filter { $0 != .none }
        }
        reportChanges(before, after)
        // Notes are about this deploy: in the log of every run, nobody would read them.
        let changed = Set(after.services.filter { !before.services.contains($0) }.map(\.name))
        if let advice = Self.socketAdvice(for: definition.services.filter { changed.contains($0.name) }) {
            session.printNote(advice)
        }
        if let advice = secureAdvice(for: definition.services.filter { changed.contains($0.name) }) {
            session.printNote(advice)
        }
        if !changed.isEmpty || before.services.count > after.services.count { noteLeftDrivers(in: after) }
        let held = after.services.filter(\.isHeld).map(\.name)
        if !held.isEmpty, !session.parsed.has("wait") {
            session.printNote(
                "Held back until what they need is ready: \(held.joined(separator: ", ")); --wait waits for them")
        }
        // A changed service without a digest takes the tag's present image.
        let stale = after.services.filter {
            movedTags.contains($0.name) && ($0.hasDigest || !changed.contains($0.name))
        }
        if !stale.isEmpty {
            session.printWarning(
                "the image's tag has moved for \(stale.map(\.name).joined(separator: ", ")), and the earlier image keeps "
                    + "running; --resolve-image always deploys the new one")
        } else if keepsImage, changed.isEmpty, before.secrets == after.secrets, before.sources == after.sources,
            before.configs == after.configs
        {
            session.printNote("Unchanged tags keep their images; --resolve-image always looks them up")
        }
        return (earlier + [rollout]).filter { $0 != .none }
    }

    private mutating func publishStack(after drivers: StackDrivers) throws(Failure) -> RolloutID {
        do throws(Failure) { try uploadStack() } catch {
            if !error.leavesOutcomeUnknown { drivers.takeBackSecrets() }
            throw error
        }
        do throws(Failure) { return try upload.publishPieces().rolloutID } catch {
            if !error.leavesOutcomeUnknown { drivers.takeBackSecrets() }
            throw failure(error)
        }
    }

    /// A deploy removes no secret, so a secret that is no longer in the files keeps getting new values.
    private func noteLeftDrivers(in names: Names) {
        let declared = Set(definition.secrets.map { $0.name.lowercased() })
        for (name, spec) in names.sources.sorted(by: { $0.key < $1.key })
        where spec.driver != nil && !declared.contains(name.lowercased()) {
            session.printNote(
                "Secret \(name) is not in the files, and its driver still renews it; to remove it: conclave secret rm \(name)"
            )
        }
    }

    /// Marks the secrets that this stack has made and now calls external, so that they outlive it.
    private func keepExternalSecrets() throws(Failure) {
        let names = Set(definition.secrets.filter { $0.source == .external }.map(\.name))
        guard !names.isEmpty else { return }
        let list = ListObjects { $0.filters = [StackCommands.namespaceFilter(stack)] }
        guard case .secrets(let own)? = try session.askDaemon(.listSecrets(list)).result else { throw .unexpected }
        for secret in own.secrets.compactMap(\.secret) where names.contains(secret.name) {
            if let requested = secret.keepAsExternal(of: stack) { _ = try session.askDaemon(.replaceSecret(requested)) }
        }
    }

    /// One line about the services that mount the engine's socket and have chosen no level.
    static func socketAdvice(for services: [ServiceSpec]) -> String? {
        let names = services.filter { service in
            guard let task = service.task else { return false }
            return task.dockerAPI == .unspecified && task.usesGateway
        }.map(\.name.printable)
        guard !names.isEmpty else { return nil }
        return "Docker's socket gives \(names.joined(separator: ", ")) root on the node; "
            + "to only read the cluster, set x-conclave-docker-api: discover"
    }

    /// One line about the variables that seem to have credentials in plain text.
    private func secureAdvice(for services: [ServiceSpec]) -> String? {
        let (names, paths) = (StackCredentials.plainVariables(of: services), session.parsed.list("compose-file"))
        guard let first = names.first else { return nil }
        let files = paths.map { "-c \($0 == "-" ? "FILE" : $0)" }.joined(separator: " ")
        return
            "\(first)\(names.count > 1 ? " and \(names.count - 1) more" : "") may be in plain text for anyone "
            + "who inspects the service; to move that into secrets: conclave stack secure \(files) \(stack)"
    }

    /// Shows what deploying would do; returns the exit code.
    mutating func previewStack() throws(Failure) -> Int32 {
        try checkSources()
        if !commands.isEmpty { uncompared = try listStackObjects() }
        try uploadStack()
        return try upload.previewPieces()
    }

    private mutating func uploadStack() throws(Failure) {
        do throws(Failure) { try stagePieces() } catch {
            upload.discardPieces(after: error)
            throw error
        }
    }

    /// Sends all pieces, which stay invisible until they are published.
    private mutating func stagePieces() throws(Failure) {
        try networks.warnOfDifferences(definition.networks)
        for spec in networks.deployable(definition.networks) {
            let put = PutNetwork { $0.spec = spec }
            try naming(piece: "network \(spec.name)") { () throws(Failure) in try upload.stageNetwork(put) }
        }
        try stageSecrets(definition.secrets)
        for item in definition.configs where item.source != .external {
            if case .command = item.source, uncompared.configs[item.name] != nil { continue }
            var put = PutConfig()
            var spec = ConfigSpec()
            spec.templating = item.templating
            spec.name = item.name
            for key in item.labels.keys.sorted() { spec.labels[key] = item.labels[key] }
            put.spec = spec
            put.change = change
            try naming(piece: "config \(item.name)") { () throws(Failure) in
                put.data = try data(item)
                try upload.stagePiece(.config(put))
            }
        }
        for service in try withImages() {
            let put = PutService { $0.spec = service }
            try naming(piece: "service \(service.name)") { () throws(Failure) in
                try upload.stagePiece(.service(put))
            }
        }
    }

    private var change: VersionChange? { session.parsed.has("force") ? VersionChange { $0.force = true } : nil }

    private mutating func stageSecrets(_ items: [StackDefinition.Item]) throws(Failure) {
        for item in items where item.isSent {
            if case .command = item.source, uncompared.secrets[item.name] != nil { continue }
            var put = PutSecret()
            var spec = SecretSpec()
            spec.templating = item.templating
            (spec.driver, spec.rotation) = (item.driver, item.rotation)
            spec.name = item.name
            for key in item.labels.keys.sorted() { spec.labels[key] = item.labels[key] }
            put.spec = spec
            put.change = change
            if repeated.contains(item.name) { put.change = VersionChange { $0.rotate = true } }
            try naming(piece: "secret \(item.name)") { () throws(Failure) in
                switch item.source {
                case .driver: break
                case .generated(let recipe): put.change = VersionChange { $0.recipe = recipe }
                default: put.value = try value(item)
                }
                if let value = put.value { session.noteStrayBytes(in: value, of: item.name) }
                try upload.stagePiece(.secret(put))
            }
        }
    }

    /// Deploys the secrets of new and changed drivers with their seeds, and waits for their values.
    private mutating func deployDrivers(_ drivers: StackDrivers) throws(Failure) -> [RolloutID] {
        repeated = drivers.repeated
        guard !drivers.items.isEmpty else { return [] }
        var step = self
        step.upload = try PieceUpload(stack: stack, isWhole: false, session)
        do throws(Failure) { try step.stageSecrets(drivers.items) } catch {
            step.upload.discardPieces(after: error)
            throw error
        }
        do throws(Failure) {
            return try [step.upload.publishPieces().rolloutID] + drivers.awaitValues()
        } catch {
            throw failure(error)
        }
    }

    /// The failure of the final request. That request decides, so if its reply is lost, the outcome is unknown.
    private func failure(_ error: Failure) -> Failure {
        if error.leavesOutcomeUnknown {
            Failure(
                error.code, "it is not known whether stack \(stack.printable) was deployed",
                why: error.message, try: "deploy it again: parts that are up to date are left alone")
        } else {
            Failure(
                error.code, "stack \(stack.printable) was not deployed: \(error.message)", why: error.why,
                try: error.advice)
        }
    }

    // MARK: Images

    /// The services, each with the login to its image's registry: this user's, stored as a secret of the stack, or the
    /// one that the service already has. Their tags are treated as `--resolve-image` says.
    private mutating func withImages() throws(Failure) -> [ServiceSpec] {
        let held = try StackCommands.stackServices(stack, session)
        var logins: [String: SecretReference] = [:]
        if session.parsed.has("with-registry-auth") {
            let images = definition.services.compactMap { $0.task?.container?.image }
            for registry in Set(images.map { ImageName($0).registry }).sorted() {
                logins[registry] = try stageLogin(registry, for: images + held.compactMap(\.image))
            }
        }
        let byName = Dictionary(held.map { ($0.spec?.name ?? "", $0) }) { first, _ in first }
        var resolution = ImageResolution(session)
        let images = Dictionary(definition.services.map { ($0.name, $0.task?.container?.image) }) { first, _ in first }
        try resolution.findRebuilt(among: held.filter { images[$0.name] == $0.spec?.task?.container?.image }, session)
        var services = definition.services
        for (index, service) in definition.services.enumerated() {
            guard var container = service.task?.container else { continue }
            RegistrySecret.carryOverLogin(byName[service.name]?.spec?.task?.container, in: &container)
            if let login = logins[ImageName(container.image).registry] { container.registry = login }
            try resolution.applyMode(to: &container, held: byName[service.name])
            services[index].task?.container = container
        }
        for warning in resolution.warnings { session.printWarning(warning) }
        (keepsImage, movedTags) = (resolution.keepsImage, resolution.moved)
        return services
    }

    private mutating func stageLogin(_ registry: String, for images: [String]) throws(Failure) -> SecretReference? {
        guard let login = try RegistryAuth.credentials(for: registry, session) else { return nil }
        let name = RegistrySecret.secretName(registry, stack: stack)
        if try RegistryAuth.findLoginSecret(name, session) != nil,
            try !RegistryAuth.mayReplaceStoredLogin(login, to: registry, for: images, session)
        {
            return RegistrySecret.reference(name)
        }
        var put = PutSecret()
        var spec = RegistrySecret.spec(registry, name)
        spec.labels[StackLabel.namespace] = stack
        put.spec = spec
        put.value = login.engineHeader
        try naming(piece: "secret \(name)") { () throws(Failure) in try upload.stagePiece(.secret(put)) }
        return RegistrySecret.reference(name)
    }

    // MARK: Values

    /// Fails before anything is sent: staged pieces that are never published take up shared space for a while.
    private mutating func checkSources() throws(Failure) {
        for item in definition.secrets + definition.configs {
            switch item.source {
            case .file(let path): try ValueInput.checkReadable(path)
            case .environment(let name): _ = try variable(name, item)
            case .external, .content, .command, .generated, .driver, .member: break
            }
        }
        try outputs.runCommands(of: commands, session)
    }

    private var commands: [CommandValues.Member] {
        [("secret", definition.secrets), ("config", definition.configs)].flatMap { kind, items in
            items.compactMap { if case .command(let command) = $0.source { (kind, $0.name, command) } else { nil } }
        }
    }

    /// A secret's value; a file is read straight into locked memory.
    private func value(_ item: StackDefinition.Item) throws(Failure) -> SecretBox {
        let text: String
        switch item.source {
        case .file(let path): return try ValueInput.secret(path)
        case .command: return outputs.secret(item.name)
        case .content(let content): text = content
        case .environment(let name): text = try variable(name, item)
        case .external, .generated, .driver, .member: preconditionFailure("the file gives this secret no value")
        }
        guard (1..<StoreLimits.secretBytes).contains(text.utf8.count) else {
            throw Failure(
                .invalid, "secret data must be larger than 0 and less than \(StoreLimits.secretBytes) bytes",
                why: "\(item.mark): secret \(item.name) has \(text.utf8.count)")
        }
        let bytes = Bytes(utf8: text)
        defer { bytes.wipe() }
        return SecretBox(SecretBytes(copying: bytes))
    }

    private func data(_ item: StackDefinition.Item) throws(Failure) -> Bytes {
        switch item.source {
        case .file(let path): return try ValueInput.config(path)
        case .command: return outputs.config(item.name)
        case .content(let content): return Bytes(utf8: content)
        case .environment(let name): return Bytes(utf8: try variable(name, item))
        case .external, .generated, .driver, .member: preconditionFailure("the file gives this config no data")
        }
    }

    private func variable(_ name: String, _ item: StackDefinition.Item) throws(Failure) -> String {
        guard let value = variables[name] else {
            throw Failure(.invalid, "\(item.mark): \(item.name) is the variable \(name.printable), which is not set")
        }
        return value
    }

    // MARK: Reporting changes

    /// The stack's objects by name, with the versions and revisions that show whether they changed.
    private struct Names: Equatable {
        struct OneService: Equatable {
            var name: String
            var id: ServiceID
            var revision: Index
            var isHeld: Bool
            var hasDigest: Bool

            static func == (left: Self, right: Self) -> Bool { (left.id, left.revision) == (right.id, right.revision) }
        }

        var services: [OneService] = []
        /// The current version of each secret and config.
        var secrets: [String: UInt64] = [:]
        var configs: [String: UInt64] = [:]
        /// Where each secret's values come from, and when.
        var sources: [String: SecretSpec] = [:]
        /// The revision of each network's spec.
        var networks: [String: Index] = [:]
    }

    private func listStackObjects() throws(Failure) -> Names {
        var list = ListObjects()
        list.filters = [StackCommands.namespaceFilter(stack)]
        var names = Names()
        guard case .secrets(let secrets)? = try session.askDaemon(.listSecrets(list)).result,
            case .configs(let configs)? = try session.askDaemon(.listConfigs(list)).result
        else { throw .unexpected }
        for shown in secrets.secrets {
            let spec = shown.secret?.spec ?? SecretSpec()
            names.secrets[spec.name] = shown.current
            names.sources[spec.name] = SecretSpec { ($0.driver, $0.rotation) = (spec.driver, spec.rotation) }
        }
        for shown in configs.configs { names.configs[shown.config?.spec?.name ?? ""] = shown.current }
        for network in try networks.list(of: stack).compactMap(\.network) {
            names.networks[network.name] = network.meta?.specRevision ?? .zero
        }
        for service in try StackCommands.stackServices(stack, session) {
            names.services.append(
                Names.OneService(
                    name: service.spec?.name ?? "", id: service.id, revision: service.meta?.specRevision ?? .zero,
                    isHeld: service.hold != nil, hasDigest: !service.imageDigest.isEmpty))
        }
        return names
    }

    /// Reports the changes in Docker's words; unchanged objects are not mentioned.
    private func reportChanges(_ before: Names, _ after: Names) {
        if before == after { return session.printNote("Nothing has changed in stack \(stack.printable)") }
        for (name, revision) in after.networks.sorted(by: { $0.key.precedesNaturally($1.key) })
        where revision != before.networks[name] {
            session.printNote("\(before.networks[name] == nil ? "Creating" : "Updating") network \(name)")
        }
        for (kind, old, new) in [("secret", before.secrets, after.secrets), ("config", before.configs, after.configs)] {
            for (name, version) in new.sorted(by: { $0.key.precedesNaturally($1.key) }) where version != old[name] {
                session.printNote(
                    old[name] == nil ? "Creating \(kind) \(name)" : "Updating \(kind) \(name) (version \(version))")
            }
        }
        for name in after.sources.keys.sorted()
        where before.secrets[name] == after.secrets[name] && before.sources[name] != after.sources[name] {
            session.printNote("Updating the settings of secret \(name)")
        }
        let earlier = Dictionary(before.services.map { ($0.id, $0) }) { first, _ in first }
        let remaining = Set(after.services.map(\.id))
        for service in after.services {
            guard let held = earlier[service.id] else {
                session.printNote("Creating service \(service.name)")
                continue
            }
            if held.revision != service.revision {
                session.printNote("Updating service \(service.name) (id: \(service.id))")
            }
        }
        for service in before.services where !remaining.contains(service.id) {
            session.printNote("Removing service \(service.name)")
        }
    }
}

extension Failure {
    fileprivate var leavesOutcomeUnknown: Bool { [.unavailable, .timedOut, .unknownOutcome].contains(code) }
}
