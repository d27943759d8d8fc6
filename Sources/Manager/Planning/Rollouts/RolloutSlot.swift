import Model
import SharedRules
import Store

/// The tasks of one position, including ended ones, sorted by whether a rollout concerns them.
///
/// A rollout is judged position by position, and may have ten thousand of them. Most have one running task and nothing
/// unusual. So three flags are set while the tasks are collected, and let the `RolloutSupervisor` skip its searches for
/// those positions.
struct RolloutSlot {
    let position: RolloutPosition
    /// The tasks that follow the rollout's secrets and configs.
    private(set) var affected: [Shared<StoredTask>] = []
    /// The tasks of other specs, which follow none of them.
    private var others: [Shared<StoredTask>] = []
    /// Whether an affected task has ended by itself.
    private(set) var hasOwnEnd = false
    /// Whether an affected task is meant to run, and has a node.
    private(set) var hasPlaced = false
    /// Whether an affected task is orphaned, or its node is down or removed.
    private(set) var hasLoss = false

    /// Copies of the affected tasks.
    var tasks: [StoredTask] { affected.map(\.value) }
    /// All tasks, oldest first.
    var history: [StoredTask] { (others + affected).map(\.value).byAge }

    /// A service's positions that have an affected task, in order.
    ///
    /// - Parameter created: the tasks that the same plan creates.
    static func all(of service: ServiceID, following sources: Set<Source>, _ view: PlanView, created: [StoredTask])
        -> [RolloutSlot]
    {
        var rows = view.store.sharedTasks(of: service)
        rows += created.filter { $0.serviceID == service }.map { Shared($0) }
        let positions = rows.map { Position($0.value) }
        var slots = [RolloutSlot]()
        var follows = [Revision: Bool]()
        var last = Position?.none
        slots.reserveCapacity(rows.count)
        for index in rows.indices.sorted(by: { positions[$0] < positions[$1] }) {
            let row = rows[index]
            let revision = rows[index].value.serviceRevision
            if positions[index] != last {
                slots.append(RolloutSlot(position: RolloutPosition(positions[index], of: service)))
            }
            last = positions[index]
            let isAffected = follows[revision] ?? row.value.spec.follows(sources)
            follows[revision] = isAffected
            if isAffected {
                slots[slots.count - 1].addAffected(row, view)
            } else {
                slots[slots.count - 1].others.append(row)
            }
        }
        slots.removeAll { $0.affected.isEmpty }
        return slots
    }

    private mutating func addAffected(_ row: Shared<StoredTask>, _ view: PlanView) {
        affected.append(row)
        if RestartSupervisor.endedByItself(row.value) { hasOwnEnd = true }
        if row.value.isPlaced { hasPlaced = true }
        if row.value.state == .orphaned || view.loss(row.value) == .gone { hasLoss = true }
    }
}

extension RolloutPosition {
    fileprivate init(_ position: Position, of service: ServiceID) {
        self.init()
        serviceID = service
        slot = position.slot
        nodeID = position.node
        volume = position.volume
    }
}
