import Meanings
import Model
import Queries
import SharedRules
import Store

// A grant gives folders of secrets to programs that Conclave does not run, its *consumers*. This file creates a folder when
// a node asks for one, and removes it when that node is no longer in the grant. Each folder is stored as a task. Unlike
// other tasks it is never moved or replaced, since its consumers would go on running without their files.
//
//     none ──demanded──▶ active ──outside the grant──▶ stopping ──▶ ended ──▶ none
//                          ├──given back by its node, which alone knows that it is unused (G2)──▶ ended
//                          └──failed──▶ the next folder, after a restart delay

extension Orchestrator {
    /// Plans one grant; false: the batch is full.
    mutating func planGrant(_ grant: Service) -> Bool {
        let supervisor = GrantSupervisor(grant, view)
        let wanted = supervisor.wantedPositions
        var positions = Dictionary(uniqueKeysWithValues: wanted.map { ($0, Occupied($0)) })
        let tasks = view.store.tasks(of: grant.id)
        for task in tasks { positions[Position(task), default: Occupied(Position(task))].addTask(task) }
        let changesBefore = plan.changes.count
        plan.lookedTasks += positions.count
        for position in positions.keys.sorted() {
            guard !plan.isFull, var occupied = positions[position] else { return false }
            for task in occupied.active { keepOrRemoveFolder(task, supervisor) }
            for task in occupied.stopping where view.loss(task) == .gone { orphan(task) }
            // A failed folder is kept during the delay: the delay is computed from it, and its node is told of its failure.
            let next = wanted.contains(position) && occupied.isVacant ? nextFolder(after: occupied.tasks.last) : nil
            let isDelayed = next.map { $0.start > view.time } ?? false
            for task in occupied.tasks.dropLast(isDelayed ? 1 : 0) where !task.isAlive { forgetFolder(task) }
            guard let next else { continue }
            if isDelayed { plan.wake(at: next.start) } else { createFolder(&occupied, next.failures, supervisor) }
        }
        guard supervisor.isUpdating else { return true }
        awaitsTasks = true
        // The folders that this plan creates are waited for too.
        if plan.changes.count == changesBefore, let progress = supervisor.decideUpdate(tasks) {
            plan.updates.append(progress)
        }
        return true
    }

    /// Removes a folder whose node has left the grant. Otherwise, once all of the folder's consumers have restarted,
    /// records that they no longer need the earlier versions that were kept for them.
    private mutating func keepOrRemoveFolder(_ task: StoredTask, _ supervisor: GrantSupervisor) {
        guard view.store.node(task.nodeID).map(supervisor.nodes.includes) == true else {
            return plan.editChange(task.id) { $0.desired = .remove }
        }
        let kept = view.store.sourcesKept(for: task)
        if !kept.isEmpty { awaitsTasks = true }
        guard !kept.isEmpty, supervisor.hasOnlyNewConsumers(task, of: kept) else { return }
        plan.editChange(task.id) { [index = view.store.index] in $0.renewed = index }
    }

    /// Removes an ended folder from the store, but only once it is too old to count against its node's limit on new
    /// folders.
    private mutating func forgetFolder(_ task: StoredTask) {
        let created = task.meta?.created ?? .zero
        let end = created.adding(milliseconds: GrantLimits.countedMilliseconds)
        guard end <= view.time || view.isAhead(created) else { return plan.wake(at: end) }
        plan.editChange(task.id) { $0.remove = true }
    }

    /// When the next folder may be created after `last` has ended, and how many have failed in a row.
    private func nextFolder(after last: StoredTask?) -> (start: Timestamp, failures: UInt32) {
        guard let last, last.serviceRevision == view.store.service(last.serviceID)?.meta?.specRevision,
            let ended = last.status?.since, !view.isAhead(ended)
        else { return (.zero, 0) }
        return RestartSupervisor.successor(afterFolder: last, at: min(ended, view.time))
    }

    /// Creates a folder if its node has room. It can only be on that node, so it does not pass through the scheduler.
    private mutating func createFolder(_ occupied: inout Occupied, _ failures: UInt32, _ supervisor: GrantSupervisor) {
        guard let node = view.store.node(occupied.position.node), supervisor.canCreateFolder(on: node) else { return }
        let room = folderRooms[node.id] ?? FolderRoom(beside: view.store.tasks(on: node.id))
        folderRooms[node.id] = room
        // The end of another grant's folder would make room, but causes no plan for this grant. So look again soon.
        guard !room.isFull else { return plan.wake(at: view.time.adding(milliseconds: 1000)) }
        folderRooms[node.id]?.countFolder(of: supervisor.grant.spec?.task)
        let since = occupied.tasks.last?.failureStart
        createTask(supervisor.grant, &occupied, failures)
        plan.editChange(created.removeLast().id) { change in
            change.nodeID = node.id
            change.create?.failingSince = since ?? .zero
        }
    }
}
