extension TaskSpec {
    /// How many secrets and configs a task is given.
    package var fileCount: Int { secrets.count + (program?.configs.count ?? 0) }
}

extension TaskSpec? {
    package var secretIDs: [SecretID] { self?.secrets.map(\.secretID) ?? [] }
    package var configIDs: [ConfigID] { self?.program?.configs.map(\.configID) ?? [] }
}
