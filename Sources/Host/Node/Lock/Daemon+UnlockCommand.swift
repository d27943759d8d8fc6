import Bytes
import Cryptography
import Logging
import Meanings
import Model
import Platform
import Sealing
import Wire

// MARK: - The unlock command

extension Daemon {
    /// Takes the setting, at the start and after a reload.
    package func useUnlockCommand(_ line: String, by runner: any UnlockCommands) {
        guard line != unlockCommand.line else { return }
        unlockCommand = UnlockCommand(line, runner, environment)
        tickUnlockCommand(unlockCommand)
        forgetUnusedCommand()
    }

    /// Removes the command's key slot when the setting is removed.
    func forgetUnusedCommand() {
        if unlockCommand.line.isEmpty { node?.writer.changeKeyring({ $0.commandKey = Bytes() }, done: { _ in }) }
    }

    private func tickUnlockCommand(_ command: UnlockCommand) {
        guard command === unlockCommand, !command.line.isEmpty else { return }
        environment.time.after(.milliseconds(500)) { [weak self] in self?.tickUnlockCommand(command) }
        // An earlier run says nothing about a keyring that is locked later, as after a promotion.
        if !isLocked, currentManager == nil || node?.holder.keyring.autolockSlots.isEmpty != false {
            command.checkSoon()
        }
        guard command.isDue else { return }
        let before = command.fault?.text
        func logFailure() {
            guard let why = command.fault?.text, why != before else { return }
            logger.warning("the unlock command does not open this manager, and is tried again", ["why": why])
        }
        if case .locked(let locked) = phase {
            command.findKey(among: locked.slots, longestPause: .seconds(15)) { [self] key in
                guard let key else { return logFailure() }
                do throws(Failure) { try openKeyring(of: locked, with: key, by: "its unlock command") } catch {
                    fatal(error)
                }
            }
        } else if currentManager != nil, let slots = node?.holder.keyring.autolockSlots, !slots.isEmpty {
            command.findKey(among: slots, longestPause: .seconds(300)) { _ in logFailure() }
        }
    }

    /// Gives the command's output a slot, and opens the keyring on the disk with a further run.
    ///
    /// This happens only on an operator's request, because a command whose server is down may print a predictable text.
    func addUnlockCommand(_ done: @escaping (Result<Reply, Failure>) -> Void) {
        let command = unlockCommand
        if let obstacle = commandObstacle { return done(.failure(obstacle)) }
        let hasEarlier = node?.holder.keyring.commandKey.isEmpty == false
        func fail(_ failure: Failure) {
            // The regular check finds out whether the present command opens the slot that stays.
            command.checkSoon()
            var failure = failure
            failure.message +=
                hasEarlier
                ? ": this manager still opens with the earlier command's output, but only if unlock-command prints it"
                : ": no command opens this manager"
            done(.failure(failure))
        }
        command.findSteadyKey { [self] found in
            if case .failure(let failure) = found { return fail(failure) }
            guard let key = try? found.get(), let node else { return done(.failure(.locked)) }
            let earlier = node.holder.keyring.commandKey
            node.writer.changeKeyring {
                $0.commandKey = key.bytes
            } done: { [self] error in
                guard error == nil, let (_, slots, file) = try? state.readLock() else {
                    return done(
                        .failure(
                            Failure(.unavailable, "the keyring can't be written", why: error.map { "\($0)" } ?? "")))
                }
                command.findKey(among: slots, longestPause: .seconds(300)) { [self] key in
                    guard let key, (try? file.open(slotKey: key)) != nil else {
                        let failure = UnlockCommand.failure(
                            .failure(command.fault ?? "its output does not open the keyring"))
                        // The command that was set up before must still open this manager.
                        return node.writer.changeKeyring(
                            { $0.commandKey = earlier }, done: { _ in fail(failure) })
                    }
                    logger.info("the unlock command opens this manager")
                    done(.success(Reply()))
                }
            }
        }
    }

    private var commandObstacle: Failure? {
        if isLocked { return .locked }
        guard currentManager != nil else {
            return Failure(.conflict, "this node is not a manager", why: "only managers are locked")
        }
        guard !unlockCommand.line.isEmpty else {
            return Failure(
                .conflict, "this daemon has no unlock command",
                try: "set unlock-command in /etc/conclave/conclaved.conf, and run systemctl reload conclaved")
        }
        return node?.holder.keyring.autolockSlots.isEmpty == false
            ? nil
            : Failure(.conflict, "an unlock command needs autolock", try: "conclave swarm update --autolock=true")
    }

    /// The ways in which a keyring of this daemon can be unlocked.
    func describeAutolock(of keyring: Keyring) -> NodeLock {
        let kinds = keyring.autolockSlots.map(\.kind)
        var lock = NodeLock { $0.isLocked = !kinds.isEmpty }
        guard lock.isLocked else { return lock }
        lock.recoveryKey = kinds.contains(.recovery)
        lock.passphrase = kinds.contains(.passphrase)
        lock.peers = kinds.contains(.peers)
        // Either may also hold the unlock key or the passphrase, which need no slot of their own.
        lock.file = !settings.unlockFile.isEmpty
        lock.command = kinds.contains(.command) || !unlockCommand.line.isEmpty && unlockCommand.fault == nil
        lock.fileIsBesideState = settings.unlockFileIsBesideState
        lock.fileIsCredential = settings.unlockFileIsCredential
        lock.commandFault = unlockCommand.fault
        return lock
    }
}
