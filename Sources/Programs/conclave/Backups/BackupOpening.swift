import Bytes
import Client
import CommandLine
import Cryptography
import Meanings
import Model
import Storage
import Text

/// Opens a backup in this process: a file with its key or passphrase, or a fresh one of the running cluster.
enum BackupOpening {
    static let passphraseFile = Flag.text(
        "passphrase-file", nil, "path", "File with the passphrase; without this option, the command prompts for it"
    )
    private static let keyFile = Flag.text(
        "key", nil, "path",
        "File with the recovery key, or with the private key from \"conclave backup keygen\"; without this option, the command prompts for it"
    ).offering([.files])
    static let flags: [Flag] = [keyFile, passphraseFile]

    /// A new backup of the running cluster, sealed in transit to a key that exists only in this process.
    static func takeFreshBackup(_ session: Session) throws(Failure) -> Backup {
        var generator = SecureGenerator()
        let key = AgreementKey(random: &generator)
        let reader = BackupReader(opening: key)
        _ = try session.client().createBackup(for: BackupRecipient(key.publicKey), stale: session.parsed.has("stale")) {
            portion throws(Failure) in
            try reportingBackupErrors("the backup") { () throws(BackupError) in try reader.addPortion(portion) }
        }
        return try reportingBackupErrors("the backup") { () throws(BackupError) in try reader.finish() }
    }

    /// The private key of the backup that begins with `portion`.
    static func privateKey(for portion: Bytes, _ name: String, _ session: Session) throws(Failure)
        -> AgreementKey
    {
        let head = portion.slice(0..<min(portion.count, BackupHeader.byteCount))
        let recipient = try reportingBackupErrors(name) { () throws(BackupError) in try BackupHeader(head).recipient }
        if let path = session.parsed.text("key") {
            guard !recipient.needsPassphrase else {
                throw Failure(.denied, "\(name) is sealed to a passphrase, not to a key", try: "again without --key")
            }
            return try readKey(try BackupInput.readSecretFile(path), from: path.printable)
        }
        guard recipient.needsPassphrase else {
            guard session.canAsk, !session.parsed.isGiven("passphrase-file") else {
                throw Failure(
                    .denied, "\(name) is sealed to a key",
                    try: "--key with the recovery key's file, or the one that conclave backup keygen made")
            }
            return try readKey(try ValueInput.line(asking: "Recovery key: "), from: "that")
        }
        let passphrase = try BackupInput.passphrase(session.parsed.text("passphrase-file"), isNew: false)
        return try reportingBackupErrors(name) { () throws(BackupError) in
            try passphrase.lend { passphrase throws(BackupError) in try recipient.unlockKey(with: passphrase) }
        }
    }

    private static func readKey(_ text: SecretBox, from source: String) throws(Failure) -> AgreementKey {
        try reportingBackupErrors(source) { () throws(BackupError) in
            try text.lend { text throws(BackupError) in try BackupKey.readSecret(text) }
        }
    }

    static func readBackup(_ path: String, _ session: Session) throws(Failure) -> Backup {
        let input = try BackupInput(path)
        guard let first = try input.nextChunk() else { throw Failure(BackupError.cut, input.name) }
        let reader = BackupReader(opening: try privateKey(for: first, input.name, session))
        var next: Bytes? = first
        while let portion = next {
            try reportingBackupErrors(input.name) { () throws(BackupError) in try reader.addPortion(portion) }
            next = try input.nextChunk()
        }
        return try reportingBackupErrors(input.name) { () throws(BackupError) in try reader.finish() }
    }

    /// Runs `body`, which reads `subject`, and turns its error into a message for people.
    static func reportingBackupErrors<R>(_ subject: String, _ body: () throws(BackupError) -> R) throws(Failure)
        -> R
    {
        do throws(BackupError) { return try body() } catch { throw Failure(error, subject) }
    }
}
