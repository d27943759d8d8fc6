import Model

extension ReplicatedStore {
    /// A secret's traits at the store's level. A config is like an ordinary secret.
    @specialized(where Object == Secret)
    package func traits<Object: Versioned>(of object: Object) -> RoleTraits {
        (object as? Secret)?.traits(earlier: earlier) ?? SecretRole.ordinary.traits
    }

    package func traits(of source: Source) -> RoleTraits {
        guard case .secret(let id) = source else { return SecretRole.ordinary.traits }
        return secrets.read(id) { $0.traits(earlier: earlier) } ?? SecretRole.ordinary.traits
    }
}
