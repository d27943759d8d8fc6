import Applying
import Bytes
import Cryptography
import KeyManagement
import Managing
import Meanings
import Membership
import Model
import Platform
import RaftLog
import Sealing
import Storage
import Store
import Transport
import Wire

/// Restores a cluster from a backup that a client of the control socket streams in.
///
/// The backup is read as it arrives, and written as the new member's log, on a thread of its own. The node exists only
/// once the whole backup has been opened and is durable.
final class Restoring {
    typealias Outcome = Result<(NodeIdentity, Keyring), Failure>

    /// The new node's name, address, availability and state directory.
    struct NewNode: Sendable {
        var name: String
        var address: String
        var availability: Availability
        var state: String
    }

    private let channel: ChannelEnd
    private let stream: UInt32
    private let reader: BackupReader
    /// The public half of the key that opens the backup.
    private let publicKey: Bytes
    private let newNode: NewNode
    private let environment: any Environment
    private let worker: any SerialWorker
    private var done: ((Outcome) -> Void)?
    /// When the last chunk arrived; `nil`: the whole backup has arrived.
    private var heardAt: Moment?

    /// Portions that may be queued: enough for the sender's whole credit, unless its chunks are tiny.
    private static let maxPortions = 512
    /// A sender that is silent for this long is dropped, so that the node can enter another cluster.
    private static let timeout = Duration.seconds(60)

    init(
        _ key: SecretBox, _ newNode: NewNode, from channel: ChannelEnd, stream: UInt32, environment: any Environment,
        done: @escaping (Outcome) -> Void
    ) {
        self.channel = channel
        self.stream = stream
        self.newNode = newNode
        self.environment = environment
        self.done = done
        let opener = AgreementKey(secret: key)
        publicKey = opener.publicKey.bytes
        reader = BackupReader(opening: opener)
        worker = environment.work.makeSerial("restore", bound: Self.maxPortions + 1)
        heardAt = environment.time.now
        watchSilence()
    }

    private func watchSilence() {
        guard done != nil, let heardAt else { return }
        guard environment.time.now < heardAt + Self.timeout || worker.pending > 0 else {
            return finishRestore(.failure(Failure(.timedOut, "the rest of the backup did not arrive", try: "again")))
        }
        environment.time.after(.seconds(5)) { [weak self] in self?.watchSilence() }
    }

    /// Takes the next chunk of the backup; ignores messages of other streams.
    func receiveBackupChunk(_ message: FramedMessage, from channel: ChannelEnd) {
        guard done != nil, channel === self.channel, message.stream == stream else { return }
        guard worker.pending < Self.maxPortions, let chunk = try? BackupChunk.decode(message.body) else {
            return finishRestore(
                .failure(Failure(.invalid, "the backup can't be read, or arrives in too many small chunks")))
        }
        heardAt = message.isLast ? nil : environment.time.now
        let reader = reader
        let count = message.body.count
        worker.submit(
            { () -> BackupError? in
                do throws(BackupError) {
                    try reader.addPortion(chunk.data)
                    return nil
                } catch {
                    return error
                }
            },
            done: { [weak self] error in
                guard let self else { return }
                channel.returnCredit(count, of: message.stream)
                if let error { finishRestore(.failure(Failure(error, "the backup"))) }
            })
        if message.isLast { finishReading() }
    }

    /// Fails the restore if the closed channel is its sender's.
    func senderClosed(_ channel: ChannelEnd) {
        if channel === self.channel { finishRestore(.failure(Failure(.unavailable, "the connection was lost"))) }
    }

    private func finishReading() {
        let reader = reader
        let newNode = newNode
        let publicKey = publicKey
        let files = environment.files
        let now = environment.time.wallClock
        let generator = environment.makeGenerator()
        worker.submit(
            { () -> Outcome in
                do throws(Failure) {
                    let backup: Backup
                    do throws(BackupError) { backup = try reader.finish() } catch { throw Failure(error, "the backup") }
                    return .success(try Self.createCluster(backup, openedBy: publicKey, newNode, files, now, generator))
                } catch {
                    return .failure(error)
                }
            },
            done: { [weak self] in self?.finishRestore($0) })
    }

    /// Generates the new manager and writes its log; neither counts until the state directory has its identity.
    private static func createCluster(
        _ backup: consuming Backup, openedBy key: Bytes, _ newNode: NewNode, _ files: any Files, _ now: Timestamp,
        _ generator: SecureGenerator
    ) throws(Failure) -> (NodeIdentity, Keyring) {
        guard backup.keys.canFound(backup.store.cluster) else {
            throw Failure(.integrity, "the backup lacks some of the cluster's keys")
        }
        var generator = generator
        var (identity, keyring) = ClusterBootstrap.recreateCluster(
            backup.store, cluster: backup.keys, name: newNode.name, address: newNode.address, at: now, from: &generator)
        var store = backup.store
        let head = backup.head
        _ = consume backup
        store.forceNewCluster(
            with: identity.row(keyring, availability: newNode.availability), from: head, openedBy: key, at: now)
        keyring.adoptLock(store.cluster?.lock)
        try identity.writeLog(store, keyring, files, newNode.state, generator)
        return (identity, keyring)
    }

    private func finishRestore(_ outcome: Outcome) {
        guard let done else { return }
        self.done = nil
        worker.finishThread {}
        done(outcome)
    }
}

extension NodeIdentity {
    /// Writes the log that this member begins with, beside whatever the state directory `state` holds now.
    func writeLog(
        _ store: consuming ReplicatedStore, _ keyring: Keyring, _ files: any Files, _ state: String,
        _ generator: SecureGenerator
    ) throws(Failure) {
        let folders: (log: String, snapshots: String)
        do throws(SystemError) { folders = try StateDirectory.prepareLogFolders(files, state, incarnation) } catch {
            throw StateDirectory.unwritable(error)
        }
        do throws(LogError) {
            try ForceNewCluster.write(
                store, log: LogFolder(files, folders.log), snapshots: LogFolder(files, folders.snapshots),
                identity: LogIdentity(self), keys: LogKeys(keyring), random: generator)
        } catch {
            throw Failure(logError: error, stateDirectory: state)
        }
    }
}
