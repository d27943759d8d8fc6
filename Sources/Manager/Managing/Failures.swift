import Glibc
import Meanings
import Model
import Raft
import RaftLog

extension Failure {
    /// The advice for a manager whose state contradicts its leader's: it may hold the last copy of some data.
    static let wayOfTwo =
        "copy this state directory in case a secret is missing later; then remove it and join this manager again"

    /// Describes a refusal of consensus, for people.
    init(refusal: Consensus.Refusal) {
        switch refusal {
        case .notLeader: self = .notLeader
        // With this code the request waits for the next leader.
        case .transferring: self.init(.notLeader, "leadership is being handed over", try: "again in a second")
        case .tooLarge(let bytes): self.init(.invalid, "the change is too large (\(bytes) bytes)")
        case .busy: self.init(.unavailable, "too many changes are under way", try: "again in a second")
        case .full:
            self.init(
                .unavailable, "the disks of too many managers are full",
                try: "free some disk space; conclave status shows which managers are full")
        case .changePending:
            self.init(.unavailable, "another manager is being added or removed", try: "again in a second")
        case .impossible(let error):
            self.init(.conflict, "this change to the set of managers is not possible", why: "\(error)")
        case .lagging(let member): self.init(.unavailable, "manager \(member) is still catching up")
        case .losesQuorum:
            self.init(
                .conflict, "can't remove member from the raft: this would result in a loss of quorum",
                try: "bring the other managers back first")
        case .notVoter: self.init(.invalid, "only another voter can take over")
        }
    }

    /// A manager that led alone has met one that joined later.
    init(missing other: NodeID, fromCopy stateDirectory: String) {
        self.init(
            .integrity, "this manager was started from an old copy of its state",
            why: "manager \(other.short) joined later and is missing from that copy",
            try: """
                keep this daemon stopped. If the others have a leader, move \(stateDirectory) away and join this manager again. \
                If not, their state is still newer: on the one with the most recent log, run conclaved recover \
                --force-new-cluster; then join this manager to it
                """)
    }

    /// A manager that once led alone has lost the part of its log that added the other managers.
    ///
    /// What is left of its log makes it the only voter, so it would elect itself beside the others' leader.
    init(damaged file: String, at offset: Int, forgetting others: [String], stateDirectory: String) {
        self.init(
            .integrity, "\(file) is damaged at byte \(offset)",
            why: """
                what is left of the log does not show the other managers (\(others.joined(separator: ", "))) as \
                voters, so this manager can't repair it from them
                """,
            try: """
                if they have a leader, move \(stateDirectory) away and join this manager again. Only if they are lost \
                for good, or never finished joining: conclaved recover --force-new-cluster --state-dir \(stateDirectory)
                """)
    }

    init(halt: Consensus.Halt) {
        switch halt {
        case .level(let index, let needs):
            self.init(
                .integrity, "entry \(index) needs a newer version of this program",
                why: "it requires feature level \(needs)", try: "upgrade this manager")
        case .conflict(let index):
            self.init(
                .integrity, "the leader's log contradicts what is committed here at entry \(index)",
                why: "either this manager or the leader lost data or was started from an old copy",
                try: Failure.wayOfTwo)
        }
    }

    /// Describes an error of the log on disk, with advice.
    package init(logError: LogError, stateDirectory: String) {
        let recover = "conclaved recover --accept-data-loss --state-dir \(stateDirectory)"
        let way = """
            if other managers have a leader, move \(stateDirectory) away and join this manager again; if it is the \
            only manager, \(recover) shows what is left
            """
        switch logError {
        case .full: self.init(.unavailable, "the disk is full", try: "free some space on it")
        case .failed(let file, let code):
            // A transient fault, such as a disk that is read-only for a while: the process ends, and the next may
            // succeed.
            self.init(
                .unspecified, "\(file) could not be written or read", why: unsafe String(cString: strerror(code)),
                try: code == EMFILE
                    ? "a higher open-file limit, such as LimitNOFILE= in the systemd unit"
                    : "check the disk, then start the daemon again")
        case .corrupt(let file, let offset), .forged(let file, let offset):
            self.init(
                .integrity, "\(file) is damaged at byte \(offset)",
                why: "the data stored there can no longer be opened",
                try: way)
        case .lost(let file, let offset):
            self.init(
                .integrity, "\(file) is damaged at byte \(offset), and no other manager has what it held",
                why: "this is the cluster's only manager",
                try: "\(recover) shows what is left and recovers it; or move \(stateDirectory) away "
                    + "and restore a backup")
        case .wrongKey(let file, let id):
            self.init(.integrity, "\(file) was not sealed with key \(id) of this keyring")
        case .unknownKey(let file, let id):
            self.init(.integrity, "\(file) was sealed with key \(id), which is not in the keyring")
        case .newer(let file, let version):
            self.init(
                .integrity, "\(file) was written by a newer version (\(version))", try: "upgrade this manager")
        case .foreign(let file):
            self.init(.integrity, "\(file) belongs to another cluster, member or state directory")
        case .unsavable(let failure): self = failure
        case .missing(let file):
            let remedy =
                file == "log"
                ? "put its files back directly into \(stateDirectory)/log, not a subfolder" : "put it back"
            self.init(.integrity, "\(file) is missing", why: "it was here before", try: "\(remedy); otherwise, \(way)")
        }
    }
}
