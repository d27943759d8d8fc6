import Bytes
import KeyManagement
import Logging
import ManagerState
import Meanings
import Model
import Platform
import RaftLog
import Sealing
import Store
import Transport
import Wire

// MARK: - The cluster's keys

extension Manager {
    private static let reportPause = Duration.seconds(1)

    func tickKeys() {
        stepPurge(.tick)
        let delay = purge.delay(at: now)
        if let delay, !isPurgeDelayLogged { logger.warning(delay) }
        isPurgeDelayLogged = delay != nil
        if leaderLink?.channel != lastKeyReport?.channel || now >= (lastKeyReport?.at ?? .zero) + Self.reportPause {
            reportKeys()
        }
        guard isLed else { return }
        for node in unlocking.takeUnrecorded() {
            recordUnlock(of: node) { [weak self] in
                if $0 != nil, $0?.code != .denied { self?.unlocking.recordFailed(node) }
            }
        }
        adoptOwnLock()
    }

    /// Followers get the lock policy with the keys; the leader takes it from its store.
    func adoptOwnLock() {
        guard isLeading, !isStoringLock, let lock = store.cluster?.lock, lock != keys.holder.keyring.lock else {
            return
        }
        isStoringLock = true
        changeKeyring({ $0.adoptLock(lock) }) { manager, isDone in
            manager.environment.time.after(isDone ? .zero : .seconds(1)) { [weak manager] in
                manager?.isStoringLock = false
            }
        }
    }

    /// Changes the keyring and logs a failure; `done` is not called once this manager has stopped.
    func changeKeyring(_ change: @escaping (inout Keyring) -> Void, done: @escaping (Manager, _ isDone: Bool) -> Void) {
        host?.changeKeyring(change) { [weak self] error in
            if let self, !isStopped { done(self, error == nil) }
        }
    }

    /// Whether a full disk holds up this manager's keys or a leader's snapshot. The log reserves its space in advance.
    var lacksRoomBesideLog: Bool {
        host?.lacksRoomForKeyring == true || member.lacksRoomForRotation || member.transfers.lacksRoom
    }

    /// Tells the leader what is on this disk, and the time.
    private func reportKeys() {
        guard let (_, channel) = leaderLink else { return }
        lastKeyReport = (channel, now)
        if let channelEnd = channelEnds[channel] { reportKeys(to: channelEnd) }
    }

    private func reportKeys(to channelEnd: ChannelEnd) {
        let report = ClusterKeysStored {
            $0.nodeID = identity.nodeID
            $0.commitment = storedCommitment
            $0.purged = keys.holder.keyring.purged
            $0.time = wallClock
            $0.full = lacksRoomBesideLog
        }
        channelEnd.sendFrame(.clusterKeysStored, report.encoded())
    }

    /// The keys are on disk before they are confirmed. The leader sends them again until then.
    package func receiveClusterKeys(_ frame: FramedMessage, from channelEnd: ChannelEnd) {
        guard let sent = try? ClusterKeys.decode(frame.body), let link = channelEnd.linkKeys,
            var received = keys.openClusterKeys(sent, over: link)
        else { return logger.warning("the received cluster keys can't be opened") }
        // The answer to `ClusterKeysWanted` has all keys of its sender, whose store may be behind.
        if sent.commitment.isEmpty { received = received.keeping(store.cluster?.neededKeys ?? []) }
        // A late message must not bring back a key that a purge has destroyed.
        received = received.dropping(retiredBy: store.keyState, lockEpoch: nil)
        let commitment = sent.commitment.copied()
        let lock = sent.lock
        changeKeyring({ $0.addClusterKeys(received, lock: lock) }) { manager, isDone in
            guard isDone else { return }
            guard !commitment.isEmpty else { return manager.leadIfReady() }
            if manager.storedCommitment.isEmpty { manager.logger.debug("the cluster's keys were received") }
            manager.storedCommitment = commitment
            manager.reportKeys(to: channelEnd)
        }
    }

    package func receiveKeysStored(_ frame: FramedMessage, from channelEnd: ChannelEnd) {
        guard let report = try? ClusterKeysStored.decode(frame.body), report.nodeID == channelEnd.node else { return }
        links.noteClock(of: channelEnd.node, report.time)
        if report.full { reportedFull.insert(report.nodeID) } else { reportedFull.remove(report.nodeID) }
        leadership?.keysReported(report)
    }

    func askForKeys() {
        for peer in links.managerPeers { peer.sendFrame(.clusterKeysWanted, ClusterKeysWanted().encoded()) }
    }

    package func receiveKeysWanted(from channelEnd: ChannelEnd) {
        var generator = environment.makeGenerator()
        guard channelEnd.node == leader, let link = channelEnd.linkKeys,
            let sealed = keys.sealClusterKeys(of: nil, to: channelEnd.node, over: link, from: &generator)
        else { return }
        channelEnd.sendFrame(.clusterKeys, sealed.encoded())
    }
}

extension ChannelEnd {
    var linkKeys: ManagerKeys.LinkKeys? { localKey.flatMap { own in remoteKey.map { (own, $0) } } }
}

// MARK: - Purging

extension Manager {
    func stepPurge(_ event: Purge.Event) {
        guard !isStopped else { return }
        let keyring = keys.holder.keyring
        switch purge.step(event, keyring, keys: member.store.keyState, index: member.store.index, at: now) {
        case .store(let change)?: changeKeyring(change) { $0.stepPurge(.stored(isDone: $1)) }
        case .rotateLog?: member.rotateLogKey(to: LogKeys(keyring)) { [weak self] in self?.stepPurge(.logRotated) }
        case .report?:
            logger.debug("the log key was rotated", ["index": "\(keyring.purged)"])
            reportKeys()
        case nil: break
        }
    }
}
