import Bytes
import Platform
import RaftLog

/// The log's folder on the system's files, as the log's thread uses it. For one thread at a time.
///
/// Files stay open between calls, since the log syncs the same one again and again.
package final class LogFolder: SegmentFiles, @unchecked Sendable {
    private let files: any Files
    private let folder: String
    private var open: [String: any OpenFile] = [:]

    package init(_ files: any Files, _ folder: String) {
        self.files = files
        self.folder = folder
    }

    /// The same folder without its cached open files, so that a removed or replaced file is noticed.
    var reopened: LogFolder { LogFolder(files, folder) }

    /// Recreates the folder if it was removed, unless its parent is empty: then the disk is no longer mounted.
    ///
    /// - Throws: when the folder can't be created, as on a full disk; the next file would only be reported as missing.
    func recreateFolder() throws(LogError) {
        let parent = String(folder[..<(folder.lastIndex(of: "/") ?? folder.startIndex)])
        guard let names = try? files.list(parent), !names.isEmpty,
            !names.contains(where: { "\(parent)/\($0)" == folder })
        else { return }
        do throws(FileError) {
            try Self.mappingErrors { () throws(SystemError) in try files.makeDirectory(folder, mode: 0o700) }
        } catch {
            throw LogError(error, folder)
        }
        try? files.syncDirectory(parent)
    }

    private func path(_ name: String) -> String { "\(folder)/\(name)" }

    private func file(_ name: String) throws(FileError) -> any OpenFile {
        if let file = open[name] { return file }
        let file = try Self.mappingErrors { () throws(SystemError) in try files.open(path(name), create: false) }
        open[name] = file
        return file
    }

    package func list() throws(FileError) -> [String] {
        try Self.mappingErrors { () throws(SystemError) in try files.list(folder) }
    }

    package func size(_ name: String) throws(FileError) -> Int {
        let file = try file(name)
        return Int(try Self.mappingErrors { () throws(SystemError) in try file.size() })
    }

    package func create(_ name: String, bytes: Int) throws(FileError) {
        let file = try Self.mappingErrors { () throws(SystemError) in try files.open(path(name), create: true) }
        open[name] = file
        try writeZeros(0..<bytes, to: name)
    }

    package func reserveZeros(_ range: Range<Int>, in name: String) throws(FileError) {
        let file = try file(name)
        let isReserved = try Self.mappingErrors { () throws(SystemError) in try file.reserve(range) }
        if !isReserved { try writeZeros(range, to: name) }
    }

    package func read(_ name: String, at offset: Int, count: Int) throws(FileError) -> Bytes {
        let file = try file(name)
        return try Self.mappingErrors { () throws(SystemError) in try file.read(at: UInt64(offset), count: count) }
    }

    package func write(_ name: String, at offset: Int, _ data: UnsafeRawBufferPointer) throws(FileError) {
        let file = try file(name)
        try Self.mappingErrors { () throws(SystemError) in try unsafe file.write(data, at: UInt64(offset)) }
    }

    package func sync(_ name: String) throws(FileError) {
        let file = try file(name)
        try Self.mappingErrors { () throws(SystemError) in try file.sync() }
    }

    package func rename(_ name: String, to other: String) throws(FileError) {
        open.removeValue(forKey: other)?.close()
        try Self.mappingErrors { () throws(SystemError) in try files.rename(path(name), to: path(other)) }
        open[other] = open.removeValue(forKey: name)
    }

    package func remove(_ name: String) throws(FileError) {
        open.removeValue(forKey: name)?.close()
        _ = try Self.mappingErrors { () throws(SystemError) in try files.remove(path(name)) }
    }

    package func syncFolder() throws(FileError) {
        try Self.mappingErrors { () throws(SystemError) in try files.syncDirectory(folder) }
    }

    private static func mappingErrors<R>(_ body: () throws(SystemError) -> R) throws(FileError) -> R {
        do throws(SystemError) {
            return try body()
        } catch {
            switch error.code {
            case 28, 122: throw .full  // ENOSPC, EDQUOT
            case 2: throw .missing
            default: throw .failed(code: error.code)
            }
        }
    }
}
