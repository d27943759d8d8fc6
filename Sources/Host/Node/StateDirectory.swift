import Bytes
import Cryptography
import Glibc
import Managing
import Meanings
import Model
import Platform
import Sealing
import Wire

/// A node's folder on disk: lock, identity, keyring, unlock key, log, snapshots, tasks.
///
/// `identity` is written last: its presence makes the folder a node's. The leftovers of an unfinished creation are
/// discarded. A node that leaves first renames its identity to `left`, so that a discarded identity can be told from a
/// lost one. A log that begins with a store is prepared in a folder named after the incarnation, and is moved into
/// place once `identity` has that incarnation.
///
/// A node can't start without its three small files, so each has a copy, such as `identity.copy`, which is used when
/// the original is damaged or missing. A locked keyring has no file `unlock`.
///
/// A renewed certificate is stored in the keyring, in one write with its key; `identity` follows, at the latest at the
/// next start. If the certificate is for another role, the log of the former role is removed in between.
final class StateDirectory {
    let path: String
    private let environment: any Environment
    private var lock: (any FileLock)?
    /// The key of the files `unlock`: the one that was read, or else a new one.
    private lazy var unlock: SecretBox = drawUnlockKey()

    /// The largest file; a larger one was not written by this program.
    private static let fileBytes = 1 << 20
    private static let folders = ["log", "snapshots", "tasks", "logs"]
    private static let secondSuffix = ".copy"

    init(_ environment: any Environment, _ path: String) {
        self.environment = environment
        self.path = path
    }

    /// The advice on how this folder's manager can continue alone; recovery needs the folder's lock.
    var recoveryAdvice: String { "stop conclaved, then conclaved recover --force-new-cluster --state-dir \(path)" }

    private var files: any Files { environment.files }
    var keyringFile: KeyringFile { KeyringFile(folder: path, files: files, unlock: unlock) }

    var joinSeed: JoinSeed { JoinSeed(folder: path, environment: environment) }

    private func drawUnlockKey() -> SecretBox {
        var generator = environment.makeGenerator()
        return SecretBox(Random.secret(32, from: &generator))
    }

    private func pathOf(_ name: String) -> String { "\(path)/\(name)" }
    private func pathOfCopy(_ name: String) -> String { pathOf(name) + Self.secondSuffix }

    /// Makes the folder, checks its mode and takes its lock.
    ///
    /// - Throws: `Failure` that names the obstacle.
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

