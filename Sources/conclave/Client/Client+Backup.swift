import Bytes
import Link
import Linux
import Model
import Wire

// MARK: - Backups

extension Client {
    /// Has the daemon seal the cluster's state to `recipient`, and passes the file's bytes to `body` as they arrive.
    ///
    /// - Returns: the reply, with the index of the backup's last entry; only then is the backup complete.
    /// - Throws: `Failure` from the daemon, the connection or `body`.
    func createBackup(
        for recipient: BackupRecipient, stale: Bool, _ body: (Bytes) throws(Failure) -> Void
    ) throws(Failure) -> Reply {
        var create = CreateBackup()
        create.recipient = recipient
        let stream = openRequestStream(.createBackup(create), stale: stale, flags: .end)
        while true {
            let message = try nextMessage(stream, until: answerIsDue)
            if message.type == .backupChunk {
                guard let chunk = try? BackupChunk.decode(message.body) else { throw .unexpected }
                try body(chunk.data)
                multiplexer.returnCredit(message.body.count, of: stream)
                flushFrames()
            } else {
                return try decodeReply(message)
            }
        }
    }

    /// Restores a cluster from the backup that `next` reads, chunk by chunk.
    func restoreCluster(_ wish: RestoreCluster, _ next: () throws(Failure) -> Bytes?) throws(Failure) -> Reply {
        let stream = openRequestStream(.restoreCluster(wish), stale: false, flags: [])
        while let portion = try next(), !isAnswered(stream) {
            sendFrame(.backupChunk, stream: stream, BackupChunk(portion).encoded())
            while multiplexer.heldBytes(of: stream) > 0, !isAnswered(stream) {
                _ = loop.run(
                    until: { [self] in multiplexer.heldBytes(of: stream) == 0 || isAnswered(stream) },
                    limit: .seconds(1))
            }
        }
        if !isAnswered(stream) { sendFrame(.backupChunk, stream: stream, flags: .end, Bytes()) }
        return try decodeReply(try self.nextMessage(stream, until: nil))
    }

    private func isAnswered(_ stream: UInt32) -> Bool {
        isGone || messages.contains { $0.stream == stream || $0.type == .goodbye }
    }

    private func openRequestStream(_ operation: Operation, stale: Bool, flags: FrameFlags) -> UInt32 {
        let stream = multiplexer.openStream()
        sendFrame(.request, stream: stream, flags: flags, makeRequest(operation, stale: stale).encodedForWiping())
        return stream
    }

    private func decodeReply(_ message: FramedMessage) throws(Failure) -> Reply {
        if message.flags.contains(.error) {
            throw (try? Failure.decode(message.body)) ?? Failure(.unspecified, "the daemon refused the request")
        }
        guard message.type == .reply, let reply = try? Reply.decode(wiping: message.body) else { throw .unexpected }
        if let failure = reply.failure { throw failure }
        return reply
    }
}
