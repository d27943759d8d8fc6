import Linux
import Model
import Wire

// MARK: - Network paths

extension ClusterClient {
    /// Has each of at most `CheckPaths.mostPeers` nodes try its paths to the others.
    ///
    /// - Parameter nodes: `[.none]`: the daemon tries the paths that it uses.
    /// - Returns: their reports, in order.
    /// - Throws: `Failure` from the connection.
    package func checkPaths(among nodes: [NodeID]) throws(Failure) -> [PathReport] {
        var check = CheckPaths()
        check.peers = nodes.map { id in NetworkPeer { $0.nodeID = id } }
        let streams = nodes.map { node in
            check.nodeID = node
            let stream = openStream()
            connection.sendFrame(.checkPaths, stream: stream, check.encoded())
            return stream
        }
        // A node waits a while before it reports a path as broken.
        let deadline = loop.now + timeout + .seconds(20)
        var reports: [PathReport] = []
        for stream in streams { reports.append(try awaitReport(stream, until: deadline)) }
        return reports
    }

    private func awaitReport(_ stream: UInt32, until deadline: Moment) throws(Failure) -> PathReport {
        let message: FramedMessage
        do throws(Failure) { message = try nextMessage(stream, until: deadline) } catch {
            guard error.code == .timedOut else { throw error }
            return PathReport(failure: Failure(.timedOut, "it did not answer in time"))
        }
        if message.type == .pathReport, let report = try? PathReport.decode(message.body) { return report }
        throw (try? Failure.decode(message.body)) ?? .unexpected
    }
}
