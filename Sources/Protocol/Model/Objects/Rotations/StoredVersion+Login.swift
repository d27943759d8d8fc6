import DriverContract

extension StoredVersion {
    /// Whether the version is a login that a shipped driver for databases has made, or will make.
    package var isRotatingLogin: Bool {
        obtained.map { $0.prepares && DriverTraits.of($0.driver?.name).rotatesLogins } == true
    }

    /// Whether it is such a login, and should work now.
    package var isValidLogin: Bool { credential == .prepared && isRotatingLogin }
}

extension HookStatus {
    /// The latest try of the login itself; or, with a seed, of that seed's new version.
    package subscript(tryOf seed: SecretID) -> LoginTry? {
        get { tries.first { $0.seed?.secretID ?? .none == seed } }
        set {
            tries.removeAll { $0.seed?.secretID ?? .none == seed }
            if let newValue { tries.append(newValue) }
        }
    }

    package var ownTry: LoginTry? {
        get { self[tryOf: .none] }
        set { self[tryOf: .none] = newValue }
    }
}

extension LoginTry {
    package var isDue: Bool { answered == .zero }
}

extension CheckOutcome {
    /// Whether the server has said that the login does not work.
    package var deniesLogin: Bool { self == .refused || self == .gone }
}
