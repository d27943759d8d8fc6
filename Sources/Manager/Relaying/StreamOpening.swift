import Bytes
import Meanings
import Model
import Wire

/// The first message of a stream to a task or its node.
package enum StreamOpening: Equatable, Sendable {
    case exec(ExecStart)
    case logs(LogsStart)
    case lastOutput(GetLastOutput)
    case usage(GetUsage)
    case paths(CheckPaths)
    case survey(SurveyEngine)

    package init(_ kind: StreamKind, decoding body: Bytes) throws(WireError) {
        switch kind {
        case .exec: self = .exec(try ExecStart.decode(body))
        case .logs: self = .logs(try LogsStart.decode(body))
        case .lastOutput: self = .lastOutput(try GetLastOutput.decode(body))
        case .usage: self = .usage(try GetUsage.decode(body))
        case .paths: self = .paths(try CheckPaths.decode(body))
        case .survey: self = .survey(try SurveyEngine.decode(body))
        }
    }

    /// Whether the leader has found the node that it is for; else the opening is still on its way to the leader.
    package var isRouted: Bool {
        switch self {
        case .exec(let start): start.taskID != .none
        case .logs(let start): start.taskID != .none
        case .lastOutput(let start): start.taskID != .none
        case .usage(let start): start.taskID != .none
        case .paths(let check): check.isRouted
        case .survey(let request): request.isRouted
        }
    }

    /// The actor who has asked; for all but `exec`, it is set only for a user.
    var actor: Actor? {
        switch self {
        case .exec(let start): start.actor
        case .logs(let start): start.actor
        case .lastOutput(let start): start.actor
        case .usage(let start): start.actor
        case .paths, .survey: nil
        }
    }

    /// A client's opening without the fields that only managers may set, and with its actor.
    package func asked(by actor: Actor?) -> StreamOpening {
        let user = actor?.userID == UserID.none ? nil : actor
        switch self {
        case .exec(var start):
            start.actor = actor
            start.caller = nil
            start.taskID = .none
            return .exec(start)
        case .logs(var start):
            start.actor = user
            start.taskID = .none
            return .logs(start)
        case .lastOutput(var start):
            start.actor = user
            start.taskID = .none
            return .lastOutput(start)
        case .usage(var start):
            start.actor = user
            start.taskID = .none
            return .usage(start)
        case .paths(var check):
            check.isRouted = false
            return .paths(check)
        case .survey(var request):
            request.isRouted = false
            return .survey(request)
        }
    }

    /// The user for whom a gateway asks.
    package var caller: Actor? { if case .exec(let start) = self { start.caller } else { nil } }

    package var kind: StreamKind {
        switch self {
        case .exec: .exec
        case .logs: .logs
        case .lastOutput: .lastOutput
        case .usage: .usage
        case .paths: .paths
        case .survey: .survey
        }
    }

    func message(stream: UInt32) -> FramedMessage {
        switch self {
        case .exec(let start): FramedMessage(type: .execStart, stream: stream, flags: [], body: start.encoded())
        case .logs(let start): FramedMessage(type: .logsStart, stream: stream, flags: [], body: start.encoded())
        case .lastOutput(let ask): FramedMessage(type: .getLastOutput, stream: stream, flags: [], body: ask.encoded())
        case .usage(let start): FramedMessage(type: .getUsage, stream: stream, flags: [], body: start.encoded())
        case .paths(let check): FramedMessage(type: .checkPaths, stream: stream, flags: [], body: check.encoded())
        case .survey(let ask): FramedMessage(type: .surveyEngine, stream: stream, flags: [], body: ask.encoded())
        }
    }
}
