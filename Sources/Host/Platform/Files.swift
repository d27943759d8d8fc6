import Bytes
import Meanings
import Model

/// The kind, mode, owner and size of the file at a path.
package struct FileStatus: Hashable, Sendable {
    package enum Kind: Hashable, Sendable { case file, directory, link, socket, other }
    package var kind: Kind
    /// The twelve permission bits.
    package var mode: UInt32
    package var uid: UInt32
    package var gid: UInt32
    package var size: UInt64
    package init(kind: Kind, mode: UInt32, uid: UInt32, gid: UInt32, size: UInt64) {
        self.kind = kind
        self.mode = mode
        self.uid = uid
        self.gid = gid
        self.size = size
    }
}

/// Files by path, synchronously, from any thread. Only reading and `examinePlace` follow a link in the last component of a path.
package protocol Files: AnyObject, Sendable {
    /// - Throws: `EFBIG` when the file is longer than `limit` bytes.
    func read(_ path: String, limit: Int) throws(SystemError) -> Bytes
    /// At most the first `count` bytes.
    func readStart(of path: String, count: Int) throws(SystemError) -> Bytes
    /// Replaces `path` as a whole: temporary file, sync, rename, sync of the directory. A crash leaves old or new.
    func replace(_ path: String, with content: Bytes, mode: UInt32) throws(SystemError)
    /// Creates `path`, which must not exist, owned by `uid` and `gid`, with a secret in it. Not synced: meant for
    /// tmpfs.
    func createSecret(_ path: String, _ content: SecretBox, mode: UInt32, uid: UInt32, gid: UInt32)
        throws(SystemError)
    /// Makes a directory whose parent exists, with exactly `mode`; `EEXIST` when the path is taken.
    func makeDirectory(_ path: String, mode: UInt32) throws(SystemError)
    /// The names in a directory, except `.` and `..`, sorted.
    func list(_ path: String) throws(SystemError) -> [String]
    /// The status of `path`; `nil`: it does not exist.
    func status(_ path: String) throws(SystemError) -> FileStatus?
    /// What a bind mount of `path` would show. May block for long on a network file system.
    func examinePlace(_ path: String) -> PlaceFacts
    /// Whether `source` now leads to another folder or file than a process has mounted at `target`. `false` also if that
    /// can't be told. May block for long on a network file system.
    func isOtherFile(_ source: String, than target: String, of pid: UInt32) -> Bool
    /// Gives the calling thread, and no other, this user's rights over files, until the thread ends. Needs root.
    func takeRights(uid: UInt32, gid: UInt32, groups: [UInt32]) -> Bool
    /// The bytes that `path` occupies on its disk, without holes, and the bytes that are free there for any user.
    /// `nil`: the path does not exist, or the file system does not report them.
    func space(of path: String) -> (taken: UInt64, free: UInt64)?
    /// How full the file system of `path` is; `nil`: it has no limit, is read-only, or the path does not exist. May block
    /// for long on a network file system.
    func diskUsage(at path: String) -> DiskUsage?

    /// Removes a file, link, socket or empty directory; `false`: nothing was there.
    @discardableResult func remove(_ path: String) throws(SystemError) -> Bool
    /// Removes a directory and all below it, without crossing into another file system.
    func removeTree(_ path: String) throws(SystemError)
    func rename(_ from: String, to: String) throws(SystemError)
    func syncDirectory(_ path: String) throws(SystemError)
    /// Opens for reading and writing. `create`: makes it, 0600, when it is absent.
    func open(_ path: String, create: Bool) throws(SystemError) -> any OpenFile
    /// Locks the lock file and its folder for as long as the result lives, and writes this process's ID into the file
    /// if there is space.
    ///
    /// - Throws: `EWOULDBLOCK`, with the owner's process ID in the detail, when another process holds the lock; any
    ///   other code says why the file can't be used.
    func lock(_ path: String) throws(SystemError) -> any FileLock
}

/// An open file with positioned reads and writes; from one thread at a time. Closed when released.
package protocol OpenFile: AnyObject, Sendable {
    func size() throws(SystemError) -> UInt64
    /// Up to `count` bytes; fewer only at the end.
    func read(at offset: UInt64, count: Int) throws(SystemError) -> Bytes
    /// Writes all of `bytes`.
    func write(_ bytes: UnsafeRawBufferPointer, at offset: UInt64) throws(SystemError)
    /// Allocates these bytes without writing them; `false`: the file system can't.
    func reserve(_ range: Range<Int>) throws(SystemError) -> Bool
    /// `fdatasync`. After a failure the file's content is unknown: the owner stops.
    func sync() throws(SystemError)
    /// Closes now; nothing may be called after it.
    func close()
}

extension OpenFile {
    package func write(_ bytes: Bytes, at offset: UInt64) throws(SystemError) {
        try unsafe bytes.withUnsafeBytes { (buffer) throws(SystemError) in try unsafe write(buffer, at: offset) }
    }
}

/// A lock that is held for as long as the object lives.
package protocol FileLock: AnyObject, Sendable {}
