import Cryptography
import Logging
import Model
import Platform
import Raft
import RaftLog
import Storage
import Store

// MARK: - The effects of storage

extension Member {
    func carryOut(_ effect: Persistence.Effect) {
        switch effect {
        case .write(let batch): writeBatch(batch)
        case .syncTail: syncTail()
        case .stored(let batch): batchStored(batch)
        case .promised(let term, let messages):
            sendMessages(messages)
            step(.promised(term))
        case .room(let hasRoom): roomChanged(hasRoom: hasRoom)
        case .take: takeSnapshot()
        case .compact(let index): step(.compact(index))
        case .remove(let names): removeSnapshots(names)
        case .copy(let name): copyNamed(name)
        case .scrub(let mark): scrubSnapshot(mark)
        case .makeRoom: makeRoom()
        case .accept(let offer, let offset, let isNew): transfers.acceptOffer(offer, offset, isNew: isNew)
        case .answer(let offer, let isSettled): transfers.concludeOffer(offer, isSettled ? .settled : .refused)
        case .append: transfers.appendPortion()
        case .discard: transfers.discardReceived()
        case .received(let mark, let from, let term): step(.snapshotReceived(mark, from: from, term: term))
        case .receiving(let isReceiving): step(.receivingSnapshot(isReceiving))
        case .rotateLog: rotateLog()
        case .sweepSnapshots(let kept): sweepSnapshots(keeping: kept)
        case .keyRotated: keyRotated()
        }
    }

    // MARK: - The log

    private func writeBatch(_ batch: LogBatch) {
        let writer = writer
        let begun = environment.time.now
        let spares = batch.snapshot != nil && keepBusySpares() ? LogLimits.busySpares : LogLimits.spares
        writing.submit(
            { () -> (error: LogError?, bytes: UInt64, wantsSpare: Bool) in
                do throws(LogError) {
                    try writer.append(batch)
                    if batch.snapshot != nil { try writer.recycleSegments(keeping: spares) }
                    return (nil, writer.storedBytes, writer.wantsSpare)
                } catch {
                    return (error, 0, false)
                }
            },
            done: { [weak self] result in
                guard let self, !isStopped else { return }
                switch result.error {
                case nil:
                    logBytes = result.bytes
                    writes = (writes.count + 1, writes.time + (environment.time.now - begun))
                    // After this batch is acknowledged, before the next one is written.
                    if result.wantsSpare, !persistence.isFull { growSpare() }
                    stepStorage(.written)
                case .full?: stepStorage(.refused)
                case let error?: events?.haltProcess(Failure(logError: error, stateDirectory: stateDirectory))
                }
            })
    }

    /// Whether a snapshot frees enough segments to keep them for reuse; those still unused after a while are removed.
    private func keepBusySpares() -> Bool {
        guard logBytes >= 8 * writer.segmentBytes, !persistence.isFull, turnDone == nil else { return false }
        busySparesTimer?.cancel()
        busySparesTimer = environment.time.after(.seconds(15)) { [weak self] in
            guard let self, !isStopped else { return }
            runOnLogThread { [writer] () throws(LogError) in try writer.removeBusySpares() }
        }
        return true
    }

    private func growSpare() {
        let writer = writer
        runOnLogThread { () throws(LogError) in try writer.growSpare() }
    }

    private func syncTail() {
        let writer = writer
        // Only voters can be counted on: a former member or a learner may have nothing.
        let configuration = consensus.configuration
        let others = consensus.known.filter { configuration.voters.isEmpty || configuration.isVoter($0.member) }
        let known = Dictionary(uniqueKeysWithValues: others.map { ($0.member, $0.position) })
        runOnLogThread { () throws(LogError) in try writer.syncTail(known) }
    }

    private func makeRoom() {
        let writer = writer
        runOnLogThread { () throws(LogError) in try writer.removeUnfinishedSpare() }
        runOnLogThread { () throws(LogError) in try writer.removeBusySpares() }
        let files = snapshots
        snapshotting.submit({ logError { () throws(LogError) in try SnapshotCopy.removeAll(files) } }, done: { _ in })
    }

