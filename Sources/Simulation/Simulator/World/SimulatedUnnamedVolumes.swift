import Containers
import Model
import Platform
import Wire

/// The unnamed volumes of a simulated host, whose images all declare one. They survive a power loss.
struct SimulatedUnnamedVolumes {
    private(set) var ledger = VolumeLedger()
    private var names: [TaskID: String] = [:]

    private static let target = "/data/inner"

    /// Gives a new container its volume; `nil`: that ends with the container.
    mutating func attach(to launch: TaskLaunch, image: String, at time: Timestamp) -> String? {
        let parent = (launch.spec.program?.mounts ?? []).place(above: Self.target)
        guard let keeping = launch.keeping, !keeping.hasPeers || keeping.places.contains(where: { $0.name == parent })
        else { return nil }
        var row = KeptVolume { ($0.task, $0.target, $0.serviceID) = (launch.name, Self.target, launch.service) }
        (row.parent, row.image, row.since) = (parent ?? "", image, time)
        row.name = ledger.inheritance(for: row, handsOnAll: keeping.handsOnAll)?.name ?? "unnamed-\(launch.task)"
        ledger.noteUse(row)
        names[launch.task] = row.name
        return row.name
    }

    /// Notes a container's removal, and removes the volumes that the ledger no longer keeps.
    mutating func release(of task: TaskID, at time: Timestamp) {
        guard let name = names.removeValue(forKey: task), !names.values.contains(name) else { return }
        ledger.noteEnd(of: [name], at: time)
        for surplus in ledger.surplus(empty: [], at: time) { ledger.forget(surplus) }
    }
}
