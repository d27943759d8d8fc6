import Bytes
import Cryptography
import KeyManagement
import Logging
import Managing
import Meanings
import Model
import Platform
import Sealing

// MARK: - A locked manager

extension Daemon {
    /// Opens the keyring with the key in memory or the unlock file, or else waits for an opener, the other managers or an operator.
    func awaitUnlock() throws(Failure) {
        let (identity, slots, file) = try state.readLock()
        let locked = LockedNode(
            identity, slots: slots, file: file, overrides: settings.peers, tpm: hostKeys.tpm, environment: environment)
        phase = .locked(locked)
        startHolding()
        if let key = hostKeys.memory?.bootKey, slots.contains(where: { $0.isOpened(by: key) }) {
            return try openKeyring(of: locked, with: key, by: "the key in its memory")
        }
        if let content = readUnlockContent() {
            do throws(Failure) {
                return try openKeyring(
                    of: locked, with: try KeySlot.findKey(for: content, among: slots), by: "its unlock file")
            } catch  where error.code == .denied {
                logger.warning(
                    "\(settings.unlockFile) does not unlock this manager",
                    ["why": "a new or changed file works only after the manager has been unlocked once in another way"])
            }
        }
        if slots.contains(where: \.isOpener) {
            logger.info("this manager is locked, and waits for an opener")
        } else {
            logger.warning("this manager is locked", ["try": "conclave swarm unlock"])
        }
        locked.readmission.startAsking { [weak self] in self?.resumeAsWorker(with: $0) }
        locked.startAsking { [weak self] key, whom in
            guard let self else { return }
            do throws(Failure) { try openKeyring(of: locked, with: key, by: whom) } catch {
                fatal(error)
            }
        }
    }

    func unlockNode(_ requested: UnlockNode, _ done: @escaping (Result<Reply, Failure>) -> Void) {
        if requested.addsCommand { return addUnlockCommand(done) }
        guard case .locked(let locked) = phase else {
            return done(
                .failure(
                    node == nil
                        ? Failure(.denied, "this node is not part of a swarm")
                        : Failure(.conflict, "swarm is not locked")))
        }
        guard let text = requested.key else { return done(.failure(Failure(.invalid, "a key is needed"))) }
        guard !locked.isTrying else {
            return done(.failure(Failure(.unavailable, "another key is being tried", try: "again in a second")))
        }
        locked.isTrying = true
        environment.work.job { [slots = locked.slots] in
            Result { () throws(Failure) in try KeySlot.findKey(for: text, among: slots) }
        } done: { [weak self] found in
            guard let self else { return }
            switch found {
            case .failure(let failure):
                logger.warning("a wrong key was tried on this locked manager")
                // Slows down guessing for everyone who can use the socket.
                environment.time.after(.seconds(1)) {
                    locked.isTrying = false
                    done(.failure(failure))
                }
            case .success(let key):
                locked.isTrying = false
                do throws(Failure) { try openKeyring(of: locked, with: key, by: "an operator") } catch {
                    done(.failure(error))
                    // A fatal error stops the daemon, as at any start; the delay lets the answer be sent first.
                    environment.time.after(.milliseconds(100)) { [fatal] in fatal(error) }
                    return
                }
                currentManager?.unlocking.isVouchedFor = true
                done(.success(Reply()))
            }
        }
    }

    func openKeyring(of locked: LockedNode, with key: AgreementKey, by whom: String) throws(Failure) {
        // An operator and the other managers may both succeed.
        guard case .locked = phase, let (identity, keyring) = try state.loadNode(slotKey: key) else { return }
        locked.stopAsking()
        logger.info("this manager was unlocked by \(whom)")
        try resumeNode(identity, addingBootSlot(to: keyring))
        // A keyring that an earlier version wrote gets its readmission key now, before a demotion can need it.
        if !locked.readmission.hasKey { node?.writer.changeKeyring({ $0.generation += 1 }, done: { _ in }) }
    }

