import CommandLine
import Meanings
import Model
import Text
import Wire

/// Turns the options of `grant create` and `grant update` into a spec.
enum GrantFlags {
    private static let holds: [GrantHold] = [.unspecified, .always, .onDemand]
    private static let fields = "NAME, or source=,target=,uid=,gid=,mode=,on-change=,verify=,timeout="

    private static let shared: [Flag] = [
        .boolean("all-nodes", nil, "Provide the files on every node, including nodes that join later"),
        .text("owner", nil, "uid[:gid]", "Numeric user and group ID that own the files (default root)"),
        .text("mode", nil, "mode", "Permissions of the files, in octal (default 0444)"),
        .list(
            "verify", nil, "command",
            "Check to run in each consumer before it gets new files: a command, builtin:certificate, or none"
        )
        .offering([.words([Reaction.certificateCheck, "none"])]),
        .text(
            "on-change", nil, "action",
            "Action to run after the files change: signal:NAME, exec:COMMAND, reload, restart or none"
        )
        .offering([.words(["signal:HUP", "reload", "restart", "none"])]),
        ReactionFlags.timeout,
        .choice(
            "hold", nil, holds.map(\.word),
            """
            Whether a node holds the files always, or only while a consumer uses them; auto means on-demand on \
            nodes with the volume plugin
            """),
        SpecFlags.secretMemory, .boolean("detach", "d", "Do not wait until the folders have the files"),
    ]

    static let create: [Flag] =
        [
            .list("secret", nil, "secret", "Secret to provide: \(fields)").offering(Offer.reference(to: .secrets)),
            .list("config", nil, "config", "Config to provide: \(fields)").offering(Offer.reference(to: .configs)),
            .list("node", nil, "list", "Name or ID of a node that may hold the files").offering([.nodes]),
            .list("constraint", nil, "list", "Constraint that the nodes must match, such as node.labels.tier==web"),
            Flags.label,
        ] + shared

    static let update: [Flag] =
        [
            .list("secret-add", nil, "secret", "Add or change a secret: \(fields)").offering(
                Offer.reference(to: .secrets)),
            .list("secret-rm", nil, "list", "Remove a secret by its name or ID").offering([.secrets]),
            .list("config-add", nil, "config", "Add or change a config: \(fields)").offering(
                Offer.reference(to: .configs)),
            .list("config-rm", nil, "list", "Remove a config by its name or ID").offering([.configs]),
            .list("node", nil, "list", "Replace the list of nodes with these names or IDs").offering([.nodes]),
            .list("node-add", nil, "list", "Add a node to the list, by its name or ID").offering([.nodes]),
            .list("node-rm", nil, "list", "Remove a node from the list, by its name or ID").offering([.nodes]),
            .list("constraint-add", nil, "list", "Add a constraint, such as node.labels.tier==web"),
            .list("constraint-rm", nil, "list", "Remove a constraint, written as it was added"), Flags.revision,
            Flags.dryRun,
        ] + Flags.labelChanges + shared

    static func makeSpec(_ session: Session) throws(Failure) -> ServiceSpec {
        var program = ProgramSpec()
        program.secrets = try FileReference.parseAll(session.parsed.list("secret"), kind: "secret", isOfGrant: true)
            .map(\.secret)
        program.configs = try FileReference.parseAll(session.parsed.list("config"), kind: "config", isOfGrant: true)
            .map(\.config)
        var spec = ServiceSpec()
        spec.name = session.parsed.arguments[0]
        spec.labels = session.labels(session.parsed.list("label"))
        spec.global = GlobalMode()
        spec.task = TaskSpec { $0.program = program }
        return try changeSpec(spec, session)
    }

    static func changeSpec(_ old: ServiceSpec, _ session: Session) throws(Failure) -> ServiceSpec {
        var spec = old
        var task = old.task ?? TaskSpec()
        var program = task.program ?? ProgramSpec()
        SpecChange.changeLabels(&spec.labels, "label", session)
        try SpecChange.changeFiles(&program, isContainer: false, session)
        FileReference.warnOfModes(in: ["secret", "config", "secret-add", "config-add"], session)
        try ReactionFlags.applyReactionFlags(&program, session)
        try changeNodes(&task, session)
        let before = task.grant?.defaults ?? FileTarget()
        let defaults = try changeDefaults(before, session)
        program.editTargets { $0.follow(defaults, after: before) }
        task.grant?.defaults = defaults
        if let hold = holds.first(where: { $0.word == session.parsed.text("hold") }) { task.grant?.hold = hold }
        SpecFlags.applySecretMemory(&task, session)
        task.program = program
        spec.task = task
        return spec
    }

