import Meanings
import Model
import SharedRules
import Store
import Text
import Wire

/// Keeps a service's tasks with the data in their unnamed volumes, and finds the data that they have left behind.
///
/// An image may declare a volume that the stack file never names, and a database then writes there. Such a *kept
/// volume* goes from a task to its successor, and so draws that task to its node. Unlike a named volume, it does not
/// keep the task waiting once that node is gone.
package struct KeptVolumes {
    private let store: ReplicatedStore
    private let service: Service
    /// The volume that was used last comes last.
    package private(set) var all: [KeptVolume] = []

    package init(of service: Service, in store: ReplicatedStore) {
        self.store = store
        self.service = service
        guard service.mayHaveKeptVolumes, case let rules = service.volumeRules, !rules.keepsNone else { return }
        let known = (service.keptVolumes + unrecorded).filter { !rules.disposes(of: $0.target) }
        func rank(_ volume: KeptVolume) -> (Int, Timestamp, String) {
            // A node that is away still reports its volume as being in use.
            let isUsedNow = volume.isInUse && !volume.isPassedOver && store.dataPlaces.isAtHand(volume)
            return (isUsedNow ? 1 : 0, volume.lastUse, volume.name)
        }
        all = known.sorted { rank($0) < rank($1) }
    }

    /// The reported volumes that the service's own records lack. It records nothing of a worker that is refused for
    /// its old release, but that worker's last report still tells where the data is. Such a worker has examined no
    /// volume, and has removed only the empty ones.
    private var unrecorded: [KeptVolume] {
        guard service.hasOneReplica else { return [] }
        return store.reportedVolumes(of: service).compactMap { row in
            guard node(of: row)?.reportsKeptData != true else { return nil }
            let hasOutlivedItsTask = !row.isInUse
            var volume = row
            volume.isWritten = row.isWritten || hasOutlivedItsTask
            return volume
        }
    }

    private func node(of volume: KeptVolume) -> Node? { store.node(volume.holder?.nodeID ?? .none) }

    private func volumes(at slot: UInt64) -> [KeptVolume] { all.filter { $0.slot == slot } }

    /// The slots that have a kept volume; the slot whose volume was used last comes first.
    package var slots: [UInt64] {
        var seen: Set<UInt64> = [0]
        return all.reversed().map(\.slot).filter { seen.insert($0).inserted }
    }

    // MARK: - Where tasks run

    /// Where the slot's next task must run: on the node of the latest volume that is within reach. A volume does not
    /// hold its task back once its node is down, drained, removed or excluded by the constraints.
    func demand(at slot: UInt64) -> VolumeFinder.Demand {
        let own = volumes(at: slot)
        guard let latest = own.last else { return .none }
        let finder = VolumeFinder(store, for: service)
        if !hasServedSinceRestore(latest), case let awaited = finder.awaitedNodes, !awaited.isEmpty {
            return .reports(of: awaited, on: "the unnamed volume at \(latest.target.printable)")
        }
        for volume in own.reversed() where !volume.isMissing {
            guard let node = node(of: volume), Self.mayRunTasks(node), finder.suits(node) else { continue }
            guard node.spec?.availability == .pause else { return .keptVolume(volume, on: node) }
            return .blocked(Self.refusal(of: volume, .volumeAway, "is paused; make it active"))
        }
        return .none
    }

    @inline(never)
    private static func mayRunTasks(_ node: Node) -> Bool { node.status?.mayHoldLease == true && !node.isDrained }

    /// Whether its task has run since the cluster was last recreated, so that no other node can have a newer volume.
    private func hasServedSinceRestore(_ volume: KeptVolume) -> Bool {
        guard store.dataPlaces.isAtHand(volume), node(of: volume)?.isAwaited == false else { return false }
        return volume.isInUse || volume.until > store.cluster?.recreated ?? .zero
    }

    /// The volumes on a node that are mounted above or below one of the task's own places. They are part of the same
    /// data, so the task must not start without them.
    func needed(at slot: UInt64, on node: NodeID, around places: [String]) -> [KeptVolume] {
        let own = volumes(at: slot)
        return own.filter { volume in
            volume.holder?.nodeID == node && !volume.isPassedOver && volume.anchors.contains(where: places.contains)
                && volume.name == own.last { $0.target == volume.target }?.name
        }
    }

    /// The volume that a slot's running task has, and that its successor is expected to get.
    package func handedOn(at slot: UInt64) -> KeptVolume? {
        let covered = (service.spec?.task?.program?.mounts ?? []).filter { !$0.source.isEmpty }
            .map { PlaceName.normalised(path: $0.target) }
        return volumes(at: slot).last { volume in
            volume.isInUse && volume.isHandedOn && !covered.contains(volume.target) && store.dataPlaces.isAtHand(volume)
        }
    }

    /// - Parameter why: what is wrong with the volume's node, and what to do about that.
    package static func refusal(of volume: KeptVolume, _ reason: FaultReason, _ why: String) -> Fault {
        let node = volume.holder?.nodeName ?? ""
        return Fault(
            reason,
            text: "the unnamed volume at \(volume.target.printable) is on node \(node), which \(why), or start without "
                + "that data: conclave node update --availability drain \(node)")
    }

    static func absence(of volume: KeptVolume) -> Fault {
        Fault(
            .volumeAway,
            text:
                "the container engine of node \(volume.holder?.nodeName ?? "") no longer has the disk with the unnamed "
                + "volume at \(volume.target.printable); mount that disk and restart the engine, or start without the "
                + "data: conclave volume move --empty \(volume.name.printable)")
    }

    // MARK: - Data that is left behind

    /// The volumes that a slot's task leaves behind by starting on a node, and that earlier tasks have not left
    /// already.
    func left(at slot: UInt64, forNode node: NodeID) -> [KeptVolume] {
        let own = volumes(at: slot).filter { !$0.isPassedOver }
        return own.filter { volume in
            let isLatest = volume.name == own.last { $0.target == volume.target }?.name
            let isOutOfReach = volume.holder?.nodeID != node || volume.isMissing
            guard isLatest, isOutOfReach else { return false }
            return volume.isWritten || !store.dataPlaces.isAtHand(volume)
        }
    }

    /// The written volumes that their slots' next tasks did not get.
    package var leftBehind: [KeptVolume] {
        guard !all.isEmpty else { return [] }
        let tasks = store.tasks(of: service.id).filter { $0.nodeID != .none && !$0.hasEnded }
        return all.enumerated().filter { index, volume in
            let own = tasks.filter { $0.slot == volume.slot }
            let isWithTask = !volume.isMissing && own.contains { $0.nodeID == volume.holder?.nodeID }
            // A node examines a volume when its task has ended. Until that is reported, it counts as written.
            guard volume.isWritten || !isWithTask else { return false }
            guard !volume.isPassedOver else { return true }
            let hasSuccessor = all[(index + 1)...].contains { later in
                guard later.slot == volume.slot, !later.isMissing else { return false }
                return volume.isMissing || later.holder != volume.holder
            }
            let hasTaskElsewhere = !isWithTask && own.contains(where: \.isPlaced)
            return hasSuccessor || hasTaskElsewhere
        }.map(\.element)
    }
}

extension Service {
    /// A quick test that rules out most services without a search of the nodes' reports.
    package var mayHaveKeptVolumes: Bool {
        guard kind == .service, spec?.replicated != nil else { return false }
        let isSingleContainer = hasOneReplica && spec?.task?.container != nil
        return !keptVolumes.isEmpty || isSingleContainer
    }
}

extension ReplicatedStore {
    /// The unnamed volumes that the nodes report for a service, each with its holder.
    package func reportedVolumes(of service: Service) -> [KeptVolume] {
        nodes.flatMap { _, node in
            (node.description?.places?.kept ?? []).filter { $0.serviceID == service.id }.map { row in
                var held = row
                held.holder = VolumePlace()
                held.holder?.nodeID = node.id
                held.holder?.nodeName = node.name
                return held
            }
        }
    }
}
