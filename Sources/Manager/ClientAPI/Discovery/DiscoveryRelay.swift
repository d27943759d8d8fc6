import Meanings
import Model

/// A node's end of discovery: passes its tasks' requests to the leader of its session, a page at a time.
///
/// Nothing waits for a leader and nothing is tried again: a gateway that gets `unavailable` serves its last view.
package struct DiscoveryRelay {
    package enum Event {
        /// `hasSession`: whether the node has a session with a leader.
        case asked(Request, on: StreamAddress, hasSession: Bool)
        /// `forward` has sent a client's request on this stream.
        case forwarded(StreamAddress, on: StreamAddress)
        /// `isUnread`: the client's connection is full.
        case replied(Reply, on: StreamAddress, isLast: Bool, isUnread: Bool)
        case clientClosed(ChannelID)
        case sessionLost
        case tick
    }

    package enum Effect: Equatable {
        case reply(Reply, to: StreamAddress, isLast: Bool)
        /// Sends a client's request on a new stream of the session's channel; answered at once by `forwarded`.
        case forward(Request, of: StreamAddress)
        /// Ends a stream at the leader.
        case cancel(StreamAddress)
    }

    private struct Relayed {
        let client: StreamAddress
        var request: Request
        var upstream: StreamAddress?
        /// `nil`: a watch that has begun.
        var deadline: Moment?
    }

    private var open: [Relayed] = []
    /// The tasks that were running when they were last listed, by ascending ID.
    private var running: [(id: TaskID, status: TaskStatus)] = []
    private var hasListedTasks = false

    package init() {}

    /// The client that waits for an answer on this stream of the link.
    package func client(awaiting stream: StreamAddress) -> ChannelID? {
        open.first { $0.upstream == stream }?.client.channel
    }

    /// Takes one event and returns what the driver must do, in order.
    package mutating func step(_ event: Event, at now: Moment) -> [Effect] {
        switch event {
        case .asked(var request, let client, let hasSession):
            if let failure = hasSession ? refusal(of: request) : .discoveryHasNoLeader {
                return [.reply(Reply(failure: failure), to: client, isLast: true)]
            }
            request.page = .first
            open.append(
                Relayed(client: client, request: request.bareDiscovery, deadline: now + DiscoveryLimits.pageTimeout))
            return [.forward(request.bareDiscovery, of: client)]
        case .forwarded(let client, let stream):
            if let index = open.firstIndex(where: { $0.client == client }) { open[index].upstream = stream }
            return []
        case .replied(_, let stream, _, isUnread: true):
            return endRequests(with: .discoveryIsBusy) { $0.upstream == stream }
        case .replied(let reply, let stream, let isLast, _):
            return passReply(reply, on: stream, isLast: isLast, at: now)
        case .clientClosed(let channel): return endRequests(with: nil) { $0.client.channel == channel }
        case .sessionLost: return endRequests(with: .discoveryHasNoLeader) { _ in true }
        case .tick:
            let failure = Failure(.unavailable, "the leader did not answer in time", try: "again in a few seconds")
            return endRequests(with: failure) { $0.deadline.map { $0 <= now } ?? false }
        }
    }

    private func refusal(of request: Request) -> Failure? {
        let own = open.filter { $0.request.task == request.task }
        let hasRoom =
            open.count < DiscoveryLimits.requestsOfNode && own.count < DiscoveryLimits.requestsOfTask
            && (!request.isWatch || own.count(where: \.request.isWatch) < DiscoveryLimits.watchesOfTask)
            // Watches last, and must leave room for lists.
            && (!request.isWatch || open.count(where: \.request.isWatch) < DiscoveryLimits.requestsOfNode / 2)
        return hasRoom ? nil : .discoveryIsBusy
    }

    private mutating func passReply(_ reply: Reply, on stream: StreamAddress, isLast: Bool, at now: Moment) -> [Effect]
    {
        guard let index = open.firstIndex(where: { $0.upstream == stream }) else { return [] }
        let client = open[index].client
        var reply = recallStates(in: reply, from: open[index].request.page)
        if reply.failure?.code == .notLeader { reply.failure?.code = .unavailable }
        open[index].deadline = nil
        guard isLast, reply.nextPage != .none else {
            if isLast { open.remove(at: index) }
            return [.reply(reply, to: client, isLast: isLast)]
        }
        open[index].request.page = reply.nextPage
        open[index].upstream = nil
        open[index].deadline = now + DiscoveryLimits.pageTimeout
        return [.forward(open[index].request, of: client), .reply(reply, to: client, isLast: false)]
    }

    /// Fills in the states that a new leader does not know. It may wait two leases for a dead node, and proxies must
    /// see the changes on all other nodes meanwhile.
    private mutating func recallStates(in reply: Reply, from start: PageID) -> Reply {
        guard case .tasks(var list)? = reply.result else { return reply }
        func offset(of page: PageID) -> Int {
            running.firstIndex { $0.id >= TaskID(high: page.high, low: page.low) } ?? running.count
        }
        let first = offset(of: start)
        let range = first..<(reply.nextPage == .none ? running.count : max(first, offset(of: reply.nextPage)))
        let earlier = Dictionary(running[range].map { ($0.id, $0.status) }) { $1 }
        var found: [(id: TaskID, status: TaskStatus)] = []
        for (index, shown) in list.tasks.enumerated() {
            guard let task = shown.task, var status = task.status else { continue }
            if status.state == .unspecified {
                guard hasListedTasks else { return Reply(failure: .statesAreUnknown) }
                status.state = .assigned
                status = earlier[task.id] ?? status
                list.tasks[index].task?.status = status
            }
            if status.state == .running { found.append((task.id, status)) }
        }
        running.replaceSubrange(range, with: found.sorted { $0.id < $1.id })
        if reply.nextPage == .none { hasListedTasks = true }
        var reply = reply
        reply.result = .tasks(list)
        return reply
    }

    /// - Parameter failure: the error to send to the clients; `nil`: they are gone.
    private mutating func endRequests(with failure: Failure?, where isOver: (Relayed) -> Bool) -> [Effect] {
        var effects: [Effect] = []
        for relayed in open where isOver(relayed) {
            if let stream = relayed.upstream { effects.append(.cancel(stream)) }
            if let failure { effects.append(.reply(Reply(failure: failure), to: relayed.client, isLast: true)) }
        }
        open.removeAll(where: isOver)
        return effects
    }
}
