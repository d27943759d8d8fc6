import Bytes
import CommandLine
import Compose
import Meanings
import Model
import Registries
import Store
import SwarmMove
import Text
import Wire

/// Carries out one `stack deploy`, or shows what it would do.
///
/// A deploy must change the whole stack or nothing, but a stack can be too large for one request. So each network,
/// secret, config and service is uploaded as a *piece*, which the cluster stores but does not use yet. One last request
/// then publishes all pieces together. If the fifth service has a mistake, for example, the first four stay as they
/// were.
///
/// A deploy runs in this order:
///
///     1. Check everything that can fail without changing the cluster, such as a secret's missing file.
///     2. Deploy the secrets whose drivers are new or changed, and wait for their values (`StackDrivers`).
///     3. Upload and publish the whole stack.
///     4. Tell the user what has changed.
struct StackDeployment {
    private let stack: String
    private let files: StackFiles
    private(set) var definition: StackDefinition
    private var context: StackContext
    private let session: Session
    private let networks: StackNetworks
    /// What the cluster had of the stack when the deploy began.
    private let before: StackObjects
    var folders: StackFolders
    private var upload: PieceUpload
    private var changes: StackChanges?
    /// Whether some service keeps its running image because its tag was not looked up again.
    private var keepsImage = false
    /// The services whose image tags now point to a newer image, which the user has not asked to deploy.
    private var movedTags: [String] = []
    /// The secrets whose drivers are asked to run again.
    private var repeated: Set<String> = []
    private var outputs = CommandValues()
    /// The secrets whose value is one line with a final newline, which is often a mistake.
    private var lineEnded: [String] = []

    init(_ stack: String, _ files: StackFiles, _ session: Session) throws(Failure) {
        let refusal = "stack \(stack.printable) was not deployed"
        self.stack = stack
        self.files = files
        self.session = session
        folders = StackFolders(session)
        (definition, context) = try files.readStack(refusal)
        guard !stack.isEmpty else { throw Failure(.invalid, "a stack must have a name") }
        upload = try PieceUpload(stack: stack, session)
        networks = StackNetworks(session)
        before = try StackObjects(of: stack, networks, session)
        let held = before.services.lazy.compactMap(\.origin).first
        var origin = StackOrigin {
            $0.folder = context.mountSource(".")
            $0.isFolderGiven = context.mountFolder != nil
        }
        // Relative mounts keep starting from the folder that the stack remembers, so that services keep their data.
        if let kept = StackFolders.remembered(by: held, session) {
            origin.folder = kept.folder
            origin.isFolderGiven = kept.isFolderGiven
        }
        if origin.folder != context.mountSource(".") {
            let own = definition.services
            (definition, context) = try files.readStack(mountingFrom: origin.folder, refusal)
            if own != definition.services, !origin.isFolderGiven {
                session.printNote(
                    "Relative mounts start from \(origin.folder.printable), as before; --project-directory changes that"
                )
            }
        }
        origin.creatableSources = definition.creatableSources.sorted()
        origin.notes = showNotes(unless: held?.notes)
        if before.services.isEmpty || session.parsed.has("notes") {
            definition.composeDifferences.forEach(session.printNote)
        }
        upload.deploy.origin = origin
        if session.parsed.has("prune") {
            upload.deploy.spared = definition.inactiveServices.filter(Set(before.services.map(\.name)).contains)
        }
    }

    /// Shows the notes about the files, unless the last deploy had the same.
    ///
    /// - Returns: their hash, which does not depend on where the files are.
    private func showNotes(unless shown: UInt64?) -> UInt64 {
        var hash = RollingHash(0)
        for warning in definition.warnings { hash.fold(Bytes(utf8: warning.message)) }
        if hash.value != shown || session.parsed.has("notes") {
            files.notes.forEach(session.printNote)
            for warning in definition.warnings { session.printNote("\(warning.mark): \(warning.message)") }
        }
        return hash.value
    }

