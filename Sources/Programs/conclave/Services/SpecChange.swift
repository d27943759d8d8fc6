import CommandLine
import Compose
import Meanings
import Model
import Registries
import Text
import Wire

/// Turns the options of `service update` into a new spec.
enum SpecChange {
    static func applyUpdateOptions(to service: Service, _ session: Session) throws(Failure) -> ServiceSpec {
        let parsed = session.parsed
        var spec = service.spec ?? ServiceSpec()
        changeLabels(&spec.labels, "label", session)
        SpecFlags.applyVolumePolicy(&spec.labels, session)
        try SpecFlags.applyDisposablePaths(
            &spec.labels, adding: "disposable-add", removing: parsed.list("disposable-rm"), session)
        try ModeFlags.applyModeFlags(&spec, session)
        var task = spec.task ?? TaskSpec()
        try changeProgram(&task, session)
        try changeContainer(&task, of: service, session)
        try changePlacement(&task, session)
        try SpecFlags.checkDockerAPI(against: spec.labels, session)
        try SpecFlags.apply(&task, session)
        try RegistryAuth.attachLogin(&task, of: spec, session)
        if parsed.has("force") { task.forceUpdate &+= 1 }
        if parsed.has("no-deps") { spec.dependencies = [] }
        spec.task = task
        try PortFlags.applyPortFlags(&spec, session)
        try UpdateFlags.applyUpdateFlags(&spec, session)
        return spec
    }

    // MARK: - The program

    private static func changeProgram(_ task: inout TaskSpec, _ session: Session) throws(Failure) {
        let parsed = session.parsed
        var program = task.program ?? ProgramSpec()
        if parsed.arguments.count > 1 {
            guard task.container == nil else {
                throw Failure(
                    .invalid, "the service runs an image, not a host program", try: "--args or --image")
            }
            program.command = [parsed.arguments[1]]
            program.arguments = Array(parsed.arguments.dropFirst(2))
        }
        if let words = parsed.text("args") { program.arguments = try ShellWords.split(words, of: "args") }
        let added = ProgramInputs.keepingOwnTemplates(ProgramInputs.variables(parsed.list("env-add")), session)
        program.environment = ProgramInputs.merged(program.environment, added, without: parsed.list("env-rm"))
        try changeFiles(&program, isContainer: task.container != nil, session)
        try changeItems(&program.mounts, by: \.target, "mount", session, MountInput.parseMount)
        try changeItems(&program.ulimits, by: \.name, "ulimit", session, ProgramInputs.ulimit)
        let left = parsed.list("group-rm")
        program.groups = program.groups.without(left).joined(with: parsed.list("group-add"))
        try changeHosts(&program, session)
        task.program = program
    }

    /// Removes the items that `--FLAG-rm` names, and adds those of `--FLAG-add`, replacing items of the same name.
    private static func changeItems<Item>(
        _ items: inout [Item], by name: KeyPath<Item, String>, _ flag: String, _ session: Session,
        _ read: (String) throws(Failure) -> Item
    ) throws(Failure) {
        let added = try session.parsed.list("\(flag)-add").map(read)
        items = items.without(session.parsed.list("\(flag)-rm")) { $0[keyPath: name] }
        items = items.superseded(by: added) { $0[keyPath: name] }
    }

    private static func changeHosts(_ program: inout ProgramSpec, _ session: Session) throws(Failure) {
        var removed: [String] = []
        for text in session.parsed.list("host-rm") { removed.append(try ProgramInputs.host(text)) }
        var added: [String] = []
        for text in session.parsed.list("host-add") { added.append(try ProgramInputs.host(text)) }
        program.hosts = program.hosts.without(removed).joined(with: added)
    }

    static func changeFiles(_ program: inout ProgramSpec, isContainer: Bool, _ session: Session) throws(Failure) {
        try removeReferences(from: &program.secrets, "secret", id: \.secretID.description, name: \.secretName, session)
        // A reference with the same target is replaced, so that one update can switch a service to another secret.
        let secrets = try FileReference.parseAll(
            session.parsed.list("secret-add"), kind: "secret", isOfGrant: session.isAboutGrant
        ).map(\.secret)
        program.secrets = program.secrets.superseded(by: secrets) { $0.target?.label ?? "" }
        try removeReferences(from: &program.configs, "config", id: \.configID.description, name: \.configName, session)
        let configs = try FileReference.parseAll(
            session.parsed.list("config-add"), kind: "config", isOfGrant: session.isAboutGrant
        )
        .map { isContainer ? $0.config.inContainer : $0.config }
        program.configs = program.configs.superseded(by: configs) { $0.target?.label ?? "" }
    }

