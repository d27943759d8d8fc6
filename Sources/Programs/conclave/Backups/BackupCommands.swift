import Bytes
import Client
import CommandLine
import Cryptography
import DockerJSON
import Meanings
import Model
import Storage
import Store
import Text

/// `conclave backup`.
enum BackupCommands {
    static let group: Verb = Verb(
        "backup", "Back up the cluster, test backups, and restore from them",
        discussion: """
            Back up the cluster, test backups, and restore from them.

            A backup is one file with the cluster's whole state: nodes, services, secrets and the cluster's keys. The file \
            is encrypted for the recovery key, with a passphrase, or with a public key from "conclave backup keygen". \
            Anyone who has a backup and its key or passphrase can read every secret.
            """,
        commands: [create, keygen, verify, rehearse, restore, take])

    // MARK: - Creating

    private static let create: Verb = Verb(
        "create", "Store the cluster's state in a file",
        discussion: """
            Store the cluster's state in a file, or write it to standard output.

            The backup is encrypted for the recovery key. If the cluster has none, the command prompts for a passphrase.

            The cluster keeps running, and the backup holds its state at one moment. Any manager can create a backup; \
            with --stale, even a manager without a leader can. FILE appears only when the backup is complete. \
            "conclave status" does not count a backup that was written to standard output, since it can't know whether \
            that backup was kept.
            """,
        examples: [
            Example("conclave backup create cluster.backup", "Encrypt for the recovery key"),
            Example(
                "conclave backup create --to CNCLB-1-p-… - | ssh host 'cat > cluster.backup'",
                "Encrypt with a public key, and store the backup on another host"),
        ],
        flags: [
            .text(
                "to", nil, "key",
                "Encrypt the backup with this public key from \"conclave backup keygen\" instead"),
            .boolean("passphrase", nil, "Prompt for a passphrase, although the cluster has a recovery key"),
            BackupOpening.passphraseFile,
            .boolean("force", "f", "Overwrite FILE if it exists"),
        ],
        arguments: [Argument("FILE|-", offering: [.files])]
    ) { session throws(Failure) in
        let output = try BackupOutput(session.parsed.arguments[0], replaces: session.parsed.has("force"))
        let recipient = try recipient(session)
        let client = try session.client()
        let reply = try client.createBackup(for: recipient, stale: session.parsed.has("stale")) {
            portion throws(Failure) in try output.writeChunk(portion)
        }
        try output.finishBackup()
        if !reply.warning.isEmpty { session.printNote(reply.warning) }
        session.printNote("backed up as of entry \(reply.index), \(Quantities.bytes(Int64(output.count)))")
        var note = NoteBackup(.stored, index: reply.index)
        note.through = reply.through
        if output.isFile { recordBackup(note, session) }
        return 0
    }

    private static let keygen: Verb = Verb(
        "keygen", "Create a key pair for backups",
        discussion: """
            Create a key pair for backups.

            The private key is written to FILE, which only you can read. Keep a copy of the private key outside the \
            cluster, for example on paper. The command prints the public key, which is not secret; pass the public key to \
            "conclave backup create --to" or "conclaved --backup-key".
            """,
        arguments: [Argument("FILE", offering: [.files])]
    ) { session throws(Failure) in
        var generator = SecureGenerator()
        let key = AgreementKey(random: &generator)
        try BackupInput.storeKey(SecretBox(BackupKey.text(of: key)), session.parsed.arguments[0])
        session.print(BackupKey.text(of: key.publicKey))
        return 0
    }

    // MARK: - Testing

    private static let verify: Verb = Verb(
        "verify", "Decrypt a whole backup and summarize its contents",
        discussion: """
            Decrypt a whole backup and summarize its contents. No daemon is needed.

            Every secret value is decrypted too, and wiped at once. Verifying needs about as much memory as a manager uses.
            """,
        flags: BackupOpening.flags + [Flags.inspectFormat], arguments: [Argument("FILE|-", offering: [.files])]
    ) { session throws(Failure) in
        let backup = try BackupOpening.readBackup(session.parsed.arguments[0], session)
        let values = try backup.openAllValues()
        if let format = session.parsed.text("format") {
            let object = json(backup, values)
            if format == "json" {
                session.print(object.indentedText)
            } else {
                try session.showObjects([object], format)
            }
        } else {
            session.printText(text(backup, values, session))
        }
        return 0
    }

    private static let rehearse: Verb = Verb(
        "rehearse", "Test a restore, in memory",
        discussion: """
            Test a restore in memory, and record the success in the cluster.

            Without FILE the command creates a new backup and tests it; nothing is written to disk. The test does \
            everything that a restore does: it starts a cluster from the backup, reads that cluster's log back, checks \
            every invariant and decrypts every value. "conclave status" shows when a backup was last tested. The \
            command warns if the running cluster has newer keys than FILE, because workers could not reconnect to a \
            cluster restored from it.
            """,
        flags: BackupOpening.flags, arguments: [Argument("FILE|-", .optional, offering: [.files])]
    ) { session throws(Failure) in
        let path = session.parsed.arguments.first
        let backup =
            if let path { try BackupOpening.readBackup(path, session) } else {
                try BackupOpening.takeFreshBackup(session)
            }
        let head = backup.head
        let values = try backup.openAllValues()
        let cluster = backup.store.cluster ?? Cluster()
        var generator = SecureGenerator()
        try backup.rehearseRestore(random: &generator)
        session.print("restorable as of \(moment(head.taken)), entry \(head.index): \(values) values open")
        let backupNote = NoteBackup(.rehearsed, index: head.index, taken: head.taken)
        let isRecorded = recordBackup(backupNote, session, of: head.clusterID)
        if path != nil, isRecorded { warnIfOutdated(cluster, at: head.index, session) }
        return 0
    }

