import Containers
import Model
import Platform
import Text

/// The unnamed volumes that a new container is to get.
package struct AttachedVolumes {
    /// The engine's names, by the paths in the container. The engine makes a volume for each other path.
    package var names: [String: String] = [:]
    /// What the user should know about them, a sentence each.
    package var notices: [String] = []
}

extension VolumeKeeper {
    /// Chooses the unnamed volumes of a task whose container is about to be created.
    ///
    /// - Parameters:
    ///   - targets: the paths that get an unnamed volume.
    ///   - mounted: the paths of the container's other mounts.
    package func attachVolumes(
        to task: TaskID, at targets: [String], beside mounted: [String], image: String,
        done: @escaping (Result<AttachedVolumes, EngineError>) -> Void
    ) {
        guard let user = user(task), let keeping = user.keeping else { return done(.success(AttachedVolumes())) }
        let earlier = users.filter { $0 !== user && $0.launch.name == user.launch.name }
        describeContainers(of: earlier) { [self] failure in
            if let failure { return done(.failure(failure)) }
            let isAlone = !earlier.contains { engine.programRuns($0.launch.task) }
            let handsOnAll = keeping.handsOnAll && !keeping.hasPeers && isAlone
            var attached = AttachedVolumes()
            for fresh in targets.map({ user.row(at: $0, image: image) }) {
                // Whoever has removed the place wants to start afresh.
                let isAfresh = keeping.places.contains { $0.name == fresh.parent && !$0.exists }
                if !isAfresh, let kept = ledger.inheritance(for: fresh, handsOnAll: handsOnAll) {
                    attached.names[fresh.target] = kept.name
                    user.volumes.append(kept.name)
                    continue
                }
                let latest = ledger.latest(of: fresh.task, at: fresh.target)
                guard latest?.serviceID != fresh.serviceID, let notice = notice(of: fresh, keeping) else { continue }
                attached.notices.append(
                    notice + (latest.map { "; it starts afresh, and the removed service's is volume \($0.name)" } ?? "")
                )
            }
            user.isDescribed = targets.isEmpty
            done(.success(attached))
        }
    }

    /// Called once the task's container exists.
    package func noteContainer(of task: TaskID) {
        if let user = user(task), user.keeping != nil { describeContainers(of: [user]) { _ in } }
    }

    private func notice(of row: KeptVolume, _ keeping: VolumeKeeping) -> String? {
        let target = row.target.printable
        guard row.parent.isEmpty else {
            return
                "\(target) is an unnamed volume, so its data is not in \(PlaceName(row.parent.printable)), and a copy of that "
                + "lacks it; mount that at \(target) itself"
        }
        guard !keeping.hasPeers else { return nil }
        return
            "\(target) is an unnamed volume, and its data will not survive a new \(keeping.handsOnAll ? "image" : "task") or a move to another node; "
            + "to keep it, mount a named volume there"
    }
}
