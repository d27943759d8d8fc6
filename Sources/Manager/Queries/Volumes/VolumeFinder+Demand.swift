import Meanings
import Model
import SharedRules
import Store

// A task may have several kinds of data: places (named volumes and writable folders), kept volumes (unnamed ones that
// go from task to task), and shares (folders on a network file system). This file joins their locations into one
// `Demand` for the planner: run anywhere, run on this node, or wait, and why.

extension VolumeFinder {
    /// Where a task must run for its own volumes.
    package enum Demand {
        case none
        case node(Node, volume: String)
        /// The node has a kept volume that may be written. Only that node's end lets the task start elsewhere.
        case keptVolume(KeptVolume, on: Node)
        /// It can run nowhere for now.
        case blocked(Fault)
        /// That is not known before some nodes have reported.
        case unknown(Fault)

        package var node: Node? {
            switch self {
            case .node(let node, _), .keptVolume(_, let node): node
            case .none, .blocked, .unknown: nil
            }
        }

        /// Waits for the reports of `nodes` on `subject`.
        package static func reports(of nodes: [Node], on subject: String) -> Demand {
            let names = Set(nodes.map(\.name)).sorted()
            let silent = Set(
                nodes.filter { $0.isAwaited || !ReplicatedStore.isReady($0) || $0.meta == nil }.map(\.name))
            let who = names.count == 1 ? "node \(names[0]) has" : "nodes \(Names.list(names)) have"
            let advice =
                silent.isEmpty
                ? "read the log of conclaved there if this lasts"
                : "bring them back or let them join again; for those that are lost for good: conclave node lost "
                    + silent.sorted().prefix(20).joined(separator: " ")
            return .unknown(Fault(.volumeAway, text: "\(who) not reported on \(subject) yet; \(advice)"))
        }
    }

    /// Where a slot's next task must run for all its data: its shares, its own places and its kept volumes.
    ///
    /// - Parameter spec: the task's, which may be older than the service's.
    package func demand(at slot: UInt64, for spec: TaskSpec?) -> Demand {
        if let demand = demandOfShares(of: spec) { return demand }
        let places = TaskData(spec, slot: slot, of: service).ownPlaces
        let ofPlaces = demand(of: places)
        switch ofPlaces {
        case .none: return KeptVolumes(of: service, in: store).demand(at: slot)
        case .node(let home, _):
            let needed = KeptVolumes(of: service, in: store).needed(at: slot, on: home.id, around: places)
            return needed.first(where: \.isMissing).map { .blocked(KeptVolumes.absence(of: $0)) } ?? ofPlaces
        case .keptVolume, .blocked, .unknown: return ofPlaces
        }
    }

    /// The one node that has all these places. Places on different nodes block the task.
    package func demand(of volumes: [String]) -> Demand {
        guard service.waitsForData else { return .none }
        var demand = Demand.none
        for volume in volumes {
            let location = locate(volume)
            if case .unreported(let nodes) = location { return .reports(of: nodes, on: "\(PlaceName(volume))") }
            if let fault = obstacle(to: volume, at: location) { return .blocked(fault) }
            guard case .on(let node) = location else { continue }
            if case .node(let other, let first) = demand, other.id != node.id {
                return .blocked(
                    Fault(
                        .volumeAway,
                        text: "\(PlaceName(first)) is on node \(other.name), but \(PlaceName(volume)) is on node "
                            + "\(node.name); copy one of them, then: conclave volume move \(volume) \(other.name)"))
            }
            demand = .node(node, volume: volume)
        }
        return demand
    }

    /// The name of a node that has the volume's data, but that the service's constraints exclude; `nil`: there is none.
    package func excludedHome(of volume: String) -> String? {
        guard !store.dataPlaces.isRemote(volume) else { return nil }
        let homes = store.volumeHomes.rows(under: volume)
        if let own = homes.first(where: { $0.service == service.name }) {
            return own.isOpen || binds(own) ? nil : own.place?.nodeName
        }
        guard case .anywhere = locate(volume), !homes.contains(where: \.isOpen) else { return nil }
        return homes.first?.place?.nodeName ?? store.nodes(holding: volume).first?.name
    }

    /// Why a task waits although its volume's node takes tasks.
    ///
    /// - Parameter isBeside: the task that it replaces still runs there.
    package static func refusal(by node: Node, of volume: String, _ reason: FaultReason, _ why: String, isBeside: Bool)
        -> Fault
    {
        let rest =
            isBeside
            ? "beside the old one (\(why)); fix that, or use --update-order stop-first"
            : "(\(why)); fix that, or \(waysOut(volume))"
        return Fault(reason, text: "\(PlaceName(volume)) is on node \(node.name), which can't take the task \(rest)")
    }

    // MARK: - Shares

    /// The sources that a task may use only on a node where they are network shares. A mount point without its share
    /// looks like an empty folder, and would take what the task writes.
    package func requiredShares(of spec: TaskSpec?) -> [String] {
        guard service.waitsForData, let spec else { return [] }
        return spec.plainPlaces.filter { source in
            if service.shares.contains(source) { return true }
            return store.dataPlaces.isRemote(source)
                && store.nodes.contains { $1.reportsKeptData && $1.hasShare(source) && suits($1) }
        }
    }

    /// `nil`: some node that takes the task has all its shares.
    private func demandOfShares(of spec: TaskSpec?) -> Demand? {
        let shares = requiredShares(of: spec)
        guard !shares.isEmpty else { return nil }
        let able = store.allNodes.filter { $0.takesTasks && suits($0) }
        guard let first = able.first, !able.contains(where: { shares.allSatisfy($0.hasShare) }),
            let share = shares.first(where: { !first.hasShare($0) })
        else { return nil }
        let owing = able.filter { shares.contains(where: $0.owesFacts) }
        guard owing.isEmpty else { return .reports(of: owing, on: "\(PlaceName(share))") }
        let advice =
            service.shares.contains(share)
            ? ", or use that node's own disk: conclave volume move --empty \(share) \(first.name)" : ""
        return .blocked(
            Fault(
                .volumeAway,
                text: "\(PlaceName(share)) was a network share, and is none on the nodes that could run the task; "
                    + "mount it on \(first.name)\(advice)"))
    }
}