    private static func changeDefaults(_ old: FileTarget, _ session: Session) throws(Failure) -> FileTarget {
        var defaults = old
        if let text = session.parsed.text("owner") {
            let parts = text.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
            guard parts.count <= 2, parts.allSatisfy({ UInt32($0) != nil }) else {
                throw session.invalid(text, "owner", "give numbers, such as 999 or 999:999; names differ between hosts")
            }
            defaults.uid = parts[0]
            if parts.count == 2 { defaults.gid = parts[1] }
        }
        if let text = session.parsed.text("mode") {
            defaults.mode = try FileReference.mode(text)
            session.printWarning(Quantities.doubt(aboutMode: text) ?? "")
        }
        return defaults
    }

    // MARK: - Nodes

    /// An empty list means any node, so no option may empty the list by accident.
    private static func changeNodes(_ task: inout TaskSpec, _ session: Session) throws(Failure) {
        let parsed = session.parsed
        var grant = task.grant ?? GrantSpec()
        var constraints = task.placement?.constraints ?? []
        let wasOpen = task.grant != nil && grant.nodes.isEmpty && constraints.isEmpty
        let added = parsed.list("constraint") + parsed.list("constraint-add")
        if parsed.has("all-nodes") {
            guard !parsed.isGiven("node") else {
                throw Failure(.invalid, "--all-nodes and --node can't be used together")
            }
            grant.nodes = []
            constraints = []
        }
        if let absent = parsed.list("constraint-rm").without(constraints).first {
            throw Failure(.notFound, "the grant has no constraint '\(absent.printable)'", try: inspection)
        }
        constraints = constraints.without(parsed.list("constraint-rm")).joined(with: added)
        grant.nodes = try changeList(grant.nodes, session)
        guard !grant.nodes.isEmpty || !constraints.isEmpty || wasOpen || parsed.has("all-nodes") else {
            throw Failure(
                .invalid, "a grant must specify which nodes may have its files",
                try: "--node NODE, a constraint such as node.labels.tier==web, or --all-nodes")
        }
        task.grant = grant
        task.placement = constraints.isEmpty ? nil : Placement { $0.constraints = constraints }
    }

    private static let inspection = "conclave grant inspect --pretty GRANT"

    private static func changeList(_ old: [String], _ session: Session) throws(Failure) -> [String] {
        func ids(_ flag: String) throws(Failure) -> [String] {
            try session.parsed.list(flag).map { (reference) throws(Failure) in
                // A node that was removed has only its ID.
                old.contains(reference)
                    ? reference : try NodeCommands.findNode(reference, session).node?.id.description ?? ""
            }
        }
        let list = session.parsed.isGiven("node") ? [String]().joined(with: try ids("node")) : old
        guard session.parsed.isGiven("node-add") || session.parsed.isGiven("node-rm") else { return list }
        guard !list.isEmpty else {
            throw Failure(
                .invalid, "the grant has no list of nodes", why: "it is for every node that meets its constraints",
                try: "change the constraints or the node's labels; or name all of its nodes with --node")
        }
        let removed = try ids("node-rm")
        if let (name, _) = zip(session.parsed.list("node-rm"), removed).first(where: { !list.contains($1) }) {
            throw Failure(.notFound, "the grant does not include node \(name)", try: inspection)
        }
        let changed = list.without(removed).joined(with: try ids("node-add"))
        guard !changed.isEmpty else {
            throw Failure(.invalid, "a grant can't lose its last node", try: "--node-add another, or conclave grant rm")
        }
        return changed
    }
}

extension ProgramSpec {
    fileprivate mutating func editTargets(_ edit: (inout FileTarget) -> Void) {
        func edited(_ target: FileTarget?) -> FileTarget {
            var target = target ?? FileTarget()
            edit(&target)
            return target
        }
        for index in secrets.indices { secrets[index].target = edited(secrets[index].target) }
        for index in configs.indices { configs[index].target = edited(configs[index].target) }
    }
}

extension FileTarget {
    /// Applies the grant's owner and mode to the file, unless the file overrides the grant's previous ones.
    fileprivate mutating func follow(_ defaults: FileTarget, after old: FileTarget) {
        if uid.isEmpty || uid == old.uid { uid = defaults.uid }
        if gid.isEmpty || gid == old.gid { gid = defaults.gid }
        if mode == 0 || mode == old.mode { mode = defaults.mode }
    }
}

// MARK: - Options that services have too

extension Session {
    var isAboutGrant: Bool { parsed.path.split(separator: " ").dropFirst().first == "grant" }
    /// The kind of object that the command gives secrets to.
    var receiverKind: String { isAboutGrant ? "grant" : "service" }
}