    /// Loads this folder's node; `nil`: it has none.
    ///
    /// - Parameter slotKey: opens a locked keyring.
    /// - Throws: `Failure` for files that can't be read, of code `integrity` when they are damaged, or were written by a
    ///   newer version; `locked` for a locked keyring without `slotKey`.
    func loadNode(slotKey: AgreementKey? = nil) throws(Failure) -> (NodeIdentity, Keyring)? {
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
            var identity = try readIdentity()
            let keyring = try readKeyring(slotKey)
            identity.adoptCertificate(of: keyring)
            if identity.isRoleOutdated(by: keyring) {
                // The new keyring may exist only in the page cache, and the previous keyring needs the log.
                try Self.synchronise(in: path, files)
                try Self.discardLog(files, path)
                identity.adoptRole(of: keyring)
                try save(identity)
            }
            // Files that were copied into place may exist only in the page cache. A worker makes no promise that relies
            // on these files, and on a slow disk the wait would cost it its lease and its tasks.
            if identity.member == .none {
                environment.work.diskJob({ [path, files] in _ = try? Self.synchronise(in: path, files) }, done: {})
            } else {
                try Self.synchronise(in: path, files)
            }
            try adoptPreparedLog(identity.incarnation)
            try makeFolders()
            return (identity, keyring)
        } catch {
            guard error.code != ENOKEY else { throw .locked }
            guard error.code != ENOTSUP else {
                throw Failure(
                    .integrity, "the node's state was written by a newer version of conclaved",
                    try: "start that version again; nothing is damaged, so don't remove \(path)")
            }
            // Damage and missing files are permanent; any other error of the system may pass.
            let isDamaged = [0, ENOENT, EFBIG].contains(error.code)
            throw Failure(
                isDamaged ? .integrity : .unspecified, "the node's state can't be read", why: "\(error)",
                try: isDamaged
                    ? "put back what is missing; or move \(path) away, and join this node again or restore a backup"
                    : "")
        }
    }

    /// The manager of a folder that has not reached the previous release's level, read without any repair; `nil`: the
    /// folder holds anything else.
    ///
    /// - Returns: also its keyring, unless that is locked, and the keyring's slots.
    func peekAtOlderManager() -> (identity: NodeIdentity, keyring: Keyring?, slots: [KeySlot])? {
        func read(_ name: String) -> Bytes? { try? files.read(pathOf(name), limit: Self.fileBytes) }
        guard var identity = try? read("identity").map({ try NodeIdentity.decode($0) }), identity.member != .none,
            identity.version < NodeIdentity.version(atLevel: FeatureLevel.previous),
            let sealed = try? read("keyring").map({ try SealedKeyring.decode($0) })
        else { return nil }
        let key = read("unlock") ?? Bytes()
        defer { key.wipe() }
        let keyring = key.count == 32 ? try? sealed.open(unlockKey: SecretBytes(copying: key)) : nil
        if let keyring { identity.adoptCertificate(of: keyring) }
        return (identity, keyring, sealed.slots)
    }

    /// The identity of a folder whose keyring is locked, the slots of both copies, and the newer copy.
    func readLock() throws(Failure) -> (identity: NodeIdentity, slots: [KeySlot], file: SealedKeyring) {
        do throws(SystemError) {
            let sealed = try readBothCopies("keyring").compactMap(\.content).compactMap {
                try? SealedKeyring.decode($0)
            }
            return (try readIdentity(), sealed.flatMap(\.slots), sealed.first ?? SealedKeyring())
        } catch {
            throw Failure(.unspecified, "the node's state can't be read", why: "\(error)")
        }
    }

    private static let small = ["unlock", "keyring", "identity"]

    /// A small file or its copy, with its contents; `nil`: it can't be read.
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
            guard identity.version <= NodeIdentity.newestVersion else {
                // Every version keeps the checksum in the same field.
                guard identity.summed == content else { continue }
                throw SystemError("read", path, code: ENOTSUP, detail: "it was written by a newer version")
            }
            guard identity.version == 1 || identity.summed == content else { continue }
            identity.version = max(identity.version, NodeIdentity.currentVersion)
            identity.sum = 0
            // If the disk is full or read-only, a later start does the repair.
            for half in found where half.content != content {
                try? files.replace(half.path, with: content, mode: 0o600)
            }
            return identity
        }
        throw SystemError("read", pathOf("identity"), detail: "it is damaged")
    }

    private func readKeyring(_ slotKey: AgreementKey?) throws(SystemError) -> Keyring {
        let found = try readBothCopies("keyring")
        let sealed = found.compactMap(\.content).compactMap { content in
            (try? SealedKeyring.decode(content)).map { (content: content, file: $0) }
        }
        guard !sealed.isEmpty else { throw SystemError("read", pathOf("keyring"), detail: "it is damaged") }
        let isLocked = sealed.contains { !$0.file.slots.isEmpty }
        for (content, file) in sealed {
            guard
                let keyring = try file.slots.isEmpty
                    ? openByUnlockFile(file, isLocked) : slotKey.flatMap({ try? file.open(slotKey: $0) })
            else { continue }
            for half in found where half.content != content {
                try? files.replace(half.path, with: content, mode: 0o600)
            }
            // A crash may have left the key in the clear, or a whole keyring whose keys have been destroyed since.
            if !file.slots.isEmpty { try keyringFile.removeUnlockFiles() }
            for name in try files.list(path) where name.hasPrefix("keyring") && name.contains(".new-") {
                try? KeyringFile.destroy(pathOf(name), files)
            }
            return keyring
        }
        guard !isLocked || slotKey != nil else { throw SystemError("open", code: ENOKEY, detail: "it is locked") }
        throw SystemError("open", pathOf("keyring"), detail: "the unlock key does not match it")
    }

    /// - Parameter mayLackKey: the other copy is locked, so the files `unlock` may be gone already.
    private func openByUnlockFile(_ sealed: SealedKeyring, _ mayLackKey: Bool) throws(SystemError) -> Keyring? {
        let keys = mayLackKey ? (try? readBothCopies("unlock")) ?? [] : try readBothCopies("unlock")
        defer { for key in keys { key.content?.wipe() } }
        for key in keys.compactMap(\.content) where key.count == 32 {
            let unlock = SecretBox(SecretBytes(copying: key))
            guard let keyring = try? unlock.lend({ key throws(SealingError) in try sealed.open(unlockKey: key) })
            else { continue }
            self.unlock = unlock
            for half in keys where half.content != key {
                try? KeyringFile.destroy(half.path, files)
                try? files.createSecret(half.path, unlock, mode: 0o600, uid: 0, gid: 0)
            }
            return keyring
        }
        return nil
    }

    /// Whether the folder holds a manager's log although no node was leaving.
    private func isOrphaned() throws(SystemError) -> Bool {
        guard try files.status(pathOf("left")) == nil, try files.status(pathOf("log")) != nil else { return false }
        return try files.list(pathOf("log")).contains { $0.hasPrefix("seg-") }
    }

    /// Checks that the disk has space for a new node: its small files, and `logBytes`.
    func checkRoom(logBytes: Int) throws(Failure) {
        defer { _ = try? files.remove(pathOf("probe")) }
        do throws(SystemError) {
            // An earlier node's leftovers must be removed too, which may fail.
            try discardNode()
            try files.replace(
                pathOf("probe"), with: Bytes([UInt8](repeating: 1, count: 65_536 + logBytes)), mode: 0o600)
        } catch {
            throw Self.unwritable(error)
        }
    }

    /// Creates a node: keyring first, identity last, all synchronised. Adopts a log that `prepareLogFolders` made for
    /// it.
    func createNode(_ identity: NodeIdentity, _ keyring: Keyring) throws(Failure) {
        do throws(SystemError) {
            try discardNode(but: Self.preparedFolder(identity.incarnation))
            try makeFolders()
            unlock = drawUnlockKey()
            try keyringFile.write(keyring, replacing: nil, environment.makeGenerator())
            try save(identity)
            try adoptPreparedLog(identity.incarnation)
        } catch {
            throw Self.unwritable(error)
        }
    }

    /// The failure to report when the node's state can't be written.
    static func unwritable(_ error: some Error) -> Failure {
        Failure(
            .unavailable, "the node's state can't be written", why: "\(error)", try: "fix the disk, or free some space")
    }

    /// Synchronises small files, their copies and the folder itself.
    private static func synchronise(in folder: String, _ files: any Files) throws(SystemError) {
        let paths = small.flatMap { ["\(folder)/\($0)", "\(folder)/\($0)\(secondSuffix)"] }
        for path in paths where try files.status(path) != nil {
            let file = try files.open(path, create: false)
            defer { file.close() }
            try file.sync()
        }
        try files.syncDirectory(folder)
    }

    func save(_ identity: NodeIdentity) throws(SystemError) { try identityWrite(identity)() }

    /// The work of saving an identity, for any thread.
    func identityWrite(_ identity: NodeIdentity) -> @Sendable () throws(SystemError) -> Void {
        { [path = pathOf("identity"), content = identity.summed, files] () throws(SystemError) in
            try Self.replaceBothCopies(path, with: content, files)
        }
    }

    /// Leaves the folders of the log and the snapshots empty.
    static func discardLog(_ files: any Files, _ path: String) throws(SystemError) {
        for folder in ["\(path)/log", "\(path)/snapshots"] {
            if try files.status(folder) != nil { try files.removeTree(folder) }
            try files.makeDirectory(folder, mode: 0o700)
        }
        try files.syncDirectory(path)
    }

    /// Succeeds once the original is written; if the copy can't be written, the outdated copy must be removed.
    static func replaceBothCopies(_ path: String, with content: Bytes, _ files: any Files) throws(SystemError) {
        guard content.count <= fileBytes else {
            throw SystemError("write", path, code: EFBIG, detail: "it would be too large for the next start to read")
        }
        try files.replace(path, with: content, mode: 0o600)
        do throws(SystemError) { try files.replace(path + secondSuffix, with: content, mode: 0o600) } catch {
            // An outdated keyring that came back after a crash could be mistaken for the current one.
            guard try files.remove(path + secondSuffix) else { return }
            try files.syncDirectory(String(path[..<(path.lastIndex(of: "/") ?? path.endIndex)]))
        }
    }

    private func makeFolders() throws(SystemError) {
        for folder in Self.folders where try files.status(pathOf(folder)) == nil {
            try files.makeDirectory(pathOf(folder), mode: 0o700)
        }
    }

    /// Removes all of a node's files. The identity is renamed first, so that a crash midway leaves no partial node.
    func discardNode(but kept: String? = nil) throws(SystemError) {
        var name = pathOf("identity")
        if try files.status(name) == nil, try files.status(pathOf("left")) == nil { name = pathOfCopy("identity") }
        if try files.status(name) != nil {
            try files.rename(name, to: pathOf("left"))
            try files.syncDirectory(path)
        }
        for name in try files.list(path) where ["keyring", "unlock", HalvesFile.name].contains(where: name.hasPrefix) {
            try KeyringFile.destroy(pathOf(name), files)
        }
        for file in [pathOfCopy("identity")] + AutomaticBackups.markNames.map(pathOf)
        where try files.status(file) != nil {
            try files.remove(file)
        }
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
    /// The identity's stored encoding, which ends with its checksum.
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

    /// Creates the folders for a future member's log and snapshots, and returns their paths.
    static func prepareLogFolders(
        _ files: any Files, _ path: String, _ incarnation: Incarnation
    ) throws(SystemError) -> (log: String, snapshots: String) {
        let folder = "\(path)/\(preparedFolder(incarnation))"
        let log = "\(folder)/log"
        let snapshots = "\(folder)/snapshots"
        for path in [folder, log, snapshots] { try files.makeDirectory(path, mode: 0o700) }
        try files.syncDirectory(folder)
        try files.syncDirectory(path)
        return (log, snapshots)
    }

    /// Replaces the old log with the one that was prepared for this incarnation; repeated after a crash midway.
    func adoptPreparedLog(_ incarnation: Incarnation) throws(SystemError) {
        let folder = Self.preparedFolder(incarnation)
        for name in ["log", "snapshots"] where try files.status(pathOf("\(folder)/\(name)")) != nil {
            if try files.status(pathOf(name)) != nil { try files.removeTree(pathOf(name)) }
            try files.rename(pathOf("\(folder)/\(name)"), to: pathOf(name))
            try files.syncDirectory(path)
        }
        try forgetWaiting()
    }

    /// Removes the logs that were prepared for identities that were never saved.
    private func forgetWaiting(but kept: String? = nil) throws(SystemError) {
        for name in try files.list(path) where name.hasPrefix("begin-") && name != kept {
            try files.removeTree(pathOf(name))
        }
    }
}
