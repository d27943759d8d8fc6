import Model

/// Looks after the unnamed volumes of a node's containers. On the loop's thread.
package protocol UnnamedVolumeKeeper: AnyObject {
    /// The volumes that outlive their containers.
    var keptVolumes: [KeptVolume] { get }

    /// Tells the keeper that a task's service has changed.
    func noteRules(of task: StoredTask)
}

/// Which of the unnamed volumes of a service's replica outlive it.
package struct VolumeKeeping: Equatable, Sendable {
    /// Whether the service has other replicas. Then only the volumes below `places` are kept.
    package var hasPeers = false
    /// Whether those that lie below no place go to the next task of the same image.
    package var handsOnAll = false
    /// The task's own places, as they were just before its start.
    package var places: [PlaceFacts] = []
    package init() {}
}
