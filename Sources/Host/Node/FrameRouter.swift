import Dispatching
import Managing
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
    /// The node whose certificate a frame may concern.
    var node: LocalNode?

    func routeFrame(_ frame: FramedMessage, from port: ChannelEnd) {
        guard frame.type.isAllowed(from: port.sender) else { return refuseFrame(frame, from: port) }
        func toAgent() -> AgentDriver? { agent(frame, port) }
        switch frame.type {
        // `Peer` and `Multiplexer` have handled these; only a guest's channel carries the two answers.
        case .welcome, .goodbye, .ping, .pong, .credit, .dialBulk, .enrolAnswer, .unlockAnswer, .unknown:
            frame.wipeSecret()

        case .raft: manager?.receiveRaft(frame, from: port)
        case .snapshotOffer: manager?.receiveSnapshotOffer(frame, from: port)
        case .snapshotChunk: manager?.receiveSnapshotChunk(frame, from: port)
        case .snapshotAnswer: manager?.receiveSnapshotAnswer(frame, from: port)
        case .clusterKeys: manager?.receiveClusterKeys(frame, from: port)
        case .clusterKeysStored: manager?.receiveKeysStored(frame, from: port)
        case .clusterKeysWanted: manager?.receiveKeysWanted(from: port)

        case .request: routeRequest(frame, from: port)
        case .reply: if let manager { manager.receiveReply(frame, from: port) } else { frame.wipeSecret() }
        case .backupChunk: daemon?.restoring?.receiveBackupChunk(frame, from: port)

        case .renew: manager?.receiveRenew(frame, from: port)
        case .renewalDue: node?.receiveRenewalDue(frame, from: port)
        case .renewed: if let node { node.receiveRenewed(frame, from: port) } else { frame.wipeSecret() }

        case .register: manager?.receiveRegister(frame, from: port)
        case .heartbeat: manager?.receiveSession(frame, from: port, as: Dispatcher.Event.heartbeat)
        case .assignmentApplied: manager?.receiveSession(frame, from: port, as: Dispatcher.Event.applied)
        case .reportTasks: manager?.receiveSession(frame, from: port, as: Dispatcher.Event.reported)

        case .registered: toAgent()?.receiveSession(frame, as: Agent.Event.registered)
        case .redirect: toAgent()?.receiveSession(frame, as: Agent.Event.redirected)
        case .heartbeatAnswer: toAgent()?.receiveSession(frame, as: Agent.Event.heartbeatAnswered)
        case .unregistered: toAgent()?.receiveSession(frame, as: Agent.Event.unregistered)
        case .reportTasksAnswer: toAgent()?.receiveSession(frame, as: Agent.Event.reported)
        case .assignment: toAgent()?.receiveAssignment(frame)

        case .execStart: routeOpening(.exec, frame, from: port) { $0.receiveExecStart(frame) }
        case .logsStart: routeOpening(.logs, frame, from: port) { $0.receiveLogsStart(frame) }
        case .getUsage: routeOpening(.usage, frame, from: port) { $0.receiveGetUsage(frame) }
        case .execInput: routeInput(.exec, frame, from: port) { $0.receiveExecInput(frame) }
        case .execResize: routeInput(.exec, frame, from: port) { $0.receiveExecResize(frame) }
        case .execSignal: routeInput(.exec, frame, from: port) { $0.receiveExecSignal(frame) }
        case .logsEnd: routeInput(.logs, frame, from: port) { $0.endLogs(frame.stream) }
        case .execOutput, .execExit, .logsSource, .logsChunk, .taskUsage:
            routeStream(frame, from: port) { _ in frame.wipeSecret() }
        case .failure:
            manager?.receiveStreamFailure(frame, from: port)
            routeStream(frame, from: port) { $0.receiveStreamFailure(frame) }
        }
    }

    /// A client is told that its frame is not understood. A node's frame is ignored: the node may run a newer version.
    private func refuseFrame(_ frame: FramedMessage, from port: ChannelEnd) {
        frame.wipeSecret()
        guard port.sender == .client else { return }
        guard frame.stream != 0 else { return port.closeChannel(Failure(.invalid, "an unknown message on stream 0")) }
        port.failStream(
            Failure(.unimplemented, "this daemon does not support that kind of request"), stream: frame.stream)
    }

    private func routeRequest(_ frame: FramedMessage, from port: ChannelEnd) {
        // The frame may hold a value or a token in the clear.
        switch (try? Request.decode(wiping: frame.body), daemon) {
        case (let request?, let daemon?): daemon.receiveRequest(request, on: frame.stream, from: port)
        case (let request?, nil): manager?.receiveRequest(request, on: frame.stream, from: port)
        case (nil, _?): port.failStream(.malformedRequest, stream: frame.stream)
        // A forwarding manager waits for a reply, and would not notice a failure frame.
        case (nil, nil): if manager != nil { port.sendReply(Reply(failure: .malformedRequest), stream: frame.stream) }
        }
    }

    /// An opening is relayed until the leader has found its task; from then on it is for that task's agent.
    private func routeOpening(
        _ kind: StreamKind, _ frame: FramedMessage, from port: ChannelEnd, toAgent deliver: (AgentDriver) -> Void
    ) {
        do throws(Failure) { try port.origin.authorize(kind.permission) } catch {
            if port.sender == .client { return port.failStream(error, stream: frame.stream) }
            // Nothing is relayed for a worker. An agent follows the node of its session, whose role may have changed.
            if let agent = agent(frame, port) { deliver(agent) }
            return
        }
        let opening = manager == nil ? nil : try? StreamOpening(kind, decoding: frame.body)
        if let manager, let opening, port.sender == .client || opening.taskID == .none {
            manager.openRelay(opening, on: frame.stream, from: port)
        } else if let daemon {
            port.sendMessage(kind.refusal(manager == nil ? daemon.notManager : .malformedRequest, stream: frame.stream))
        } else if let agent = agent(frame, port) {
            deliver(agent)
        }
    }

    /// A client that may not open a stream may not continue or cancel one either.
    private func routeInput(
        _ kind: StreamKind, _ frame: FramedMessage, from port: ChannelEnd, toAgent deliver: (AgentDriver) -> Void
    ) {
        if port.sender == .client, (try? port.origin.authorize(kind.permission)) == nil { return frame.wipeSecret() }
        routeStream(frame, from: port, toAgent: deliver)
    }

    /// A later frame of a stream goes where the stream's opening went.
    private func routeStream(_ frame: FramedMessage, from port: ChannelEnd, toAgent deliver: (AgentDriver) -> Void) {
        if let manager, manager.isRelaying(frame.stream, of: port) { return manager.relayFrame(frame, from: port) }
        // The stream's last message may still wait here for credit, which an asker that is gone never returns.
        if frame.isCancellation { port.closeStream(frame.stream) }
        if let agent = agent(frame, port) { deliver(agent) } else { frame.wipeSecret() }
    }
}

extension Failure {
    fileprivate static let malformedRequest = Failure(.invalid, "the request is malformed")
}
