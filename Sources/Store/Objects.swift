import Model

// Properties that are derived from the objects' fields.

extension Secret {
    package var name: String { spec?.name ?? "" }
    /// The version that unpinned references get.
    package var current: SecretVersion? { versions.last }
}

extension Config {
    package var name: String { spec?.name ?? "" }
}

extension Service {
    package var name: String { spec?.name ?? "" }
    /// Whether there is a previous spec and everything that it names still exists.
    package var canRollBack: Bool { previousSpec != nil && !previousUnusable }
    /// Whether some of the service's tasks may still run the previous spec.
    var isBeingUpdated: Bool {
        guard let previousSpec, previousSpec.task != spec?.task else { return false }
        // Unspecified: no leader has started the update yet.
        return [.unspecified, .updating, .paused].contains(updateStatus?.state ?? .unspecified)
    }
    /// A running update may fail and then needs the previous spec, unless that spec names a removed object.
    private var specsInUse: [ServiceSpec?] {
        updateStatus?.state == .updating && canRollBack ? [spec, previousSpec] : [spec]
    }
    /// Whether the image's digest is still unknown: it is known only once a node has fetched the image.
    package var awaitsDigest: Bool {
        guard imageDigest.isEmpty, let image = spec?.task?.container?.image else { return false }
        return ImageName(image).digest == nil
    }
    /// Replaces the spec. A changed image clears the digest; the previous spec keeps the digest that was found for it.
    mutating func replaceSpec(by new: ServiceSpec) {
        if isBeingUpdated, new.task == spec?.task {
            // Scaled during an update: a rollback still returns to the task spec from before the update.
            previousSpec?.replicated = new.replicated
            spec = new
            return
        }
        previousSpec = spec
        previousImageDigest = imageDigest
        // The objects that the current spec names were in use until now, so they exist.
        previousUnusable = false
        if new.task?.isOfSameImage(as: spec?.task) != true { imageDigest = "" }
        spec = new
    }

    mutating func swapSpecs() {
        swap(&spec, &previousSpec)
        swap(&imageDigest, &previousImageDigest)
    }

    var namedSecrets: [SecretID] { specsInUse.flatMap { ($0?.task).secretIDs } }
    var namedConfigs: [ConfigID] { specsInUse.flatMap { ($0?.task).configIDs } }
}

extension TaskSpec {
    /// How many secrets and configs a task is given.
    package var fileCount: Int { secrets.count + (program?.configs.count ?? 0) }
}

extension TaskSpec? {
    package var secretIDs: [SecretID] { self?.secrets.map(\.secretID) ?? [] }
    package var configIDs: [ConfigID] { self?.program?.configs.map(\.configID) ?? [] }
}

extension TaskState {
    /// Whether the task has stopped for good.
    package var hasEnded: Bool { self >= .complete }
}

extension TaskState: Comparable {
    public static func < (left: TaskState, right: TaskState) -> Bool { left.rawValue < right.rawValue }
}

extension StoredTask {
    /// The stored state; the leader's observations are newer.
    package var state: TaskState { status?.state ?? .unspecified }
    package var hasEnded: Bool { state.hasEnded }
    /// Whether the task holds, or may come to hold, its secrets and configs: not ended, and not given up before it had
    /// a node.
    package var isAlive: Bool { !hasEnded && !(nodeID == .none && desired > .running) }
    /// The task's name, such as `web.1`; for a global service, `web.` and the node's ID.
    package var name: String { slot > 0 ? "\(serviceName).\(slot)" : "\(serviceName).\(boundNode)" }
}