    private static func warnIfOutdated(_ saved: Cluster, at index: Index, _ session: Session) {
        guard case .status(let status)? = try? session.askDaemon(.getStatus(GetStatus())).result, let keys = status.keys
        else {
            return session.printNote("the cluster did not answer, so its keys were not compared with the backup's")
        }
        guard keys.linkEpoch > saved.linkEpoch || keys.rootEpoch > saved.rootEpoch else {
            // A backup that went to standard output may be newer than the last one that the cluster has recorded.
            guard index <= status.backups?.storedIndex ?? .zero,
                let problem = status.problems.first(where: { $0.knownCode == .backupOutdated })
            else { return }
            return session.printWarning("\(problem.sentence); create a new one: conclave backup create FILE")
        }
        session.printWarning(
            "workers could not reconnect to a cluster restored from this backup, since keys were rotated or a "
                + "manager left after it; they would have to leave and join again. Create a new one: conclave backup "
                + "create FILE")
    }

    // MARK: - Restoring

    private static let restore: Verb = Verb(
        "restore", "Restore the cluster from a backup, with this node as its first manager",
        discussion: """
            Restore the cluster from a backup, with this node as its first manager.

            This host's daemon must be running and must not be part of a cluster. The restored cluster has the backup's \
            ID, keys, tokens, nodes, services and secrets. The old managers are not members of the restored cluster: make \
            sure that none of them is still running.
            """,
        examples: [
            Example("conclave backup restore --advertise-addr 10.0.0.1 cluster.backup", "Restore on a new host")
        ],
        flags: BackupOpening.flags + SwarmCommands.nodeFlags, arguments: [Argument("FILE|-", offering: [.files])]
    ) { session throws(Failure) in
        let input = try BackupInput(session.parsed.arguments[0])
        let first = try input.nextChunk() ?? Bytes()
        let key = try BackupOpening.privateKey(for: first, input.name, session)
        var requested = RestoreCluster()
        requested.key = key.secret
        requested.advertise = session.parsed.text("advertise-addr") ?? ""
        requested.availability = try NodeCommands.availability(session.parsed.text("availability"))
        requested.name = session.parsed.text("name") ?? ""
        var rest: Bytes? = first
        let reply = try session.client().restoreCluster(requested) { () throws(Failure) in
            if let portion = rest.take() { return portion }
            return try input.nextChunk()
        }
        for line in reply.warning.split(separator: "\n") { session.printWarning(String(line)) }
        let joined = try SwarmCommands.joinedNode(reply)
        session.print(
            """
            The cluster is restored: current node (\(joined.nodeID)) is its only manager.

            Whatever was revoked after the backup is back: join tokens, the authority's root, and removed
            secrets, users and nodes. "conclave status" lists the credentials to replace or accept.

            Workers reconnect by themselves if this node has the address of one of the old managers,
            or once they are restarted with: conclaved --peer OLD-MANAGER=\(joined.workerToken?.address ?? "")
            "conclave node ls" shows a worker as Unknown until it is back, and as Down after a minute.
            Workers can't return if the link key or the root was rotated, or a manager left, after the backup was \
            taken.
            Remove such a worker here with "conclave node rm". On it, and on each further manager, leave the old
            cluster and join this one:

                conclave swarm leave --force
                conclave swarm join --token … \(joined.workerToken?.address ?? "")

            "conclave swarm join-token worker" or "conclave swarm join-token manager" shows the token.

            Tasks return to the backup's values, unless they have a newer data key or login. "conclave status" says
            how to take such a value over, and reports each login that a driver has retired since the backup.
            """)
        // The key is the one from the time of the backup; the operator may only have a later one.
        if let key = joined.unlockKey { LockCommands.printUnlockBlock(key, under: "", session) }
        return 0
    }

