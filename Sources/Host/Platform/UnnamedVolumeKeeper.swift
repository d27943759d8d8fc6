import Model

/// Looks after the unnamed volumes of a node's containers. On the loop's thread.
package protocol UnnamedVolumeKeeper: AnyObject {
    /// The volumes that outlive their containers.
    var keptVolumes: [KeptVolume] { get }
    /// As `NodePlaces.keptDisk`.
    var keptDisk: UInt64? { get }
    /// Answers with the volumes that specs mount by their names; `nil`: they are not known now, so none may be deleted.
    var namedVolumes: () -> [String]? { get set }

    /// Tells the keeper that a task's service has changed.
    func noteRules(of task: StoredTask)
}

/// Which of the unnamed volumes of a service's replica outlive it.
package struct VolumeKeeping: Equatable, Sendable {
    /// Whether the service has other replicas. Then a new volume outlives the task only below one of `places`.
    package var hasPeers = false
    /// Whether the disposable ones that lie below no place go to the next task of the same image, as a replica's do.
    package var handsOnAll = false
    /// The task's own places, as they were just before its start.
    package var places: [PlaceFacts] = []
    /// `nil`: the task was adopted, and no leader has sent its rules yet. Then no volume is known to be kept, or to be disposable.
    package var rules: VolumeRules?
    package init() {}
}