    /// Deploys the stack, and returns the rollouts of the secrets and configs that have changed.
    mutating func deployStack() throws(Failure) -> [RolloutID] {
        try folders.confirmSources(of: definition, over: before)
        try checkSources()
        try refuseSecondWriters()
        try swarmNetworks().awaitRemoval()
        try keepExternalSecrets()
        let drivers = try StackDrivers(stack, definition, session)
        let earlier = try deployDrivers(drivers)
        let reply = try publishStack(after: drivers)
        if let after = try? StackObjects(of: stack, networks, session) {
            reportChanges(after)
        } else {
            session.printNote("Stack \(stack.printable) was deployed; what changed can't be shown")
        }
        changes?.removals.forEach(session.printWarning)
        noteInactiveServices()
        try session.awaitSeedTry(after: reply)
        return (earlier + [reply.rolloutID]).filter { $0 != .none }
    }

    /// Refuses to start a service that would write to the same data as a service that the files no longer have. If its
    /// program differs, that may be meant, and gets a warning.
    ///
    /// This happens when `db` is renamed to `postgres`: two servers would then run on one volume. `--prune` does not
    /// prevent that, since the new task may start before the old one has ended.
    private func refuseSecondWriters() throws(Failure) {
        let named = Set(definition.services.map(\.name) + definition.inactiveServices)
        let held = before.servicesByName
        let starting = definition.services.filter { spec in
            let runsNowhere = held[spec.name] == nil || held[spec.name]?.spec?.replicated?.replicas == 0
            return runsNowhere && spec.replicated?.replicas != 0
        }
        for spec in starting {
            for left in before.services where !named.contains(left.name) {
                guard let writer = try SecondWriter(spec, beside: left, session) else { continue }
                guard writer.isSameProgram else {
                    session.printWarning(writer.warning(about: spec.name))
                    continue
                }
                throw writer.refusal(
                    try: "if \(spec.name) replaces it: conclave service scale \(left.name)=0, then deploy with --prune")
            }
        }
    }

    /// Names the services that inactive profiles leave out. Unlike the notes about the files, this appears at every
    /// deploy, because a user can forget `--profile` without changing any file.
    private func noteInactiveServices() {
        guard !definition.inactiveServices.isEmpty else { return }
        let names = definition.inactiveServices.joined(separator: ", ")
        session.printNote("Left out, since their profiles are not active: \(names.printable); --profile adds them")
    }

    /// Docker Swarm can only be in the way of a network that is new to the cluster, so only those are checked.
    private func swarmNetworks() throws(Failure) -> SwarmNetworks {
        let used = Set(before.services.flatMap { $0.spec?.task?.networkNames ?? [] })
        let named = definition.networks.map(\.name) + definition.services.flatMap { $0.task?.networkNames ?? [] }
        let new = Set(named).subtracting(used)
        return SwarmNetworks(of: stack, naming: new.isEmpty ? [] : new.subtracting(try networks.knownNames()), session)
    }

