import Model
import Queries
import SharedRules
import Store

// Scaling must not separate a service from its data. For example, a database that is scaled from one replica to three and
// back must keep the replica that has the original volume. This file chooses the slots to add and to remove by their volumes,
// and records each volume's *home*, the node to which its task returns.

extension Orchestrator {
    /// Records a running task's node as the home of its volumes, wherever the store has no home or another one.
    mutating func recordHomes(_ positions: [Occupied], _ service: Service) {
        guard service.hasMounts else { return }
        let placed = positions.flatMap(\.active).filter(\.isPlaced)
        func isUsed(_ volume: String, on node: NodeID) -> Bool {
            placed.contains {
                $0.nodeID == node && view.store.dataPlaces.data(of: $0, service).ownPlaces.contains(volume)
            }
        }
        for task in placed where !plan.isFull && view.store.lacksHomes(task, of: service, isUsed: isUsed) {
            if view.runs(task) { plan.editChange(task.id) { $0.recordsHomes = true } } else { awaitsTasks = true }
        }
    }

    /// Whether each slot has volumes of its own, so that its number matters.
    func hasSlotVolumes(_ service: Service) -> Bool {
        view.store.dataPlaces.data(at: 1, of: service).hasSlotVolumes
    }

    /// The slots that have a kept volume, which is an unnamed volume that may have data. The slot whose volume was used
    /// last comes first.
    func keptSlots(of service: Service) -> [UInt64] {
        hasSlotVolumes(service) ? [] : KeptVolumes(of: service, in: view.store).slots
    }

    /// The order in which a service gets further slots: those with kept volumes, and then the lowest.
    static func slotOrder(after keptSlots: [UInt64]) -> some Sequence<Position> {
        let others = (1...).lazy.filter { !keptSlots.contains($0) }
        return [AnySequence(keptSlots), AnySequence(others)].joined().lazy.map { Position(slot: $0) }
    }

    /// The slots to remove when a service is scaled down, if its volumes decide that; `nil`: they do not.
    func surplusSlotsByVolumes(_ held: [Occupied], _ count: Int, _ service: Service) -> [Occupied]? {
        guard service.hasMounts else { return nil }
        if hasSlotVolumes(service) { return Array(held.suffix(count).reversed()) }
        // If one replica remains, it is the one at the volume's home, which has the data from before the scaling.
        guard held.count - count == 1, let volume = view.store.dataPlaces.data(at: 1, of: service).ownPlaces.first,
            case .on(let home) = VolumeFinder(view.store, for: service).locate(volume)
        else { return nil }
        let atHome = held.filter { $0.active.contains { $0.nodeID == home.id } }
        let keeping = keptSlots(of: service).lazy.compactMap { slot in atHome.first { $0.position.slot == slot } }
        guard let kept = keeping.first ?? atHome.first else { return nil }
        return held.filter { $0.position != kept.position }
    }
}
