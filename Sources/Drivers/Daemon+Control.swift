import Bytes
import Link
import Model
import Seams
import Wire

// MARK: - The control socket

extension Daemon {
    func acceptClient(_ connection: any Connection) {
        var parameters = LinkParameters()
        parameters.version = 1
        parameters.maxFrame = UInt32(Limits.frameBytes)
        parameters.window = UInt32(Multiplexer.initialCredit)
        parameters.software = "conclaved \(version)"
        let peer = Peer(control: connection, environment: environment, parameters: parameters)
        clients[peer.number] = peer
        peer.onMessage = { [weak self, weak peer] message in
            guard let self, let peer else { return }
            received(message, from: peer)
        }
        peer.onClosed = { [weak self, weak peer] in
            guard let self, let peer else { return }
            clients[peer.number] = nil
            restoring?.senderClosed(peer)
            if case .inside(let node) = phase { node.manager?.closed(peer) }
        }
    }

    private func received(_ message: FramedMessage, from peer: Peer) {
        switch message.type {
        case .request:
            // The frame may hold a value or a token in the clear.
            let decoded = try? Request.decode(wiping: message.body)
            guard let request = decoded else {
                return peer.failStream(Failure(.invalid, "the request is malformed"), stream: message.stream)
            }
            take(request, from: peer, stream: message.stream)
        case .execStart: start(.exec, message, from: peer)
        case .logsStart: start(.logs, message, from: peer)
        case .getUsage: start(.usage, message, from: peer)
        case .backupChunk: restoring?.receiveBackupChunk(message, from: peer)
        case .execInput, .execResize, .execSignal, .logsEnd: _ = currentManager?.relays.relay(message, from: peer)
        default:
            if message.stream != 0 {
                peer.failStream(
                    Failure(.unimplemented, "this daemon does not support that kind of request"), stream: message.stream
                )
            } else {
                peer.closeChannel(Failure(.invalid, "an unknown message on stream 0"))
            }
        }
    }

    private func start(_ kind: Relays.Kind, _ message: FramedMessage, from peer: Peer) {
        let failure: Failure
        if let manager = currentManager {
            if let opening = try? Relays.Opening(kind, decoding: message.body) {
                return manager.relays.start(opening, from: peer, stream: message.stream, manager)
            }
            failure = Failure(.invalid, "the request is malformed")
        } else {
            failure = notManager
        }
        let (type, body) = kind.refusal(failure)
        peer.sendFrame(type, stream: message.stream, flags: [.end, .response], body)
    }

    private var notManager: Failure {
        guard case .inside = phase else {
            return Failure(
                .denied, "This node is not a swarm manager.",
                try: "\"conclave swarm init\" or \"conclave swarm join\" to connect this node to a swarm")
        }
        return Failure(
            .denied,
            "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. Please run "
                + "this command on a manager node.")
    }

    private func take(_ request: Request, from peer: Peer, stream: UInt32) {
        switch request.operation {
        case .initCluster(let wish): foundCluster(wish) { [weak self] in self?.answerClient($0, peer, stream) }
        case .joinCluster(let wish):
            joinCluster(wish, within: Requests.timeout(of: request)) { [weak self] in
                self?.answerClient($0, peer, stream)
            }
        case .leaveCluster(let wish): leaveCluster(wish) { [weak self] in self?.answerClient($0, peer, stream) }
        case .restoreCluster(let wish):
            restoreCluster(wish, from: peer, stream: stream) { [weak self] in self?.answerClient($0, peer, stream) }
        case .getStatus(let get) where get.local || currentManager == nil:
            var reply = Reply()
            reply.result = .status(localStatus())
            answerClient(.success(reply), peer, stream)
        default:
            guard let manager = currentManager else { return answerClient(.failure(notManager), peer, stream) }
            manager.requests.take(request, from: peer, stream: stream, manager)
        }
    }

    private func answerClient(_ result: Result<Reply, Failure>, _ peer: Peer, _ stream: UInt32) {
        var reply = Reply()
        switch result {
        case .success(let done): reply = done
        case .failure(let failure): reply.failure = failure.bounded
        }
        peer.sendFrame(.reply, stream: stream, flags: [.end, .response], reply.encoded())
    }

    private func localStatus() -> ClusterStatus {
        var status = ClusterStatus()
        if case .inside(let node) = phase {
            status.nodeID = node.identity.nodeID
            status.clusterID = node.identity.clusterID
            status.role = node.manager == nil ? .worker : .manager
            status.state = node.agentStatus
            status.address = node.identity.address
            status.certificateEnd = node.certificateEnd
            if let manager = node.manager {
                status = manager.overlay(status)
            } else {
                status.careful = environment.caution.notices(of: node.identity.name, nil)
            }
        } else if case .entering = phase {
            status.state = joining == nil ? "being restored from a backup" : "joining a swarm"
        } else if case .leaving = phase {
            status.state = "leaving its swarm; its tasks are being stopped"
        }
        status.name = settings.name
        status.version = version
        status.memoryLocked = SecretArena.shared.isLocked
        return status
    }
}
