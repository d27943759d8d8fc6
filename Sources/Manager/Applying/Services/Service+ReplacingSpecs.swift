import Model
import Store

// A service keeps one previous spec, to which a rollback returns. That should be the last spec that worked: after two
// bad updates in a row, the first of them is of no use. This file decides which spec is kept when a new one arrives. A
// spec is *unproven* until a start or an update has converged on it.

extension Service {
    /// Replaces the spec. A changed image clears the digest; the previous spec keeps the digest that was found for it.
    ///
    /// - Parameter keepsPrevious: the replaced spec has failed, and is not kept as a rollback target.
    mutating func replaceSpec(by new: ServiceSpec, keepsPrevious: Bool = false, _ at: ApplyContext) {
        if isBeingUpdated, !at.earlier.losesRollbackTargetWhenScaled, new.task == spec?.task {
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
    /// - Parameters:
    ///   - hasSoundTask: a first spec that is replaced before it has converged counts as working if it has such a task.
    ///   - isHalfway: an update has paused, and tasks of the previous spec still run.
    mutating func replaceSpec(by new: ServiceSpec, hasSoundTask: Bool, isHalfway: Bool, _ at: ApplyContext) {
        let hasNotWorked = isUnproven || [.updating, .paused].contains(updateStatus?.state)
        let hasOnlyPreviousWorked = hasNotWorked && !previousIsUnproven
        let isPreviousBetter = isHalfway || hasOnlyPreviousWorked
        let keepsPrevious = canRollBack && isPreviousBetter
        guard new.task != spec?.task else {
            let keepsOtherTaskSpec = keepsPrevious && previousSpec?.task != new.task
            if keepsOtherTaskSpec || isBeingUpdated {
                previousSpec?.replicated = new.replicated
                spec = new
                return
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

    /// Exchanges the present and the previous spec, each with its digest and with whether it has worked.
    mutating func swapSpecs() {
        (spec, previousSpec) = (previousSpec, spec)
        swap(&imageDigest, &previousImageDigest)
        swap(&isUnproven, &previousIsUnproven)
    }
}
