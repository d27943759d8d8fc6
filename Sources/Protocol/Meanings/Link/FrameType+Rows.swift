import Model

extension FrameType {
    /// One of the two connections between two nodes.
    public enum Lane: Sendable {
        /// Consensus, sessions and requests; open as long as the link.
        case control
        /// Snapshots, programs and logs, so that nothing urgent waits behind them; opened on demand.
        case bulk
    }

    /// The peers from which a daemon accepts a type.
    package struct Senders: OptionSet, Sendable {
        package let rawValue: UInt8
        package init(rawValue: UInt8) { self.rawValue = rawValue }

        /// A client of the control socket.
        package static let client = Senders(rawValue: 1)
        package static let workers = Senders(rawValue: 2)
        package static let managers = Senders(rawValue: 4)
        static let nodes: Senders = [.workers, .managers]
        static let anyone: Senders = [.client, .nodes]
    }

    private enum Priority: UInt8 { case urgent, normal, last }

    private struct Traits: OptionSet {
        let rawValue: UInt8

        static let opening = Traits(rawValue: 1)
        static let streamed = Traits(rawValue: 2)
        static let secret = Traits(rawValue: 4)
        static let secretOpening: Traits = [.opening, .secret]
        static let secretStream: Traits = [.streamed, .secret]
        static let none = Traits()
    }

    private struct Row {
        let message: StaticString
        let lane: Lane?
        let priority: Priority
        let senders: Senders
        let traits: Traits

        init(
            _ message: StaticString, _ lane: Lane?, _ priority: Priority, from senders: Senders,
            _ traits: Traits = .none
        ) {
            self.message = message
            self.lane = lane
            self.priority = priority
            self.senders = senders
            self.traits = traits
        }
    }

