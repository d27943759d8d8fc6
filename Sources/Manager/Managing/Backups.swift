import Cryptography
import KeyManagement
import Meanings
import Model
import Platform
import Sealing
import Storage
import Store
import Transport
import Wire

/// The contents of a backup: the store at one index, captured at once, and the cluster's keys.
struct BackupSource: Sendable {
    let head: BackupHead
    /// The time of the store's last entry.
    let through: Timestamp
    /// Names the services that a manager in safe mode leaves out; empty: none.
    let warning: String
    private let saved: SavedStore
    private let keys: ClusterKeyring

    /// - Throws: `Failure` if the manager lacks the cluster's state or keys, or the backup could not be restored.
    init(_ manager: Manager) throws(Failure) {
        guard let cluster = manager.store.cluster, let keys = manager.keys.cluster, keys.holds(cluster.neededKeys)
        else {
            throw Failure(
                .unavailable, "this manager has not received the cluster's state yet", try: "again in a second")
        }
        guard manager.store.canForceNewCluster else {
            throw Failure(
                .integrity, "a backup of this cluster could not be restored",
                why: "its counters are near their limits, which only a forged backup can cause")
        }
        var head = BackupHead()
        head.clusterID = manager.identity.clusterID
        head.taken = manager.environment.time.wallClock
        head.index = manager.store.index
        head.version = manager.version
        self.head = head
        through = manager.store.time
        self.keys = cluster.keyState == nil ? keys : keys.keeping(cluster.neededKeys)
        saved = manager.store.snapshot(manager.environment.quarantine)
        let names = saved.omitted.compactMap { manager.store.service($0)?.name }.joined(separator: ", ")
        warning = names.isEmpty ? "" : "this backup lacks the services that the manager crashed on: \(names)"
    }

    /// For a backup that replaces earlier ones, which an incomplete one must not.
    init(whole manager: Manager) throws(Failure) {
        guard manager.store.skippedSavingItems(manager.environment.quarantine).isEmpty else {
            throw Failure(.unavailable, "this manager skips part of the state after repeated crashes")
        }
        try self.init(manager)
    }

    /// Called off the loop.
    func makeWriter(for recipient: BackupRecipient, _ generator: SecureGenerator) throws(BackupError) -> BackupWriter {
        var generator = generator
        return try BackupWriter(saved, head: head, keys: keys, for: recipient, random: &generator)
    }
}

extension Manager {
    /// The limit on backups being sent at once: each retains the objects that have changed since it began.
    private static let maxBackups = 4

    /// Sends a client the cluster's state as it is now.
    func sendBackup(_ create: CreateBackup, on stream: UInt32, to channelEnd: ChannelEnd) {
        do throws(Failure) {
            guard let recipient = create.recipient else {
                throw Failure(.invalid, "a backup needs a key or a passphrase", try: "--to KEY, or a passphrase")
            }
            guard backupsUnderWay < Self.maxBackups else {
                throw Failure(.unavailable, "too many backups are under way", try: "again in a minute")
            }
            let source = try BackupSource(self)
            backupsUnderWay += 1
            BackupSender(source, recipient, stream, channelEnd, environment) { [weak self] in self?.backupsUnderWay -= 1
            }
            .beginBackup()
        } catch {
            channelEnd.sendReply(Reply(failure: error), stream: stream)
        }
    }
}

/// Streams one backup to the client that asked for it, a few portions ahead of its credit.
private final class BackupSender {
    private let source: BackupSource
    private let recipient: BackupRecipient
    private let stream: UInt32
    private let channelEnd: ChannelEnd
    private let environment: any Environment
    private let done: () -> Void

    /// Bytes that may wait for the client's credit.
    private static let ahead = 512 * 1024
    /// A client that reads nothing for this long is dropped, so that other clients can get their backups.
    private static let timeout = Duration.seconds(600)
    /// The bytes that were queued when the client last read, and when that was; `nil`: the stream is not stalled.
    private var stalled: (bytes: Int, since: Moment)?

    init(
        _ source: BackupSource, _ recipient: BackupRecipient, _ stream: UInt32, _ channelEnd: ChannelEnd,
        _ environment: any Environment, done: @escaping () -> Void
    ) {
        self.source = source
        self.recipient = recipient
        self.stream = stream
        self.channelEnd = channelEnd
        self.environment = environment
        self.done = done
    }

    func beginBackup() {
        let source = source
        let recipient = recipient
        let generator = environment.makeGenerator()
        environment.work.job(
            { () -> Result<BackupWriter, BackupError> in
                do throws(BackupError) { return .success(try source.makeWriter(for: recipient, generator)) } catch {
                    return .failure(error)
                }
            },
            done: { [self] result in
                switch result {
                case .success(let writer): sendNextPortion(writer)
                case .failure(let error):
                    channelEnd.sendReply(Reply(failure: Failure(error, "that")), stream: stream)
                    done()
                }
            })
    }

    private func sendNextPortion(_ writer: BackupWriter) {
        guard channelEnd.isOpen else {
            // The retained objects are freed off the loop.
            return environment.work.job({ writer.abandonBackup() }, done: done)
        }
        let held = channelEnd.heldBytes(of: stream)
        guard held < Self.ahead, !channelEnd.isFull else {
            let now = environment.time.now
            let since = stalled.flatMap { $0.bytes == held ? $0.since : nil } ?? now
            stalled = (held, since)
            guard now < since + Self.timeout else {
                return abandonBackup(
                    writer, Failure(.timedOut, "the client has not read any of the backup for ten minutes"))
            }
            environment.time.after(.milliseconds(5)) { self.sendNextPortion(writer) }
            return
        }
        stalled = nil
        environment.work.job(
            { Result { () throws(Failure) in try writer.nextPortion() } },
            done: { [self] result in
                switch result {
                case .success(let portion?):
                    channelEnd.sendFrame(
                        .backupChunk, stream: stream, flags: .response, BackupChunk(portion).encoded())
                    sendNextPortion(writer)
                case .success(nil):
                    let reply = Reply {
                        $0.index = source.head.index
                        $0.through = source.through
                        $0.warning = source.warning
                    }
                    channelEnd.sendReply(reply, stream: stream)
                    done()
                case .failure(let failure): abandonBackup(writer, failure)
                }
            })
    }

    private func abandonBackup(_ writer: BackupWriter, _ failure: Failure) {
        channelEnd.closeStream(stream)
        channelEnd.sendReply(Reply(failure: failure), stream: stream)
        environment.work.job({ writer.abandonBackup() }, done: done)
    }
}
