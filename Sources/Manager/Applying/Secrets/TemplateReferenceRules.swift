import Model
import SharedRules
import Store
import Wire

/// Refuses a template that a service's tasks could not fill in, before any task fails for it.
///
/// A template may name only secrets and configs that its service has, and none that is a template itself. For example,
/// `{{secret "db"}}` needs the service to have the secret `db`. Either side can change, so the rule is checked both for
/// a new spec and for a new version of a template.
enum TemplateReferenceRules {
    /// Records in the spec which environment variables are templates, and which files they name. If the program has
    /// changed, it also checks all the service's templates.
    static func resolveTemplates(of spec: inout ServiceSpec, _ tx: Transaction) throws(Failure) {
        if tx.earlier.lacksTemplates { return }
        let variables = try variableTemplates(of: spec)
        let names = ReferenceNames(spec.task.files)
        let taken = Set(spec.task?.program?.hiddenVariables ?? [])
        for (name, named) in variables {
            guard FileTarget.isVariableName(name), !taken.contains(name) else {
                throw Failure(
                    .invalid, "the variable \(name.quoted) can't be a template",
                    why: taken.contains(name) ? "a secret or config sets it too" : "its name has unusual characters",
                    try: "another name, of letters, digits and underscores")
            }
            let variable = VariableTemplate {
                $0.name = name
                $0.named = names.indices(of: named)
            }
            spec.task?.program?.variableTemplates.append(variable)
        }
        let held = tx.store.indexes.services.byName[spec.workload.storedName.folded].flatMap {
            tx.store.services[$0]?.spec?.task?.program
        }
        if spec.task?.program != held { try checkTemplates(of: spec, tx.store) }
    }

    private static func variableTemplates(of spec: ServiceSpec) throws(Failure) -> [(String, TemplateNames)] {
        guard let program = spec.task?.program, program.environment.contains(where: Placeholders.isTemplate) else {
            return []
        }
        var found: [(String, TemplateNames)] = []
        for (name, text) in program.environmentByName.sorted(by: { $0.key < $1.key }) {
            if let names = try TemplateRules.names(inVariable: name, text) { found.append((name, names)) }
        }
        return found
    }

    /// Refuses a template that one of the services which follow its secret or config could not fill in.
    static func checkFollowingServices(of source: Source, taking template: TemplateNames?, _ store: ReplicatedStore)
        throws(Failure)
    {
        guard let template else { return }
        for spec in store.serviceIDs(using: source).compactMap({ store.services[$0]?.spec })
        where spec.task.follows([source]) {
            try checkTemplates(of: spec, coming: [source: template], store)
        }
    }

    /// Checks every template among a spec's files and variables. `coming` holds new versions that are not stored yet.
    private static func checkTemplates(
        of spec: ServiceSpec, coming: [Source: TemplateNames] = [:], _ store: ReplicatedStore
    ) throws(Failure) {
        let files = spec.task.files
        let own = files.map { file in
            coming[file.source]
                ?? store.versioned(file.source).flatMap {
                    $0[version: file.pin == 0 ? store.currentVersion(of: $0) : file.pin]?.template
                }
        }
        let templates =
            zip(files, own).compactMap { file, names in names.map { ("\(file.source.kind) \(file.name)", $0) } }
            + (try variableTemplates(of: spec)).map { ("the variable \($0)", $1) }
        guard !templates.isEmpty else { return }
        let owner = spec.workload.description
        let names = ReferenceNames(files)
        guard templates.count <= TemplateRules.maxPerService else {
            throw Failure(
                .invalid, "\(owner) can have at most \(TemplateRules.maxPerService) templates",
                try: "no template driver for the files that have no {{")
        }
        for (subject, template) in templates {
            for (kind, name) in template.withKinds where !name.isEmpty {
                guard let (index, suffix) = names.find(name, kind: kind),
                    suffix == nil || store.traits(of: files[Int(index)].source).hasTwoRounds
                else {
                    let targets = files.filter { $0.source.kind == kind }.compactMap(\.target).prefix(10)
                        .map { $0.isVariable ? $0.variable : $0.name }.joined(separator: ", ")
                    throw Failure(
                        .invalid, "\(subject) names the \(kind) \(name.quoted), which \(owner) does not have",
                        why: targets.isEmpty ? "it has no \(kind)s" : "the targets of its \(kind)s are: \(targets)",
                        try: names.find(name, kind: kind) != nil && !store.earlier.lacksSigningKeys
                            ? "only a signing key has that name; to mark one: conclave secret update --key signing NAME"
                            : "give it that \(kind), or correct the name in the template")
                }
                guard own[Int(index)] == nil else {
                    throw Failure(
                        .invalid, "\(subject) names the \(kind) \(name.quoted), which is a template itself",
                        try: "name the secrets and configs that it is made from")
                }
            }
        }
    }
}