    /// Runs work on the log's thread without waiting for it.
    private func runOnLogThread(_ work: @escaping @Sendable () throws(LogError) -> Void) {
        writing.submit(
            { logError(of: work) },
            done: { [weak self] error in
                guard let self, let error, error != .full else { return }
                events?.haltProcess(Failure(logError: error, stateDirectory: stateDirectory))
            })
    }

    private func batchStored(_ batch: Consensus.Batch) {
        sendMessages(batch.messages)
        step(.persisted(batch.id))
    }

    private func sendMessages(_ messages: [RaftMessage]) {
        for message in messages {
            if message.to == consensus.id { step(.received(message)) } else { events?.sendRaftMessage(message) }
        }
    }

    private func roomChanged(hasRoom: Bool) {
        if hasRoom {
            logger.info("the disk has space again")
        } else {
            logger.error("the disk is full; this manager stores no changes until there is space")
        }
        step(.room(hasRoom))
    }

    // MARK: - Own snapshots

    private func takeSnapshot() {
        // A snapshot replaces the log, so an incomplete one is never taken.
        guard store.skippedSavingItems(environment.quarantine).isEmpty, let mark = consensus.mark(at: store.index)
        else {
            return stepStorage(.notTaken)
        }
        let writing = SnapshotWriting(
            snapshots, identity: identity, keys: keys.withoutOlder, head: mark, level: store.level,
            store: store.snapshot(environment.quarantine), random: environment.makeGenerator())
        writeSnapshot(writing)
    }

    /// A snapshot is loaded once as a check. With so many rows, that leaves megabytes of free memory behind.
    private static let manyRows = 10_000

    /// Writes one portion at a time, so that other work on snapshots gets its turn.
    private func writeSnapshot(_ snapshot: SnapshotWriting) {
        snapshotting.submit(
            { [quarantine = environment.quarantine] in
                quarantine.during(WorkItem(.saving)) { snapshot.writeNextPortion() }
            },
            done: { [weak self] progress in
                guard let self, !isStopped else { return }
                switch progress {
                case .more: writeSnapshot(snapshot)
                case .done(let mark):
                    logger.info("snapshot taken", ["index": "\(mark.index)"])
                    if store.secrets.count + store.tasks.count >= Self.manyRows { environment.work.releaseFreePages() }
                    snapshotTaken(mark)
                case .failed(.full):
                    logger.warning("no space for a snapshot; the log is not compacted yet")
                    lacksRoomForRotation = turnDone != nil
                    stepStorage(.notTaken)
                case .failed(.corrupt(let file, let offset)):
                    // Nothing is lost: the log and the previous snapshot still hold all of the state.
                    logger.error(
                        "the data on disk differs from what was written; the log is not compacted yet",
                        ["file": file, "offset": "\(offset)"])
                    stepStorage(.notTaken)
                case .failed(.missing(let file)):
                    logger.error(
                        "a snapshot was removed while it was being written; the log is not compacted yet",
                        ["file": file])
                    stepStorage(.notTaken)
                case .failed(.unsavable(let failure)):
                    logger.error(
                        "\(failure.message); the log is not compacted yet", ["why": failure.why, "try": failure.advice])
                    stepStorage(.notTaken)
                case .failed(let error): events?.haltProcess(Failure(logError: error, stateDirectory: stateDirectory))
                }
            })
    }

    /// The previous snapshot is removed once the log names this one. A lone member has no peer to send it a snapshot,
    /// so it first makes a second copy; a snapshot that can't be read for copying counts as not taken.
    private func snapshotTaken(_ mark: LogMark) {
        guard persistence.isAlone, !persistence.isFull else { return stepStorage(.taken(mark)) }
        let name = SnapshotFile.name(mark)
        copySnapshot(SnapshotCopy(snapshots, of: name)) { [weak self] error in
            guard error == .failed(file: name, code: FileError.unreadableCode) else {
                self?.stepStorage(.taken(mark)); return
            }
            self?.removeSnapshots([name])
            self?.stepStorage(.notTaken)
        }
    }

    /// Copies the snapshot that the log names.
    private func copyNamed(_ name: String) {
        copySnapshot(SnapshotCopy(snapshots, of: name)) { [weak self] error in
            // A snapshot that can't be read for copying can't be loaded at the next start either.
            guard let self, let error, error == .failed(file: name, code: FileError.unreadableCode),
                let mark = persistence.named, SnapshotFile.name(mark) == name
            else { return }
            foundUnreadable(mark, error)
        }
    }

