import Bytes
import Linux
import Meanings
import Model
import Wire

// MARK: - Backups

extension ClusterClient {
    /// Has the daemon seal the cluster's state to `recipient`, and passes the file's bytes to `body` as they arrive.
    ///
    /// - Returns: the reply, with the index of the backup's last entry; only then is the backup complete.
    /// - Throws: `Failure` from the daemon, the connection or `body`.
    package func createBackup(
        for recipient: BackupRecipient, stale: Bool, _ body: (Bytes) throws(Failure) -> Void
    ) throws(Failure) -> Reply {
        let create = CreateBackup { $0.recipient = recipient }
        let stream = openRequestStream(try makeRequest(.createBackup(create), stale: stale), flags: .end)
        while true {
            let message = try nextMessage(stream, until: answerIsDue)
            if message.type == .backupChunk {
                guard let chunk = try? BackupChunk.decode(message.body) else { throw .unexpected }
                try body(chunk.data)
                connection.returnCredit(message.body.count, of: stream)
            } else {
                return try decodeReply(message)
            }
        }
    }

    /// Restores a cluster from the backup that `next` reads, chunk by chunk.
    package func restoreCluster(_ requested: RestoreCluster, _ next: () throws(Failure) -> Bytes?) throws(Failure)
        -> Reply
    {
        let stream = openRequestStream(try makeRequest(.restoreCluster(requested), stale: false), flags: [])
        while let portion = try next(), !hasMessage(on: stream) {
            connection.sendFrame(.backupChunk, stream: stream, BackupChunk(portion).encoded())
            while connection.heldBytes(of: stream) > 0, !hasMessage(on: stream) {
                _ = loop.run(
                    until: { [self] in connection.heldBytes(of: stream) == 0 || hasMessage(on: stream) },
                    limit: .seconds(1))
            }
        }
        if !hasMessage(on: stream) { connection.sendFrame(.backupChunk, stream: stream, flags: .end, Bytes()) }
        return try decodeReply(try self.nextMessage(stream, until: nil))
    }

    private func decodeReply(_ message: FramedMessage) throws(Failure) -> Reply {
        guard let reply = try Reply(message) else { throw .unexpected }
        return reply
    }
}
