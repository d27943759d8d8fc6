import Platform

extension TaskLaunch {
    /// The path of the task's in-memory file system: the parent of its secrets folder. `nil`: the task has none.
    package var memoryFolder: String? {
        guard let path = secretsDirectory ?? configsDirectory, let slash = path.lastIndex(of: "/") else { return nil }
        return String(path[..<slash])
    }
}
