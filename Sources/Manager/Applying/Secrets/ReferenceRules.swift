import Model
import Store
import Text

/// Resolves the secrets and configs that a service's spec names. Users write names, but a name can later belong to
/// another object, so the stored spec holds IDs.
package enum ReferenceRules {
    /// Fills in the IDs of secrets and configs that are referenced only by name.
    ///
    /// - Throws: `notFound` with all names that are missing.
    package static func resolvingReferences(_ spec: ServiceSpec?, _ store: ReplicatedStore) throws(Failure)
        -> ServiceSpec
    {
        guard var spec, var task = spec.task, var program = task.program else {
            throw Failure(
                .invalid, "a service needs a program to run",
                try: "conclave service create --name NAME --process -- /path/to/app")
        }
        var missing: [String] = []
        for index in program.secrets.indices { resolveSecret(&program.secrets[index], &missing, store) }
        if var registry = task.container?.registry {
            resolveSecret(&registry, &missing, store)
            task.container?.registry = registry
        }
        if !missing.isEmpty { throw missingFailure("secret", missing) }
        for index in program.configs.indices where program.configs[index].configID == .none {
            let name = program.configs[index].configName
            if let config = named(name, store) as Config? {
                program.configs[index].configID = config.id
                program.configs[index].configName = config.spec?.name ?? name
            } else {
                missing.append(name)
            }
        }
        if !missing.isEmpty { throw missingFailure("config", missing) }
        task.program = program
        spec.task = task
        return spec
    }

    /// Matches only a name or a full ID: with ID prefixes, a missing name could match another service's secret.
    private static func named(_ name: String, _ store: ReplicatedStore) -> Secret? {
        SecretID(name).flatMap { store.secrets[$0] } ?? store.secret(named: name)
    }
    private static func named(_ name: String, _ store: ReplicatedStore) -> Config? {
        ConfigID(name).flatMap { store.configs[$0] } ?? store.config(named: name)
    }

    private static func resolveSecret(
        _ reference: inout SecretReference, _ missing: inout [String], _ store: ReplicatedStore
    ) {
        guard reference.secretID == .none else { return }
        if let secret = named(reference.secretName, store) as Secret? {
            reference.secretID = secret.id
            reference.secretName = secret.spec?.name ?? reference.secretName
        } else {
            missing.append(reference.secretName)
        }
    }

    private static func missingFailure(_ kind: String, _ names: [String]) -> Failure {
        let list = names.joined(separator: ", ")
        return Failure(
            .notFound, names.count == 1 ? "\(kind) not found: \(list)" : "\(kind)s not found: \(list)",
            try:
                "conclave \(kind) create \(names.count == 1 ? list.shellWord : "NAME") FILE, or look for it with conclave \(kind) ls"
        )
    }
}

extension Secret {
    /// Refuses to hand out a secret that the cluster keeps for itself, whether as a task's file, as a driver's login or
    /// as a member of a driver's set.
    func checkCanBeGiven() throws(Failure) {
        switch traits.reach {
        case .anyone: break
        case .ownService: throw refusalToShare
        case .cluster(_, let advice):
            throw Failure(
                .denied, "secret \(name) can't be given to anything", why: "it holds \(traits.noun)", try: advice)
        }
    }
}
