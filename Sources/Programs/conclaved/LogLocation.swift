import Bytes
import Glibc
import Platform
import RaftLog
import Storage

import struct Model.Failure

/// The argument of `conclaved log`: a stopped node's state directory, or the folder `log` in it.
struct LogLocation {
    let log: ReadOnlyFolder
    /// `nil`: there is no such folder beside the log.
    let snapshots: ReadOnlyFolder?
    /// `nil`: the keyring or the unlock key is missing or unreadable.
    let keys: LogKeys?
    /// Held while the log is examined, so that no daemon changes it meanwhile.
    private let lock: OwnedDescriptor?

    /// - Throws: when there is no log, or a daemon uses it.
    init(_ argument: String) throws(Failure) {
        func isFolder(_ path: String) -> Bool {
            var status = stat()
            return unsafe stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
        }
        var path = argument
        while path.count > 1, path.hasSuffix("/") { path.removeLast() }
        guard isFolder(path) else { throw Failure(.notFound, "there is no folder \(path)") }
        let state = isFolder("\(path)/log") ? path : "\(path)/.."
        let logPath = isFolder("\(path)/log") ? "\(path)/log" : path
        lock = try Self.lock(state, path)
        log = ReadOnlyFolder(logPath)
        guard let names = try? log.list(), names.contains(where: { $0.hasPrefix("meta-") || $0.hasPrefix("seg-") })
        else {
            let orphaned = [path, state].first { directory in
                (try? ReadOnlyFolder("\(directory)/snapshots").list())?.contains { $0.hasSuffix(".csnap") } == true
            }
            if let orphaned {
                throw Failure(
                    .integrity, "the log of \(orphaned) is gone", why: "its snapshots are still there",
                    try: "put it back; or conclaved recover --state-dir \(orphaned) --accept-data-loss")
            }
            throw Failure(
                .notFound, "there is no log in \(path)", why: "only managers have one",
                try: "the state directory of a manager, such as /var/lib/conclave")
        }
        snapshots = isFolder("\(state)/snapshots") ? ReadOnlyFolder("\(state)/snapshots") : nil
        keys = Self.keys(ReadOnlyFolder(state))
    }

    private static func lock(_ path: String, _ directory: String) throws(Failure) -> OwnedDescriptor? {
        guard let lock = OwnedDescriptor(opened: unsafe open(path, O_RDONLY | O_CLOEXEC)) else { return nil }
        guard flock(lock.number, LOCK_SH | LOCK_NB) == 0 else {
            throw Failure(
                .conflict, "a daemon is using \(directory)", why: "its log could change while it is being read",
                try: "stop that daemon first, or look at a copy")
        }
        return lock
    }

    private static func keys(_ state: ReadOnlyFolder) -> LogKeys? {
        // The unlock key and the keyring are each stored twice.
        for name in ["unlock", "unlock.copy"] {
            guard let unlock = try? state.read(name, at: 0, count: 33) else { continue }
            defer { unlock.wipe() }
            for name in ["keyring", "keyring.copy"] {
                guard let keyring = try? state.read(name, at: 0, count: 1 << 20) else { continue }
                let keys = LogKeys(keyring: keyring, unlock: SecretBytes(copying: unlock))
                if let keys { return keys }
            }
        }
        return nil
    }
}
