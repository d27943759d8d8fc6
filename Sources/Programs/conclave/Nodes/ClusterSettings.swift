import Bytes
import CommandLine
import Cryptography
import Model
import SharedRules
import Storage
import Store

/// The options that `swarm init` and `swarm update` share.
enum ClusterSettings {
    static let certificateExpiry = Flag.text(
        "cert-expiry", nil, "duration", "Validity period of node certificates, from 1h to 8784h (168h in a new cluster)"
    )

    static let flags: [Flag] = [
        .boolean("lock", nil, "Lock each manager's disk once there is a recovery key; on unless you pass --lock=false"),
        .boolean("autolock", nil, "Require an unlock key to start a stopped manager; --autolock=false turns that off"),
        .boolean(
            "peer-unlock", nil,
            "Let running managers unlock a manager that restarts; on unless you pass --peer-unlock=false"),
        .boolean("passphrase", nil, "Prompt for a passphrase that unlocks managers, in addition to the unlock key"),
        .text("passphrase-file", nil, "path", "Read the passphrase that unlocks managers from this file"),
        certificateExpiry,
        .number("task-history-limit", nil, "Number of tasks to keep in the history of each replica, up to 100"),
        .number("audit-days", nil, "Number of days to keep audit records, up to 3660 (90 in a new cluster)"),
        .list(
            "default-addr-pool", nil, "range", "Range that new networks get their subnets from, such as 10.20.0.0/16"),
        .number(
            "default-addr-pool-mask-length", nil,
            "Prefix length of new networks' subnets (default 19, or 24 in address pools that you set)"),
        .text(
            "node-addr-pool", nil, "range",
            "The /16 range for the nodes' own addresses in the tunnel between them (198.18.0.0/16 in a new cluster)"),
    ]

    /// The change that the options ask for; `nil`: none. Everything is checked before a passphrase is prompted for.
    static func change(_ session: Session, isNewCluster: Bool) throws(Failure) -> ChangeCluster? {
        let parsed = session.parsed
        var change = ChangeCluster()
        change.certificateSeconds = try certificateSeconds(session)
        if let limit = parsed.number("task-history-limit") {
            guard limit > 0 else { throw session.invalid("0", "task-history-limit", "at least 1 task is kept") }
            change.taskHistory = UInt32(clamping: limit)
        }
        if let days = parsed.number("audit-days") {
            guard days > 0 else { throw session.invalid("0", "audit-days", "records are kept for at least 1 day") }
            change.auditDays = UInt32(clamping: days)
        }
        change.addressPools = parsed.list("default-addr-pool").flatMap { $0.split(separator: ",") }.map { String($0) }
        change.nodePool = parsed.text("node-addr-pool") ?? ""
        if let length = parsed.number("default-addr-pool-mask-length") {
            guard length > 0 else { throw session.invalid("0", "default-addr-pool-mask-length", "it is from 8 to 28") }
            change.subnetPrefix = UInt32(clamping: length)
        }
        // An existing cluster may already have a subnet size, so only the managers can check a pool against it.
        var spec = ClusterSpec()
        var known = change
        if !isNewCluster {
            known.addressPools = []
            known.subnetPrefix = 0
        }
        try spec.applyChange(known)
        if parsed.isGiven("lock") { change.defaultLock = parsed.has("lock") }
        if parsed.isGiven("autolock") { change.autolock = parsed.has("autolock") }
        if parsed.isGiven("peer-unlock") { change.peerUnlock = parsed.has("peer-unlock") }
        change.removePassphrase = parsed.has("remove-passphrase")
        let path = parsed.text("passphrase-file")
        guard [parsed.has("passphrase"), path != nil, change.removePassphrase].count(where: { $0 }) <= 1 else {
            throw Failure(.invalid, "the options for the passphrase can't be used together", try: "one of them")
        }
        if parsed.has("passphrase") || path != nil {
            guard change.autolock ?? !isNewCluster else {
                throw Failure(.invalid, "a passphrase needs autolock", try: "add --autolock=true")
            }
            change.passphrase = try recipient(passphraseFile: path)
        }
        return change == ChangeCluster() ? nil : change
    }

    /// The value of `--cert-expiry`; 0: not given. The daemon checks its bounds.
    static func certificateSeconds(_ session: Session) throws(Failure) -> UInt64 {
        try session.milliseconds("cert-expiry").map { max(1, $0 / 1000) } ?? 0
    }

    /// The public key that a passphrase stands for; the passphrase itself never reaches the daemon.
    private static func recipient(passphraseFile path: String?) throws(Failure) -> BackupRecipient {
        let passphrase = try BackupInput.passphrase(path, isNew: true, withoutTerminal: "--passphrase-file")
        var generator = SecureGenerator()
        do throws(BackupError) {
            return try passphrase.lend { passphrase throws(BackupError) in
                try BackupRecipient.makeWithKey(from: passphrase, random: &generator).0
            }
        } catch {
            throw Failure(error, "the passphrase")
        }
    }
}
