import Model

extension TaskSpec? {
    /// The mounts in which a task can leave files that outlive it.
    package var writableMounts: [Mount] { (self?.program?.mounts ?? []).filter { $0.type != .tmpfs && !$0.readOnly } }
}

extension Service {
    /// Whether its tasks have such mounts, or are known to have unnamed volumes that are handed on.
    package var writesData: Bool { !(spec?.task).writableMounts.isEmpty || !keptVolumes.isEmpty }
}
