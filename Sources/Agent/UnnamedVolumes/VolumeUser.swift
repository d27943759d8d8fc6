import Containers
import Meanings
import Model
import Platform

/// A task that has a container, or is about to get one.
final class VolumeUser {
    let launch: TaskLaunch
    /// `nil`: its unnamed volumes end with it.
    var keeping: VolumeKeeping?
    /// Its unnamed volumes, as far as they are known.
    var volumes: [String] = []
    /// When its volumes were chosen; `nil`: that is not known yet, or has yet to happen.
    var attached: Timestamp?
    /// Whether its volumes are being chosen now.
    var isChoosing = false
    /// What waits for the end of that choice: the choices of the slot's other tasks.
    var afterChoice: [() -> Void] = []
    /// Whether `volumes` is complete, and the ledger has those that outlive the container.
    var isDescribed = false
    /// The volumes that must be removed one by one, since the container is removed without its volumes.
    var surplus: [String] = []

    /// More paths than this make a volume count as written.
    private static let maxMountPoints = 64

    init(_ launch: TaskLaunch) {
        self.launch = launch
        keeping = launch.keeping
    }

    var mounts: [Mount] { launch.spec.program?.mounts ?? [] }

    /// The spec's mount that asks for an unnamed volume at `target`; `nil`: only the image does.
    func mount(at target: String) -> Mount? { mounts.first { PlaceName.normalised(path: $0.target) == target } }

    /// The row that a new volume at `target` would get.
    ///
    /// - Parameter mounted: the paths of the container's mounts.
    func row(at target: String, image: String, beside mounted: [String]) -> KeptVolume {
        var row = KeptVolume()
        row.task = launch.name
        row.target = target
        row.serviceID = launch.service
        row.image = image
        row.parent = ownPlace(mounts.place(above: target))
        row.child = ownPlace(mounts.place(below: target))
        let below = mounted.filter { $0.hasPrefix(target + "/") }.prefix(Self.maxMountPoints)
        row.mountPoints = below.map { String($0.dropFirst(target.count)) }
        if let keeping, let rules = keeping.rules {
            row.kind = keeping.hasPeers || rules.disposes(of: target) ? .disposable : .kept
        }
        return row
    }

    /// Whether somebody has deleted a place of the task, to start afresh.
    func startsAfresh(in place: String) -> Bool { keeping?.places.contains { $0.name == place && !$0.exists } == true }

    private func ownPlace(_ place: String?) -> String {
        let isOwn = keeping?.hasPeers == false || keeping?.places.contains { $0.name == place } == true
        return isOwn ? place ?? "" : ""
    }
}
