import Linux
import Meanings
import Model
import Wire

// MARK: - Requests that wait for the daemon's disk

extension ClusterClient {
    private static let progressPause = Duration.seconds(2)

    /// Sends a request that creates, opens or erases the daemon's node. That takes dozens of durable writes, during which
    /// the daemon answers nothing; its waits for other nodes it ends by itself.
    ///
    /// - Parameters:
    ///   - patience: how long the daemon may stay silent.
    ///   - progress: called every few seconds with the daemon's own status; `nil`: the daemon is busy.
    package func sendSlowRequest(
        _ operation: Operation, patience: Duration, progress: (ClusterStatus?) -> Void
    ) throws(Failure) -> Reply {
        let stream = openRequestStream(try makeRequest(operation, stale: false), flags: .end)
        let question = Request(.getStatus(GetStatus { $0.local = true }), timeout: timeout)
        var heardAt = ContinuousClock.now
        var asked: UInt32?
        defer { if let asked { closeStream(asked) } }
        while !loop.run(until: { [self] in hasMessage(on: stream) }, limit: Self.progressPause) {
            if let open = asked {
                guard hasMessage(on: open) else {
                    guard ContinuousClock.now - heardAt < patience else { break }
                    progress(nil)
                    continue
                }
                heardAt = .now
                if case .status(let status)? = try Reply(try nextMessage(open, until: nil))?.result { progress(status) }
            }
            asked = openRequestStream(question, flags: .end)
        }
        guard let reply = try Reply(try nextMessage(stream, until: loop.now)) else { throw .unexpected }
        return reply
    }
}
