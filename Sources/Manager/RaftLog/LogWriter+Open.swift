import Bytes
import Cryptography
import Model

extension LogWriter {
    /// Reads the log in `files`, or creates an empty one if there is none, and returns its content with a writer that
    /// continues it. `proto/README.md`, "Recovery".
    ///
    /// If the log is damaged, the part before the damage is kept, and the rest comes from the other voters.
    ///
    /// - Parameters:
    ///   - initialConfiguration: what a founder's log begins with, in case it can no longer be read.
    ///   - distrusting: a snapshot that an earlier `open` returned, and that proved to be damaged when it was loaded.
    ///   - hasBegun: a record was stored here once, so a log without records is a loss.
    /// - Throws: `lost` for damage at a member without other voters, `missing` when nothing at all is left; never
    ///   `full` for an existing log that has a spare segment.
    package static func open(
        _ files: any SegmentFiles, snapshots: any SegmentFiles, identity: LogIdentity, keys: LogKeys,
        segmentBytes: Int = LogLimits.segmentBytes, random: any RandomNumberGenerator = SecureGenerator(),
        initialConfiguration: Configuration? = nil, distrusting: LogMark? = nil, hasBegun: Bool = false
    ) throws(LogError) -> (writer: LogWriter, log: RecoveredLog) {
        let names = try withFileErrors("log") { () throws(FileError) in try files.list() }
        var random = random
        let found = names.contains(TailFile.name) ? try TailFile.readNewestPage(files, keys, identity) : nil
        let isNew = found?.content.ordinal ?? 0 == 0 && !names.contains { SegmentHeader.parseName($0) != nil }
        if hasBegun, isNew { throw .missing(file: "log") }
        let (bounds, isSure) = try readBounds(files, names, keys, identity, isNew: isNew)
        let all = try listSegments(files, names, identity)
        let writer = LogWriter(
            files: files, identity: identity, keys: keys, segmentBytes: segmentBytes, bounds: bounds ?? Bounds(),
            tail: TailFile(files, keys, identity, after: found, random: &random), random: random)
        for name in names where name.hasPrefix("spare-") { try writer.adoptSpare(name) }
        writer.voids = names.filter { $0.hasPrefix("void-") }
        if bounds == nil { try writer.createLogFiles(names) } else { try writer.completePages(names) }
        let predatesTail = Bounds.predateTail(files, names)
        var scan = Scan(writer: writer, tail: found?.content, needsTail: !isNew && !predatesTail)
        try scan.scanSegments(withoutVoidSegments(all))
        if !isSure { writer.raiseBounds(to: scan.term) }
        var log = try scan.finishRecovery(
            snapshots, initialConfiguration: initialConfiguration, distrusting: distrusting)
        // The data just read may be only in the page cache (all of it, if the folder was just copied), and must be
        // durable before anyone hears of it. After a failed sync the cache may treat the last batch as stored although
        // it never was: only writing it again makes it durable.
        if let (name, offset, batch) = scan.newest {
            do throws(LogError) {
                try withFileErrors(name) { () throws(FileError) in try batch.array.write(to: files, name, at: offset) }
            } catch {
                // A file system that needs space to overwrite is not one that loses accepted writes this way.
                guard error == .full else { throw error }
            }
        }
        for name in writer.segments.map(\.name) {
            try withFileErrors(name) { () throws(FileError) in try files.sync(name) }
        }
        try withFileErrors("log") { () throws(FileError) in try files.syncFolder() }
        try writer.removeSurplusSpares()
        if predatesTail {
            // A bounds page of today's format promises a tail, so the tail comes first; then both pages follow.
            try writer.storeTail()
            try writer.writeBounds(writer.bounds)
        }
        if log.damage != nil {
            try writer.continueAfterDamage()
        } else if log.termBound > log.hardState.term {
            // The term bound may come from a page that never left the page cache.
            try writer.writeBounds(writer.bounds)
            // The vote spent on this member is in the log before any entries of its term.
            try writer.append(LogBatch(hardState: log.hardState(of: identity.member)))
        }
        try writer.voidSegments(all.map(\.name))
        log.life = try writer.beginLife(isSure: isSure)
        try writer.fillSpares()
        // An older key's segment is left, unless the next segment would take the spare that is reserved for votes.
        if writer.current?.header.keyID != keys.current.id, writer.spares.count > 1 { writer.current = nil }
        return (writer, log)
    }

    /// The segments in the folder, ascending.
    static func listSegments(
        _ files: any SegmentFiles, _ names: [String], _ identity: LogIdentity
    ) throws(LogError) -> [Scan.Segment] {
        var segments: [Scan.Segment] = []
        for name in names {
            guard let (seq, _) = SegmentHeader.parseName(name) else { continue }
            guard seq < LogLimits.numbers else { throw .corrupt(file: name, offset: 0) }
            let size = try withFileErrors(name) { () throws(FileError) in try files.size(name) }
            let page = try withFileErrors(name) { () throws(FileError) in try files.readPage(name) }
            var segment = Scan.Segment(name: name, seq: seq, size: size)
            do throws(LogError) {
                segment.header = try SegmentHeader.parsePage(page, identity: identity, file: name)
            } catch {
                guard case .corrupt = error else { throw error }
            }
            segments.append(segment)
        }
        return segments
    }

    /// The segments of `all`, without those that a later segment made void and that are not yet renamed.
    static func withoutVoidSegments(_ all: [Scan.Segment]) -> [Scan.Segment] {
        var current: [Scan.Segment] = []
        var end = UInt64.max
        for segment in all.reversed() where segment.seq < end {
            current.append(segment)
            if let first = segment.header?.voidFrom, first > 0 { end = first }
        }
        return current.reversed()
    }

    // MARK: - After damage

