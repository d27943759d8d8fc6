import ClientAPI
import Meanings
import Model
import Platform
import Transport
import Wire

/// Carries out the effects of a node's `DiscoveryRelay`, between the discovery socket and the session's channel.
final class DiscoveryDriver {
    private let time: any Time
    private var relay = DiscoveryRelay()
    private var clients: [ChannelID: ChannelEnd] = [:]
    private var session: ChannelEnd?
    /// The latest streams of the session that were given up.
    private var cancelled: [UInt32] = []

    init(_ time: any Time) { self.time = time }

    func followSession(to channel: ChannelEnd?) {
        stepRelay(.sessionLost)
        session = channel
        cancelled = []
    }

    func relayRequest(_ request: Request, on stream: UInt32, from client: ChannelEnd) {
        guard client.isOpen else { return }
        clients[client.number] = client
        stepRelay(.asked(request, on: client.streamAddress(stream), hasSession: session != nil))
    }

    /// `false`: the frame answers no task's request.
    func takeReply(_ frame: FramedMessage, from channel: ChannelEnd) -> Bool {
        let stream = channel.streamAddress(frame.stream)
        guard let client = relay.client(awaiting: stream) else {
            // A cancellation can overtake its request, and the leader then begins a watch that nobody reads.
            if channel === session, !frame.isLast, cancelled.contains(frame.stream) { cancelStream(frame.stream) }
            return false
        }
        let reply =
            (try? Reply.decode(frame.body, elements: .max))
            ?? Reply(failure: Failure(.integrity, "the leader's answer is malformed"))
        stepRelay(.replied(reply, on: stream, isLast: frame.isLast, isUnread: clients[client]?.isFull != false))
        return true
    }

    func clientClosed(_ client: ChannelEnd) {
        if clients.removeValue(forKey: client.number) != nil { stepRelay(.clientClosed(client.number)) }
    }

    func checkDeadlines() { stepRelay(.tick) }

    private func stepRelay(_ event: DiscoveryRelay.Event) {
        for effect in relay.step(event, at: time.now) {
            switch effect {
            case .reply(let reply, let client, let isLast):
                clients[client.channel]?.sendReply(reply, stream: client.stream, isLast: isLast)
            case .forward(let request, let client):
                guard let session, session.isOpen else { continue }
                let stream = session.openStream()
                stepRelay(.forwarded(client, on: session.streamAddress(stream)))
                session.sendFrame(.request, stream: stream, flags: .end, request.encoded())
            case .cancel(let stream):
                guard let session, session.isOpen, session.number == stream.channel else { continue }
                cancelled = cancelled.suffix(255) + [stream.stream]
                cancelStream(stream.stream)
            }
        }
    }

    private func cancelStream(_ stream: UInt32) {
        session?.failStream(Failure(.unavailable, "the task no longer waits"), stream: stream)
    }
}
