import Wire

extension Secret {
    package var rotationSpec: RotationSpec { spec?.rotation ?? RotationSpec() }
    package var driverName: String { spec?.driver?.name ?? "" }

    /// Whether a driver gives the values, its own or that of its set.
    @inlinable package var isObtained: Bool { spec?.driver != nil || !head.isEmpty }

    /// `false`: the secret has no driver, schedule, seeds or set, and never had a rotation.
    @inlinable package var mayRotate: Bool { isObtained || spec?.rotation?.schedule != nil || rotation?.turn != nil }

    /// How a rotation generates a value; not in a way that tasks have refused, if another is known.
    package var rotationRecipe: String {
        versions.last { !$0.recipe.isEmpty && !$0.rolledBack }?.recipe ?? rotation?.recipe ?? ""
    }

    /// Whether the secret's programs would be run differently.
    package func hasOtherInputs(than old: Secret?) -> Bool {
        guard let old else { return true }
        let new = rotationSpec
        let was = old.rotationSpec
        return spec?.driver != old.spec?.driver || new.seeds != was.seeds || new.members != was.members
            || new.hookOptions != was.hookOptions
    }

    /// Whether neither a driver nor a hook sets the secret's new values on a server.
    package var updatesNoServer: Bool { !isObtained && hook.isEmpty }
}

extension RotationSpec {
    package var seedNames: [String] { seeds.pairs.map(\.value) }
    package var memberNames: [String] { members.pairs.map(\.value) }

    /// The variable in which a hook or a driver finds an option.
    package static func variable(ofOption key: String) -> String {
        "CONCLAVE_OPT_" + String(key.uppercased().map { $0 == "-" || $0 == "." ? "_" : $0 })
    }
}

extension SecretSpec {
    /// Keeps what a stack file does not say: all of the rotation if it names no driver, else the members that it lacks.
    ///
    /// The schedule of a generated signing key is always the file's. Whoever takes `x-rotate` or `x-key` out of it, perhaps
    /// because the key also encrypts, expects no further change.
    package mutating func keepRotation(of held: Secret, earlier: EarlierRules = .none) {
        guard driver != nil else {
            let stated = rotation
            driver = held.spec?.driver
            rotation = held.spec?.rotation
            let isSigningKey = applicationKey == .signing || held.spec?.applicationKey == .signing
            guard !earlier.lacksSigningKeys, isSigningKey, isGeneratedOnce, driver == nil else { return }
            var kept = rotation ?? RotationSpec()
            kept.schedule = stated?.schedule ?? ""
            kept.rollout = stated?.rollout
            rotation = kept == RotationSpec() ? nil : kept
            return
        }
        var kept = rotation ?? RotationSpec()
        for (field, name) in held.rotationSpec.members.pairs
        where kept.members[field] == nil && !kept.memberNames.contains(name) {
            kept.members[field] = name
        }
        rotation = kept
    }
}
