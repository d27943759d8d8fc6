import Bytes
import Glibc
import Model
import Primitives
import Sealing
import Seams
import Wire

/// A node's folder on disk: lock, identity, keyring, unlock key, log, snapshots, tasks.
///
/// `identity` is written last: its presence is what makes the folder a node's. What a half-done beginning left is
/// discarded. A node that leaves first calls its identity `left`, so that one that is gone is told from one that was lost.
/// A log that begins with a store waits in a folder that is named after the incarnation,
/// and takes its place once `identity` has that.
///
/// Without one of its three small files a node is nobody, so there is a second one of each, `identity.copy` and so on: it is
/// read when the first is damaged or gone.
final class StateDirectory {
    let path: String
    private let environment: any Environment
    private var lock: (any FileLock)?
    /// What the keyring is sealed with, once it was opened or made.
    private var unlock: SecretBox?

    /// Files are small; a larger one is none of ours.
    private static let fileBytes = 1 << 20
    private static let folders = ["log", "snapshots", "tasks", "logs"]
    private static let secondSuffix = ".copy"

    init(_ environment: any Environment, _ path: String) {
        self.environment = environment
        self.path = path
    }

    private var files: any Files { environment.files }

    private func pathOf(_ name: String) -> String { "\(path)/\(name)" }
    private func pathOfCopy(_ name: String) -> String { pathOf(name) + Self.secondSuffix }

    /// Makes the folder, checks its mode and takes its lock.
    ///
    /// - Throws: `Failure` that says what stands in the way.
    func openAndLock() throws(Failure) {
        do throws(SystemError) {
            try makePath(path)
            var found = try files.status(path)
            // It may be a link to a larger disk.
            if found?.kind == .link { found = try files.status("\(path)/.") }
            guard let status = found, status.kind == .directory else {
                throw SystemError("use", path, detail: "it is not a directory")
            }
            guard status.mode & 0o077 == 0 else {
                throw SystemError("use", path, detail: "group or others may read it: chmod 0700 \(path)")
            }
            lock = try files.lock(pathOf("LOCK"))
        } catch {
            guard error.code == EWOULDBLOCK else {
                throw Failure(
                    .unspecified, "the state directory can't be used", why: "\(error)",
                    try: "fix that, or choose another directory with --state-dir")
            }
            throw Failure(
                .conflict, "the state directory \(path) is in use by another daemon", why: "\(error)",
                try: "--state-dir with a directory of its own")
        }
    }

