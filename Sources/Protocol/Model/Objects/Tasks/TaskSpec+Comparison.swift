extension TaskSpec {
    /// Whether two specs are equal apart from placement, so that a task of one need not be replaced for the other.
    public func isEqualButPlacement(_ other: TaskSpec?) -> Bool {
        guard var other else { return false }
        other.placement = placement
        return self == other
    }

    /// Whether two specs ask for the same image; a different `lookup` asks for the tag to be resolved again.
    public func isOfSameImage(as other: TaskSpec?) -> Bool {
        container?.image == other?.container?.image && container?.lookup == other?.container?.lookup
    }

    /// Carries over the one-off requests `forceUpdate` and `lookup`, which a stack file does not mention, so that their
    /// absence does not replace the tasks.
    public mutating func keepOneOffRequests(of held: TaskSpec?) {
        forceUpdate = held?.forceUpdate ?? 0
        guard let before = held?.container, container?.image == before.image else { return }
        container?.lookup = before.lookup
        container?.unpinned = before.unpinned
    }

    /// Like `keepOneOffRequests`, for a deployment, which may itself ask for a new lookup or for new tasks.
    package mutating func keepOneOffRequests(of held: TaskSpec?, earlier: EarlierRules) {
        let asked = container
        let forced = forceUpdate
        keepOneOffRequests(of: held)
        if !earlier.ignoresForcedDeploys, held != nil { forceUpdate = max(forceUpdate, forced) }
        if !earlier.ignoresDeployedLookups, asked?.lookup ?? 0 > container?.lookup ?? 0 { container = asked }
    }
}

extension TaskStatus {
    /// The digest that the image's tag resolved to when it was fetched for this task, or `nil`.
    public var fetchedDigest: String? {
        guard imageFetched, let digest = ImageName(imageDigest).digest, ImageName.isDigest(digest) else { return nil }
        return digest
    }
}

extension Service {
    /// Whether a task matches the spec, apart from placement. A tag that was looked up again and has not moved is no
    /// reason to replace the tasks that run its image.
    ///
    /// - Parameter status: the task's current status.
    public func isRun(by task: StoredTask, _ status: TaskStatus?) -> Bool {
        guard let wanted = spec?.task, var other = task.spec else { return false }
        let digest = task.imageDigest.isEmpty ? status?.fetchedDigest ?? "" : task.imageDigest
        if !digest.isEmpty, digest == imageDigest, wanted.container?.image == other.container?.image {
            other.container?.lookup = wanted.container?.lookup ?? 0
        }
        return wanted.isEqualButPlacement(other)
    }
}
