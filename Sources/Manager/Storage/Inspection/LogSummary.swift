import Bytes
import Model
import RaftLog
import Sealing
import Wire

/// A read-only summary of a manager's log and snapshots, for tools. Sizes and offsets, never content.
package struct LogSummary: Sendable {
    package struct FilePosition: Equatable, Sendable {
        package var file: String
        package var offset: Int

        /// Stands for the snapshot that the log needs, where no file has it.
        package static let missingSnapshot = FilePosition(file: "snapshots", offset: 0)
    }

    /// All entries of one kind.
    package struct Kind: Equatable, Sendable {
        package var name: String
        package var count = 0
        /// Their stored size.
        package var bytes = 0
    }

    package struct Snapshot: Equatable, Sendable {
        package var name: String
        package var index: Index
        package var term: Term
        package var bytes: Int
    }

    package private(set) var segments = 0
    package private(set) var segmentBytes = 0
    package private(set) var records = 0
    package private(set) var recordBytes = 0
    /// Bytes of spare segments, kept to be overwritten, and of void ones, kept until a doubt has ended.
    package private(set) var spareBytes = 0
    package private(set) var voidBytes = 0
    /// The damaged positions, in the order of the log; an unfinished write at its end is not damage.
    package private(set) var damage: [FilePosition] = []
    package private(set) var torn: FilePosition?
    /// The snapshots that open to their end, ascending.
    package private(set) var snapshots: [Snapshot] = []
    /// The whole second copies that can replace a damaged or missing snapshot.
    package private(set) var replacements: [String] = []

    /// The index up to which a snapshot must exist.
    private var covered = Index.zero

    /// Whether keys were given; the properties below need them.
    package private(set) var isOpen = false
    package private(set) var kinds: [Kind] = []
    /// The last hard state written to the log.
    package private(set) var hardState = HardState()
    /// The first and last index of the entries in the log, including those that a snapshot covers.
    package private(set) var first = Index.zero
    package private(set) var last = Index.zero

    /// Reads all of `log` and, where there are any, `snapshots`.
    ///
    /// - Throws: if a file can't be read at all, or the keys do not belong to the files.
    package init(log: any SegmentFiles, snapshots: (any SegmentFiles)?, keys: LogKeys?) throws(LogError) {
        isOpen = keys != nil
        let box = Box(self)
        try LogSurvey.walk(log, keys: keys) { box.summary.summarise($0) }
        self = box.summary
        try measureSparesAndVoids(log)
        if let snapshots { try summariseSnapshots(snapshots, keys) }
    }

    private final class Box {
        var summary: LogSummary
        init(_ summary: LogSummary) { self.summary = summary }
    }

    private mutating func summarise(_ item: LogSurvey.Item) {
        switch item {
        case .segment(let segment):
            if segments == 0 { covered = segment.firstIndex - 1 }
            segments += 1
            segmentBytes += segment.bytes
        case .damage(let file, let offset): damage.append(FilePosition(file: file, offset: offset))
        case .torn(let file, let offset): torn = FilePosition(file: file, offset: offset)
        case .reached: break
        case .record(let record):
            records += 1
            recordBytes += record.bytes
            if let content = record.content { summarise(content) }
        }
    }

    private mutating func summarise(_ record: LogRecord) {
        if let state = record.hardState { hardState = state }
        if let mark = record.snapshot {
            covered = max(covered, mark.index)
            if mark.reset || mark.index > last { last = mark.index }
        }
        if let index = record.truncateAfter { last = min(last, Index(index)) }
        for entry in record.entries {
            if first == .zero { first = entry.index }
            last = entry.index
            let name = Self.name(of: entry.kind)
            let index = kinds.firstIndex { $0.name == name } ?? kinds.count
            if index == kinds.count { kinds.append(Kind(name: name)) }
            kinds[index].count += 1
            kinds[index].bytes += entry.body.count + entry.sealed.count
        }
    }

    /// `command`, `opening` or `configuration`; for a kind from a newer version, its number.
    package static func name(of kind: EntryKind) -> String {
        EntryKind.names.first { $0.0 == kind.rawValue }.map { $0.1.dropFirst("ENTRY_KIND_".count).lowercased() }
            ?? "kind \(kind.rawValue)"
    }

    private mutating func measureSparesAndVoids(_ log: any SegmentFiles) throws(LogError) {
        do throws(FileError) {
            for name in try log.list() {
                if name.hasPrefix("spare-") { spareBytes += try log.size(name) }
                if name.hasPrefix("void-") { voidBytes += try log.size(name) }
            }
        } catch {
            throw LogError(error, "log")
        }
    }

    private mutating func summariseSnapshots(_ files: any SegmentFiles, _ keys: LogKeys?) throws(LogError) {
        let names: [String]
        do throws(FileError) { names = try files.list() } catch { throw LogError(error, "snapshots") }
        var copies: [String] = []
        for name in names where SnapshotCopy.original(name).hasSuffix(".csnap") {
            do throws(LogError) {
                let (file, bytes) = try SnapshotFile.verifyFile(name, files, keys)
                if name == SnapshotCopy.original(name) {
                    snapshots.append(Snapshot(name: name, index: file.index, term: file.term, bytes: bytes))
                } else if file.index >= covered {
                    copies.append(name)
                }
            } catch {
                guard case .corrupt(_, let offset) = error else { throw error }
                damage.append(FilePosition(file: name, offset: offset))
            }
        }
        replacements = copies.filter { copy in !snapshots.contains { $0.name == SnapshotCopy.original(copy) } }
        let hasSnapshot = names.contains { $0.hasSuffix(".csnap") }
        if covered > .zero, !hasSnapshot || damage.isEmpty && snapshots.last?.index ?? .zero < covered {
            damage.append(.missingSnapshot)
        }
    }
}

extension LogKeys {
    /// The log keys of a node's folder, from its files `keyring` and `unlock`; `nil`: these don't open.
    package init?(keyring: Bytes, unlock: borrowing SecretBytes) {
        guard unlock.count == 32, let sealed = try? SealedKeyring.decode(keyring),
            let opened = try? sealed.open(unlockKey: unlock)
        else { return nil }
        let keys = opened.logKeys.compactMap { key in key.key.map { LogKey(id: key.epoch, secret: $0) } }
        guard !keys.isEmpty else { return nil }
        self.init(keys)
    }
}