    /// Tells the user what the deploy has changed, and gives advice about the changed services.
    private mutating func reportChanges(_ after: StackObjects) {
        let lines = after.changes(since: before)
        let updated = after.changedServices(since: before)
        (lines.isEmpty ? ["Nothing has changed in stack \(stack.printable)"] : lines).forEach(session.printNote)
        for name in lineEnded where after.secrets[name]?.current != before.secrets[name]?.current {
            session.note(.newline, of: name)
        }
        folders.announceCreatedFolders(of: updated)
        // Only the unchanged services are checked here. For the others, the cluster's reply had this warning.
        RemadeFolders.warnOfRestarts(
            of: after.services.filter { service in !updated.contains { $0.id == service.id } }, session)
        // Advice is given only for changed services. If every deploy repeated it, nobody would read it.
        let changed = Set(updated.map(\.name))
        let specs = definition.services.filter { changed.contains($0.name) }
        for case let advice? in [Self.socketAdvice(for: specs), secureAdvice(for: specs)] { session.printNote(advice) }
        if !changed.isEmpty || before.services.count > after.services.count { noteLeftDrivers(in: after) }
        let held = after.services.filter { $0.hold != nil }.map(\.name)
        if !held.isEmpty, !session.parsed.has("wait") {
            session.printNote(
                "Held back until what they need is ready: \(held.joined(separator: ", ")); --wait waits for them")
        }
        // A moved tag needs no warning if the service gets the new image anyway, as a changed one without a digest
        // does.
        let stale = after.services.filter { service in
            let takesPresentImage = service.imageDigest.isEmpty && changed.contains(service.name)
            return movedTags.contains(service.name) && !takesPresentImage
        }
        if !stale.isEmpty {
            session.printWarning(
                "the image's tag has moved for \(stale.map(\.name).joined(separator: ", ")), and the earlier image keeps "
                    + "running; --resolve-image always deploys the new one")
        } else if keepsImage, changed.isEmpty, after.changedValues(since: before).isEmpty {
            session.printNote("Unchanged tags keep their images; --resolve-image always looks them up")
        }
    }

    /// Uploads the whole stack, and publishes it. If the cluster refuses it, the drivers' new secrets are taken back. If
    /// the outcome is unknown they stay, since the services may be using them.
    private mutating func publishStack(after drivers: StackDrivers) throws(Failure) -> Reply {
        do throws(Failure) { try uploadStack() } catch {
            if !error.leavesOutcomeUnknown { drivers.takeBackSecrets() }
            throw error
        }
        do throws(Failure) { return try upload.publishPieces() } catch {
            if !error.leavesOutcomeUnknown { drivers.takeBackSecrets() }
            throw failure(error)
        }
    }

    /// Names the secrets that have left the files and still have a driver. A deploy removes no secret, so the driver
    /// would go on creating credentials that nobody knows about.
    private func noteLeftDrivers(in objects: StackObjects) {
        let declared = Set(definition.secrets.map { $0.name.lowercased() })
        for (name, held) in objects.secrets.sorted(by: { $0.key < $1.key }) where !declared.contains(name.lowercased())
        {
            guard held.secret.spec?.driver != nil || declared.contains(held.secret.head.lowercased()) else { continue }
            let renewal = held.secret.rotation?.awaitsService == true ? "" : ", and its driver still renews it"
            session.printNote("Secret \(name) is not in the files\(renewal); to remove it: conclave secret rm \(name)")
        }
    }

    /// `stack rm` removes the secrets that a stack has created. If the files now declare one of them as external, the
    /// user expects it to outlive the stack, so it is marked to be kept.
    private func keepExternalSecrets() throws(Failure) {
        let names = Set(definition.secrets.filter { $0.source == .external }.map(\.name))
        for secret in names.sorted().compactMap({ before.secrets[$0]?.secret }) {
            if let requested = secret.keepAsExternal(of: stack) { _ = try session.askDaemon(.replaceSecret(requested)) }
        }
    }

    /// Advice for the services that mount Docker's socket without limiting it by `x-conclave-docker-api`; `nil`: none
    /// does.
    static func socketAdvice(for services: [ServiceSpec]) -> String? {
        let names = services.filter { service in
            guard let task = service.task else { return false }
            return task.dockerAPI == .unspecified && task.usesGateway
        }.map(\.name.printable)
        guard !names.isEmpty else { return nil }
        return "Docker's socket gives \(names.joined(separator: ", ")) root on the node; "
            + "to only read the cluster, set x-conclave-docker-api: discover"
    }

    /// Advice to run `stack secure`, if variables seem to have credentials in plain text.
    private func secureAdvice(for services: [ServiceSpec]) -> String? {
        let names = StackCredentials.plainVariables(of: services)
        guard let first = names.first else { return nil }
        return
            "\(first)\(names.count > 1 ? " and \(names.count - 1) more" : "") may be in plain text for anyone "
            + "who inspects the service; to move that into secrets: conclave stack secure \(files.commandLine(session))"
    }

