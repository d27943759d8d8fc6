import Meanings
import Model
import NodeAgent
import Relaying
import Transport
import Wire

extension Daemon {
    /// Answers a client that asks for this node's own paths, which needs no manager.
    ///
    /// - Returns: `false` if the frame is for another node, or is to be refused as such.
    func checkOwnPaths(_ frame: FramedMessage, from client: ChannelEnd) -> Bool {
        guard (try? CheckPaths.decode(frame.body))?.nodeID == NodeID.none,
            (try? client.origin.authorize(StreamKind.paths.permission)) != nil,
            case .inside(let node) = phase, let agent = node.inspectedAgent
        else { return false }
        agent.checkPaths(among: []) { [weak client, stream = frame.stream] report in
            guard let client, client.isOpen else { return }
            client.sendMessage(
                FramedMessage(type: .pathReport, stream: stream, flags: [.end, .response], body: report.encoded()))
        }
        return true
    }
}
