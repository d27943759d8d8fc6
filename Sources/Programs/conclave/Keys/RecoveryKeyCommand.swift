import Bytes
import Client
import CommandLine
import Cryptography
import Meanings
import Model
import Storage
import Text
import Wire

/// `conclave swarm recovery-key`.
enum RecoveryKeyCommand {
    static let command: Verb = Verb(
        "recovery-key", "Create or replace the recovery key",
        discussion: """
            Create or replace the recovery key, which opens every manager's automatic backup, and every locked manager. Once it is set, each manager that has a TPM or another host locks its disk.

            The key is made here, and the cluster gets only its public half. On a terminal, the command shows the key \
            and asks for it again. Otherwise it needs --save. If that file has a recovery key already, the command uses \
            that key.

            Replacing a key seals the managers' keys and automatic backups anew. Other backups still need the old key, \
            so create a new one afterwards.
            """,
        examples: [Example("conclave swarm recovery-key --save recovery.key", "Write the key to a file")],
        flags: [
            .text("save", nil, "path", "Write the key to this file; \"-\" prints it").offering([.files]),
            .boolean("existing", nil, "Read a key that you have from standard input or a prompt, as after a restore"),
            .text("public", nil, "key", "Use a key that was made elsewhere, given as its public half"),
            .text(
                "saved-in", nil, "path", "With --public: the key's file, which status reports while a manager has it"),
            .boolean("force", "f", "Replace the cluster's key without asking"),
        ]
    ) { session throws(Failure) in
        let parsed = session.parsed
        guard ["save", "existing", "public"].count(where: parsed.isGiven) <= 1 else {
            throw Failure(.invalid, "--save, --existing and --public can't be used together", try: "one of them")
        }
        let status = try session.leaderStatus()
        // No key is made that the cluster would refuse.
        try setting.checkLevel(status.level)
        let given = try givenKey(session)
        if let present = status.recoveryKey {
            guard given?.publicKey.bytes != present.key else {
                session.printNote("That is the cluster's recovery key already.")
                return 0
            }
            guard parsed.has("force") || session.ask("The cluster has a recovery key. Replace it?") == true else {
                throw Failure(.conflict, "the cluster keeps its recovery key", try: "--force replaces it")
            }
        }
        let key = if let given { given } else { try newKey(session) }
        try setKey(key, session)
        guard status.recoveryKey != nil, status.backups?.stored ?? .zero != .zero else { return 0 }
        session.printNote("Your earlier backups may need the old key. next: conclave backup create FILE")
        return 0
    }

    /// Ends the set-up of a cluster on a terminal with a saved key, unless the person declines.
    static func offerKey(_ session: Session) throws(Failure) {
        guard session.canAsk, try session.leaderStatus().level >= setting.level else { return }
        guard let key = try NewRecoveryKey.showAndConfirm(session) else { return session.printNote(declined) }
        try setKey(key, session)
    }

    /// The request that sets a key, for the feature level that it needs.
    private static var setting: Operation { .changeCluster(ChangeCluster { $0.recoveryKey = RecoveryKey() }) }

    static let declined =
        "The cluster has no recovery key, so it has no automatic backups and no locked disks. To add one: conclave swarm recovery-key"

    /// A key that exists already; `nil`: a new one is to be made.
    private static func givenKey(_ session: Session) throws(Failure) -> NewRecoveryKey? {
        if let path = session.parsed.text("save"), NewRecoveryKey.exists(at: path) { return try .save(at: path) }
        if session.parsed.has("existing") {
            return try .read(try ValueInput.line(asking: "Recovery key: "), from: "the input")
        }
        guard let text = session.parsed.text("public") else { return nil }
        do throws(BackupError) {
            return NewRecoveryKey(
                publicKey: try BackupKey.readPublic(text), file: session.parsed.text("saved-in") ?? "")
        } catch {
            throw Failure(error, "--public")
        }
    }

    private static func newKey(_ session: Session) throws(Failure) -> NewRecoveryKey {
        if let path = session.parsed.text("save") { return try .save(at: path) }
        guard session.canAsk else {
            throw Failure(
                .invalid, "there is no terminal on which to show the key",
                try: "conclave swarm recovery-key --save FILE, then move that file off this host")
        }
        guard let key = try NewRecoveryKey.showAndConfirm(session) else {
            throw Failure(.unspecified, "the key was not entered again, so nothing was changed")
        }
        return key
    }

    private static func setKey(_ key: NewRecoveryKey, _ session: Session) throws(Failure) {
        var change = ChangeCluster()
        change.recoveryKey = RecoveryKey {
            $0.key = key.publicKey.bytes
            $0.file = key.file
        }
        _ = try session.askDaemon(.changeCluster(change))
        LockCommands.awaitLock(session)
        awaitFirstLocks(session)
        let move = key.file.isEmpty ? "" : " Keep \(key.file.printable) away from the managers' disks."
        session.printNote("The recovery key is set, and each manager keeps a backup for it.\(move)")
    }

    /// A manager's first lock rotates the link key, which would outdate a backup that is created at once. Never fails, since the
    /// key is set.
    private static func awaitFirstLocks(_ session: Session) {
        // A manager takes up to a second to name the hosts that it asks, and there may be none.
        let invitations = ContinuousClock.now + .seconds(2)
        _ = try? session.poll(for: .seconds(15)) { (ask) throws(Failure) in
            let status = try ClusterStatus(leaders: try ask(.getStatus(GetStatus())))
            guard let keys = status.keys, !keys.autolock, !keys.noDefaultLock, status.nodesReady > 1 else { return nil }
            let locks = status.members.filter(\.isInTouch).map { $0.lock ?? NodeLock() }
            let isLocking = locks.contains { !$0.isLocked && (!$0.holders.isEmpty || .now < invitations) }
            return isLocking || keys.turning ? "the managers' locks" : nil
        }
    }
}
