import Channels
import ClientAPI
import Custody
import Dispatching
import Logging
import Model
import Primitives
import Raft
import Sealing
import Seams
import Store
import Wire

// The handlers that `FrameRouter` calls. It has checked that the port's role may send each type.

// MARK: - Consensus

extension Manager {
    package func receiveRaft(_ frame: FramedMessage, from port: Port) {
        // A message of consensus counts only on its sender's own channel. The index is asked first: it copies no row.
        guard let message = try? RaftMessage.decode(frame.body), message.to == identity.member,
            store.nodeID(of: message.from) == port.node
                || message.from == store.node(port.node)?.member ?? port.claimedMember
        else { return }
        member.receiveRaftMessage(message)
    }

    package func receiveSnapshotOffer(_ frame: FramedMessage, from port: Port) {
        guard let offer = try? SnapshotOffer.decode(frame.body), let sender = port.claimedMember else { return }
        member.transfers.receiveOffer(offer, from: sender, port, frame.stream)
    }

    package func receiveSnapshotChunk(_ frame: FramedMessage, from port: Port) {
        guard let chunk = try? SnapshotChunk.decode(frame.body) else { return }
        let (count, stream) = (frame.body.count, frame.stream)
        member.transfers.receiveChunk(chunk, port, stream) { port.returnCredit(count, of: stream) }
    }

    package func receiveSnapshotAnswer(_ frame: FramedMessage, from port: Port) {
        guard let answer = try? SnapshotAnswer.decode(frame.body) else { return }
        member.transfers.receiveAnswer(answer, port, frame.stream)
    }

    /// A snapshot's sender could not read it to its end, or its receiver is too busy.
    package func receiveStreamFailure(_ frame: FramedMessage, from port: Port) {
        if port.isBulk { member.transfers.streamsClosed(port, stream: frame.stream) }
    }
}

// MARK: - Replies and sessions

extension Manager {
    package func receiveReply(_ frame: FramedMessage, from port: Port) {
        let stream = port.streamAddress(frame.stream)
        // Only the answer to this manager's own request is decoded without a bound on its elements.
        guard requests.awaitsReply(on: stream) else { return frame.wipeSecret() }
        guard let reply = try? Reply.decode(wiping: frame.body, elements: .max) else { return }
        stepRequests(.replied(reply, on: stream))
    }

    /// Passes a message of an agent's session to the dispatcher, or tells the agent where the leader is.
    package func receiveSession<Body: Message>(
        _ frame: FramedMessage, from port: Port, as event: (NodeID, ChannelID, Body) -> Dispatcher.Event
    ) {
        guard let leading else { return port.sendFrame(.redirect, redirect.encoded()) }
        registerPort(port)
        // This also covers a manager's agent, whose link stays open for consensus.
        environment.caution.performUnlessOmitted(Duty(.listening, port.node)) {
            guard let body = try? Body.decode(frame.body) else { return port.closeChannel() }
            leading.sessionEvent(event(port.node, port.number, body), on: port)
        }
    }

    private var redirect: Redirect {
        // A manager that knows no leader may be behind, so it names no managers.
        guard let leader else { return Redirect() }
        let managers = store.managerAddresses
        let address = managers.first { $0.nodeID == leader && leader != identity.nodeID }
        return Redirect { ($0.managers, $0.leader) = (managers, address) }
    }
}

// MARK: - The cluster's keys

extension Manager {
    /// The keys are on disk before they are confirmed. The leader sends them again until then.
    package func receiveClusterKeys(_ frame: FramedMessage, from port: Port) {
        guard let sent = try? ClusterKeys.decode(frame.body), let sender = port.remoteKey,
            let cluster = keys.openClusterKeys(sent, from: sender)
        else { return logger.warning("the received cluster keys can't be opened") }
        if keys.cluster?.commitment != cluster.commitment || !isKeyringStored {
            isKeyringStored = false
            guard let host else { return }
            do throws(SystemError) { try host.saveKeyring(keys.adoptClusterKeys(cluster)) } catch {
                return logger.error("the keyring can't be written: \(error)")
            }
            isKeyringStored = true
            logger.info("the cluster's keys were received")
        }
        let stored = ClusterKeysStored { ($0.nodeID, $0.commitment) = (identity.nodeID, cluster.commitment.bytes) }
        port.sendFrame(.clusterKeysStored, stored.encoded())
    }

    package func receiveKeysStored(_ frame: FramedMessage, from port: Port) {
        guard let stored = try? ClusterKeysStored.decode(frame.body), stored.nodeID == port.node else { return }
        leading?.stepReconciler(.keysStored(stored.nodeID, commitment: stored.commitment))
    }
}