    /// Removes the references that `--KIND-rm` means: by whole ID, else by name in any case, else by a prefix of the ID.
    private static func removeReferences<Reference>(
        from references: inout [Reference], _ kind: String, id: (Reference) -> String, name: (Reference) -> String,
        _ session: Session
    ) throws(Failure) {
        let all = references
        for text in session.parsed.list("\(kind)-rm") {
            var meant = all.filter { id($0) == text }
            if meant.isEmpty { meant = all.filter { name($0).lowercased() == text.lowercased() } }
            if meant.isEmpty, text.count >= leastIDPrefix { meant = all.filter { id($0).hasPrefix(text) } }
            guard let first = meant.first else { throw absent(kind, text, from: session.receiverKind) }
            let ids = Set(meant.map(id)).sorted()
            guard ids.count == 1 else { throw Failure(ambiguous: kind, text, ids: ids) }
            references.removeAll { id($0) == id(first) && name($0) == name(first) }
        }
    }

    private static func absent(_ kind: String, _ name: String, from user: String) -> Failure {
        Failure(
            .notFound, "the \(user) does not use a \(kind) '\(name.printable)'",
            try: "conclave \(user) inspect --pretty \(user.uppercased()) lists the ones that it uses")
    }

    // MARK: - Image, networks and placement

    private static func changeContainer(_ task: inout TaskSpec, of service: Service, _ session: Session) throws(Failure)
    {
        let parsed = session.parsed
        if var container = task.container {
            if let image = parsed.text("image") { changeImage(of: &container, to: image, in: service, session) }
            RegistrySecret.carryOverLogin(task.container, in: &container)
            changeLabels(&container.labels, "container-label", session)
            task.container = container
        } else {
            for flag in ["image", "container-label-add", "container-label-rm", "entrypoint"] where parsed.isGiven(flag)
            {
                throw Failure(.invalid, "--\(flag) is for images; the service runs a host program")
            }
        }
        try changeItems(&task.networks, by: \.network, "network", session, ProgramInputs.network)
    }

    /// Giving the same tag again requests a new lookup of its digest.
    private static func changeImage(
        of container: inout ContainerSpec, to image: String, in service: Service, _ session: Session
    ) {
        let isSame = ImageName(image) == ImageName(container.image)
        container.lookup = isSame && ImageName(image).digest == nil ? service.nextLookup : 0
        container.image = image
        container.unpinned = false
        guard let pinned = PinnedTag(of: service, namedBy: image) else { return }
        // The nodes have a login of their own, so one that can't be read here does not stop the update.
        let login = try? RegistryLogins.ofUser().login(for: pinned.tag.registry, warn: { _ in })
        let outcome = TagLookup.resolve(pinned.tag, with: login, forNodesOf: session)
        if let warning = pinned.lookUpOrKeep(in: &container, after: outcome) { session.printWarning(warning) }
    }

    private static func changePlacement(_ task: inout TaskSpec, _ session: Session) throws(Failure) {
        let parsed = session.parsed
        var placement = task.placement ?? Placement()
        let removed = parsed.list("constraint-rm")
        placement.constraints = placement.constraints.without(removed)
            .joined(with: parsed.list("constraint-add"))
        var left: [String] = []
        var right: [String] = []
        for text in parsed.list("placement-pref-rm") { left.append(try ProgramInputs.preference(text)) }
        for text in parsed.list("placement-pref-add") { right.append(try ProgramInputs.preference(text)) }
        placement.spread = placement.spread.without(left).joined(with: right)
        if placement != Placement() || task.placement != nil { task.placement = placement }
    }

    static func changeLabels(_ labels: inout StringMap, _ flag: String, _ session: Session) {
        for key in session.parsed.list("\(flag)-rm") { labels[key] = nil }
        for pair in session.labels(session.parsed.list("\(flag)-add")).pairs { labels[pair.key] = pair.value }
    }
}