    private static let take: Verb = Verb(
        "take", "Copy one secret's value from a backup into the running cluster",
        discussion: """
            Copy one secret's value from a backup into the running cluster.

            The value becomes the secret's next version, or with --as a new secret. The value is never shown or written \
            to disk unencrypted.
            """,
        examples: [
            Example(
                "conclave backup take cluster.backup db-password@3", "Copy version 3; without @3, the newest version")
        ],
        flags: BackupOpening.flags + [.text("as", nil, "string", "Store the value as a new secret with this name")],
        arguments: [Argument("FILE|-", offering: [.files]), Argument("SECRET[@VERSION]", offering: [.secrets])]
    ) { session throws(Failure) in
        let reference = try VersionReference(session.parsed.arguments[1])
        let backup = try BackupOpening.readBackup(session.parsed.arguments[0], session)
        let value = SecretBox(try backup.value(of: reference.name, version: reference.number))
        let found = try backup.store.findSecret(reference.name)
        if let new = session.parsed.text("as") {
            var put = PutSecret()
            var spec = found.spec ?? SecretSpec()
            spec.name = new
            // A schedule needs a recipe, and a value that is given has none.
            let losesSchedule = !found.isObtained && found.rotationSpec.isScheduled
            if losesSchedule {
                spec.rotation?.schedule = ""
                spec.rotation?.rollout = nil
            }
            put.spec = spec
            put.value = value
            session.print(SecretID(bytes: try session.askDaemon(.putSecret(put)).id))
            if losesSchedule { session.printNote("the new secret has no schedule; it needs a generated value for one") }
            return 0
        }
        var replace = ReplaceSecret()
        replace.reference = found.spec?.name ?? reference.name
        replace.value = value
        do throws(Failure) {
            let reply = try session.askDaemon(.replaceSecret(replace))
            session.print(replace.reference)
            session.printNote("the value from the backup is now version \(reply.version) of the secret")
        } catch  where error.code == .notFound {
            throw Failure(.notFound, error.message, try: "--as \(replace.reference) creates the secret again")
        }
        return 0
    }
}

// MARK: - Keys

extension BackupCommands {
    /// The public key or passphrase to which a new backup is sealed.
    private static func recipient(_ session: Session) throws(Failure) -> BackupRecipient {
        if let text = session.parsed.text("to") {
            guard session.parsed.text("passphrase-file") == nil else {
                throw Failure(.invalid, "--to and --passphrase-file can't be used together", try: "one of them")
            }
            return BackupRecipient(
                try BackupOpening.reportingBackupErrors("--to") { () throws(BackupError) in
                    try BackupKey.readPublic(text)
                })
        }
        let wantsPassphrase = session.parsed.has("passphrase") || session.parsed.isGiven("passphrase-file")
        if !wantsPassphrase, let key = try session.client().localStatus().recoveryKey { return BackupRecipient(key) }
        let passphrase = try BackupInput.passphrase(session.parsed.text("passphrase-file"), isNew: true)
        var generator = SecureGenerator()
        return try BackupOpening.reportingBackupErrors("the passphrase") { () throws(BackupError) in
            try passphrase.lend { passphrase throws(BackupError) in
                try BackupRecipient.makeWithKey(from: passphrase, random: &generator).0
            }
        }
    }

    /// Records the backup in the cluster, for `status`. The backup is still good if this fails.
    @discardableResult
    private static func recordBackup(_ backupNote: NoteBackup, _ session: Session, of cluster: ClusterID? = nil) -> Bool
    {
        do throws(Failure) {
            if let cluster {
                var status = GetStatus()
                status.local = true
                guard case .status(let own)? = try session.askDaemon(.getStatus(status)).result,
                    own.clusterID == cluster
                else {
                    session.printNote(
                        "the backup is of another cluster, so this cluster's status does not record the test")
                    return false
                }
            }
            _ = try session.askDaemon(.noteBackup(backupNote))
            return true
        } catch {
            session.printNote("the cluster's status does not record this backup: \(error.message)")
            return false
        }
    }
}

// MARK: - Showing

extension BackupCommands {
    private static func moment(_ time: Timestamp) -> String {
        Moments.timestamp(Int64(clamping: time.seconds) * 1_000_000_000)
    }

    private static func json(_ backup: Backup, _ values: Int) -> JSON {
        let store = backup.store
        return [
            "Cluster": .string(backup.head.clusterID.description), "TakenAt": backup.head.taken.dockerJSON,
            "Index": JSON(backup.head.index.rawValue), "Version": .string(backup.head.version),
            "StateHash": .string(hash(store)), "Nodes": JSON(UInt64(store.nodes.count)),
            "Secrets": JSON(UInt64(store.secrets.count)), "Values": JSON(UInt64(values)),
            "Configs": JSON(UInt64(store.configs.count)), "Services": JSON(UInt64(store.serviceCount)),
            "Tasks": JSON(UInt64(store.tasks.count)),
        ]
    }

    private static func hash(_ store: ReplicatedStore) -> String {
        let digits = String(store.stateHash, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }

    private static func text(_ backup: Backup, _ values: Int, _ session: Session) -> String {
        let store = backup.store
        let head = backup.head
        return Showing.block([
            ("Cluster", head.clusterID.description),
            ("As of", "\(moment(head.taken)), \(session.ago(head.taken)), entry \(head.index)"),
            ("Made by", "conclave \(head.version)"), ("Nodes", "\(store.nodes.count)"),
            ("Secrets", "\(store.secrets.count), with \(values) values, all of which open"),
            ("Configs", "\(store.configs.count)"), ("Services", "\(store.serviceCount)"),
            ("Tasks", "\(store.tasks.count)"), ("State hash", hash(store)),
        ])
    }
}