    private var row: Row {
        switch self {
        case .unknown: Row("", nil, .normal, from: [])
        case .welcome: Row("Welcome", .control, .urgent, from: .anyone)
        case .goodbye: Row("Goodbye", nil, .urgent, from: .anyone)
        case .ping: Row("Ping", nil, .urgent, from: .anyone)
        case .pong: Row("Pong", nil, .urgent, from: .anyone)
        case .credit: Row("Credit", nil, .urgent, from: .anyone)
        case .failure: Row("Failure", nil, .urgent, from: .nodes)
        case .enrolAnswer: Row("EnrolAnswer", .control, .urgent, from: .managers, .secret)
        case .clusterKeys: Row("ClusterKeys", .control, .urgent, from: .managers)
        case .clusterKeysStored: Row("ClusterKeysStored", .control, .urgent, from: .managers)
        case .dialBulk: Row("DialBulk", nil, .urgent, from: .nodes)
        case .clusterKeysWanted: Row("ClusterKeysWanted", .control, .urgent, from: .managers)
        case .unlockAnswer: Row("UnlockAnswer", .control, .urgent, from: .managers, .secret)
        case .holding: Row("Holding", .control, .urgent, from: .nodes, .secret)
        case .raft: Row("RaftMessage", .control, .urgent, from: .managers)
        case .snapshotOffer: Row("SnapshotOffer", .bulk, .last, from: .managers, .opening)
        case .snapshotChunk: Row("SnapshotChunk", .bulk, .last, from: .managers, .streamed)
        case .snapshotAnswer: Row("SnapshotAnswer", .bulk, .last, from: .managers)
        case .register: Row("Register", .control, .normal, from: .nodes)
        case .registered: Row("Registered", .control, .normal, from: .nodes)
        case .redirect: Row("Redirect", .control, .normal, from: .nodes)
        case .heartbeat: Row("Heartbeat", .control, .normal, from: .nodes)
        case .heartbeatAnswer: Row("HeartbeatAnswer", .control, .normal, from: .nodes)
        case .unregistered: Row("Unregistered", .control, .normal, from: .nodes)
        case .assignment: Row("Assignment", .control, .normal, from: .nodes)
        case .assignmentApplied: Row("AssignmentApplied", .control, .normal, from: .nodes)
        case .reportTasks: Row("ReportTasks", .control, .normal, from: .nodes)
        case .reportTasksAnswer: Row("ReportTasksAnswer", .control, .normal, from: .nodes)
        case .renewalDue: Row("RenewalDue", .control, .normal, from: .managers)
        case .renew: Row("Renew", .control, .normal, from: .nodes)
        case .renewed: Row("Renewed", .control, .normal, from: .managers, .secret)
        case .imageQuestion: Row("ImageQuestion", .control, .normal, from: .nodes)
        case .imageAnswer: Row("ImageAnswer", .control, .normal, from: .managers)
        case .execStart: Row("ExecStart", .bulk, .normal, from: .anyone, .opening)
        case .execInput: Row("ExecInput", .bulk, .normal, from: .anyone, .secretStream)
        case .execOutput: Row("ExecOutput", .bulk, .normal, from: .nodes, .secretStream)
        case .execResize: Row("ExecResize", .bulk, .normal, from: .anyone)
        case .execSignal: Row("ExecSignal", .bulk, .normal, from: .anyone)
        case .execExit: Row("ExecExit", .bulk, .normal, from: .nodes)
        case .logsStart: Row("LogsStart", .bulk, .normal, from: .anyone, .opening)
        case .logsSource: Row("LogsSource", .bulk, .normal, from: .nodes)
        case .logsChunk: Row("LogsChunk", .bulk, .normal, from: .nodes, .streamed)
        case .logsEnd: Row("LogsEnd", .bulk, .normal, from: .anyone)
        case .getUsage: Row("GetUsage", .bulk, .normal, from: .anyone, .opening)
        case .taskUsage: Row("TaskUsage", .bulk, .normal, from: .nodes)
        case .checkPaths: Row("CheckPaths", .bulk, .normal, from: .anyone, .opening)
        case .pathReport: Row("PathReport", .bulk, .normal, from: .nodes)
        case .surveyEngine: Row("SurveyEngine", .bulk, .normal, from: .anyone, .opening)
        case .engineSurvey: Row("EngineSurvey", .bulk, .normal, from: .nodes)
        case .getLastOutput: Row("GetLastOutput", .bulk, .normal, from: .anyone, .opening)
        case .lastOutput: Row("LastOutput", .bulk, .normal, from: .nodes)
        case .backupChunk: Row("BackupChunk", .bulk, .normal, from: .client, .streamed)
        case .request: Row("Request", .control, .normal, from: .anyone, .secretOpening)
        case .reply: Row("Reply", .control, .normal, from: .nodes, .secret)
        }
    }

    /// The name of the body's message in `proto/`; `nil` for `unknown`.
    public var messageName: String? { self == .unknown ? nil : row.message.description }

    /// The connection between two nodes that carries the type; `nil`: both.
    public var lane: Lane? { row.lane }

    /// The queue that a frame waits in: 0 consensus and the link itself, 1 requests and sessions, 2 snapshots.
    ///
    /// It follows from the type alone; the class in a received header is never trusted.
    public var priority: UInt8 { row.priority.rawValue }

    package var senders: Senders { row.senders }

    /// Whether this kind of peer may send the frame.
    package func isAllowed(from sender: Senders) -> Bool { row.senders.contains(sender) }

    /// Whether a channel that is open for renewal alone carries the type. A worker's request can only be to leave.
    package var isForRenewal: Bool { [.renewalDue, .renew, .renewed, .register, .redirect, .request].contains(self) }

    /// Whether a frame opens the stream that it came on.
    public var isOpening: Bool { row.traits.contains(.opening) }

    /// Whether the body counts against its stream's credit.
    public var isStreamed: Bool { row.traits.contains(.streamed) }

    /// Whether the body may hold a value or a token in the clear. Its last user wipes it.
    public var isSecret: Bool { row.traits.contains(.secret) }
}
