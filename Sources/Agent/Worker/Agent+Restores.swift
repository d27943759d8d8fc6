import Meanings
import Model
import Wire

// A cluster that was restored from a backup may lack the data key or the login that a task runs with, and may not know the task
// at all. Its first assignment would then destroy the only copy (W3). So a node that meets another *era* of its cluster holds
// such tasks back, shows their guards in a second registration, and goes on holding back those that the leader names.

extension Agent {
    /// The guarded values of another era that running tasks have, the newest first. The driver adds their paths.
    var guardedFiles: [GuardedFile] {
        era.map { era in runningFiles { $0.era != era } } ?? []
    }

    private func runningFiles(where isWanted: (ValueGuard) -> Bool) -> [GuardedFile] {
        let files = order.compactMap { tasks[$0] }.filter { $0.isLive && !$0.isStopping }.flatMap { held in
            held.files.shown.filter { $0.guarded.map(isWanted) ?? false }.map { line in
                var file = GuardedFile()
                file.taskID = held.task.id
                file.taskName = held.task.name
                file.serviceID = held.task.serviceID
                file.slot = held.task.slot
                file.secretID = line.secretID
                file.name = held.files.references(to: line.source).first?.name ?? ""
                file.version = line.version
                file.guarded = line.guarded
                return file
            }
        }
        let newestFirst = files.sorted { $0.guarded?.created ?? .zero > $1.guarded?.created ?? .zero }
        return newestFirst.prefix(fitting: Self.listBytes / 8)
    }

    /// The values that only this node's tasks have, and that no driver can make again.
    package var onlyCopies: [GuardedFile] {
        guardedFiles.filter { heldBack.contains($0.taskID) && $0.guarded?.isRenewable != true }
    }

    /// The data keys of running tasks. Without a session, the node can't know whether a restore has lost them.
    package var unconfirmedKeys: [GuardedFile] { isActive ? [] : runningFiles { $0.isDataKey } }

    mutating func holdBackTasks(after answer: Registered) {
        guard exchange(&era, with: answer.era) != answer.era else { return heldBack = Set(answer.heldBack) }
        heldBack = Set(guardedFiles.map(\.taskID))
        if !heldBack.isEmpty { owesDescription = true }
    }

    /// A task that is released needs all that was ignored, which only a new session's first assignment has.
    mutating func reviewHeldBackTasks(after answer: HeartbeatAnswer) {
        if heldBack.contains(where: { !answer.heldBack.contains($0) || tasks[$0]?.isLive != true }) {
            owesDescription = true
        }
    }

    /// Whether a change of an assignment is about a task that is held back.
    func isHeldBack(_ change: AssignmentChange) -> Bool {
        switch change.thing {
        case .task(let task): heldBack.contains(task.id)
        case .removedTask(let removed): heldBack.contains(removed.taskID)
        case .value(let value): heldBack.contains(value.taskID)
        case .removedValue(let removed): heldBack.contains(removed.taskID)
        case .versions(let assigned): heldBack.contains(assigned.taskID)
        default: false
        }
    }
}

extension HeldTask {
    /// Where a secret's file is below the task's folder of secrets.
    package func path(of secret: SecretID) -> String? {
        guard let reference = files.references(to: .secret(secret)).first else { return nil }
        var target = reference.target ?? FileTarget()
        if target.label.isEmpty { target.name = reference.name }
        return target.locations(in: .secrets).first { $0.tree == .secrets }?.path
    }
}
