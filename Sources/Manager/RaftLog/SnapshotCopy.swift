import Bytes

/// A second copy of a snapshot's file, for a member that has no peer to recover from if its disk damages the first.
/// `proto/README.md`, "Snapshot".
///
/// One thread at a time.
package final class SnapshotCopy: @unchecked Sendable {
    private let files: any SegmentFiles
    private let name: String
    private var offset = 0

    /// Bytes copied before other work gets a turn.
    private static let portionBytes = 4 << 20
    static let suffix = ".copy"

    package init(_ files: any SegmentFiles, of name: String) {
        self.files = files
        self.name = name
    }

    package static func name(of original: String) -> String { original + suffix }
    /// The original's name if `name` is a copy's; else `name`.
    package static func original(_ name: String) -> String {
        name.hasSuffix(suffix) ? String(name.dropLast(suffix.count)) : name
    }

    private var copy: String { Self.name(of: name) }
    private var unfinished: String { copy + ".tmp" }

    /// Copies the next portion; returns whether the copy is complete.
    ///
    /// - Throws: if there is no space, or the snapshot is gone or unreadable; a failed read names the snapshot's own
    ///   file. No copy is left then.
    package func copyNextPortion() throws(LogError) -> Bool {
        var currentFile = copy
        do throws(FileError) {
            if offset == 0 {
                let names = try files.list()
                if names.contains(copy), try files.size(copy) == files.size(name) { return true }
                if names.contains(unfinished) { try files.remove(unfinished) }
                try files.create(unfinished, bytes: 0)
            }
            currentFile = name
            let portion = try files.read(name, at: offset, count: Self.portionBytes)
            currentFile = copy
            guard portion.isEmpty else {
                try unsafe portion.withUnsafeBytes { (bytes) throws(FileError) in
                    try unsafe files.write(unfinished, at: offset, bytes)
                }
                offset += portion.count
                return false
            }
            try files.sync(unfinished)
            try files.rename(unfinished, to: copy)
            try files.syncFolder()
            return true
        } catch {
            _ = try? files.remove(unfinished)
            throw LogError(error, currentFile)
        }
    }

    /// Replaces a damaged or missing snapshot with its copy; `false`: there is no copy.
    package static func restore(_ name: String, _ files: any SegmentFiles) throws(LogError) -> Bool {
        try withFileErrors(name) { () throws(FileError) in
            guard try files.list().contains(Self.name(of: name)) else { return false }
            try files.rename(Self.name(of: name), to: name)
            try files.syncFolder()
            return true
        }
    }

    /// Removes all copies, since their space is needed.
    package static func removeAll(_ files: any SegmentFiles) throws(LogError) {
        let names = try withFileErrors("snapshots") { () throws(FileError) in try files.list() }
        try SnapshotFile.remove(names.filter { $0.hasSuffix(suffix) }, files)
    }
}
