import Bytes
import Glibc
import Platform
import RaftLog

/// A read-only view of a folder of log files: it can't change them, and also works on a read-only disk.
final class ReadOnlyFolder: SegmentFiles {
    private let path: String
    /// The most recently used file, kept open since files are read one after the other.
    private var open: (name: String, descriptor: OwnedDescriptor)?

    init(_ path: String) { self.path = path }

    private func descriptor(_ name: String) throws(FileError) -> Int32 {
        if let open, open.name == name { return open.descriptor.number }
        open = nil
        // `O_NONBLOCK`, so that opening does not hang if the name is a pipe.
        let descriptor = unsafe Glibc.open("\(path)/\(name)", O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { throw Self.error() }
        open = (name, OwnedDescriptor(descriptor))
        return descriptor
    }

    private static func error() -> FileError { errno == ENOENT ? .missing : .failed(code: errno) }

    func list() throws(FileError) -> [String] {
        guard let folder = unsafe opendir(path) else { throw Self.error() }
        defer { unsafe closedir(folder) }
        var names: [String] = []
        while let entry = unsafe readdir(folder) {
            let name = unsafe withUnsafeBytes(of: &entry.pointee.d_name) { bytes in
                unsafe String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
            }
            if name != ".", name != ".." { names.append(name) }
        }
        return names.sorted()
    }

    func size(_ name: String) throws(FileError) -> Int {
        var status = stat()
        guard unsafe fstat(try descriptor(name), &status) == 0 else { throw Self.error() }
        return Int(status.st_size)
    }

    func read(_ name: String, at offset: Int, count: Int) throws(FileError) -> Bytes {
        let descriptor = try descriptor(name)
        let size = try size(name)
        guard offset < size else { return Bytes() }
        var failure: FileError?
        let wanted = min(count, size - offset)
        let array = unsafe [UInt8](unsafeUninitializedCapacity: wanted) { buffer, done in
            while done < wanted {
                let count = unsafe pread(
                    descriptor, buffer.baseAddress! + done, wanted - done, off_t(offset + done))
                if count > 0 {
                    done += count
                } else if count == 0 {
                    break
                } else if errno != EINTR {
                    failure = Self.error()
                    break
                }
            }
        }
        if let failure { throw failure }
        return Bytes(array)
    }

    // MARK: - Refused writes

    func create(_ name: String, bytes: Int) throws(FileError) { throw .failed(code: EROFS) }
    func write(_ name: String, at offset: Int, _ data: UnsafeRawBufferPointer) throws(FileError) {
        throw .failed(code: EROFS)
    }
    func sync(_ name: String) throws(FileError) { throw .failed(code: EROFS) }
    func rename(_ name: String, to other: String) throws(FileError) { throw .failed(code: EROFS) }
    func remove(_ name: String) throws(FileError) { throw .failed(code: EROFS) }
    func syncFolder() throws(FileError) { throw .failed(code: EROFS) }
}
