import Dispatching
import Managing
import Meanings
import Model
import NodeAgent
import Relaying
import Transport
import Wire
import Worker

/// The one table of which part of a node handles which frame.
///
/// The `switch` has no `default`, so a new `FrameType` does not compile until it has a handler here.
struct FrameRouter {
    /// Set for the clients of the control socket.
    var daemon: Daemon?
    /// `nil` at a worker, and outside of a cluster.
    var manager: Manager?
    /// The node's agent, if the frame comes from the manager of its session.
    var agent: (FramedMessage, ChannelEnd) -> AgentDriver? = { _, _ in nil }
    /// The node whose certificate or discovery a frame may concern.
    var node: LocalNode?

    func routeFrame(_ frame: FramedMessage, from channelEnd: ChannelEnd) {
        guard frame.type.isAllowed(from: channelEnd.sender) else { return refuseFrame(frame, from: channelEnd) }
        func toAgent() -> AgentDriver? { agent(frame, channelEnd) }
        switch frame.type {
        // `Peer` and `Multiplexer` have handled these; only a guest's channel carries the last three.
        case .unknown, .welcome, .goodbye, .ping, .pong, .credit, .dialBulk, .enrolAnswer, .unlockAnswer, .holding:
            frame.wipeSecret()

        case .raft: manager?.receiveRaft(frame, from: channelEnd)
        case .snapshotOffer: manager?.receiveSnapshotOffer(frame, from: channelEnd)
        case .snapshotChunk: manager?.receiveSnapshotChunk(frame, from: channelEnd)
        case .snapshotAnswer: manager?.receiveSnapshotAnswer(frame, from: channelEnd)
        case .clusterKeys: manager?.receiveClusterKeys(frame, from: channelEnd)
        case .clusterKeysStored: manager?.receiveKeysStored(frame, from: channelEnd)
        case .clusterKeysWanted: manager?.receiveKeysWanted(from: channelEnd)

        case .request: routeRequest(frame, from: channelEnd)
        case .reply:
            if node?.discovery.takeReply(frame, from: channelEnd) == true { return }
            if let manager { manager.receiveReply(frame, from: channelEnd) } else { frame.wipeSecret() }
        case .backupChunk: daemon?.restoring?.receiveBackupChunk(frame, from: channelEnd)

        case .renew: manager?.receiveRenew(frame, from: channelEnd)
        case .renewalDue: node?.receiveRenewalDue(frame, from: channelEnd)
        case .renewed: if let node { node.receiveRenewed(frame, from: channelEnd) } else { frame.wipeSecret() }

        case .register: manager?.receiveRegister(frame, from: channelEnd)
        case .heartbeat: manager?.receiveSession(frame, from: channelEnd, as: Dispatcher.Event.heartbeat)
        case .assignmentApplied: manager?.receiveSession(frame, from: channelEnd, as: Dispatcher.Event.applied)
        case .reportTasks: manager?.receiveSession(frame, from: channelEnd, as: Dispatcher.Event.reported)

        case .imageQuestion: manager?.receiveImageQuestion(frame, from: channelEnd)
        case .imageAnswer: toAgent()?.receiveImageAnswer(frame)

        case .registered: toAgent()?.receiveSession(frame, as: Agent.Event.registered)
        case .redirect: toAgent()?.receiveSession(frame, as: Agent.Event.redirected)
        case .heartbeatAnswer: toAgent()?.receiveSession(frame, as: Agent.Event.heartbeatAnswered)
        case .unregistered: toAgent()?.receiveSession(frame, as: Agent.Event.unregistered)
        case .reportTasksAnswer: toAgent()?.receiveSession(frame, as: Agent.Event.reported)
        case .assignment: toAgent()?.receiveAssignment(frame)

        case .execStart: routeOpening(.exec, frame, from: channelEnd) { $0.receiveExecStart(frame) }
        case .logsStart: routeOpening(.logs, frame, from: channelEnd) { $0.receiveLogsStart(frame) }
        case .getUsage: routeOpening(.usage, frame, from: channelEnd) { $0.receiveGetUsage(frame) }
        case .getLastOutput: routeOpening(.lastOutput, frame, from: channelEnd) { $0.receiveGetLastOutput(frame) }
        case .checkPaths:
            if daemon?.checkOwnPaths(frame, from: channelEnd) == true { return }
            routeOpening(.paths, frame, from: channelEnd) { $0.receiveCheckPaths(frame) }
        case .surveyEngine: routeOpening(.survey, frame, from: channelEnd) { $0.receiveSurveyEngine(frame) }
        case .execInput: routeInput(.exec, frame, from: channelEnd) { $0.receiveExecInput(frame) }
        case .execResize: routeInput(.exec, frame, from: channelEnd) { $0.receiveExecResize(frame) }
        case .execSignal: routeInput(.exec, frame, from: channelEnd) { $0.receiveExecSignal(frame) }
        case .logsEnd: routeInput(.logs, frame, from: channelEnd) { $0.endLogs(frame.stream) }
        case .execOutput, .execExit, .logsSource, .logsChunk, .taskUsage, .pathReport, .engineSurvey, .lastOutput:
            routeStream(frame, from: channelEnd) { _ in frame.wipeSecret() }
        case .failure:
            manager?.receiveStreamFailure(frame, from: channelEnd)
            // The agent's streams are on the bulk connection, where the same number means another stream.
            if channelEnd is Peer, !channelEnd.isBulk { return }
            routeStream(frame, from: channelEnd) { $0.receiveStreamFailure(frame) }
        }
    }

