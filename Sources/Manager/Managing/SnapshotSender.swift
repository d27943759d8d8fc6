import Bytes
import Model
import Platform
import RaftLog
import Wire

/// Streams one snapshot to one follower, a few portions ahead of its credit, and waits for the outcome.
///
///     offered ──answered with an offset──▶ sending ──last portion──▶ waiting ──answered──▶ done
final class SnapshotSender {
    let stream: UInt32
    private let channelEnd: any SnapshotChannel
    private let mark: LogMark
    private let term: Term
    private let environment: any Environment
    private let work: any SerialWorker
    private let source: SnapshotSource
    /// Where the next portion begins; `nil` before the follower has said so.
    private var offset: UInt64?
    private var done: ((Bool) -> Void)?
    private var unreadable: ((LogError) -> Void)?

    /// Bytes that may wait for the follower's credit.
    static let ahead = 512 * 1024
    /// An offer without an answer is abandoned after this long.
    static let answerTimeout = Duration.seconds(10)

    init(
        _ channelEnd: any SnapshotChannel, _ mark: LogMark, term: Term, _ environment: any Environment,
        _ work: any SerialWorker,
        makeReader: @escaping @Sendable () throws(LogError) -> SnapshotReader
    ) {
        self.channelEnd = channelEnd
        self.mark = mark
        self.term = term
        self.environment = environment
        self.work = work
        source = SnapshotSource(makeReader)
        stream = channelEnd.openStream()
    }

    /// - Parameters:
    ///   - unreadable: the snapshot's own file is damaged.
    ///   - done: called once, with whether the follower has everything that the snapshot covers.
    func offerSnapshot(unreadable: @escaping (LogError) -> Void, _ done: @escaping (Bool) -> Void) {
        self.done = done
        self.unreadable = unreadable
        var offer = SnapshotOffer()
        offer.mark = mark.snapshotMark
        offer.term = term
        channelEnd.sendFrame(.snapshotOffer, stream: stream, flags: [], offer.encoded())
        environment.time.after(Self.answerTimeout) { [weak self] in
            guard let self, self.done != nil, offset == nil else { return }
            abandonTransfer("the offer was not answered in time")
        }
    }

    func offerAnswered(_ answer: SnapshotAnswer) {
        guard answer.outcome == .unspecified else { return finishTransfer(answer.outcome == .settled) }
        guard offset == nil else { return }
        offset = answer.offset
        sendNextPortion(from: answer.offset)
    }

    func channelLost() { finishTransfer(false) }

    /// Tells the follower, which would otherwise wait for the rest, and meanwhile neither take a snapshot nor stand for
    /// election.
    private func abandonTransfer(_ why: String) {
        guard done != nil else { return }
        // The stream is closed first, or data that waits for credit would delay the failure.
        finishTransfer(false)
        channelEnd.sendFailure(Failure(.unavailable, why), stream: stream)
    }

    private func sendNextPortion(from offset: UInt64) {
        guard done != nil else { return }
        guard channelEnd.isOpen else { return finishTransfer(false) }
        guard channelEnd.heldBytes(of: stream) < Self.ahead, !channelEnd.isFull else {
            environment.time.after(.milliseconds(5)) { [weak self] in self?.sendNextPortion(from: offset) }
            return
        }
        let source = source
        work.submit(
            { () -> Result<Bytes?, LogError> in
                do throws(LogError) { return .success(try source.nextPortion(from: offset)) } catch {
                    return .failure(error)
                }
            },
            done: { [weak self] result in self?.portionRead(result, at: offset) })
    }

    private func portionRead(_ result: Result<Bytes?, LogError>, at offset: UInt64) {
        guard done != nil else { return }
        let portion: Bytes?
        do throws(LogError) { portion = try result.get() } catch {
            unreadable?(error)
            return abandonTransfer("the snapshot can't be read")
        }
        var chunk = SnapshotChunk()
        chunk.offset = offset
        chunk.data = portion ?? Bytes()
        chunk.last = portion == nil
        channelEnd.sendFrame(.snapshotChunk, stream: stream, flags: [], chunk.encoded())
        // After the last chunk, the follower answers once it has loaded the snapshot.
        if !chunk.last { sendNextPortion(from: offset + UInt64(chunk.data.count)) }
    }

    private func finishTransfer(_ isSettled: Bool) {
        guard let done else { return }
        self.done = nil
        channelEnd.closeStream(stream)
        done(isSettled)
    }
}

/// Reads a snapshot's canonical stream from any offset. Used only on the snapshots' thread.
final class SnapshotSource: @unchecked Sendable {
    private let makeReader: @Sendable () throws(LogError) -> SnapshotReader
    private var reader: SnapshotReader?
    /// Where the reader's next portion begins.
    private var position: UInt64 = 0

    init(_ makeReader: @escaping @Sendable () throws(LogError) -> SnapshotReader) { self.makeReader = makeReader }

    private func openedReader() throws(LogError) -> SnapshotReader {
        if let reader { return reader }
        let reader = try makeReader()
        self.reader = reader
        return reader
    }

    /// The next portion, cut to begin at `offset` if it starts earlier; `nil`: the stream ends there.
    func nextPortion(from offset: UInt64) throws(LogError) -> Bytes? {
        let reader = try openedReader()
        while let portion = try reader.nextPortion() {
            let begin = position
            position += UInt64(portion.count)
            guard position > offset else { continue }
            return offset > begin ? portion.slice(Int(offset - begin)..<portion.count) : portion
        }
        return nil
    }
}