    /// - Parameter done: called with `nil` once the copy exists, or with the error.
    private func copySnapshot(_ copy: SnapshotCopy, done: @escaping (LogError?) -> Void) {
        snapshotting.submit(
            { () -> (isDone: Bool, error: LogError?) in
                do throws(LogError) { return (try copy.copyNextPortion(), nil) } catch { return (true, error) }
            },
            done: { [weak self] progress in
                guard let self, !isStopped else { return }
                if let error = progress.error {
                    logger.warning("the snapshot's second copy could not be written: \(error)")
                    stepStorage(.notCopied)
                }
                if progress.isDone { done(progress.error) } else { self.copySnapshot(copy, done: done) }
            })
    }

    private func removeSnapshots(_ names: [String]) {
        let files = snapshots
        snapshotting.submit(
            { logError { () throws(LogError) in try SnapshotFile.remove(names, files) } },
            done: { [logger] error in if let error { logger.warning("old snapshots can't be removed: \(error)") } })
    }

    // MARK: - A leader's snapshot

    func installSnapshot(_ mark: SnapshotMark) {
        guard let loaded = transfers.takeStore(), loaded.index == mark.index else {
            events?.haltProcess(
                Failure(.integrity, "the snapshot of entry \(mark.index) can't be installed: it is missing"))
            return
        }
        let old = Discarded(store)
        store = loaded
        // Freeing a large state takes longer than a turn may.
        snapshotting.submit({ old.free() }, done: {})
        hashes = []
        logger.info("snapshot installed", ["index": "\(mark.index)"])
        events?.storeRestored()
        stepStorage(.applied(mark.index, bytes: 0, weight: store.savedBytes))
        step(.applied(mark.index, stateHash: store.stateHash))
    }
}

/// The error that `body` throws, for work on another thread that returns its outcome as a value.
func logError(of body: () throws(LogError) -> Void) -> LogError? {
    do throws(LogError) {
        try body()
        return nil
    } catch {
        return error
    }
}

/// A large value, handed to another thread to be freed there.
final class Discarded<Value>: @unchecked Sendable {
    // Created on the loop, and then used by one other thread.
    private var value: Value?
    init(_ value: Value) { self.value = value }
    func free() { value = nil }
}

/// A snapshot on its way to the disk. Created on the loop, used only on the snapshots' thread.
final class SnapshotWriting: @unchecked Sendable {
    enum Progress: Sendable {
        case more
        case done(LogMark)
        case failed(LogError)
    }

    private let files: LogFolder
    private let identity: LogIdentity
    private let keys: LogKeys
    private let head: SnapshotMark
    private let level: UInt32
    private var random: SecureGenerator
    private var store: SavedStore?
    private var writer: SnapshotWriter?

    /// The bytes that are written before other work gets a turn.
    static let portionBytes: UInt64 = 4 << 20

    init(
        _ files: LogFolder, identity: LogIdentity, keys: LogKeys, head: SnapshotMark, level: UInt32, store: SavedStore,
        random: SecureGenerator
    ) {
        self.files = files
        self.identity = identity
        self.keys = keys
        self.head = head
        self.level = level
        self.store = store
        self.random = random
    }

    func writeNextPortion() -> Progress {
        // A state that is no longer needed is freed here, not on the loop.
        guard var saved = store.take() else { preconditionFailure("L5: a snapshot is written past its end") }
        do throws(LogError) {
            let writer = try openedWriter()
            let end = writer.count + Self.portionBytes
            while writer.count < end {
                guard try writer.appendNext(of: &saved) else { return .done(try writer.finish()) }
            }
            store = saved
            return .more
        } catch {
            switch error {
            case .full, .corrupt, .missing, .unsavable: try? writer?.discard()
            default: break
            }
            return .failed(error)
        }
    }

    private func openedWriter() throws(LogError) -> SnapshotWriter {
        if let writer { return writer }
        try files.recreateFolder()
        let writer = try SnapshotWriter(files, identity: identity, keys: keys, head: head, level: level, random: random)
        self.writer = writer
        return writer
    }
}