    /// A client gets an error for a frame that is not understood. A node's frame is ignored: the node may run a newer
    /// version.
    private func refuseFrame(_ frame: FramedMessage, from channelEnd: ChannelEnd) {
        frame.wipeSecret()
        guard channelEnd.sender == .client else { return }
        guard frame.stream != 0 else {
            return channelEnd.closeChannel(Failure(.invalid, "an unknown message on stream 0"))
        }
        channelEnd.failStream(
            Failure(.unimplemented, "this daemon does not support that kind of request"), stream: frame.stream)
    }

    private func routeRequest(_ frame: FramedMessage, from channelEnd: ChannelEnd) {
        // The frame may hold a value or a token in the clear.
        let request: Request
        do throws(WireError) { request = try Request.decode(wiping: frame.body) } catch {
            let failure = Failure(undecodedRequest: error)
            if daemon != nil { return channelEnd.failStream(failure, stream: frame.stream) }
            // A forwarding manager waits for a reply, and would not notice a failure frame.
            if manager != nil { channelEnd.sendReply(Reply(failure: failure), stream: frame.stream) }
            return
        }
        if let daemon {
            daemon.receiveRequest(request, on: frame.stream, from: channelEnd)
        } else {
            manager?.receiveRequest(request, on: frame.stream, from: channelEnd)
        }
    }

    /// An opening is relayed until the leader has found its task; from then on it is for that task's agent.
    private func routeOpening(
        _ kind: StreamKind, _ frame: FramedMessage, from channelEnd: ChannelEnd, toAgent deliver: (AgentDriver) -> Void
    ) {
        do throws(Failure) { try channelEnd.origin.authorize(kind.permission) } catch {
            if channelEnd.sender == .client { return channelEnd.failStream(error, stream: frame.stream) }
            // Nothing is relayed for a worker. An agent follows the node of its session, whose role may have changed.
            if let agent = agent(frame, channelEnd) { deliver(agent) }
            return
        }
        let opening = manager == nil ? nil : try? StreamOpening(kind, decoding: frame.body)
        if let manager, let opening, channelEnd.sender == .client || !opening.isRouted {
            manager.openRelay(opening, on: frame.stream, from: channelEnd)
        } else if let daemon {
            channelEnd.sendMessage(
                kind.refusal(manager == nil ? daemon.notManager : .malformedRequest, stream: frame.stream))
        } else if let agent = agent(frame, channelEnd) {
            deliver(agent)
        }
    }

    /// A client that may not open a stream may not continue or cancel one either.
    private func routeInput(
        _ kind: StreamKind, _ frame: FramedMessage, from channelEnd: ChannelEnd, toAgent deliver: (AgentDriver) -> Void
    ) {
        if channelEnd.sender == .client, (try? channelEnd.origin.authorize(kind.permission)) == nil {
            return frame.wipeSecret()
        }
        routeStream(frame, from: channelEnd, toAgent: deliver)
    }

    /// A later frame of a stream goes where the stream's opening went.
    private func routeStream(
        _ frame: FramedMessage, from channelEnd: ChannelEnd, toAgent deliver: (AgentDriver) -> Void
    ) {
        if let manager, manager.isRelaying(frame.stream, of: channelEnd) {
            return manager.relayFrame(frame, from: channelEnd)
        }
        // The stream's last message may still wait here for credit, which an asker that is gone never returns.
        if frame.isCancellation { channelEnd.closeStream(frame.stream) }
        if let agent = agent(frame, channelEnd) { deliver(agent) } else { frame.wipeSecret() }
    }
}

extension Failure {
    fileprivate static let malformedRequest = Failure(.invalid, "the request is malformed")

    fileprivate init(undecodedRequest error: WireError) {
        self = .malformedRequest
        why = "\(error)"
        guard error.reason == .tooLarge else { return }
        why +=
            "; a value may have \(StoreLimits.secretBytes - 1) bytes, all lists \(Limits.elements) elements, "
            + "and a message's unknown fields \(Limits.unknownBytes) bytes"
    }
}
