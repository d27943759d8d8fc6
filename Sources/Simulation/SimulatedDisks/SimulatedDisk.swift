import Bytes
import RaftLog

/// A disk that loses unsynchronised writes, stores parts of them in any order, fills up and fails.
///
/// Content is kept in sectors of 512 bytes; each sector of an unfinished write survives a crash or not on its own.
/// Changes of names survive in order, up to some point. As `SegmentFiles` it is one flat folder; `SimulatedFiles` keeps
/// whole paths on it.
package final class SimulatedDisk: SegmentFiles {
    private static let sectorBytes = 512

    package final class File {
        /// The content as a running process reads it.
        fileprivate var content = SparseContent()
        /// The content and size that are sure to survive a crash.
        fileprivate var stored = SparseContent()
        /// The writes since the last sync, in order.
        fileprivate var pending: [Written] = []
        /// The range that the disk can't read until it is rewritten, or until `refusals` reads have failed.
        fileprivate var unreadable: Range<Int>?
        fileprivate var refusals = Int.max

        package var count: Int { content.count }
    }

    /// Whole sectors as a write left them.
    fileprivate struct Written {
        var sector: Int
        /// `nil`: `count` bytes of zero.
        var content: [UInt8]?
        var count: Int
    }

    private enum Change {
        case create(String, File)
        case rename(String, String)
        case remove(String)

        /// The folder that the change affects.
        var folder: Substring {
            switch self {
            case .create(let name, _), .rename(_, let name), .remove(let name): SimulatedDisk.folder(of: name)
            }
        }
    }

    private var names: [String: File] = [:]
    private var storedNames: [String: File] = [:]
    private var changes: [Change] = []
    private var usedBytes = 0
    /// Creating a file whose name contains this text fails for lack of space; other files are not affected.
    package var refused: String?
    /// The total bytes of all files; creation and growth beyond it are refused.
    package var capacity = Int.max
    /// The number of calls so far that change or synchronise something.
    package private(set) var operations = 0
    /// Syncs and bytes written so far: the two things that take a disk's time.
    package private(set) var syncs = 0
    package private(set) var writtenBytes = 0
    /// The number of the operation from which every call fails, as on a machine that lost power; `nil`: none.
    package var failsAt: Int?
    /// The number of the sync from which every call fails. This hits written data more often than names.
    package var failsAtSync: Int?
    /// The renames that still succeed; every call after the last of them fails. `nil`: no limit.
    package var renamesLeft: Int?
    /// Whether calls now fail.
    package var hasFailed: Bool { failsAt.map { operations >= $0 } ?? false }
    /// Whether the next `sync` of a file fails, once.
    package var failsSync = false
    /// Whether a failed `sync` drops its pending writes, as on Linux: running processes still read the data, but it is
    /// never stored.
    package var forgetsUnsynced = false
    /// The calls that still succeed after the next reservation of space; every later one fails. `nil`: no limit.
    package var operationsAfterReserving: Int?

    package init() {}

    // MARK: - Faults

    /// Cuts the power: synchronised data stays, and `generator` decides about the rest. Then the disk works again.
    package func crash(_ generator: inout some RandomNumberGenerator) {
        // Names first: a prefix of the changes.
        for change in changes.prefix(Int.random(in: 0...changes.count, using: &generator)) {
            Self.applyNameChange(change, to: &storedNames)
        }
        changes = []
        names = storedNames
        for name in names.keys.sorted() {
            guard let file = names[name] else { continue }
            tearPendingWrites(file, &generator)
        }
        usedBytes = names.values.reduce(0) { $0 + $1.content.count }
        clearFailures()
        failsSync = false
    }

    /// Cancels current and scheduled failures of calls; nothing else changes.
    package func clearFailures() {
        failsAt = nil
        failsAtSync = nil
        renamesLeft = nil
        operationsAfterReserving = nil
        forgetsUnsynced = false
    }

    private func tearPendingWrites(_ file: File, _ generator: inout some RandomNumberGenerator) {
        defer { file.content = file.stored }
        guard !file.pending.isEmpty else { return }
        // Keeps nothing, everything, a random mixture, a prefix or a suffix, so that of several records some are often
        // whole and others are not.
        let sectors = file.pending.reduce(0) { $0 + ($1.count + Self.sectorBytes - 1) / Self.sectorBytes }
        let cut = Int.random(in: 0...sectors, using: &generator)
        let style = Int.random(in: 0..<5, using: &generator)
        var index = 0
        for written in file.pending {
            for start in stride(from: 0, to: written.count, by: Self.sectorBytes) {
                let isKept =
                    switch style {
                    case 0: false
                    case 1: true
                    case 2: index < cut
                    case 3: index >= cut
                    default: Bool.random(using: &generator)
                    }
                index += 1
                guard isKept else { continue }
                let end = min(written.count, start + Self.sectorBytes)
                Self.storeSectors(written, start..<end, file)
            }
        }
        file.pending = []
    }

    private static func storeSectors(_ written: Written, _ range: Range<Int>, _ file: File) {
        let bytes = written.content ?? [UInt8](repeating: 0, count: written.count)
        unsafe bytes.withUnsafeBytes { bytes in
            unsafe file.stored.write(
                UnsafeRawBufferPointer(rebasing: bytes[range]),
                at: written.sector * sectorBytes + range.lowerBound)
        }
    }

    /// Corrupts a stored byte, unnoticed by any reader.
    package func flip(_ name: String, at offset: Int, mask: UInt8) {
        guard let file = names[name], offset < file.content.count else { preconditionFailure("no byte \(offset)") }
        var bytes = file.content.array
        bytes[offset] ^= mask
        file.content = SparseContent(bytes)
        bytes = file.stored.array
        bytes[offset] ^= mask
        file.stored = SparseContent(bytes)
    }

    /// Makes this part of the file unreadable until it is rewritten, or until `reads` reads have failed.
    package func makeUnreadable(_ name: String, _ range: Range<Int>, reads: Int = .max) {
        names[name]?.unreadable = range
        names[name]?.refusals = reads
    }

    /// Replaces a stored file's content from outside; `nil` removes the file.
    package func replace(_ name: String, with content: [UInt8]?) {
        usedBytes += (content?.count ?? 0) - (names[name]?.content.count ?? 0)
        let file = content.map { content in
            let file = File()
            file.content = SparseContent(content)
            file.stored = file.content
            return file
        }
        names[name] = file
        storedNames[name] = file
    }

    package func content(_ name: String) -> [UInt8]? { names[name]?.content.array }

    /// Another disk with the same stored content.
    package func copy() -> SimulatedDisk {
        let other = SimulatedDisk()
        for (name, file) in names { other.replace(name, with: file.content.array) }
        return other
    }

    // MARK: - Files

    /// The file of that name.
    ///
    /// - Throws: `missing`.
    package func file(_ name: String) throws(FileError) -> File {
        guard let file = names[name] else { throw .missing }
        return file
    }

    package func createEmptyFile(_ name: String) throws(FileError) -> File {
        try countOperation()
        if let refused, name.contains(refused) { throw .full }
        precondition(names[name] == nil, "\(name) exists")
        let file = File()
        names[name] = file
        changes.append(.create(name, file))
        return file
    }

    package func read(_ file: File, at offset: Int, count: Int) throws(FileError) -> Bytes {
        guard offset < file.content.count else { return Bytes() }
        let range = offset..<min(file.content.count, offset + count)
        if let unreadable = file.unreadable, unreadable.overlaps(range), file.refusals > 0 {
            file.refusals -= 1
            throw .unreadable
        }
        return Bytes(file.content.read(range))
    }

    package func write(_ file: File, at offset: Int, _ data: UnsafeRawBufferPointer) throws(FileError) {
        try countOperation()
        let end = offset + data.count
        if let unreadable = file.unreadable, unreadable.overlaps(offset..<end) {
            // To write only part of the range, the rest would have to be read.
            guard offset <= unreadable.lowerBound, end >= unreadable.upperBound else { throw .unreadable }
            file.unreadable = nil
        }
        try takeSpace(max(0, end - file.content.count))
        unsafe file.content.write(data, at: offset)
        writtenBytes += data.count
        recordPendingWrite(file, offset..<end, isZero: unsafe SparseContent.isZero(data))
    }

    package func sync(_ file: File) throws(FileError) {
        do throws(FileError) {
            try countSync()
            if failsSync {
                failsSync = false
                throw .failed(code: 5)
            }
        } catch {
            if forgetsUnsynced { file.pending = [] }
            throw error
        }
        for written in file.pending { Self.storeSectors(written, 0..<written.count, file) }
        file.pending = []
    }

    /// Extends a file as `fallocate` does: the new bytes read as zeros, although none is written. A power cut before the next
    /// sync leaves any size between the old and the new one. A disk that fills up keeps what it has allocated.
    package func reserve(_ file: File, through end: Int) throws(FileError) {
        try countOperation()
        let start = file.content.count
        guard end > start else { return }
        let reached = start + min(end - start, freeBytes)
        try takeSpace(reached - start)
        file.content.resize(reached)
        recordPendingWrite(file, start..<reached, isZero: true)
        if let operationsAfterReserving { failsAt = failsAt ?? operations + operationsAfterReserving }
        if reached < end { throw .full }
    }

    /// Synchronises the names in one folder of a disk of paths.
    package func syncNames(in folder: String) throws(FileError) {
        try countSync()
        storeNames(in: folder)
    }

    /// Makes a folder's names durable as a side effect of something else, such as the folder's own removal.
    package func storeNames(in folder: String) {
        for change in changes where change.folder == folder { Self.applyNameChange(change, to: &storedNames) }
        changes.removeAll { $0.folder == folder }
    }

    // MARK: - SegmentFiles

    package func list() throws(FileError) -> [String] { names.keys.sorted() }

    package func size(_ name: String) throws(FileError) -> Int { try file(name).content.count }

    package func create(_ name: String, bytes: Int) throws(FileError) {
        try countOperation()
        if let refused, name.contains(refused) { throw .full }
        precondition(names[name] == nil, "\(name) exists")
        try takeSpace(bytes)
        let file = File()
        names[name] = file
        changes.append(.create(name, file))
        file.content.resize(bytes)
        recordPendingWrite(file, 0..<bytes, isZero: true)
    }

    package func reserveZeros(_ range: Range<Int>, in name: String) throws(FileError) {
        try reserve(try file(name), through: range.upperBound)
    }

    package func read(_ name: String, at offset: Int, count: Int) throws(FileError) -> Bytes {
        try read(try file(name), at: offset, count: count)
    }

    package func write(_ name: String, at offset: Int, _ data: UnsafeRawBufferPointer) throws(FileError) {
        unsafe try write(try file(name), at: offset, data)
    }

    package func sync(_ name: String) throws(FileError) { try sync(try file(name)) }

    package func rename(_ name: String, to other: String) throws(FileError) {
        try countOperation()
        _ = try file(name)
        if let old = names[other] { usedBytes -= old.content.count }
        let change = Change.rename(name, other)
        Self.applyNameChange(change, to: &names)
        changes.append(change)
        renamesLeft? -= 1
        if renamesLeft == 0 { failsAt = operations }
    }

    package func remove(_ name: String) throws(FileError) {
        try countOperation()
        usedBytes -= try file(name).content.count
        let change = Change.remove(name)
        Self.applyNameChange(change, to: &names)
        changes.append(change)
    }

    package func syncFolder() throws(FileError) {
        try countSync()
        storedNames = names
        changes = []
    }

    // MARK: - Helpers

    private func countOperation() throws(FileError) {
        if hasFailed { throw .failed(code: 5) }
        operations += 1
    }

    private func countSync() throws(FileError) {
        if let failsAtSync, syncs >= failsAtSync { failsAt = min(failsAt ?? operations, operations) }
        try countOperation()
        syncs += 1
    }

    /// Free bytes.
    package var freeBytes: Int { max(0, capacity - usedBytes) }

    private func takeSpace(_ bytes: Int) throws(FileError) {
        if bytes > 0, bytes > freeBytes { throw .full }
        usedBytes += bytes
    }

    /// Remembers the sectors that `range` touches as they are now.
    private func recordPendingWrite(_ file: File, _ range: Range<Int>, isZero: Bool) {
        guard !range.isEmpty else { return }
        let size = Self.sectorBytes
        let first = range.lowerBound / size
        let start = first * size
        let end = min(file.content.count, (range.upperBound + size - 1) / size * size)
        // Zeros over whole sectors need not be kept.
        let isBare = isZero && range.lowerBound == start && range.upperBound == end
        file.pending.append(
            Written(sector: first, content: isBare ? nil : file.content.read(start..<end), count: end - start))
    }

    fileprivate static func folder(of name: String) -> Substring {
        name.lastIndex(of: "/").map { name[..<$0] } ?? ""
    }

    private static func applyNameChange(_ change: Change, to names: inout [String: File]) {
        switch change {
        case .create(let name, let file): names[name] = file
        case .rename(let name, let other):
            if let file = names.removeValue(forKey: name) { names[other] = file }
        case .remove(let name): names[name] = nil
        }
    }
}
