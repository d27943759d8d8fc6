import Bytes
import Meanings
import Model
import Wire

/// The purpose of a stream between an asker and a task or its node, which decides what may travel on it and how it ends.
package enum StreamKind: Sendable {
    case exec, logs, lastOutput, usage, paths, survey

    /// What the stream's asker must be allowed.
    package var permission: Permission {
        switch self {
        case .exec: Permission(.exec, .task)
        case .logs, .lastOutput: Permission(.read, .logs)
        case .usage: Permission(.read, .usage)
        // The nodes set up their links for it.
        case .paths: Permission(.update, .network)
        case .survey: Permission(.read, .node)
        }
    }

    /// What a user needs to be an administrator for; `nil`: the rights on the task's stack decide.
    package var administratorsAction: String? {
        switch self {
        case .exec, .logs, .lastOutput, .usage: nil
        case .paths: "check the paths between the nodes"
        case .survey: "see what a node's container engine runs"
        }
    }

    /// The noun for the stream's other end.
    var target: String { self == .paths || self == .survey ? "node" : "task" }

    /// Whether the asker may send this type after the stream's first frame.
    func isInput(_ type: FrameType) -> Bool {
        switch self {
        case .exec: type == .execInput || type == .execResize || type == .execSignal
        case .logs: type == .logsEnd
        case .lastOutput, .usage, .paths, .survey: false
        }
    }

    /// Whether the task's side may send this type. A worker is not trusted to keep to that.
    ///
    /// - Parameter isMerged: the leader has merged the logs of several tasks into this stream.
    func isOutput(_ type: FrameType, isMerged: Bool) -> Bool {
        switch self {
        case .exec: type == .execOutput || isFinal(type)
        case .logs: type == .logsChunk || isFinal(type) || isMerged && type == .logsSource
        case .lastOutput, .usage, .paths, .survey: isFinal(type)
        }
    }

    /// Whether this type ends a task's output, whatever its flags say.
    func isFinal(_ type: FrameType) -> Bool {
        switch self {
        case .exec: type == .execExit || type == .failure
        case .logs: type == .logsEnd || type == .failure
        case .lastOutput: type == .lastOutput || type == .failure
        case .usage: type == .taskUsage || type == .failure
        case .paths: type == .pathReport || type == .failure
        case .survey: type == .engineSurvey || type == .failure
        }
    }

    /// The last message to an asker whose stream fails.
    package func refusal(_ failure: Failure, stream: UInt32) -> FramedMessage {
        let failure = failure.bounded
        func last(_ type: FrameType, _ body: some Message) -> FramedMessage {
            FramedMessage(type: type, stream: stream, flags: [.end, .response], body: body.encoded())
        }
        switch self {
        case .exec:
            let exit = ExecExit {
                $0.code = 125
                $0.failure = failure
            }
            return last(.execExit, exit)
        case .logs: return last(.logsEnd, LogsEnd { $0.failure = failure })
        case .lastOutput: return last(.lastOutput, LastOutput(failure: failure))
        case .usage: return last(.taskUsage, TaskUsage { $0.failure = failure })
        case .paths: return last(.pathReport, PathReport(failure: failure))
        case .survey: return last(.engineSurvey, EngineSurvey(failure: failure))
        }
    }

    /// The last message to a task whose asker is gone; `nil`: the stream ends by itself.
    func cancellation(stream: UInt32) -> FramedMessage? {
        switch self {
        case .exec:
            FramedMessage(type: .execSignal, stream: stream, flags: .end, body: ExecSignal { $0.number = 9 }.encoded())
        case .logs: FramedMessage(type: .logsEnd, stream: stream, flags: .end, body: LogsEnd().encoded())
        case .lastOutput, .usage, .paths, .survey: nil
        }
    }
}

extension FramedMessage {
    /// Whether an asker gives its stream up with this message.
    package var isCancellation: Bool { isLast && (type == .execSignal || type == .logsEnd) }
}
