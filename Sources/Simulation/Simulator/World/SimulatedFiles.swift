import Bytes
import Glibc
import Meanings
import Model
import Platform
import RaftLog
import SimulatedDisks
import Wire

/// The files of one host, by path, on a disk that may lose files but not directories.
///
/// Directories are stored at once, as a journalling file system does in practice. Used only on the simulation's single
/// thread.
package final class SimulatedFiles: Files, @unchecked Sendable {
    package let disk = SimulatedDisk()
    private var directories: Set<String> = ["/"]
    /// The sources of bind mounts.
    var places: [String: SimulatedFolder] = [:]
    var engineDisk = SimulatedEngineDisk(identity: 1)
    private var locks: Set<String> = []
    private var temporary = 0
    /// Whether the file system has `fallocate`.
    var canReserve = true

    package init() {}

    /// Simulates a power loss, which also releases the locks.
    package func crash(_ generator: inout some RandomNumberGenerator) {
        disk.crash(&generator)
        locks = []
    }

    /// Replaces the disk with an empty one. The engine and the mounted folders have disks of their own.
    package func erase() {
        for name in (try? disk.list()) ?? [] { disk.replace(name, with: nil) }
        directories = ["/"]
    }

    /// A snapshot of the whole disk.
    struct Image {
        fileprivate let disk: SimulatedDisk
        fileprivate let directories: Set<String>
    }

    func takeImage() -> Image { Image(disk: disk.copy(), directories: directories) }

    /// Puts the disk back, while the host is off.
    func restore(_ image: Image) {
        erase()
        directories = image.directories
        for name in (try? image.disk.list()) ?? [] { disk.replace(name, with: image.disk.content(name)) }
    }

    /// Releases the locks of a process that has ended.
    package func releaseLocks() { locks = [] }

    // MARK: - Whole files

    package func read(_ path: String, limit: Int) throws(SystemError) -> Bytes {
        try at("read", path) { () throws(FileError) in
            let file = try disk.file(path)
            guard file.count <= limit else { throw .failed(code: EFBIG) }
            return try disk.read(file, at: 0, count: file.count)
        }
    }

    package func readStart(of path: String, count: Int) throws(SystemError) -> Bytes {
        try at("read", path) { () throws(FileError) in
            let file = try disk.file(path)
            return try disk.read(file, at: 0, count: min(file.count, count))
        }
    }

    /// A file's content for a check; no fault applies, and it counts as no operation. Empty: there is no such file.
    func peek(_ path: String) -> Bytes { disk.content(path).map { Bytes($0) } ?? Bytes() }

    package func replace(_ path: String, with content: Bytes, mode: UInt32) throws(SystemError) {
        temporary += 1
        let name = "\(path).new-\(temporary)"
        try at("replace", path) { () throws(FileError) in
            let file = try disk.createEmptyFile(name)
            unsafe try Self.borrow(content) { (bytes) throws(FileError) in
                unsafe try disk.write(file, at: 0, bytes)
            }
            try disk.sync(file)
            try disk.rename(name, to: path)
            try disk.syncNames(in: Self.parent(of: path))
        }
    }

    package func createSecret(
        _ path: String, _ content: SecretBox, mode: UInt32, uid: UInt32, gid: UInt32
    ) throws(SystemError) {
        try at("create", path) { () throws(FileError) in
            guard (try? disk.file(path)) == nil else { throw .failed(code: EEXIST) }
            let file = try disk.createEmptyFile(path)
            unsafe try content.borrow { (bytes) throws(FileError) in unsafe try disk.write(file, at: 0, bytes) }
        }
    }

    // MARK: - Names

    package func makeDirectory(_ path: String, mode: UInt32) throws(SystemError) {
        guard directories.contains(Self.parent(of: path)) || Self.parent(of: path).isEmpty else {
            throw Self.error("make", path, ENOENT)
        }
        guard try status(path) == nil else { throw Self.error("make", path, EEXIST) }
        directories.insert(path)
    }

    package func list(_ path: String) throws(SystemError) -> [String] {
        guard directories.contains(path) else { throw Self.error("list", path, ENOENT) }
        let files = (try? disk.list()) ?? []
        return (files + directories).filter { $0 != "/" && Self.parent(of: $0) == path }
            .map { String($0.dropFirst(path.utf8.count + 1)) }.sorted()
    }

    package func space(of path: String) -> (taken: UInt64, free: UInt64)? { nil }
    package func diskUsage(at path: String) -> DiskUsage? { nil }
    package func isOtherFile(_ source: String, than target: String, of pid: UInt32) -> Bool { false }
    package func takeRights(uid: UInt32, gid: UInt32, groups: [UInt32]) -> Bool { false }

    package func examinePlace(_ path: String) -> PlaceFacts {
        let root = SimulatedEngineDisk.root
        let folder = path.hasPrefix(root) ? engineDisk.volumes[String(path.dropFirst(root.count))] : places[path]
        return folder?.facts(named: path) ?? PlaceFacts { $0.name = path }
    }

    package func status(_ path: String) throws(SystemError) -> FileStatus? {
        if directories.contains(path) {
            return FileStatus(kind: .directory, mode: 0o700, uid: 0, gid: 0, size: 0)
        }
        guard let file = try? disk.file(path) else { return nil }
        return FileStatus(kind: .file, mode: 0o600, uid: 0, gid: 0, size: UInt64(file.count))
    }

    package func remove(_ path: String) throws(SystemError) -> Bool {
        if directories.contains(path) {
            guard try list(path).isEmpty else { throw Self.error("remove", path, ENOTEMPTY) }
            dropDirectory(path)
            return true
        }
        guard (try? disk.file(path)) != nil else { return false }
        try at("remove", path) { () throws(FileError) in try disk.remove(path) }
        return true
    }

    package func removeTree(_ path: String) throws(SystemError) {
        guard directories.contains(path) else { throw Self.error("remove", path, ENOENT) }
        for name in try list(path) {
            let inner = "\(path)/\(name)"
            if directories.contains(inner) { try removeTree(inner) } else { _ = try remove(inner) }
        }
        dropDirectory(path)
    }

    /// Drops a removed directory: its files never come back, not even in a new directory of that name.
    private func dropDirectory(_ directory: String) {
        directories.remove(directory)
        disk.storeNames(in: directory)
    }

    package func rename(_ from: String, to: String) throws(SystemError) {
        guard !directories.contains(from) else { return try renameDirectory(from, to: to) }
        try at("rename", from) { () throws(FileError) in try disk.rename(from, to: to) }
    }

    private func renameDirectory(_ from: String, to: String) throws(SystemError) {
        directories.insert(to)
        for name in try list(from) { try rename("\(from)/\(name)", to: "\(to)/\(name)") }
        disk.storeNames(in: to)
        dropDirectory(from)
    }

    package func syncDirectory(_ path: String) throws(SystemError) {
        try at("sync", path) { () throws(FileError) in try disk.syncNames(in: path) }
    }

    // MARK: - Open files

    package func open(_ path: String, create: Bool) throws(SystemError) -> any OpenFile {
        let file = try at("open", path) { () throws(FileError) in
            if create, (try? disk.file(path)) == nil { return try disk.createEmptyFile(path) }
            return try disk.file(path)
        }
        return SimulatedOpenFile(disk, file, path, canReserve: canReserve)
    }

    package func lock(_ path: String) throws(SystemError) -> any FileLock {
        guard locks.insert(path).inserted else { throw Self.error("lock", path, EWOULDBLOCK) }
        return SimulatedLock()
    }

    // MARK: - Helpers

    private static func parent(of path: String) -> String {
        String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)])
    }

    private static func error(_ operation: String, _ path: String, _ code: Int32) -> SystemError {
        SystemError(operation, path, code: code, detail: "error \(code)")
    }

    private func at<R>(
        _ operation: String, _ path: String, _ body: () throws(FileError) -> R
    ) throws(SystemError) -> R {
        try Self.translate(operation, path, body)
    }

    fileprivate static func translate<R>(
        _ operation: String, _ path: String, _ body: () throws(FileError) -> R
    ) throws(SystemError) -> R {
        do throws(FileError) {
            return try body()
        } catch {
            switch error {
            case .full: throw Self.error(operation, path, ENOSPC)
            case .missing: throw Self.error(operation, path, ENOENT)
            case .failed(let code): throw Self.error(operation, path, code)
            }
        }
    }

    private static func borrow(
        _ bytes: Bytes, _ body: (UnsafeRawBufferPointer) throws(FileError) -> Void
    ) throws(FileError) {
        try unsafe bytes.withUnsafeBytes(body)
    }
}

