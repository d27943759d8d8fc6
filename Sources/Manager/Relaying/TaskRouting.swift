import ManagerState
import Meanings
import Model
import SharedRules
import Store
import Wire

// Each `route` fills in the task's ID, and returns the channel of its node's session.

extension ExecStart {
    /// The request with a task in place of a service's name: the only one or, for a port, the first that runs.
    func namingTask(_ view: some ManagerView) throws(Failure) -> ExecStart {
        let store = view.store
        guard tool.isForward || (try? store.findTask(task)) == nil, let service = store.service(named: task),
            service.kind != .grant,
            try Rights.of(actor, in: store, at: view.wallClock)?.has(.view, on: service.stack) != false
        else { return self }
        let active = store.tasks(of: service.id).filter(\.isActive).sorted { ($0.slot, $0.id) < ($1.slot, $1.id) }
        var named = self
        if tool.isForward, let serving = active.first(where: { view.status(of: $0).state == .running }) {
            named.task = serving.id.description
        } else if let first = active.first, tool.isForward || active.allSatisfy({ $0.name == first.name }) {
            named.task = first.name
        }
        return named
    }

    mutating func route(_ view: some ManagerView) throws(Failure) -> ChannelID {
        let (found, session) = try view.reachTask(task) { attaches ? $0.state == .ready : $0.hasProgram }
        taskID = found.id
        return session
    }

    /// What the audit trail keeps: the program without its arguments, or the port or path.
    var record: RecordExec {
        let subject = tool == .unspecified ? command.first : toolArguments.first
        let prefix =
            switch tool {
            case .unspecified: ""
            case .hold: "port-forward "
            case .connect: "connection to port "
            case .pack: "cp from "
            default: "cp to "
            }
        // A path can be padded at its beginning, so its end is kept.
        let end = String(decoding: (subject ?? "").utf8.suffix(256 - prefix.utf8.count), as: UTF8.self)
        return RecordExec {
            $0.taskID = taskID
            $0.program = prefix + end
        }
    }
}

extension GetLastOutput {
    mutating func route(_ view: some ManagerView) throws(Failure) -> ChannelID {
        let (found, session) = try view.reachTask(task) { _ in true }
        taskID = found.id
        return session
    }
}

extension GetUsage {
    mutating func route(_ view: some ManagerView) throws(Failure) -> ChannelID {
        let (found, session) = try view.reachTask(task) { asksTag || $0.hasProgram }
        if asksTag {
            tag = found.spec?.container?.image ?? ""
            imageDigest = view.status(of: found).imageDigest
        }
        taskID = found.id
        return session
    }
}

extension ManagerView {
    fileprivate func status(of task: StoredTask) -> TaskStatus { task.status(observed: observedStatus(of: task.id)) }

    /// The task that a person means by `reference`, and the channel of its node's session.
    fileprivate func reachTask(_ reference: String, ifIts isFit: (TaskStatus) -> Bool) throws(Failure) -> (
        StoredTask, ChannelID
    ) {
        let task = try store.findTask(reference)
        guard task.kind != .grant else {
            throw Failure(.invalid, "\(reference) is a grant's folder, which has no program")
        }
        let session = sessionChannel(of: task.nodeID)
        // Without its node's session the leader can't know whether a task runs.
        if session == nil, task.nodeID != .none, task.state <= .running || task.state == .orphaned {
            throw Failure(.unavailable, "the node of task \(reference) can't be reached", try: "conclave node ls")
        }
        guard isFit(observedStatus(of: task.id) ?? task.status ?? TaskStatus()), let session else {
            throw Failure(.conflict, "task \(reference) is not running", try: Service.causeCommand(task.serviceName))
        }
        return (task, session)
    }
}
