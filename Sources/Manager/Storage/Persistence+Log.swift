import Bytes
import Model
import Raft
import RaftLog

// MARK: - The log

extension Persistence {
    /// The approximate bytes of entries in one write, which bounds how long later batches wait.
    static let writeBytes = 8 << 20
    /// Ticks between two attempts on a full disk.
    static let ticksBetweenTries = 20

    mutating func batchIssued(_ batch: Consensus.Batch, _ effects: inout [Effect]) {
        var batch = batch
        if let mark = batch.snapshot {
            // At a start consensus repeats the snapshot that it was given, which the log already names.
            if mark.index == named?.index, installing == nil { batch.snapshot = nil } else { beginInstalling(mark) }
        }
        waiting.append(batch)
        startWriteIfIdle(&effects)
    }

    /// Begins a write if none is in progress and something waits.
    mutating func startWriteIfIdle(_ effects: inout [Effect]) {
        guard out == nil else { return }
        if isFull { return writeAhead(&effects) }
        let mark = dueMark()
        guard !waiting.isEmpty || mark != nil else { return }
        writeBatches(waiting[...], mark, &effects)
    }

    /// Writes `batches`, the oldest waiting ones, or as many of them as fit in one write.
    private mutating func writeBatches(
        _ batches: ArraySlice<Consensus.Batch>, _ mark: LogMark?, _ effects: inout [Effect]
    ) {
        let (batch, count) = mergeBatches(batches, mark)
        // These batches hold only messages that waited for earlier writes, and those are done.
        if batch.isEmpty { return reportStored(count, &effects) }
        out = .batches(count, mark: batch.snapshot)
        effects.append(.write(batch))
    }

    /// Merges `batches` into one, without the entries that later ones undo; also returns how many were merged.
    private func mergeBatches(_ batches: ArraySlice<Consensus.Batch>, _ own: LogMark?) -> (LogBatch, Int) {
        var joined = LogBatch(snapshot: own)
        // Entries that a leader's snapshot makes void are not written, however many there are.
        let begin = batches.lastIndex { $0.snapshot != nil } ?? batches.startIndex
        var count = 0
        var bytes = 0
        for (index, batch) in zip(batches.indices, batches) {
            if index > begin, bytes > Self.writeBytes { break }
            if let state = batch.hardState { joined.hardState = state }
            if batch.snapshot != nil {
                joined.snapshot = installing
                joined.truncateAfter = nil
                joined.entries = []
                bytes = 0
            }
            if let cut = batch.truncateAfter {
                joined.truncateAfter = min(joined.truncateAfter ?? cut, cut)
                joined.entries.removeAll { $0.index > cut }
            }
            for entry in batch.entries { bytes += entry.weight }
            if joined.entries.isEmpty { joined.entries = batch.entries } else { joined.entries += batch.entries }
            count += 1
        }
        return (joined, count)
    }

    mutating func writeCompleted(_ effects: inout [Effect]) {
        guard let done = out else { preconditionFailure("a write was reported that is not out") }
        out = nil
        tailSchedule.isDue = true
        switch done {
        case .batches(let count, let mark):
            if isFull {
                isFull = false
                // A failed snapshot gets the freed space before the log has taken it. One that filled the disk itself did so only briefly.
                if triesWhileFull > 2 { pause = 0 }
                effects.append(.room(true))
            }
            markStored(mark, &effects)
            reportStored(count, &effects)
        case .ahead(let state, let count, let mark):
            markStored(mark, &effects)
            if let state { reportPromised(state, of: count, &effects) }
            // The segments that the snapshot covers are free again.
            if mark != nil { return retryWrite(&effects) }
        }
        startWriteIfIdle(&effects)
    }

    /// Reports the oldest `count` batches as durable.
    private mutating func reportStored(_ count: Int, _ effects: inout [Effect]) {
        removeLeftovers(after: waiting.prefix(count), &effects)
        for batch in waiting.prefix(count) { effects.append(.stored(batch)) }
        waiting.removeFirst(count)
    }

