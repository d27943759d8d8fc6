import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

/// Decides on which nodes a grant should have folders, and whether a change of the grant has succeeded.
///
/// A grant gives a folder of secrets to *consumers*, which are programs that Conclave does not run. The store keeps it
/// as a service, and each folder as a task. When a user changes the grant, all its folders are asked to change at once.
/// The update is complete when every folder shows the new files, and is rolled back if a consumer refuses one:
///
///     updating ──every folder shows the files──▶ completed
///         └──a consumer refuses a new file──▶ rollback started ──every folder shows the files──▶ rollback completed
struct GrantSupervisor {
    let grant: Service
    let nodes: GrantNodes
    private let view: PlanView

    init(_ grant: Service, _ view: PlanView) {
        self.grant = grant
        self.view = view
        nodes = GrantNodes(grant)
    }

    // MARK: - Folders

    /// The folders that should exist: those that the grant's nodes ask for, and those that they keep even without a
    /// consumer.
    var wantedPositions: Set<Position> {
        let name = grant.spec?.name
        let hold = grant.spec?.task?.grant?.hold ?? .unspecified
        var wanted: Set<Position> = []
        for (node, demands) in view.demands {
            var volumes = demands.positions.filter { $0.grant == name }.map(\.volume)
            if hold.isAlways(for: demands) { volumes.append("") }
            guard !volumes.isEmpty, view.store.node(node).map(nodes.includes) == true else { continue }
            wanted.formUnion(volumes.map { Position(node: node, volume: $0) })
        }
        return wanted
    }

    func canCreateFolder(on node: Node) -> Bool {
        node.status?.state == .ready && !node.isShuttingDown && nodes.allowsNewFolder(on: node)
    }

    /// Whether every consumer started after the folder last changed `sources`. Both times are by the node's clock.
    func hasOnlyNewConsumers(_ task: StoredTask, of sources: Set<Source>) -> Bool {
        guard view.deliveryStatus(of: sources, by: task) == .confirmed, let folder = view.status(task).folder else {
            return false
        }
        let swaps = sources.compactMap { view.ledger[task.id]?[$0]?.swapped }
        return folder.consumers.allSatisfy { $0.started > swaps.max() ?? .zero }
    }

    // MARK: - Updates

    private var state: UpdateState { grant.updateStatus?.state ?? .unspecified }
    var isUpdating: Bool { state == .updating || state == .rollbackStarted }

    /// The progress to commit; `nil`: folders are still changing. Folders on nodes that are down are not waited for.
    func decideUpdate(_ tasks: [StoredTask]) -> UpdateProgress? {
        let folders = tasks.filter { $0.isPlaced && view.loss($0) != .gone }
        if state == .updating, grant.canRollBack, let failure = firstFailure(among: folders) {
            return progress(.rollbackStarted, failure.fault?.prefixed("on \(failure.node): "))
        }
        guard folders.allSatisfy({ view.status($0).folder?.revision == $0.serviceRevision }) else { return nil }
        return state == .updating
            ? progress(.completed, "update completed") : progress(.rollbackCompleted, grant.updateStatus?.fault)
    }

    /// The first folder whose consumer has refused a file that the update adds. An update that only removes files can't
    /// fail, since no consumer may prevent a secret from being taken away.
    private func firstFailure(among folders: [StoredTask]) -> TaskTrouble? {
        let pins = Dictionary((grant.previousSpec?.task).files.map { ($0.source, $0.pin) }) { first, _ in first }
        let added = (grant.spec?.task).files.filter { pins[$0.source] != $0.pin }
        guard !added.isEmpty else { return nil }
        for task in folders {
            for file in added {
                guard let line = view.ledger[task.id]?[file.source], line.hasFailed,
                    line.version == view.store.versionChoice.version(of: file, for: task)?.version
                else { continue }
                return view.store.deliveries.taskFailure(of: task, line.fault ?? Fault())
            }
            if let folder = view.status(task).folder, folder.failedRevision == task.serviceRevision {
                return view.store.deliveries.taskFailure(of: task, folder.fault ?? Fault())
            }
        }
        return nil
    }

    private func progress(_ state: UpdateState, _ outcome: Fault?) -> UpdateProgress {
        var status = grant.updateStatus ?? UpdateStatus()
        status.state = state
        status.fault = outcome
        if state != .rollbackStarted { status.completed = view.time }
        return UpdateProgress {
            $0.serviceID = grant.id
            $0.specRevision = grant.meta?.specRevision ?? .zero
            $0.status = status
            $0.rollback = state == .rollbackStarted
        }
    }
}

extension GrantSupervisor {
    /// The grants whose folders may differ between two states of the nodes' demands.
    static func grants(
        concernedBy new: [NodeID: GrantDemands], after old: [NodeID: GrantDemands], in store: ReplicatedStore
    ) -> [ServiceID] {
        guard store.serviceCount < store.services.count, new != old else { return [] }
        guard new.count == old.count else { return store.grantIDs }
        var names: Set<String> = []
        for (node, demands) in new where demands != old[node] {
            guard let before = old[node], before.hasPlugin == demands.hasPlugin else { return store.grantIDs }
            names.formUnion(Set(demands.positions).symmetricDifference(before.positions).map(\.grant))
        }
        return names.compactMap { store.grant(named: $0)?.id }
    }
}
