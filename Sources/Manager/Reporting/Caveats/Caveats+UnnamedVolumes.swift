import Meanings
import Model
import Queries
import SharedRules
import Store
import Text
import Wire

// Warnings about data in *unnamed volumes*, which an engine creates at the paths that an image declares.
//
// Users often don't know that a service has one, and a new image or a move to another node can leave its data behind. A
// command that waits for its tasks hears of that from their nodes. These warnings are for a command that does not wait.

extension Caveats {
    func unnamedVolumeCaveats(_ service: Service) -> [String] {
        guard service.meta?.specRevision ?? .zero >= store.index, service.mayHaveKeptVolumes else { return [] }
        let replaced = store.tasks(of: service.id).filter { $0.isPlaced && $0.spec != service.spec?.task }
        guard !replaced.isEmpty else { return [] }
        let hasNewImage = replaced.contains { $0.spec?.container?.image != service.spec?.task?.container?.image }
        return (hasNewImage ? newImageCaveats(service) : []) + [orderCaveat(service)].compactMap(\.self)
    }

    /// Warnings for the start-first services that a rollout restarts.
    func orderCaveats(_ rollout: Rollout) -> [String] {
        guard rollout.state == .running else { return [] }
        let restarted = Set(rollout.steps.flatMap { store.deliveries.restartingServices(for: $0.source) })
        return restarted.sorted().compactMap(store.service).compactMap(orderCaveat)
    }

    /// Warns that start-first has no effect, since the new task takes over a volume that the old one must release
    /// first.
    private func orderCaveat(_ service: Service) -> String? {
        guard service.spec?.startsFirst == true else { return nil }
        let kept = KeptVolumes(of: service, in: store)
        guard let target = kept.slots.lazy.compactMap(kept.handedOn).first?.target.printable else { return nil }
        return
            "service \(service.name) is start-first, but its new task starts only after the old one has exited, since "
            + "it gets that task's unnamed volume at \(target); to start first, mount a named volume there, or, if it "
            + "holds nothing to keep: conclave service update --disposable-add \(target.shellWord) \(service.name)"
    }

    private func newImageCaveats(_ service: Service) -> [String] {
        let kept = KeptVolumes(of: service, in: store)
        return unnamedVolumesInUse(of: service).compactMap { volume in
            let location =
                "\(volume.target.printable); the present data stays on node \(volume.holder?.nodeName ?? ""), in volume \(volume.name.printable)"
            guard volume.kind == .kept, kept.all.contains(where: { $0.name == volume.name }) else {
                return "the new image of service \(service.name) gets an empty unnamed volume at \(location)"
            }
            guard volume.isWritten, volume.imageFiles?.hasFiles != false else { return nil }
            return
                "if the new image of service \(service.name) has other files there, it gets a new unnamed volume at \(location)"
        }
    }

    /// Names the unnamed volumes that stay behind when a drained node's services move.
    func unnamedCaveats(ofNode id: NodeID) -> [String] {
        guard let node = store.nodes[id] else { return [] }
        let services = Set((node.description?.places?.kept ?? []).map(\.serviceID)).sorted().compactMap(store.service)
        return services.filter { !hasFinished($0) }.flatMap { service -> [String] in
            let own = store.dataPlaces.slotData(of: service).flatMap(\.ownPlaces)
            if case .blocked = VolumeFinder(store, for: service).demand(of: own) { return [] }
            return unnamedVolumesInUse(of: service).filter { $0.holder?.nodeID == id }.map { volume in
                let copies = store.reportedVolumes(of: service).filter {
                    $0.holder?.nodeID != id && $0.target == volume.target
                }
                return
                    "service \(service.name) moves, and the data of its unnamed volume at \(volume.target.printable) "
                    + "stays behind on node \(node.name)"
                    + Self.olderCopies(on: copies.compactMap { store.node($0.holder?.nodeID ?? .none) })
            }
        }
    }

    /// The unnamed volumes of the service's present tasks, without those inside another mount or at a disposable path.
    private func unnamedVolumesInUse(of service: Service) -> [KeptVolume] {
        let marks = service.volumeRules.disposable
        return store.reportedVolumes(of: service).filter {
            $0.isInUse && $0.parent.isEmpty && !DisposablePaths.include($0.target, marks: marks)
        }
    }
}
