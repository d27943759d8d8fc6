import Bytes
import Logging
import Meanings
import Model
import Platform
import Raft
import RaftLog
import Storage
import Store
import Transport
import Wire

/// The channel that carries snapshots to another manager: its bulk connection.
package protocol SnapshotChannel: AnyObject {
    /// Unique in this process; never reused.
    var number: UInt64 { get }
    var isOpen: Bool { get }
    /// Whether its other end leaves too much unread.
    var isFull: Bool { get }
    func openStream() -> UInt32
    func sendFrame(_ type: FrameType, stream: UInt32, flags: FrameFlags, _ body: Bytes)
    /// Data that waits for credit, in bytes.
    func heldBytes(of stream: UInt32) -> Int
    func closeStream(_ stream: UInt32)
}

extension ChannelEnd: SnapshotChannel {}

extension SnapshotChannel {
    func sendFailure(_ failure: Failure, stream: UInt32) {
        let message = FramedMessage(failure, stream: stream)
        sendFrame(message.type, stream: stream, flags: message.flags, message.body)
    }
}

/// The streams of snapshots between this manager and others: those that it sends, and the one that arrives.
///
/// Storage decides which offer is accepted; this class carries that out. `proto/README.md` §3.1, types 17 to 19.
package final class SnapshotTransfers {
    /// A stream, by its channel and number.
    private struct Key: Hashable {
        var channelEnd: UInt64
        var stream: UInt32
    }

    private struct Offer {
        weak var channelEnd: (any SnapshotChannel)?
        var stream: UInt32
    }

    private unowned let member: Member
    private var senders: [Key: SnapshotSender] = [:]
    private var offers: [UInt64: Offer] = [:]
    private var numbers: [Key: UInt64] = [:]
    private var lastOffer: UInt64 = 0
    /// The snapshot received so far; created on the loop, used on the snapshots' thread.
    private var receiver: SnapshotReceiver?
    /// The applied index when a full disk last refused a snapshot.
    private var refusedAt: Index?
    /// The received state, until consensus installs it.
    private var store: ReplicatedStore?
    /// The portion that storage is deciding on, and the callback for when it is consumed.
    private var portion: (chunk: SnapshotChunk, consumed: () -> Void)?

    /// How many portions of one snapshot may be queued: enough for the sender's whole credit, unless its chunks are
    /// tiny.
    static let maxPortions = 512

    init(_ member: Member) { self.member = member }

    // MARK: - Sending

    /// Sends the newest snapshot to a follower; calls `done` with whether the follower has it, once that is known.
    package func sendSnapshot(
        _ mark: LogMark, term: Term, over channelEnd: any SnapshotChannel, done: @escaping (Bool) -> Void
    ) {
        let files = member.snapshots
        let identity = member.identity
        let keys = member.keys(toRead: mark)
        let sender = SnapshotSender(
            channelEnd, mark, term: term, member.environment, member.snapshotting,
            makeReader: { () throws(LogError) in
                try SnapshotReader(files, identity: identity, keys: keys, name: SnapshotFile.name(mark))
            })
        let key = Key(channelEnd: channelEnd.number, stream: sender.stream)
        senders[key] = sender
        member.stepStorage(.reading(mark))
        let unreadable: (LogError) -> Void = { [weak member] in member?.foundUnreadable(mark, $0) }
        sender.offerSnapshot(unreadable: unreadable) { [weak self] isSettled in
            self?.senders[key] = nil
            self?.member.stepStorage(.read(mark))
            done(isSettled)
        }
    }

    package func receiveAnswer(_ answer: SnapshotAnswer, _ channelEnd: any SnapshotChannel, _ stream: UInt32) {
        if let sender = senders[Key(channelEnd: channelEnd.number, stream: stream)] {
            return sender.offerAnswered(answer)
        }
        // The follower may be waiting for a transfer that was abandoned meanwhile.
        guard answer.outcome == .unspecified else { return }
        channelEnd.sendFailure(Failure(.unavailable, "the snapshot is no longer being sent"), stream: stream)
    }

    // MARK: - Receiving

    /// Whether the disk has refused a snapshot that this member still needs.
    var lacksRoom: Bool { refusedAt == member.consensus.applied }

    package func receiveOffer(
        _ offer: SnapshotOffer, from: MemberID, _ channelEnd: any SnapshotChannel, _ stream: UInt32
    ) {
        lastOffer += 1
        offers[lastOffer] = Offer(channelEnd: channelEnd, stream: stream)
        numbers[Key(channelEnd: channelEnd.number, stream: stream)] = lastOffer
        guard let mark = offer.mark, offer.term >= member.consensus.term else {
            return concludeOffer(lastOffer, .refused)
        }
        member.stepStorage(.offered(mark, offer: lastOffer, from: from, term: offer.term))
    }

    /// Handles a portion; calls `consumed` when it is no longer needed, so that its sender continues.
    package func receiveChunk(
        _ chunk: SnapshotChunk, _ channelEnd: any SnapshotChannel, _ stream: UInt32, consumed: @escaping () -> Void
    ) {
        guard let offer = numbers[Key(channelEnd: channelEnd.number, stream: stream)] else { return consumed() }
        guard member.snapshotting.pending < Self.maxPortions else {
            member.logger.warning("a snapshot was rejected: it arrives in too many small chunks")
            consumed()
            return member.stepStorage(.notLoaded)
        }
        portion = (chunk, consumed)
        member.stepStorage(
            .portion(offer: offer, offset: chunk.offset, count: chunk.data.count, isLast: chunk.last))
        // A portion that storage did not take was unsolicited, or belongs to an abandoned stream.
        portion?.consumed()
        portion = nil
    }

    /// Ends the transfer on `stream`, or without a stream all transfers of the channel.
    package func streamsClosed(_ channelEnd: any SnapshotChannel, stream: UInt32? = nil) {
        for key in senders.keys.filter({ $0.channelEnd == channelEnd.number && (stream ?? $0.stream) == $0.stream }) {
            senders[key]?.channelLost()
        }
        for (key, offer) in numbers.filter({
            $0.key.channelEnd == channelEnd.number && (stream ?? $0.key.stream) == $0.key.stream
        }) {
            numbers[key] = nil
            offers[offer] = nil
            member.stepStorage(.cut(offer: offer))
        }
    }

    // MARK: - The effects of storage

    func acceptOffer(_ offer: UInt64, _ offset: UInt64, isNew: Bool) {
        if isNew { receiver = nil }
        sendAnswer(SnapshotAnswer { $0.offset = offset }, to: offer, flags: .response)
    }

    func concludeOffer(_ offer: UInt64, _ outcome: SnapshotOutcome) {
        sendAnswer(SnapshotAnswer { $0.outcome = outcome }, to: offer, flags: [.end, .response])
        guard let gone = offers.removeValue(forKey: offer), let channelEnd = gone.channelEnd else { return }
        numbers[Key(channelEnd: channelEnd.number, stream: gone.stream)] = nil
    }

    private func sendAnswer(_ answer: SnapshotAnswer, to offer: UInt64, flags: FrameFlags) {
        guard let offer = offers[offer], let channelEnd = offer.channelEnd, channelEnd.isOpen else { return }
        channelEnd.sendFrame(.snapshotAnswer, stream: offer.stream, flags: flags, answer.encoded())
    }

    func appendPortion() {
        guard let (chunk, consumed) = portion, let mark = member.persistence.arriving else { return }
        portion = nil
        let receiver =
            receiver
            ?? SnapshotReceiver(
                mark, files: member.snapshots, identity: member.identity, keys: member.keys.withoutOlder,
                level: member.store.level, random: member.environment.makeGenerator())
        self.receiver = receiver
        member.snapshotting.submit(
            { receiver.appendChunk(chunk) },
            done: { [weak self] result in
                consumed()
                self?.portionStored(result, receiver)
            })
    }

    private func portionStored(_ result: Result<LogMark?, LogError>, _ receiver: SnapshotReceiver) {
        guard self.receiver === receiver else { return }
        switch result {
        case .success(nil): break
        case .success(let mark?):
            store = receiver.store
            self.receiver = nil
            member.stepStorage(.loaded(mark))
        case .failure(let error):
            member.logger.warning("a snapshot could not be received: \(error)")
            refusedAt = error == .full ? member.consensus.applied : nil
            member.stepStorage(.notLoaded)
        }
    }

    func discardReceived() {
        let gone = Discarded(store)
        let receiver = receiver
        store = nil
        self.receiver = nil
        member.snapshotting.submit(
            {
                gone.free()
                receiver?.discardSnapshot()
            }, done: {})
    }

    /// Takes the received state, for consensus to install.
    func takeStore() -> ReplicatedStore? {
        defer { store = nil }
        return store
    }
}