    /// Comes before the node starts, since `recover` needs the key most when that start fails.
    private func addingBootSlot(to keyring: Keyring) -> Keyring {
        guard keyring.isLockedByOpeners, let boot = hostKeys.bootSlot(environment, logger),
            !keyring.openers.contains(boot)
        else { return keyring }
        var next = keyring
        next.generation += 1
        next.setOpeners(keyring.openers.filter(\.isOpener), boot: boot, at: environment.time.wallClock)
        do throws(SystemError) {
            try state.keyringFile.write(next, replacing: keyring, environment.makeGenerator())
        } catch {
            logger.warning("this manager will need an opener at its next restart: \(error)")
            return keyring
        }
        return next
    }

    /// Replaces the locked keyring, unopened; loading the node then removes the manager's log.
    private func resumeAsWorker(with keyring: Keyring) {
        guard case .locked(let locked) = phase else { return }
        do throws(SystemError) {
            // An attempt before a crash may have left another key.
            try state.keyringFile.removeUnlockFiles()
            try state.keyringFile.write(keyring, replacing: Keyring(), environment.makeGenerator())
        } catch {
            locked.readmission.obstacle = "its keyring can't be written: \(error)"
            return
        }
        locked.stopAsking()
        logger.info("this node was demoted while it was locked, and is a worker now")
        if let directory = makeParts().automaticBackupDirectory {
            do throws(SystemError) {
                try AutomaticBackups.handOverBackup(
                    of: locked.identity, in: directory, stateDirectory: state.path, environment.files)
            } catch {
                logger.warning("the automatic backup stays: \(error)")
            }
        }
        do throws(Failure) {
            if let (identity, keyring) = try state.loadNode() { try resumeNode(identity, keyring) }
        } catch {
            fatal(error)
        }
    }

    /// A locked manager can't resign, so it leaves only by force.
    func leaveWhileLocked(_ requested: LeaveCluster, _ done: @escaping (Result<Reply, Failure>) -> Void) {
        guard requested.force, case .locked(let locked) = phase else {
            var failure = Failure.locked
            failure.advice += "; without the key, \"conclave swarm leave --force\" erases this manager's state"
            return done(.failure(failure))
        }
        // Only an agent can stop and wipe the tasks that kept running. This agent knows no manager, so it dials none.
        var identity = locked.identity
        identity.member = .none
        identity.managers = []
        do throws(Failure) {
            let node = try LocalNode(
                makeParts(), identity: identity, keyring: locked.readmission.interimKeyring, state: state, fatal: fatal)
            locked.stopAsking()
            logger.warning("this locked manager leaves, though the others may still count it in the quorum")
            node.startNode()
            phase = .leaving
            releaseHalves(force: true, done) { [self] in stopAndDiscard(node, $0) }
        } catch {
            done(.failure(error))
        }
    }
}

// MARK: - The unlock file

extension Daemon {
    private func readUnlockContent() -> SecretBox? {
        guard !settings.unlockFile.isEmpty else { return nil }
        do throws(SystemError) { return try SecretBox(readingFile: settings.unlockFile, environment.files) } catch {
            logger.warning("the unlock file can't be read: \(error)")
            return nil
        }
    }

    /// The key that the unlock file holds or derives; `nil`: there is no usable file.
    func readUnlockFile() -> AgreementKey? {
        guard let content = readUnlockContent() else { return nil }
        let key = KeySlot.fileKey(of: content)
        if key == nil {
            logger.warning("the unlock file can't be used: it needs at least \(KeySlot.leastFileBytes) bytes")
        }
        return key
    }

    /// Gives the keyring a slot for the unlock file, or takes it away. A file that can't be read now keeps its slot.
    func followUnlockFile() {
        guard let key = settings.unlockFile.isEmpty ? Bytes() : readUnlockFile()?.publicKey.bytes else { return }
        node?.writer.changeKeyring({ $0.fileKey = key }, done: { _ in })
    }
}

extension SecretBox {
    /// The content of a small file.
    package convenience init(readingFile path: String, _ files: any Files) throws(SystemError) {
        let content = try files.read(path, limit: 4096)
        defer { content.wipe() }
        guard !content.isEmpty else { throw SystemError("read", path, detail: "it is empty") }
        self.init(SecretBytes(copying: content))
    }
}
