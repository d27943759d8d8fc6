import Model
import Wire

/// Refuses a grant's spec that asks for more than a folder of files.
///
/// A grant is stored as a service, so its spec could hold any setting of a service. But it runs no program, and
/// settings such as ports, variables or a restart would silently have no effect. These checks come on top of those for
/// every service.
enum GrantSpecRules {
    /// Checks a grant's spec, and does nothing for a service's.
    static func checkGrant(_ spec: ServiceSpec, earlier: EarlierRules) throws(Failure) {
        guard let task = spec.task, let grant = task.grant else { return }
        // The code is the one that earlier versions give to a service without a runtime.
        if earlier.lacksGrants {
            throw Failure(.invalid, "grants need level 9")
        }
        guard spec == bareGrant(of: spec), spec.labels[StackLabel.namespace] == nil else {
            throw Failure(
                .invalid, "grant \(spec.name) has settings of a service or a stack",
                why: "a grant has only labels, nodes, secrets, configs and their reactions")
        }
        guard grant.nodes.count <= GrantLimits.namedNodes, grant.nodes.allSatisfy({ NodeID($0) != nil }) else {
            throw Failure(
                .invalid, "a grant can name at most \(GrantLimits.namedNodes) nodes, each by its ID",
                try: "a label on the nodes, and --constraint node.labels.KEY==VALUE")
        }
        let files = spec.task.files
        guard !files.isEmpty else {
            throw Failure(
                .invalid, "grant \(spec.name) needs a secret or a config",
                why: "a program could take an empty folder for a login without a password", try: "--secret NAME")
        }
        var uses: [Targets.Use] = []
        for file in files { uses.append(try use(of: file)) }
        try Targets.checkConflicts(uses)
    }

    /// Checks one file's target, and returns the path that it takes. Secrets and configs share the folder, so they all
    /// count as secrets when paths are compared.
    private static func use(of file: SourceReference) throws(Failure) -> Targets.Use {
        let target = file.target ?? FileTarget()
        guard !target.isVariable, !target.name.hasPrefix("/") else {
            throw Failure(
                .invalid, "invalid target '\(target.label)': a grant gives only files in its folder",
                why: "each consumer chooses where that folder appears",
                try: target.isVariable
                    ? "leave env= out; only a service gets variables" : "a relative path, as target=\(file.name)")
        }
        guard file.reaction?.restart != true else {
            throw Failure(
                .invalid, "a grant's folder can't be restarted", try: "the command \(Reaction.restartConsumers)")
        }
        return Targets.Use(kind: .secret, name: file.name, path: try Targets.normalised(target.name, .secret))
    }

    /// A copy of the spec with only the fields that a grant may have. A valid spec equals that copy.
    private static func bareGrant(of spec: ServiceSpec) -> ServiceSpec {
        var program = ProgramSpec()
        program.secrets = spec.task?.program?.secrets ?? []
        program.configs = spec.task?.program?.configs ?? []
        program.reaction = spec.task?.program?.reaction
        var task = TaskSpec()
        task.program = program
        task.grant = spec.task?.grant
        task.memory = spec.task?.memory ?? .unspecified
        task.placement = spec.task?.placement.map { given in Placement { $0.constraints = given.constraints } }
        var bare = ServiceSpec()
        bare.name = spec.name
        bare.labels = spec.labels
        bare.global = GlobalMode()
        bare.task = task
        return bare
    }
}
