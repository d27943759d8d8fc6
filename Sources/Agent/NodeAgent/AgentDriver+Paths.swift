import Model
import Platform

// MARK: - Checking the network's paths

extension AgentDriver {
    package func receiveCheckPaths(_ frame: FramedMessage) {
        guard let check: CheckPaths = decodeFrame(frame) else { return }
        let (stream, token) = (frame.stream, environment.time.random())
        pathChecks[stream] = token
        checkPaths(among: Array(check.peers.prefix(CheckPaths.mostPeers + 1))) { [weak self] report in
            // By now the stream's number may belong to another request, on another link.
            guard let self, isLinked, pathChecks[stream] == token else { return }
            sendLastFrame(.pathReport, stream: stream, report)
            endPathCheck(stream)
        }
    }

    /// - Parameter peers: none: the nodes that this one shares a network or a port with.
    package func checkPaths(among peers: [NetworkPeer], done: @escaping (PathReport) -> Void) {
        guard let networks else { return done(PathReport(failure: Failure(.unavailable, "this node has no networks"))) }
        networks.checkPaths(among: peers, done: done)
    }

    func endPathCheck(_ stream: UInt32) {
        if pathChecks.removeValue(forKey: stream) != nil { link.closeStream(stream) }
    }
}
