import Bytes
import Cryptography
import Platform
import Sealing
import Wire

/// The file `keyring` with its copy, and the files `unlock` that open it while it is not locked. From any thread.
struct KeyringFile: Sendable {
    let folder: String
    let files: any Files
    /// The key of the files `unlock`; it seals the keyring whenever the keyring has no slots.
    let unlock: SecretBox

    private var unlockPaths: [String] { ["\(folder)/unlock", "\(folder)/unlock.copy"] }
    private var keyringPaths: [String] { ["\(folder)/keyring", "\(folder)/keyring.copy"] }

    /// Replaces the keyring, locked or not as its policy says. A crash leaves the old one or the new one, and its key.
    ///
    /// - Parameter old: the keyring on disk; its blocks are overwritten if they hold a key or a slot that is now gone.
    func write(_ keyring: Keyring, replacing old: Keyring?, _ generator: SecureGenerator) throws(SystemError) {
        var generator = generator
        let isLocked = !keyring.wantedSlots.isEmpty
        let sealed =
            isLocked
            ? SealedKeyring(locking: keyring, random: &generator)
            : unlock.lend { SealedKeyring(sealing: keyring, unlockKey: $0, random: &generator) }
        if !isLocked { try createUnlockFiles() }
        // A rename frees the old file's blocks without touching them, so the file is held open across it.
        let obsolete =
            old.map(keyring.supersedesKeys) == true
            ? keyringPaths.compactMap { try? files.open($0, create: false) } : []
        defer { for file in obsolete { file.close() } }
        try StateDirectory.replaceBothCopies(keyringPaths[0], with: sealed.encoded(), files)
        for file in obsolete { try? Self.overwrite(file) }
        if isLocked { try removeUnlockFiles() }
    }

    private func createUnlockFiles() throws(SystemError) {
        for path in unlockPaths where try files.status(path)?.size != 32 {
            try Self.createKeyFile(path, unlock, in: folder, files)
        }
    }

    /// Writes a key in the clear, durably.
    static func createKeyFile(_ path: String, _ key: SecretBox, in folder: String, _ files: any Files)
        throws(SystemError)
    {
        try files.remove(path)
        do throws(SystemError) {
            try files.createSecret(path, key, mode: 0o600, uid: 0, gid: 0)
            let file = try files.open(path, create: false)
            defer { file.close() }
            try file.sync()
            try files.syncDirectory(folder)
        } catch {
            // The next attempt must not mistake it for a durable one.
            _ = try? files.remove(path)
            throw error
        }
    }

    /// Overwrites and removes the key that rests in the clear.
    func removeUnlockFiles() throws(SystemError) {
        for path in unlockPaths where try files.status(path) != nil { try Self.destroy(path, files) }
    }

    /// Overwrites a file durably, and removes it even if that fails.
    static func destroy(_ path: String, _ files: any Files) throws(SystemError) {
        if let file = try? files.open(path, create: false) {
            try? overwrite(file)
            file.close()
        }
        try files.remove(path)
    }

    static func overwrite(_ file: any OpenFile) throws(SystemError) {
        let count = Int(min(try file.size(), 1 << 20))
        try file.write(Bytes([UInt8](repeating: 0, count: count)), at: 0)
        try file.sync()
    }
}

extension Keyring {
    /// Whether `old` has a key, or a way to be opened, that this keyring no longer has.
    fileprivate func supersedesKeys(of old: Keyring) -> Bool {
        nodeKey != old.nodeKey || lock != old.lock || fileKey != old.fileKey || commandKey != old.commandKey
            || !old.openers.allSatisfy(openers.contains) || !old.logKeys.allSatisfy(logKeys.contains)
    }
}
