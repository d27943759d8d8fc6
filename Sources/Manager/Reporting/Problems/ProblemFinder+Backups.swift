import Bytes
import Meanings
import Model
import SharedRules
import Store
import Text
import Wire

// Problems with backups. Nobody notices a missing or useless one until it is needed, so these problems tell earlier.

extension ProblemFinder {
    /// After an outage of the cluster, the schedule needs a moment for the backup that it owes.
    private static let catchUpMilliseconds: UInt64 = 30_000

    /// Long enough for a notification, also if its receiver is away for a while.
    private static let replacementMilliseconds: UInt64 = 3_600_000
    private static let namedValues = 4

    var backupProblems: [Problem] {
        [recoveryKeyProblem, failedOrOverdueBackup, outdatedBackup, valuesWithoutCopy].compactMap(\.self)
            + failedAutomaticBackups
    }

    private var recoveryKeyProblem: Problem? {
        guard let key = store.recoveryKey else {
            guard store.knowsRecoveryKeys, !store.secrets.isEmpty, store.cluster?.lock?.autolock != true else {
                return nil
            }
            return Problem(
                .recoveryKeyMissing, .cluster,
                "the cluster has no recovery key, so its secrets have no automatic backup, and no disk is locked",
                try: "conclave swarm recovery-key")
        }
        guard key.isReplacement, time < key.since.adding(milliseconds: Self.replacementMilliseconds) else { return nil }
        // An acceptance must not cover the next replacement, so each key is an object of its own.
        let name = Hex.text(key.key.prefix(4))
        return Problem(
            .recoveryKeyReplaced, ProblemObject("key", name, id: ""), since: key.since,
            "the recovery key was replaced on \(key.since.wholeSecondsText)",
            try:
                "conclave audit says by whom; if it was intended: conclave problem accept recovery-key-replaced \(name)"
        )
    }

    private var failedAutomaticBackups: [Problem] {
        store.automaticBackups.filter { !$0.failure.isEmpty }.compactMap { report in
            store.node(of: report.member).map { node in
                Problem(
                    .backupFailed, .node(store.shownName(node), node.id),
                    "the automatic backup of \(store.shownName(node)) has failed: \(report.failure.printable)",
                    try: "fix that on that host; it tries again within five minutes")
            }
        }
    }

    /// Automatic backups share the fate of the managers' hosts. The cluster can't see an owner's own backups of those, so this
    /// cause has an object of its own, and can be accepted without the others.
    private var valuesWithoutCopy: Problem? {
        let through = store.cluster?.backups?.elsewhereThrough ?? .zero
        let lacking = store.soleValues(after: through, atMost: Self.namedValues + 1)
        // Until there is a recovery key, its problem has the better advice.
        let hasKey = store.recoveryKey != nil || store.cluster?.lock?.autolock == true || through != .zero
        guard store.knowsRecoveryKeys, hasKey, let first = lacking.first else { return nil }
        let names =
            lacking.prefix(Self.namedValues).map(\.name).joined(separator: ", ")
            + (lacking.count > Self.namedValues ? " and more" : "")
        let other =
            store.recoveryKey == nil
            ? ""
            : "; or, if your own backups cover the automatic ones: conclave problem accept backup-outdated elsewhere"
        return Problem(
            .backupOutdated, ProblemObject("backup", "elsewhere", id: ""), since: first.newest?.created ?? .zero,
            "no backup away from the managers' disks has \(names), of which there may be no other copy",
            try: "conclave backup create FILE, and keep that file on another machine\(other)")
    }

    /// Reports that the last scheduled backup has failed, or else that none has succeeded for twice the shortest
    /// interval of any manager.
    ///
    /// A recorded failure no longer counts once no manager has a schedule. A manager that has not described itself
    /// yet is assumed to have one.
    private var failedOrOverdueBackup: Problem? {
        guard let record = store.cluster?.backups else { return nil }
        let managers = store.memberRows
        let scheduling = managers.filter { $0.description?.backupSeconds ?? 0 > 0 }
        let isSchedulePossible = managers.contains { $0.description == nil }
        let last =
            record.stored == .zero ? "none has ever succeeded" : "the last is from \(record.stored.wholeSecondsText)"
        if record.failed != .zero, !scheduling.isEmpty || isSchedulePossible {
            return Problem(
                .backupFailed, .cluster, since: min(record.failingSince.unlessZero ?? record.failed, time),
                "a scheduled backup has failed on \(record.failure); \(last)",
                try: "fix that on that host; systemctl reload conclaved there tries again at once")
        }
        guard record.stored != .zero, observed.begun.adding(milliseconds: Self.catchUpMilliseconds) <= time,
            let seconds = scheduling.compactMap(\.description?.backupSeconds).min(),
            case let due = record.stored.adding(milliseconds: min(seconds, 1 << 32) * 2000), due < time
        else { return nil }
        let names = Names.list(scheduling.map(store.shownName))
        return Problem(
            .backupOverdue, .cluster, since: due, "no backup has succeeded for two intervals; \(last)",
            try: "check that conclaved runs on \(names), and that its backup-dir does not hang")
    }

    /// Reports that restoring the last backup would undo an important change, such as a revocation or a volume's move.
    private var outdatedBackup: Problem? {
        if store.isLastBackupOutdated { return .backupOutdated }
        if store.isLastBackup(before: store.cluster?.revoked) { return .backupBeforeRevocation }
        return store.isLastBackup(before: store.cluster?.volumeMoved) ? .backupBeforeMove : nil
    }
}