    /// A hard state without a doubt shows that the damage is repaired. The log's void segments go at the same moment.
    private mutating func removeLeftovers(after stored: ArraySlice<Consensus.Batch>, _ effects: inout [Effect]) {
        guard !leftovers.isEmpty, let state = stored.compactMap(\.hardState).last, state.doubt == nil else { return }
        effects.append(.remove(leftovers))
        leftovers = []
    }

    // MARK: - A full disk

    mutating func writeRefused(_ effects: inout [Effect]) {
        guard let refused = out else { preconditionFailure("a write was refused that is not out") }
        let wasAhead =
            switch refused {
            case .ahead: true
            // A leader's snapshot: no write can overtake it.
            case .batches(_, let mark): isFull && mark != nil && mark?.file == installing?.file
            }
        out = nil
        if !isFull {
            isFull = true
            ticksFull = 0
            triesWhileFull = 0
            effects += [.room(false), .makeRoom]
            // The snapshot copies are removed, and made again after a pause in which space may be freed.
            copied = Bytes()
            copyPause = Self.ticksAfterFailure
            if incomingSnapshot?.isEnded == true {
                incomingSnapshot = nil
                effects.append(.discard)
            }
        }
        if !wasAhead { writeAhead(&effects) }
    }

    /// Writes votes and snapshot marks ahead of refused entries: they need almost no space, and must not wait.
    private mutating func writeAhead(_ effects: inout [Effect]) {
        if let index = waiting.lastIndex(where: { $0.snapshot != nil }) {
            // A leader's snapshot makes all entries before it void.
            return writeBatches(waiting[...index], nil, &effects)
        }
        let mark = dueMark()
        let state = waiting.last { $0.hardState != nil }?.hardState
        guard state != nil || mark != nil else { return }
        out = .ahead(state, of: waiting.count, mark: mark)
        effects.append(.write(LogBatch(hardState: state, snapshot: mark)))
    }

    /// Releases the messages of the oldest `count` batches that waited only for the hard state, which is now on disk.
    private mutating func reportPromised(_ state: HardState, of count: Int, _ effects: inout [Effect]) {
        var messages: [RaftMessage] = []
        for index in 0..<count {
            waiting[index].hardState = nil
            messages += waiting[index].messages.filter { !$0.waitsForEntries }
            waiting[index].messages.removeAll { !$0.waitsForEntries }
        }
        effects.append(.promised(state.term, messages))
    }

    /// Retries the write, to find out whether there is space now.
    private mutating func retryWrite(_ effects: inout [Effect]) {
        guard out == nil else { return }
        ticksFull = 0
        triesWhileFull += 1
        let mark = dueMark()
        // A leader's snapshot needs the least space when its mark is written alone.
        if waiting.contains(where: { $0.snapshot != nil }) { return writeAhead(&effects) }
        guard waiting.isEmpty, mark == nil else { return writeBatches(waiting[...], mark, &effects) }
        // No write is waiting, so only the next entry can show whether there is space.
        isFull = false
        effects.append(.room(true))
    }

    // MARK: - Time

    mutating func tickTimers(_ effects: inout [Effect]) {
        if pause > 0 { pause -= 1 }
        if copyPause > 0 { copyPause -= 1 }
        if refusal > 0 { refusal -= 1 }
        tailSchedule.age += 1
        let isIdle = out == nil && waiting.isEmpty
        tailSchedule.idle = isIdle ? tailSchedule.idle + 1 : 0
        // Once the log is idle, or else once a second: a power cut leaves at most a second of writes in doubt.
        if tailSchedule.isDue, tailSchedule.idle > 1 || tailSchedule.age >= Self.ticksBetweenTries {
            tailSchedule = TailSchedule()
            effects.append(.syncTail)
        }
        if isFull {
            ticksFull += 1
            if ticksFull >= Self.ticksBetweenTries { retryWrite(&effects) }
        } else {
            copyIfAlone(&effects)
        }
        load.tick(applied: applied)
        tickRotation(&effects)
        scrubIfDue(&effects)
        // An idle cluster applies no entry that would trigger the retry after a failure.
        takeSnapshotIfDue(&effects)
    }
}
