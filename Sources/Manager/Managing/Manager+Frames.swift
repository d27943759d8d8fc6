import ClientAPI
import Dispatching
import KeyManagement
import Link
import Meanings
import Model
import Platform
import Raft
import RaftLog
import Store
import Transport
import Wire

// The handlers that `FrameRouter` calls. It has checked that the channel's role may send each type.

// MARK: - Consensus

extension Manager {
    package func receiveRaft(_ frame: FramedMessage, from channelEnd: ChannelEnd) {
        // Each value gets a buffer of its own, which the log and the store then share.
        guard let message = try? RaftMessage.decode(copying: frame.body) else { return }
        // A message of consensus counts only on its sender's own channel. The index is asked first: it copies no row.
        guard message.to == member.identity.member,
            store.nodeID(of: message.from) == channelEnd.node || message.from == memberID(of: channelEnd)
        else { return }
        member.receiveRaftMessage(message)
    }

    /// A peer whose certificate is ahead of this table may have been promoted since, so its row does not count yet.
    private func memberID(of channelEnd: ChannelEnd) -> MemberID? {
        guard (channelEnd as? Peer)?.isProvisional != true else { return channelEnd.claimedMember }
        return store.node(channelEnd.node)?.member ?? channelEnd.claimedMember
    }

    package func receiveSnapshotOffer(_ frame: FramedMessage, from channelEnd: ChannelEnd) {
        guard let offer = try? SnapshotOffer.decode(frame.body), let sender = channelEnd.claimedMember else { return }
        member.transfers.receiveOffer(offer, from: sender, channelEnd, frame.stream)
    }

    package func receiveSnapshotChunk(_ frame: FramedMessage, from channelEnd: ChannelEnd) {
        guard let chunk = try? SnapshotChunk.decode(frame.body) else { return }
        let count = frame.body.count
        let stream = frame.stream
        member.transfers.receiveChunk(chunk, channelEnd, stream) { channelEnd.returnCredit(count, of: stream) }
    }

    package func receiveSnapshotAnswer(_ frame: FramedMessage, from channelEnd: ChannelEnd) {
        guard let answer = try? SnapshotAnswer.decode(frame.body) else { return }
        member.transfers.receiveAnswer(answer, channelEnd, frame.stream)
    }

    /// A snapshot's sender could not read it to its end, its receiver is too busy, or a task's client is gone.
    package func receiveStreamFailure(_ frame: FramedMessage, from channelEnd: ChannelEnd) {
        leadership?.stepDiscovery(.cancelled(channelEnd.streamAddress(frame.stream)))
        if channelEnd.isBulk { member.transfers.streamsClosed(channelEnd, stream: frame.stream) }
    }
}

// MARK: - Replies and sessions

extension Manager {
    package func receiveReply(_ frame: FramedMessage, from channelEnd: ChannelEnd) {
        let stream = channelEnd.streamAddress(frame.stream)
        // Only the answer to this manager's own request is decoded without a bound on its elements.
        guard requests.awaitsReply(on: stream) else { return frame.wipeSecret() }
        guard let reply = try? Reply.decode(wiping: frame.body, elements: .max) else { return }
        stepRequests(.replied(reply, on: stream))
    }

    /// Passes a message of an agent's session to the dispatcher, or tells the agent where the leader is.
    package func receiveSession<Body: Message>(
        _ frame: FramedMessage, from channelEnd: ChannelEnd, as event: (NodeID, ChannelID, Body) -> Dispatcher.Event
    ) {
        guard let leadership else { return channelEnd.sendFrame(.redirect, redirect.encoded()) }
        registerChannelEnd(channelEnd)
        // This also covers a manager's agent, whose link stays open for consensus.
        environment.quarantine.performUnlessOmitted(WorkItem(.listening, channelEnd.node)) {
            guard let body = try? Body.decode(frame.body) else { return channelEnd.closeChannel() }
            leadership.sessionEvent(event(channelEnd.node, channelEnd.number, body), on: channelEnd)
        }
    }

    /// Tells the agents that had sessions here to look for the next leader; thousands take many turns.
    func redirectAgents(_ channels: ArraySlice<ChannelID>) {
        let redirect = Redirect { $0.managers = store.managerAddresses }.encoded()
        for channel in channels.prefix(Self.redirectsPerTurn) { channelEnds[channel]?.sendFrame(.redirect, redirect) }
        guard channels.count > Self.redirectsPerTurn else { return }
        environment.time.after(.milliseconds(1)) { [weak self] in
            if self?.leadership == nil { self?.redirectAgents(channels.dropFirst(Self.redirectsPerTurn)) }
        }
    }

    /// A few milliseconds of writes.
    private static let redirectsPerTurn = 128

    private var redirect: Redirect {
        // A manager that knows no leader may be behind, so it names no managers.
        guard let leader else { return Redirect() }
        let managers = store.managerAddresses
        let address = managers.first { $0.nodeID == leader && leader != identity.nodeID }
        return Redirect {
            $0.managers = managers
            $0.leader = address
        }
    }
}

// MARK: - Renewal

extension Manager {
    /// Opens an agent's session, unless its node must renew its certificate first.
    package func receiveRegister(_ frame: FramedMessage, from channelEnd: ChannelEnd) {
        if channelEnd is LocalChannelEnd { ownAgentChannel = channelEnd }
        if let leadership,
            channelEnd.access != .full || store.node(channelEnd.node).map({ Renewals.isBarred($0, self) }) == true
        {
            leadership.stepDispatcher(.renewing(channelEnd.node))
            return leadership.stepRenewals(.turnedAway(channelEnd.node))
        }
        receiveSession(frame, from: channelEnd) { .registered($0, $1, from: channelEnd.host, $2) }
    }

    package func receiveRenew(_ frame: FramedMessage, from channelEnd: ChannelEnd) {
        guard let leadership else { return channelEnd.sendFrame(.redirect, redirect.encoded()) }
        guard let renew = try? Renew.decode(frame.body) else { return channelEnd.closeChannel() }
        if channelEnd is Peer { links.noteClock(of: channelEnd.node, renew.time) }
        leadership.stepDispatcher(.renewing(channelEnd.node))
        leadership.stepRenewals(.asked(renew, by: channelEnd.node, proven: (channelEnd as? Peer)?.provenCredential))
    }
}
