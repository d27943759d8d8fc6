import Model

extension FileLocation {
    /// The maximum number of path components in one target. Wiping descends recursively, so the depth is bounded.
    package static let maxParts = 32
}

extension ConfigReference {
    /// The reference as a person means it for a container: a relative target starts at `/`, as in Swarm.
    ///
    /// Clients apply this to what they read. In a stored spec a relative target is below `/run/configs`.
    package var inContainer: ConfigReference {
        guard let name = target?.name, !name.isEmpty, !name.hasPrefix("/") else { return self }
        var reference = self
        reference.target?.name = "/" + name
        return reference
    }
}
