import Model

// How apply changes a service's specs, and which objects those specs keep in use.

extension Service {
    /// Whether some of the service's tasks may still run the previous spec.
    var isBeingUpdated: Bool {
        guard jobStatus == nil, let previousSpec, previousSpec.task != spec?.task else { return false }
        // Unspecified: no leader has started the update yet.
        return [.unspecified, .updating, .paused].contains(updateStatus?.state ?? .unspecified)
    }
    /// A running update may fail and then needs the previous spec, unless that spec names a removed object.
    private var specsInUse: [ServiceSpec?] {
        [spec, hold?.spec] + (updateStatus?.state == .updating && canRollBack ? [previousSpec] : [])
    }
    /// Whether the image's digest is still unknown: it is known only once a node has fetched the image.
    package var awaitsDigest: Bool {
        guard imageDigest.isEmpty, let container = spec?.task?.container, !container.unpinned, !container.neverPulls
        else { return false }
        return ImageName(container.image).digest == nil
    }
    /// Replaces the spec. A changed image clears the digest; the previous spec keeps the digest that was found for it.
    ///
    /// - Parameter keepsPrevious: the replaced spec has failed, and is not kept as a rollback target.
    mutating func replaceSpec(by new: ServiceSpec, keepsPrevious: Bool = false, _ at: ApplyContext) {
        if isBeingUpdated, !at.isOfFirstLevel, new.task == spec?.task {
            // Scaled during an update: a rollback still returns to the task spec from before the update.
            previousSpec?.replicated = new.replicated
            spec = new
            return
        }
        if !keepsPrevious {
            previousSpec = spec
            previousImageDigest = imageDigest
            // The objects that the current spec names were in use until now, so they exist.
            previousUnusable = false
        }
        if new.task?.isOfSameImage(as: spec?.task) != true { imageDigest = "" }
        spec = new
    }

    /// Replaces the spec, and keeps the last one that has worked as the previous spec.
    ///
    /// - Parameter hasSoundTask: a first spec that is replaced before it has converged counts as working if it has one.
    mutating func replaceSpec(by new: ServiceSpec, hasSoundTask: Bool, isHalfway: Bool, _ at: ApplyContext) {
        let hasNotWorked = isUnproven || [.updating, .paused].contains(updateStatus?.state)
        let keepsPrevious = canRollBack && (isHalfway || hasNotWorked && !previousIsUnproven)
        guard new.task != spec?.task else {
            if keepsPrevious && previousSpec?.task != new.task || isBeingUpdated {
                previousSpec?.replicated = new.replicated
                return spec = new
            }
            previousIsUnproven = hasNotWorked && !hasSoundTask
            return replaceSpec(by: new, at)
        }
        if !keepsPrevious { previousIsUnproven = hasNotWorked && !hasSoundTask }
        replaceSpec(by: new, keepsPrevious: keepsPrevious, at)
        isUnproven = true
    }

    /// Whether `new` has fewer replicas, but some, and differs in nothing else.
    func isOnlyScaledDown(by new: ServiceSpec) -> Bool {
        guard var scaled = spec, let from = scaled.replicated?.replicas, let to = new.replicated?.replicas else {
            return false
        }
        scaled.replicated = new.replicated
        return 0 < to && to < from && scaled == new
    }

    mutating func swapSpecs() {
        (spec, previousSpec) = (previousSpec, spec)
        swap(&imageDigest, &previousImageDigest)
        swap(&isUnproven, &previousIsUnproven)
    }

    var namedSecrets: [SecretID] { specsInUse.flatMap { ($0?.task).secretIDs } }
    var namedConfigs: [ConfigID] { specsInUse.flatMap { ($0?.task).configIDs } }
}