private final class SimulatedOpenFile: OpenFile, @unchecked Sendable {
    private let disk: SimulatedDisk
    private let file: SimulatedDisk.File
    private let path: String
    private let canReserve: Bool

    init(_ disk: SimulatedDisk, _ file: SimulatedDisk.File, _ path: String, canReserve: Bool) {
        self.disk = disk
        self.file = file
        self.path = path
        self.canReserve = canReserve
    }

    func size() throws(SystemError) -> UInt64 { UInt64(file.count) }

    func read(at offset: UInt64, count: Int) throws(SystemError) -> Bytes {
        try SimulatedFiles.translate("read", path) { () throws(FileError) in
            try disk.read(file, at: Int(offset), count: count)
        }
    }

    func write(_ bytes: UnsafeRawBufferPointer, at offset: UInt64) throws(SystemError) {
        try SimulatedFiles.translate("write", path) { () throws(FileError) in
            try unsafe disk.write(file, at: Int(offset), bytes)
        }
    }

    func reserve(_ range: Range<Int>) throws(SystemError) -> Bool {
        guard canReserve else { return false }
        try SimulatedFiles.translate("extend", path) { () throws(FileError) in
            try disk.reserve(file, through: range.upperBound)
        }
        return true
    }

    func sync() throws(SystemError) {
        try SimulatedFiles.translate("sync", path) { () throws(FileError) in try disk.sync(file) }
    }

    func close() {}
}

/// Held until its process ends: no daemon releases a lock earlier.
private final class SimulatedLock: FileLock {}
