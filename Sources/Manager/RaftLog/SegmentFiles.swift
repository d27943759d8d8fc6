import Bytes

/// One flat folder of files, as the log's writer thread uses it: every call returns when it is done.
///
/// Written data is durable only after `sync`; a creation, rename or removal only after `syncFolder`. The driver
/// implements this protocol with system calls and keeps files open between calls; the simulator implements it with a
/// disk that loses, reorders and refuses writes. Names are those of `proto/README.md`, "Storage".
package protocol SegmentFiles: AnyObject {
    /// The names in the folder, sorted.
    func list() throws(FileError) -> [String]
    /// How many bytes the file has.
    func size(_ name: String) throws(FileError) -> Int
    /// Creates the file, which must not exist, filled with `bytes` zeros: later writes to it need no new space.
    func create(_ name: String, bytes: Int) throws(FileError)
    /// Extends the file, which ends where `range` begins, with zeros that need not be written: later writes to them need
    /// no new space, but their sync takes longer.
    func reserveZeros(_ range: Range<Int>, in name: String) throws(FileError)
    /// Reads up to `count` bytes from `offset`: fewer only at the file's end.
    func read(_ name: String, at offset: Int, count: Int) throws(FileError) -> Bytes
    /// Writes all of `data` at `offset`; the file grows where needed.
    func write(_ name: String, at offset: Int, _ data: UnsafeRawBufferPointer) throws(FileError)
    /// Waits until all that was written to the file is stored, with its size.
    func sync(_ name: String) throws(FileError)
    /// Renames the file, replacing any file that has the new name.
    func rename(_ name: String, to other: String) throws(FileError)
    func remove(_ name: String) throws(FileError)
    /// Waits until the folder's names are stored.
    func syncFolder() throws(FileError)
}

private let zeros = Bytes([UInt8](repeating: 0, count: LogLimits.sparePieceBytes))

extension SegmentFiles {
    package func reserveZeros(_ range: Range<Int>, in name: String) throws(FileError) {
        try writeZeros(range, to: name)
    }

    /// Space is written, not only reserved: later writes of the log then change no metadata, and their sync is cheaper.
    package func writeZeros(_ range: Range<Int>, to name: String) throws(FileError) {
        for offset in stride(from: range.lowerBound, to: range.upperBound, by: zeros.count) {
            let piece = zeros.slice(0..<min(zeros.count, range.upperBound - offset))
            try unsafe piece.withUnsafeBytes { (data) throws(FileError) in try unsafe write(name, at: offset, data) }
        }
    }
}

/// The failure of an operation on a folder.
package enum FileError: Error, Equatable {
    /// No space (`ENOSPC`, `EDQUOT`).
    case full
    /// There is no file of that name.
    case missing
    /// Another error number of the system.
    case failed(code: Int32)

    /// `EIO`: the disk can't read or write at that offset.
    package static let unreadableCode: Int32 = 5
    package static let unreadable = FileError.failed(code: unreadableCode)
}

extension SegmentFiles {
    /// Reads as `read` does, but with zeros for the pages that the disk can't read: they count as ordinary damage, and
    /// the rest stays usable. `unreadable`: the offsets of those pages, ascending.
    ///
    /// - Throws: `unreadable` if no part of the file can be read: then the disk itself has failed.
    func readZeroingBadPages(
        _ name: String, at offset: Int, count: Int
    ) throws(FileError) -> (bytes: Bytes, unreadable: [Int]) {
        do throws(FileError) { return (try read(name, at: offset, count: count), []) } catch {
            guard error == .unreadable else { throw error }
        }
        let size = try size(name)
        var isThere = false
        for position in [0, size / 2, max(0, size - 1)] where !isThere {
            isThere = try readWithRetries(name, at: position, count: 1) != nil
        }
        guard isThere else { throw .unreadable }
        var bytes: [UInt8] = []
        var unreadable: [Int] = []
        while bytes.count < min(count, size - offset) {
            let position = offset + bytes.count
            let count = min(LogLimits.pageBytes, count - bytes.count, size - position)
            if let page = try readWithRetries(name, at: position, count: count), page.count == count {
                bytes.append(contentsOf: page)
            } else {
                unreadable.append(position)
                bytes.appendZeros(count)
            }
        }
        return (Bytes(bytes), unreadable)
    }

    /// Reads with retries, since some disks succeed at a second attempt; `nil`: every attempt failed.
    private func readWithRetries(_ name: String, at offset: Int, count: Int) throws(FileError) -> Bytes? {
        for _ in 0..<4 {
            do throws(FileError) { return try read(name, at: offset, count: count) } catch {
                guard error == .unreadable else { throw error }
            }
        }
        return nil
    }

    /// The first page of the file, as `readZeroingBadPages` reads it.
    func readPage(_ name: String) throws(FileError) -> Bytes {
        try readZeroingBadPages(name, at: 0, count: LogLimits.pageBytes).bytes
    }
}
