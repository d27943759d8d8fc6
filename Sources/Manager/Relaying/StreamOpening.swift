import Bytes
import Model
import Wire

/// The first message of a stream to a task.
package enum StreamOpening: Equatable, Sendable {
    case exec(ExecStart)
    case logs(LogsStart)
    case usage(GetUsage)

    package init(_ kind: StreamKind, decoding body: Bytes) throws(WireError) {
        switch kind {
        case .exec: self = .exec(try ExecStart.decode(body))
        case .logs: self = .logs(try LogsStart.decode(body))
        case .usage: self = .usage(try GetUsage.decode(body))
        }
    }

    /// The task that the leader has found; none: the opening is still on its way to the leader.
    package var taskID: TaskID {
        switch self {
        case .exec(let start): start.taskID
        case .logs(let start): start.taskID
        case .usage(let start): start.taskID
        }
    }

    var kind: StreamKind {
        switch self {
        case .exec: .exec
        case .logs: .logs
        case .usage: .usage
        }
    }

    func message(stream: UInt32) -> FramedMessage {
        switch self {
        case .exec(let start): FramedMessage(type: .execStart, stream: stream, flags: [], body: start.encoded())
        case .logs(let start): FramedMessage(type: .logsStart, stream: stream, flags: [], body: start.encoded())
        case .usage(let start): FramedMessage(type: .getUsage, stream: stream, flags: [], body: start.encoded())
        }
    }
}
