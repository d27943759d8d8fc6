import Model
import SharedRules
import Store

// Apply stores a service's spec only if it is well formed, and if the secrets, configs and versions that it names
// exist. This file runs those checks, and brings each *target* (the path at which a task sees a secret or config) into
// one form. The order of the checks matters: it decides which error a replayed entry gets.

extension ServiceRules {
    /// Checks a service's spec and normalises its targets.
    static func checkAndNormaliseSpec(_ spec: inout ServiceSpec, _ tx: Transaction) throws(Failure) {
        spec.task?.program?.variableTemplates = []
        try Names.checkLabels(labels: spec.labels)
        if !tx.earlier.lacksSpecSizeLimit { try ServiceSpecRules.checkSize(of: spec) }
        try GrantSpecRules.checkGrant(spec, earlier: tx.earlier)
        try ServiceSpecRules.checkServiceSpec(spec)
        guard var task = spec.task, var program = task.program else {
            throw Failure(.invalid, "TaskSpec: missing runtime")
        }
        try TaskSpecRules.checkTaskSpec(task, earlier: tx.earlier)
        guard tx.earlier.allowsAnyAttachment || !task.isAttached || spec.job?.isOneOff == true else {
            throw Failure(.invalid, "only a one-off job can wait for a client's streams")
        }
        // A log may hold such a spec. Earlier releases refused it after the checks above, and the error's code is part
        // of the state hash.
        if tx.earlier.refusesVariables(of: spec.task) {
            throw Failure(.invalid, "variables, and verify beside a restart, need level 9")
        }
        _ = try Placeholders(tryOut: spec, earlier: tx.earlier).filled(program)
        let oldNames = tx.store.service(named: spec.name)?.spec?.writtenNames ?? []
        try Names.checkUnreserved(spec.writtenNames, beside: oldNames, of: spec.name, tx.context)
        let isContainer = task.container != nil
        var targets: [Targets.Use] = []
        for index in program.secrets.indices {
            let target = try target(of: program.secrets[index], isContainer)
            targets.append(Targets.Use(.secret, program.secrets[index].secretName, at: target))
            program.secrets[index].target = target
        }
        for index in program.configs.indices {
            let target = try target(of: program.configs[index], isContainer)
            targets.append(Targets.Use(.config, program.configs[index].configName, at: target))
            program.configs[index].target = target
        }
        try Targets.checkConflicts(targets)
        task.program = program
        spec.task = task
        try checkPresent(task, tx)
        try TemplateReferenceRules.resolveTemplates(of: &spec, tx)
        try IdentityTokenRules.admitTokens(of: &spec, tx.store)
    }

    private static func target(of reference: SecretReference, _ isContainer: Bool) throws(Failure) -> FileTarget {
        guard reference.secretID != .none, !reference.secretName.isEmpty else {
            throw Failure(.invalid, "malformed secret reference")
        }
        return try target(reference.target, .secret, isContainer)
    }

    private static func target(of reference: ConfigReference, _ isContainer: Bool) throws(Failure) -> FileTarget {
        guard reference.configID != .none, !reference.configName.isEmpty else {
            throw Failure(.invalid, "malformed config reference")
        }
        return try target(reference.target, .config, isContainer)
    }

    private static func target(
        _ target: FileTarget?, _ kind: Targets.Kind, _ isContainer: Bool
    ) throws(Failure) -> FileTarget {
        guard var target else {
            throw Failure(.invalid, "malformed \(kind.rawValue) reference, no target provided")
        }
        guard !target.isVariable else { return target }
        target.name = try Targets.normalised(target.name, kind, elsewhere: isContainer)
        guard target.mode <= 0o777 else {
            throw Failure(.invalid, "invalid mode of target '\(target.name)': it must be at most 0777")
        }
        for id in [target.uid, target.gid] where !id.isEmpty && UInt32(id) == nil {
            throw Failure(.invalid, "invalid owner '\(id)' of target '\(target.name)': it must be a number")
        }
        return target
    }
}

// MARK: - Referenced objects

extension ServiceRules {
    /// Refuses references to objects that do not exist, or that exist under another name.
    private static func checkPresent(_ task: TaskSpec, _ tx: Transaction) throws(Failure) {
        try checkNoneMissing(missing: tx.store.referenceCheck.missingSecrets(task), "secret")
        try checkNoneMissing(missing: tx.store.referenceCheck.missingConfigs(task), "config")
        var pins: [Source: UInt64] = [:]
        for reference in Optional(task).references {
            let kind = reference.source.kind
            let name = reference.name
            try MemberRules.checkObtained(reference, tx)
            guard tx.store.referenceCheck.hasVersion(reference) else {
                throw Failure(
                    .notFound, "\(kind) \(name) has no version \(reference.pin)",
                    why: tx.store.versioned(reference.source)?[version: reference.pin] == nil
                        ? "" : "its credential is not prepared",
                    try: "conclave \(kind) history \(name)")
            }
            if tx.earlier.allowsRetiredAndDoubleReferences { continue }
            // A task is given each secret and config once.
            if reference.pin == 0, let object = tx.store.versioned(reference.source),
                !tx.context.awaitsValues || !object.hook.isEmpty,
                [.retiring, .retired].contains(object[version: object.completed]?.credential)
            {
                throw Failure(
                    .conflict, "secret \(name) has no valid credential", why: "secret rm --retire has retired it",
                    try: "conclave secret update --wait \(name), with a new value")
            }
            guard pins.updateValue(reference.pin, forKey: reference.source) ?? reference.pin == reference.pin else {
                throw Failure(
                    .invalid, "a service can't have two versions of \(kind) \(name)",
                    try: "a separate \(kind) for the second value")
            }
        }
    }

    private static func checkNoneMissing(missing names: [String], _ kind: String) throws(Failure) {
        guard !names.isEmpty else { return }
        throw Failure(.notFound, "\(kind)\(names.count == 1 ? "" : "s") not found: \(names.joined(separator: ", "))")
    }
}
