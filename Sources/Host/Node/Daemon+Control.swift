import Bytes
import ClientAPI
import Identity
import Managing
import Meanings
import Model
import Platform
import Store
import Transport
import Wire

// MARK: - The control socket

extension Daemon {
    /// These sockets' users are not administrators, and must not use up the daemon's descriptors or memory.
    private static let maxClients: [ClientSocket: Int] = [.monitor: 16, .plugin: 256, .discovery: 512, .task: 512]

    /// - Returns: `nil` if the socket has too many clients.
    @discardableResult
    func acceptClient(_ connection: any Connection, on socket: ClientSocket) -> Peer? {
        guard clientCounts[socket, default: 0] < Self.maxClients[socket, default: .max] else {
            connection.abort()
            return nil
        }
        let parameters = LinkParameters {
            $0.version = 1
            $0.maxFrame = UInt32(Limits.frameBytes)
            $0.window = UInt32(Limits.initialCredit)
            $0.level = FeatureLevel.own
            $0.software = "conclaved \(version)"
        }
        let peer = Peer(control: connection, environment: environment, parameters: parameters)
        peer.socket = socket
        peer.gatewayUser = settings.gatewayUser
        clients[peer.number] = peer
        clientCounts[socket, default: 0] += 1
        peer.onMessage = { [weak self, weak peer] message in
            guard let self, let peer else { return }
            FrameRouter(daemon: self, manager: servingManager).routeFrame(message, from: peer)
        }
        peer.onClosed = { [weak self, weak peer] in
            guard let self, let peer else { return }
            if clients.removeValue(forKey: peer.number) != nil { clientCounts[socket, default: 1] -= 1 }
            node?.discovery.clientClosed(peer)
            restoring?.senderClosed(peer)
            currentManager?.channelEndClosed(peer)
        }
        return peer
    }

    var notManager: Failure {
        if case .locked(let locked) = phase { return locked.requestFailure }
        if isRemoved { return .nodeRemoved }
        guard case .inside = phase else {
            return Failure(
                .denied, "This node is not a swarm manager.",
                try: "\"conclave swarm init\" or \"conclave swarm join\" to connect this node to a swarm"
            ).because(.noManager)
        }
        return Failure(
            .denied,
            "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. Please run "
                + "this command on a manager node."
        ).because(.workerAsked)
    }

    /// Answers the requests that concern this process, and passes all others to its manager.
    func receiveRequest(_ request: Request, on stream: UInt32, from channelEnd: ChannelEnd) {
        func answer(_ result: Result<Reply, Failure>) {
            do throws(Failure) { channelEnd.sendReply(try result.get(), stream: stream) } catch {
                channelEnd.sendReply(Reply(failure: error), stream: stream)
            }
        }
        do throws(Failure) { try channelEnd.origin.authorize(request.permission) } catch {
            return answer(.failure(error))
        }
        switch request.operation {
        case _ where request.isDiscovery:
            guard let node, node.hasSession else { return answer(.failure(.discoveryHasNoLeader)) }
            node.discovery.relayRequest(request, on: stream, from: channelEnd)
        case .unlockNode(let requested): unlockNode(requested, answer)
        case .claimFolder(let claim): claimFolder(claim, answer)
        case .getStatus(let get) where get.local || servingManager == nil:
            answer(.success(Reply { $0.result = .status(localStatus()) }))
        case .leaveCluster(let requested) where isLocked: leaveWhileLocked(requested, answer)
        case _ where isLocked: answer(.failure(notManager))
        case .initCluster(let requested): createCluster(requested, answer)
        case .joinCluster(let requested): joinCluster(requested, within: request.effectiveTimeout, answer)
        case .leaveCluster(let requested): leaveCluster(requested, answer)
        case .restoreCluster(let requested): restoreCluster(requested, from: channelEnd, stream: stream, answer)
        default:
            guard let manager = servingManager else { return answer(.failure(notManager)) }
            manager.receiveRequest(request, on: stream, from: channelEnd)
        }
    }

    package var isLocked: Bool { if case .locked = phase { true } else { false } }

    private func localStatus() -> ClusterStatus {
        var status = ClusterStatus { $0.name = settings.name }
        if case .inside(let node) = phase {
            status.nodeID = node.identity.nodeID
            status.name = node.identity.name
            status.clusterID = node.identity.clusterID
            status.role = node.manager == nil ? .worker : .manager
            status.state = node.agentStatus
            status.address = node.identity.address
            status.counts = node.counts
            status.certificateEnd = Timestamp(seconds: node.identity.certificateBody.notAfter)
            status.addProblems(node.problems, acceptances: [])
            if let manager = node.manager {
                status = manager.addingOwnStatus(to: status)
            } else {
                status.addProblems(
                    environment.quarantine.problems(of: .node(status.name, status.nodeID), nil), acceptances: [])
            }
            if isRemoved {
                status.state = Failure.nodeRemoved.message
                status.recordedProblems = [.nodeRemoved(status)]
                for index in status.members.indices { status.members[index].need = "" }
                status.leader = .none
            }
        } else if case .locked(let locked) = phase {
            status.nodeID = locked.identity.nodeID
            status.clusterID = locked.identity.clusterID
            status.role = .manager
            status.address = locked.identity.address
            let fault = unlockCommand.fault.map { "its unlock command is tried again, since \($0.revealed)" }
            status.state = [locked.state, fault ?? ""].filter { !$0.isEmpty }.joined(separator: "; ")
            status.locked = true
            status.name = locked.identity.name
        } else if case .entering = phase {
            status.state = joining == nil ? "being restored from a backup" : "joining a swarm"
            if let row = joining?.awaitedRow, row != .none {
                status.state = "waiting for approval; on a manager: conclave node approve \(row)"
            }
        } else if case .leaving = phase {
            status.state = "leaving its swarm; its tasks are being stopped"
        }
        status.version = version
        status.memoryLocked = SecretArena.shared.isLocked
        status.addProblems(isRemoved ? [] : status.stateProblems, acceptances: [])
        return status
    }
}
