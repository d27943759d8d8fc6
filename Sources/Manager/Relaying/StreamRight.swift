import ManagerState
import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

/// What a user's stream to a task depends on. The leader decides it when the stream opens, and again while it lasts.
struct StreamRight {
    let actor: Actor
    /// All tasks of the stream are in it; empty: in none.
    let stack: String
    /// The stack, service or task, by its name.
    let target: String
    let kind: StreamKind
    /// What the stream would reach of the host, beyond its task; `nil`: nothing.
    private var rootCause: String?

    /// `nil`: an administrator has asked at a socket.
    ///
    /// - Throws: `notFound` for objects that the user may not see.
    init?(for opening: StreamOpening, _ view: some ManagerView) throws(Failure) {
        guard let actor = opening.actor, actor.userID != .none else { return nil }
        let store = view.store
        let rights = try Rights.of(actor, in: view.store, at: view.wallClock)
        self.actor = actor
        kind = opening.kind
        func findTask(_ reference: String) throws(Failure) -> StoredTask {
            if let rights { try rights.findTask(reference) } else { try store.findTask(reference) }
        }
        let task: StoredTask
        switch opening {
        case .exec(let start):
            task = try findTask(start.task)
            if !start.user.isEmpty, task.spec?.container == nil { rootCause = "another user of the host" }
            if start.tool.isForward, task.spec?.sharesHostNetwork == true { rootCause = "a port in the host's network" }
        case .lastOutput(let start): task = try findTask(start.task)
        case .usage(let start): task = try findTask(start.task)
        case .logs(let start) where start.isOfStack:
            stack = start.reference
            target = start.reference
            return
        case .logs(let start):
            let service = try? store.findService(start.reference)
            if let service, rights?.has(.view, on: service.stack) != false {
                stack = service.stack
                target = service.name
                return
            }
            guard service == nil, let found = try? findTask(start.reference) else {
                throw .noLogs(of: start.reference)
            }
            task = found
        case .paths, .survey: return nil
        }
        stack = store.stack(of: task.serviceID)
        target = task.name
    }

    /// - Throws: `denied`.
    func check(_ view: some ManagerView) throws(Failure) {
        guard let rights = try Rights.of(actor, in: view.store, at: view.wallClock) else { return }
        switch kind {
        case .usage, .paths, .survey: try rights.require(.view, on: stack, to: "see the usage of \(target)")
        case .logs, .lastOutput: try rights.requireLogs(of: stack, to: "read the logs of \(target)")
        case .exec:
            try rights.require(.deploy, on: stack, to: "run a program in \(target)")
            if let rootCause { try rights.requireRoot(in: stack, for: rootCause) }
        }
    }
}

extension Relays {
    /// Decides a user's opening at the leader.
    mutating func admitUser(of opening: StreamOpening, _ view: some ManagerView) throws(Failure) -> StreamRight? {
        let found: StreamRight?
        do throws(Failure) { found = try StreamRight(for: opening, view) } catch {
            if let actor = opening.actor, error.code == .notFound, opening.hasTarget(in: view.store) {
                effects.append(.recordAccess(RecordAccess(refusal: error, of: actor), by: actor))
            }
            throw error
        }
        guard let right = found else { return nil }
        do throws(Failure) { try right.check(view) } catch {
            effects.append(.recordAccess(RecordAccess(refusal: error, of: right.actor), by: right.actor))
            throw error
        }
        if opening.kind == .logs || opening.kind == .lastOutput {
            let name = String(decoding: right.target.utf8.prefix(StoreLimits.componentBytes), as: UTF8.self)
            effects.append(
                .recordAccess(
                    RecordAccess {
                        $0.action = "logs.read"
                        $0.name = name
                    }, by: right.actor))
        }
        return right
    }

    /// Ends the streams whose users have lost the right to them.
    mutating func recheckRights(_ view: some ManagerView) {
        for (asker, right) in rights.sorted(by: { $0.key < $1.key }) {
            readers[asker]?.hidden.forgetRights()
            do throws(Failure) { try right.check(view) } catch {
                // Output that waits for credit is not delivered either.
                effects.append(.closeStream(asker))
                refuseAsker(asker, right.kind, error)
            }
        }
    }
}

extension StreamOpening {
    /// Whether the task or service that it names exists, for anybody.
    fileprivate func hasTarget(in store: ReplicatedStore) -> Bool {
        let reference =
            switch self {
            case .exec(let start): start.task
            case .lastOutput(let start): start.task
            case .usage(let start): start.task
            case .logs(let start): start.reference
            case .paths, .survey: ""
            }
        return (try? store.findTask(reference)) != nil || (try? store.findService(reference)) != nil
    }
}