    private func makePath(_ path: String) throws(SystemError) {
        guard try files.status(path) == nil else { return }
        let parent = String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)])
        if !parent.isEmpty { try makePath(parent) }
        try files.makeDirectory(path, mode: 0o700)
    }

    /// The node that lives here, or `nil`.
    ///
    /// - Throws: `Failure` for files that can't be read, of code `integrity` when they are damaged, or were written by a
    ///   newer version.
    func loadNode() throws(Failure) -> (NodeIdentity, Keyring)? {
        do throws(SystemError) {
            var isThere = try files.status(pathOf("identity")) != nil
            if !isThere, try files.status(pathOf("left")) == nil {
                isThere = try files.status(pathOfCopy("identity")) != nil
            }
            guard isThere else {
                guard try !isOrphaned() else {
                    throw SystemError(
                        "read", pathOf("identity"), detail: "it is missing, but a manager's log is still here")
                }
                try discardNode()
                return nil
            }
            let identity = try readIdentity()
            let keyring = try readKeyring()
            // A copy that was put in place may be in the page cache alone. A worker promises nothing on the strength of
            // these files, and on a slow disk the wait would cost it its lease and its tasks.
            if identity.member == .none {
                environment.work.job({ [path, files] in _ = try? Self.synchronise(in: path, files) }, done: {})
            } else {
                try Self.synchronise(in: path, files)
            }
            try adoptPreparedLog(identity.incarnation)
            try makeFolders()
            return (identity, keyring)
        } catch {
            guard error.code != ENOTSUP else {
                throw Failure(
                    .integrity, "the node's state was written by a newer version of conclaved",
                    try: "start that version again; nothing is damaged, so don't remove \(path)")
            }
            // What is damaged or gone stays so; what the system refuses now it may allow later.
            let isDamaged = [0, ENOENT, EFBIG].contains(error.code)
            throw Failure(
                isDamaged ? .integrity : .unspecified, "the node's state can't be read", why: "\(error)",
                try: isDamaged
                    ? "put back what is missing; or move \(path) away, and join this node again or restore a backup"
                    : "")
        }
    }

    private static let small = ["unlock", "keyring", "identity"]

    /// A small file or its second one, with what it holds; `nil`: it can't be read.
    private typealias Half = (path: String, content: Bytes?)

    private func readBothCopies(_ name: String) throws(SystemError) -> [Half] {
        var all: [Half] = []
        var failure: SystemError?
        for path in [pathOf(name), pathOfCopy(name)] {
            do throws(SystemError) { all.append((path, try files.read(path, limit: Self.fileBytes))) } catch {
                guard [ENOENT, EFBIG, EIO].contains(error.code) else { throw error }
                failure = failure ?? error
                all.append((path, nil))
            }
        }
        if let failure, all.allSatisfy({ $0.content == nil }) { throw failure }
        return all
    }

    private func readIdentity() throws(SystemError) -> NodeIdentity {
        let found = try readBothCopies("identity")
        for content in found.compactMap(\.content) {
            guard var identity = try? NodeIdentity.decode(content) else { continue }
            guard identity.version <= NodeIdentity.currentVersion else {
                // Its sum is where every version has it.
                guard identity.summed == content else { continue }
                throw SystemError("read", path, code: ENOTSUP, detail: "it was written by a newer version")
            }
            guard identity.version == 1 || identity.summed == content else { continue }
            (identity.version, identity.sum) = (NodeIdentity.currentVersion, 0)
            // A disk that is full or read-only allows it at another start.
            for half in found where half.content != content {
                try? files.replace(half.path, with: content, mode: 0o600)
            }
            return identity
        }
        throw SystemError("read", pathOf("identity"), detail: "it is damaged")
    }

    private func readKeyring() throws(SystemError) -> Keyring {
        let keys = try readBothCopies("unlock")
        defer { for key in keys { key.content?.wipe() } }
        let found = try readBothCopies("keyring")
        var isReadable = false
        for content in found.compactMap(\.content) {
            guard let sealed = try? SealedKeyring.decode(content) else { continue }
            isReadable = true
            for key in keys.compactMap(\.content) where key.count == 32 {
                let unlock = SecretBox(SecretBytes(copying: key))
                guard let keyring = try? unlock.lend({ key throws(SealingError) in try sealed.open(unlockKey: key) })
                else { continue }
                self.unlock = unlock
                for half in found where half.content != content {
                    try? files.replace(half.path, with: content, mode: 0o600)
                }
                for half in keys where half.content != key {
                    try? wipeFile(half.path)
                    try? files.createSecret(half.path, unlock, mode: 0o600, uid: 0, gid: 0)
                }
                return keyring
            }
        }
        guard isReadable else { throw SystemError("read", pathOf("keyring"), detail: "it is damaged") }
        throw SystemError("open", pathOf("keyring"), detail: "the unlock key does not match it")
    }

    /// Whether a manager's log lies here that nobody gave up.
    private func isOrphaned() throws(SystemError) -> Bool {
        guard try files.status(pathOf("left")) == nil, try files.status(pathOf("log")) != nil else { return false }
        return try files.list(pathOf("log")).contains { $0.hasPrefix("seg-") }
    }

    /// Tries whether the disk takes as much as a new node needs: its small files, and `logBytes`.
    func checkRoom(logBytes: Int) throws(Failure) {
        defer { _ = try? files.remove(pathOf("probe")) }
        do throws(SystemError) {
            // What an earlier node left must go too, and may refuse to.
            try discardNode()
            try files.replace(
                pathOf("probe"), with: Bytes([UInt8](repeating: 1, count: 65_536 + logBytes)), mode: 0o600)
        } catch {
            throw Self.unwritable(error)
        }
    }

    /// Begins a node: keyring first, identity last, all synchronised. A log that `prepareLogFolders` made for it is its own.
    func createNode(_ identity: NodeIdentity, _ keyring: Keyring) throws(Failure) {
        do throws(SystemError) {
            try discardNode(but: Self.preparedFolder(identity.incarnation))
            try makeFolders()
            var generator = environment.makeGenerator()
            let unlock = SecretBox(Random.secret(32, from: &generator))
            for path in [pathOf("unlock"), pathOfCopy("unlock")] {
                try files.createSecret(path, unlock, mode: 0o600, uid: 0, gid: 0)
            }
            try Self.synchronise(["unlock"], in: path, files)
            self.unlock = unlock
            try save(keyring)
            try save(identity)
            try adoptPreparedLog(identity.incarnation)
        } catch {
            throw Self.unwritable(error)
        }
    }

    /// What a person is told when the disk refuses the node's state.
    static func unwritable(_ error: some Error) -> Failure {
        Failure(.unspecified, "the node's state can't be written", why: "\(error)")
    }

    /// Overwrites and removes a file; where the disk can't write over it, it goes all the same.
    private func wipeFile(_ path: String) throws(SystemError) {
        do throws(SystemError) { try files.wipe(path) } catch { try files.remove(path) }
    }

    /// Stores small files, their second ones and the folder's names.
    private static func synchronise(
        _ names: [String] = small, in folder: String, _ files: any Files
    ) throws(SystemError) {
        let paths = names.flatMap { ["\(folder)/\($0)", "\(folder)/\($0)\(secondSuffix)"] }
        for path in paths where try files.status(path) != nil {
            let file = try files.open(path, create: false)
            defer { file.close() }
            try file.sync()
        }
        try files.syncDirectory(folder)
    }

    func save(_ identity: NodeIdentity) throws(SystemError) {
        try Self.replaceBothCopies(pathOf("identity"), with: identity.summed, files)
    }

    /// Saves off the loop. The caller neither saves the identity again nor discards the folder before `done`.
    func save(_ identity: NodeIdentity, done: @escaping (SystemError?) -> Void) {
        let (path, content, files) = (pathOf("identity"), identity.summed, files)
        environment.work.job(
            {
                do throws(SystemError) { try Self.replaceBothCopies(path, with: content, files) } catch { return error }
                return nil
            }, done: done)
    }

    /// Writes the keyring anew, as a whole.
    ///
    /// Bug: a state directory whose keyring was neither opened nor made.
    func save(_ keyring: Keyring) throws(SystemError) {
        guard let unlock else { preconditionFailure("a keyring without its unlock key") }
        var generator = environment.makeGenerator()
        let sealed = unlock.lend { key in
            SealedKeyring(sealing: keyring, unlockKey: key, random: &generator)
        }
        try Self.replaceBothCopies(pathOf("keyring"), with: sealed.encoded(), files)
    }

    /// With the first of the two it is done: an older second one must not outlast that.
    private static func replaceBothCopies(_ path: String, with content: Bytes, _ files: any Files) throws(SystemError) {
        guard content.count <= fileBytes else {
            throw SystemError("write", path, code: EFBIG, detail: "it would be too large for the next start to read")
        }
        try files.replace(path, with: content, mode: 0o600)
        do throws(SystemError) { try files.replace(path + secondSuffix, with: content, mode: 0o600) } catch {
            _ = try? files.remove(path + secondSuffix)
        }
    }

    private func makeFolders() throws(SystemError) {
        for folder in Self.folders where try files.status(pathOf(folder)) == nil {
            try files.makeDirectory(pathOf(folder), mode: 0o700)
        }
    }

    /// Removes all that a node keeps; its identity has another name first, so that a crash in between leaves no half of one.
    func discardNode(but kept: String? = nil) throws(SystemError) {
        var name = pathOf("identity")
        if try files.status(name) == nil, try files.status(pathOf("left")) == nil { name = pathOfCopy("identity") }
        if try files.status(name) != nil {
            try files.rename(name, to: pathOf("left"))
            try files.syncDirectory(path)
        }
        for name in try files.list(path) where name.hasPrefix("keyring") || name.hasPrefix("unlock") {
            try wipeFile(pathOf(name))
        }
        if try files.status(pathOfCopy("identity")) != nil { try files.remove(pathOfCopy("identity")) }
        for folder in Self.folders where try files.status(pathOf(folder)) != nil {
            try files.removeTree(pathOf(folder))
        }
        try forgetWaiting(but: kept)
        try files.syncDirectory(path)
        try files.remove(pathOf("left"))
        try files.syncDirectory(path)
    }
}