    /// Shows what deploying would do; returns the exit code.
    mutating func previewStack() throws(Failure) -> Int32 {
        try folders.confirmSources(of: definition, over: before)
        try checkSources()
        try refuseSecondWriters()
        try swarmNetworks().refuseAny()
        try uploadStack()
        changes?.removals.forEach(session.printWarning)
        noteInactiveServices()
        return try upload.previewPieces(fields: changes?.fields ?? [:])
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
        for spec in definition.networks {
            let put = PutNetwork { $0.spec = spec }
            try naming(piece: "network \(spec.name)") { () throws(Failure) in try upload.stageNetwork(put) }
        }
        try stageSecrets(definition.secrets)
        for item in definition.configs where item.source != .external {
            if isUncompared(item), before.configs[item.name] != nil { continue }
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
        var services = try withImages()
        let held = before.servicesByName
        for index in services.indices { services[index].keepVariableOrder(of: held[services[index].name]?.spec) }
        changes = try StackChanges(deploying: services, of: definition, over: before)
        let remade = try RemadeFolders(among: before.services, session)
        for index in services.indices {
            if let service = held[services[index].name] { remade.renewTasks(of: service, in: &services[index]) }
        }
        for service in services {
            let put = PutService { $0.spec = service }
            try naming(piece: "service \(service.name)") { () throws(Failure) in
                try upload.stagePiece(.service(put))
            }
        }
    }

    /// Whether an object's content is unknown because this is a dry run, which runs no `x-from-command`. An existing
    /// object is then assumed to be unchanged.
    private func isUncompared(_ item: StackDefinition.Item) -> Bool {
        if case .command = item.source { session.parsed.has("dry-run") } else { false }
    }

    private var change: VersionChange? { session.parsed.has("force") ? VersionChange { $0.force = true } : nil }

    private mutating func stageSecrets(_ items: [StackDefinition.Item]) throws(Failure) {
        for item in items where item.isSent {
            if isUncompared(item), before.secrets[item.name] != nil { continue }
            var put = PutSecret {
                $0.spec = item.secretSpec
                $0.change = change
            }
            if repeated.contains(item.name) { put.change = VersionChange { $0.rotate = true } }
            try naming(piece: "secret \(item.name)") { () throws(Failure) in
                switch item.source {
                case .driver: break
                case .generated(let recipe): put.change = VersionChange { $0.recipe = recipe }
                default: put.value = try value(item)
                }
                if case .file = item.source {
                    put.change = put.change ?? VersionChange()
                    put.change?.isFromFile = true
                }
                if let value = put.value { noteStrayBytes(in: value, of: item.name) }
                try upload.stagePiece(.secret(put))
            }
        }
    }

    /// Points out bytes that are probably not meant to be in a secret. A final newline is common in files, so its note
    /// waits until the deploy has turned out to store a new version.
    private mutating func noteStrayBytes(in value: SecretBox, of name: String) {
        guard let stray = StrayBytes(value) else { return }
        if stray == .newline { lineEnded.append(name) } else { session.note(stray, of: name) }
    }

    /// Deploys the secrets of new and changed drivers with their seeds, and waits for their values.
    private mutating func deployDrivers(_ drivers: StackDrivers) throws(Failure) -> [RolloutID] {
        repeated = drivers.repeated
        guard !drivers.items.isEmpty else { return [] }
        var firstStage = self
        firstStage.upload = try PieceUpload(stack: stack, isWhole: false, session)
        do throws(Failure) { try firstStage.stageSecrets(drivers.items) } catch {
            firstStage.upload.discardPieces(after: error)
            throw error
        }
        do throws(Failure) {
            return try [firstStage.upload.publishPieces().rolloutID] + drivers.awaitValues()
        } catch {
            throw failure(error)
        }
    }

    /// Explains a failure of the request that publishes the pieces. If only its reply was lost, the stack may have been
    /// deployed, and the message must not say otherwise.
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

    /// The services as they are sent: with their images resolved as `--resolve-image` says, and with their registry
    /// logins.
    ///
    /// A service gets the first of these logins: the one that its file names; this user's own, which
    /// `--with-registry-auth` stores as a secret of the stack; the one that the running service has.
    private mutating func withImages() throws(Failure) -> [ServiceSpec] {
        let held = before.services
        var logins: [String: SecretReference] = [:]
        if session.parsed.has("with-registry-auth") {
            let images = definition.services.compactMap { $0.task?.container }.filter { $0.registry == nil }.map(
                \.image)
            for registry in Set(images.map { ImageName($0).registry }).sorted() {
                logins[registry] = try stageLogin(registry, for: images + held.compactMap(\.image))
            }
        }
        let byName = before.servicesByName
        var resolution = ImageResolution(session)
        var services = definition.services
        for (index, service) in definition.services.enumerated() {
            try resolution.keepDockersImage(
                in: &services[index], held: byName[service.name],
                isAlwaysPulled: definition.alwaysPulled.contains(service.name))
        }
        let images = Dictionary(services.map { ($0.name, $0.task?.container?.image) }) { first, _ in first }
        try resolution.findRebuilt(among: held.filter { images[$0.name] == $0.spec?.task?.container?.image }, session)
        let awaited = Set(services.flatMap(\.dependencies).filter(\.awaitsCompletion).map(\.service))
        for (index, service) in services.enumerated() {
            guard var container = service.task?.container else { continue }
            if container.registry == nil {
                RegistrySecret.carryOverLogin(byName[service.name]?.spec?.task?.container, in: &container)
                // A login from one of the stack's own drivers is not carried over: the files have stopped naming it.
                if isOfOwnDriver(container.registry?.secretName) { container.registry = nil }
                if let login = logins[ImageName(container.image).registry] { container.registry = login }
            }
            try resolution.applyMode(
                to: &container, held: byName[service.name],
                isAlwaysPulled: definition.alwaysPulled.contains(service.name))
            services[index].task?.container = container
            services[index].keepDockersSpelling(
                of: byName[service.name]?.spec, isAwaited: awaited.contains(service.name))
        }
        for warning in resolution.warnings { session.printWarning(warning) }
        keepsImage = resolution.keepsImage
        movedTags = resolution.moved
        return services
    }

    private func isOfOwnDriver(_ secret: String?) -> Bool {
        definition.secrets.contains { $0.name == secret && $0.source == .driver }
    }

    private mutating func stageLogin(_ registry: String, for images: [String]) throws(Failure) -> SecretReference? {
        guard let login = try RegistryAuth.credentials(for: registry, session) else { return nil }
        let name = RegistrySecret.secretName(registry, stack: stack)
        var spec = RegistrySecret.spec(registry, name)
        spec.labels[StackLabel.namespace] = stack
        var staged: PutSecret?
        try RegistryAuth.storeLogin(login, to: registry, as: spec, for: images, session) { staged = $0 }
        if let staged {
            try naming(piece: "secret \(name)") { () throws(Failure) in try upload.stagePiece(.secret(staged)) }
        }
        return RegistrySecret.reference(name)
    }

    // MARK: Values

    /// Checks that every file, variable and registry login is there, and runs the commands that supply values. This
    /// comes before the upload, because the pieces of an abandoned upload take up the managers' space for a while.
    private mutating func checkSources() throws(Failure) {
        for container in definition.services.compactMap({ $0.task?.container }) {
            guard let name = container.registry?.secretName, !isOfOwnDriver(name) else { continue }
            _ = try RegistryAuth.findLogin(name, for: container.image, session)
        }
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
        return SecretBox(text: text)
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
        guard let value = context.variables(at: item.mark)[name] else {
            throw Failure(.invalid, "\(item.mark): \(item.name) is the variable \(name.printable), which is not set")
        }
        return value
    }
}