    /// Discards everything that was read.
    func forgetSegments() {
        segments = []
        ordinal = 0
        tag = Bytes([UInt8](repeating: 0, count: 16))
        file = .zero
    }

    /// Begins the segment that follows damage. Until it is renamed, a restart finds the log unchanged and repeats this.
    func continueAfterDamage() throws(LogError) {
        let voidFrom = (segments.last?.seq ?? 0) + 1
        try reserveBounds(hardState.term, ordinals: 1)
        while spares.isEmpty { try addSpare() }
        try beginSegment([LogRecord()], voidFrom: voidFrom < nextSeq ? voidFrom : 0)
    }

    /// Renames the segments in `names` that no longer count to their void names.
    private func voidSegments(_ names: [String]) throws(LogError) {
        var isChanged = false
        for name in names where !segments.contains(where: { $0.name == name }) {
            let void = SegmentHeader.voidName(name)
            try withFileErrors(name) { () throws(FileError) in try files.rename(name, to: void) }
            if !voids.contains(void) { voids.append(void) }
            isChanged = true
        }
        if isChanged { try withFileErrors("log") { () throws(FileError) in try files.syncFolder() } }
    }

    /// Counts this opening and stores where the log ends, before anyone hears of either.
    private func beginLife(isSure: Bool) throws(LogError) -> UInt64 {
        var next = bounds
        next.life += isSure ? 1 : 2
        try writeBounds(next)
        try storeTail()
        return next.life
    }

    private func storeTail() throws(LogError) {
        try tail.write(Tail(ordinal: ordinal, position: reached, known: tail.content.known))
        try tail.sync()
    }

    /// Raises the bounds past anything that a damaged bounds page, perhaps the newer of the two, can have said.
    private func raiseBounds(to term: Term) {
        bounds.term = max(bounds.term, term)
        bounds.ordinal += 2 * LogLimits.reservedOrdinals
    }

    // MARK: - Pages

    /// The newer of the bounds pages that open, and whether both do; `nil`: the log has not begun.
    private static func readBounds(
        _ files: any SegmentFiles, _ names: [String], _ keys: LogKeys, _ identity: LogIdentity, isNew: Bool
    ) throws(LogError) -> (Bounds?, isSure: Bool) {
        var best: Bounds?
        var whole = 0
        var unreadable: LogError?
        for name in Bounds.names where names.contains(name) {
            do throws(LogError) {
                let page = try withFileErrors(name) { () throws(FileError) in
                    try files.read(name, at: 0, count: LogLimits.pageBytes)
                }
                let bounds = try Bounds.openPage(page, keys, identity, file: name)
                whole += 1
                if bounds.generation > best?.generation ?? 0 { best = bounds }
            } catch {
                // One page may be torn, or a copy of the other; the other was intact before this one was touched.
                switch error {
                case .corrupt, .forged: break
                case .failed(_, FileError.unreadableCode): unreadable = error
                default: throw error
                }
            }
        }
        if best == nil, let unreadable { throw unreadable }
        if best == nil, !isNew { throw .corrupt(file: Bounds.names[0], offset: 0) }
        return (best, best == nil || whole == 2)
    }

    private func adoptSpare(_ name: String) throws(LogError) {
        let number = UInt64(name.dropFirst(6).prefix(16), radix: 16) ?? 0
        nextSpare = max(nextSpare, number &+ 1)
        let size = try withFileErrors(name) { () throws(FileError) in try files.size(name) }
        // A spare whose creation was interrupted is too short. An earlier release's is longer, and is kept: a full disk
        // may not give its space back.
        if size == segmentBytes || size == LogLimits.maxSegmentBytes, spares.count < LogLimits.spares {
            // The process that made the spare may have ended before its zeros were stored.
            try withFileErrors(name) { () throws(FileError) in try files.sync(name) }
            spares.append(name)
        } else {
            try withFileErrors(name) { () throws(FileError) in try files.remove(name) }
        }
    }

    /// Recreates missing pages, empty, so that the next write finds its file. The others are synced as they were found:
    /// the newer page of a pair may be only in the cache, and the older one is overwritten next.
    private func completePages(_ names: [String]) throws(LogError) {
        for name in [TailFile.name] + Bounds.names where names.contains(name) {
            try withFileErrors(name) { () throws(FileError) in try files.sync(name) }
        }
        if !names.contains(TailFile.name) { try makeTail() }
        for name in Bounds.names where !names.contains(name) {
            try withFileErrors(name) { () throws(FileError) in
                try files.create(name, bytes: LogLimits.pageBytes)
                try files.sync(name)
                try files.syncFolder()
            }
        }
    }

    private func makeTail() throws(LogError) {
        try withFileErrors(TailFile.name) { () throws(FileError) in
            try files.create(TailFile.name, bytes: 2 * LogLimits.pageBytes)
            try files.sync(TailFile.name)
            try files.syncFolder()
        }
    }

    /// Makes the pages of a new log.
    private func createLogFiles(_ names: [String]) throws(LogError) {
        if names.contains(TailFile.name) {
            try withFileErrors(TailFile.name) { () throws(FileError) in try files.remove(TailFile.name) }
        }
        try makeTail()
        for name in Bounds.names {
            if names.contains(name) { try withFileErrors(name) { () throws(FileError) in try files.remove(name) } }
            try withFileErrors(name) { () throws(FileError) in try files.create(name, bytes: LogLimits.pageBytes) }
        }
        // Both names are durable before either page is written.
        try withFileErrors("log") { () throws(FileError) in try files.syncFolder() }
        try writeBounds(bounds)
        try writeBounds(bounds)
        while spares.count < LogLimits.spares { try addSpare() }
        try withFileErrors("log") { () throws(FileError) in try files.syncFolder() }
    }
}