extension NodeIdentity {
    /// As it is stored, with its sum at the end.
    fileprivate var summed: Bytes {
        var copy = self
        copy.sum = 0
        copy.sum = max(1, CRC32C.of(copy.encoded()))
        return copy.encoded()
    }
}

// MARK: - A log that begins with a store

extension StateDirectory {
    private static func preparedFolder(_ incarnation: Incarnation) -> String { "begin-\(incarnation)" }

    /// Makes the folders in which the log and the snapshots of a member that is to be are written, and names them.
    static func prepareLogFolders(
        _ files: any Files, _ path: String, _ incarnation: Incarnation
    ) throws(SystemError) -> (log: String, snapshots: String) {
        let folder = "\(path)/\(preparedFolder(incarnation))"
        let (log, snapshots) = ("\(folder)/log", "\(folder)/snapshots")
        for path in [folder, log, snapshots] { try files.makeDirectory(path, mode: 0o700) }
        try files.syncDirectory(folder)
        try files.syncDirectory(path)
        return (log, snapshots)
    }

    /// Puts the log that waited for this identity in the place of the old one; done again after a crash in between.
    func adoptPreparedLog(_ incarnation: Incarnation) throws(SystemError) {
        let folder = Self.preparedFolder(incarnation)
        for name in ["log", "snapshots"] where try files.status(pathOf("\(folder)/\(name)")) != nil {
            if try files.status(pathOf(name)) != nil { try files.removeTree(pathOf(name)) }
            try files.rename(pathOf("\(folder)/\(name)"), to: pathOf(name))
            try files.syncDirectory(path)
        }
        try forgetWaiting()
    }

    /// Removes what was prepared for an identity that never came to be.
    private func forgetWaiting(but kept: String? = nil) throws(SystemError) {
        for name in try files.list(path) where name.hasPrefix("begin-") && name != kept {
            try files.removeTree(pathOf(name))
        }
    }
}
