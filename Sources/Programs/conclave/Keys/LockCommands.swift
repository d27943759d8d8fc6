import Client
import CommandLine
import Model
import Wire

/// `conclave swarm unlock` and `conclave swarm unlock-key`.
enum LockCommands {
    static let unlock: Verb = Verb(
        "unlock", "Unlock this manager",
        discussion: """
            Unlock this manager after a restart, if autolock is on or none of its openers answers.

            The recovery key, the unlock key or the cluster's passphrase is read from standard input, or from a prompt that does not \
            show it. With autolock, this manager then unlocks the others, unless --peer-unlock was turned off.
            """,
        examples: [Example("conclave swarm unlock < unlock.key", "Read the key from a file")]
    ) { session throws(Failure) in
        let status = try session.client().localStatus()
        guard status.locked else {
            throw Failure(
                .conflict, status.role == .unspecified ? "this node is not part of a swarm" : "swarm is not locked")
        }
        var request = UnlockNode()
        request.key = try ValueInput.line(asking: "Enter the recovery key or the unlock key: ")
        _ = try session.askShowingProgress(.unlockNode(request))
        return 0
    }

    static let unlockCommand: Verb = Verb(
        "unlock-command", "Set up and test automatic unlocking of this manager by a command",
        discussion: """
            Set up this manager so that the command in the daemon's unlock-command setting unlocks it, and test that \
            it does.

            The daemon runs the command three times, as it would after a restart, and checks that the output opens the \
            keyring on its disk. The command must print the same 32 or more random bytes each time, as "clevis \
            decrypt" does for a TPM or a Tang server. The unlock key keeps working. If the test fails, any earlier \
            setup stays in force.
            """
    ) { session throws(Failure) in
        // Longer than three runs that hang.
        if !session.parsed.isGiven("timeout") { try session.client().timeout = .seconds(100) }
        _ = try session.askShowingProgress(.unlockNode(UnlockNode { $0.addsCommand = true }))
        session.print("The unlock command opens this manager.")
        return 0
    }

    static let unlockKey: Verb = Verb(
        "unlock-key", "Show or change the unlock key",
        discussion: """
            Show the key that unlocks a manager after it restarts.

            After a rotation the previous key keeps working until this command has printed the new one. The cluster \
            rotates the key automatically when a manager leaves.
            """,
        examples: [Example("conclave swarm unlock-key --rotate -q > unlock.key", "Store a new key in a file")],
        flags: [.boolean("quiet", "q", "Show the key only"), .boolean("rotate", nil, "Create a new unlock key first")]
    ) { session throws(Failure) in
        let isNew = session.parsed.has("rotate")
        if isNew { _ = try session.askDaemon(.changeCluster(ChangeCluster { $0.rotate = [.unlock] })) }
        try showUnlockKey(session, isNew: isNew, heading: isNew ? "Successfully rotated manager unlock key.\n" : nil)
        return 0
    }

    /// Prints the unlock key, and only then notifies the cluster that it was seen, which revokes the previous key.
    ///
    /// - Parameter isNew: whether this command has asked for a new key.
    static func showUnlockKey(_ session: Session, isNew: Bool, heading: String? = nil) throws(Failure) {
        let reply: Reply
        do throws(Failure) {
            reply = try session.askDaemon(.getUnlockKey(GetUnlockKey()))
        } catch  where isNew {
            throw Failure(
                error.code, "a new unlock key was asked for, but can't be shown yet", why: error.message,
                try: "conclave swarm unlock-key, before a manager restarts")
        }
        guard case .token(let key)? = reply.result, key.token != nil else {
            throw Failure(.notFound, "no unlock key is set", try: "conclave swarm update --autolock=true")
        }
        if session.parsed.has("quiet") {
            session.printToken(key)
            session.print("")
        } else {
            printUnlockBlock(key, under: heading, session)
        }
        do throws(Failure) {
            let seen = ChangeCluster { $0.seenUnlockEpoch = UInt32(clamping: reply.version) }
            _ = try session.askDaemon(.changeCluster(seen))
        } catch {
            if error.code == .conflict { throw error }
            throw Failure(
                error.code, "the key above is valid, but the managers may not be locked by it yet", why: error.message,
                try: "conclave swarm unlock-key, once more")
        }
        awaitLock(session)
    }

    /// Prints a key with Docker's explanation.
    static func printUnlockBlock(_ key: ShownToken, under heading: String?, _ session: Session) {
        if let heading { session.print(heading) }
        session.print("To unlock a swarm manager after it restarts, run the `conclave swarm unlock`")
        session.print("command and provide the following key:\n")
        session.printText("    ")
        session.printToken(key)
        session.print("\n\nRemember to store this key in a password manager, since without it you")
        session.print("will not be able to restart the manager.")
    }

    /// Waits briefly until the managers have stored a change of the lock, and warns about any that have not.
    static func awaitLock(_ session: Session) {
        session.printWarning(lockWarning(behind: session.awaitMembers { !$0.hasKeys }))
    }

    /// - Parameter members: the managers that lack the current lock; `nil`: not known.
    /// - Returns: empty if there is nothing to warn about.
    static func lockWarning(behind members: [MemberStatus]?) -> String {
        guard let members else { return "the leader did not report which managers have stored the current lock" }
        guard !members.isEmpty else { return "" }
        return "the current lock is not stored yet on \(members.names); until it is, a manager stays as it was: "
            + "it opens with the earlier key, or is not locked"
    }
}
