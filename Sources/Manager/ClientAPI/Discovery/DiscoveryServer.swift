import ManagerState
import Meanings
import Model
import Queries
import Store
import Wire

/// The leader's end of discovery: answers what nodes ask for their tasks, cut down. It exists for one term.
///
/// It shares no bound with `RequestTracker`. Nodes take turns, one page each, at a rate that all of them share, so a
/// hostile worker delays another node by a page and an operator hardly at all. Reads are not confirmed by a quorum: a
/// deposed leader's answer is no older than the last view that a gateway would serve instead.
package struct DiscoveryServer {
    package enum Event {
        case asked(Request, on: StreamAddress, by: NodeID)
        case cancelled(StreamAddress)
        case channelClosed(ChannelID)
        case storeChanged
        case wake
        case stopping
    }

    package typealias Effect = EventWatchers.Effect

    private struct Question {
        let stream: StreamAddress
        let node: NodeID
        let request: Request
        /// Set once a watch has begun.
        var watch: EventWatchers?
    }

    /// The open questions on one node's link.
    private struct Asker {
        var due: [Question] = []
        /// Watches that wait for a change.
        var resting: [Question] = []
    }

    private var askers: [ChannelID: Asker] = [:]
    /// The links that have due questions, in the order of their turns.
    private var turns: [ChannelID] = []
    /// When the resting watches become due.
    private var watchWakeAt: Moment?
    private var allowance: (bytes: Int, at: Moment)

    package init(at now: Moment) { allowance = (DiscoveryLimits.burstBytes, now) }

    /// Takes one event and returns what the driver must do, in order.
    package mutating func step(_ event: Event, _ view: some RequestView) -> [Effect] {
        var effects: [Effect] = []
        switch event {
        case .asked(let request, let stream, let node):
            let count = askers[stream.channel].map { $0.due.count + $0.resting.count } ?? 0
            guard count < DiscoveryLimits.requestsOfNode else { return [Self.refusal(.discoveryIsBusy, stream)] }
            guard request.isDiscovery else { return [Self.refusal(Self.denial, stream)] }
            enqueue([Question(stream: stream, node: node, request: request.bareDiscovery)], on: stream.channel)
            effects = takeTurns(view)
        case .cancelled(let stream):
            askers[stream.channel]?.due.removeAll { $0.stream == stream }
            askers[stream.channel]?.resting.removeAll { $0.stream == stream }
            if askers[stream.channel]?.due.isEmpty == true { turns.removeAll { $0 == stream.channel } }
        case .channelClosed(let channel):
            if askers.removeValue(forKey: channel) != nil { turns.removeAll { $0 == channel } }
        case .storeChanged: if !askers.isEmpty { scheduleWatchWake(view) }
        case .wake:
            if let watchWakeAt, watchWakeAt <= view.now { rouseWatches() }
            effects = takeTurns(view)
        case .stopping:
            let streams = askers.values.flatMap { $0.due + $0.resting }.map(\.stream).sorted()
            self = Self(at: view.now)
            return streams.map { Self.refusal(.discoveryHasNoLeader, $0) }
        }
        if let wake = turns.isEmpty ? watchWakeAt : view.now + .milliseconds(1) { effects.append(.wakeAt(wake)) }
        return effects
    }

    private static func refusal(_ failure: Failure, _ stream: StreamAddress) -> Effect {
        .reply(Reply(failure: failure), to: stream, isLast: true)
    }
}

// MARK: - Taking turns

extension DiscoveryServer {
    private mutating func enqueue(_ questions: [Question], on channel: ChannelID) {
        if askers[channel]?.due.isEmpty != false, !questions.isEmpty { turns.append(channel) }
        askers[channel, default: Asker()].due += questions
    }

    private mutating func scheduleWatchWake(_ view: some RequestView) {
        if watchWakeAt == nil { watchWakeAt = view.now + DiscoveryLimits.eventPause }
    }

    private mutating func rouseWatches() {
        watchWakeAt = nil
        askers = askers.filter { !$1.due.isEmpty || !$1.resting.isEmpty }
        for channel in askers.keys.sorted() {
            enqueue(askers[channel]?.resting ?? [], on: channel)
            askers[channel]?.resting = []
        }
    }

    private mutating func takeTurns(_ view: some RequestView) -> [Effect] {
        let now = view.now
        let earned = Int(min((now - allowance.at).milliseconds, 1000)) * DiscoveryLimits.bytesPerMillisecond
        allowance = (min(allowance.bytes + earned, DiscoveryLimits.burstBytes), now)
        var effects: [Effect] = []
        while allowance.bytes > 0, !turns.isEmpty {
            let channel = turns.removeFirst()
            guard let question = askers[channel]?.due.removeFirst() else { continue }
            if askers[channel]?.due.isEmpty == false { turns.append(channel) }
            allowance.bytes -= DiscoveryLimits.answerBytes
            do throws(Failure) {
                for (reply, isLast) in try readAnswers(to: question, view) {
                    allowance.bytes -= reply.encodedSize
                    effects.append(.reply(reply.discovered, to: question.stream, isLast: isLast))
                }
            } catch {
                effects.append(Self.refusal(error, question.stream))
            }
        }
        return effects
    }
}

// MARK: - Answering

extension DiscoveryServer {
    private static let denial = Failure(
        .denied, "that task may not discover the cluster", why: "this node runs no such task with Docker's API",
        try: "conclave service update --docker-api discover")

    /// The uncut replies of one turn. The right is checked at each turn, so a watch ends with its task.
    private mutating func readAnswers(to question: Question, _ view: some RequestView) throws(Failure) -> [(
        Reply, Bool
    )] {
        let store = view.store
        guard view.sessionChannel(of: question.node) == question.stream.channel else { throw .discoveryHasNoLeader }
        guard let task = store.task(question.request.task), task.nodeID == question.node, !task.hasEnded,
            let spec = task.spec, spec.usesGateway, let node = store.node(question.node), !node.isCompromised
        else { throw Self.denial }
        guard view.backlog(of: question.stream.channel)?.isFull == false else { throw .discoveryIsBusy }
        switch question.request.operation {
        case .watchEvents(let watch): return readEvents(watch, for: question, view)
        case .getStatus:
            let status = ClusterStatus(discoveredBy: node, view)
            return [
                (
                    Reply {
                        $0.index = store.index
                        $0.result = .status(status)
                    }, true
                )
            ]
        default: return [(try readPage(for: question, view), true)]
        }
    }

    private mutating func readEvents(_ requested: WatchEvents, for question: Question, _ view: some RequestView) -> [(
        Reply, Bool
    )] {
        var question = question
        var watch = question.watch ?? EventWatchers()
        var replies: [(Reply, Bool)] = []
        for effect in watch.step(question.watch == nil ? .watching(requested, on: question.stream) : .wake, view) {
            switch effect {
            case .reply(let reply, _, let isLast): replies.append((reply, isLast))
            case .wakeAt: scheduleWatchWake(view)
            }
        }
        question.watch = watch
        if replies.last?.1 != true { askers[question.stream.channel]?.resting.append(question) }
        return replies
    }

    /// A proxy would drop a running task that is shown as assigned. A task whose node has not reported therefore gets
    /// no state at all, and the asking node fills in what it last saw.
    private func readPage(for question: Question, _ view: some RequestView) throws(Failure) -> Reply {
        let isAwaited = { (node: NodeID) in node != .none && view.presence(of: node) == .awaited }
        if TaskReports.areAwaited(by: question.request, view) { throw .statesAreUnknown }
        var page = try RequestPlanner(view.store, zones: view.zones).readList(
            question.request, view.observations, asked: question.node)
        guard case .tasks(var list)? = page.result else { return page }
        for (index, shown) in list.tasks.enumerated() {
            guard let task = shown.task, task.state == .assigned, isAwaited(task.nodeID) else { continue }
            list.tasks[index].task?.status?.state = .unspecified
        }
        page.result = .tasks(list)
        return page
    }
}

extension Request {
    /// A task's request for one page, without the other fields, whose size the asker chooses.
    var bareDiscovery: Request {
        var bare = Request()
        bare.task = task
        bare.page = max(page, .first)
        switch operation {
        case .getStatus: bare.operation = .getStatus(GetStatus())
        case .watchEvents(let watch):
            bare.operation = .watchEvents(
                WatchEvents {
                    $0.since = watch.since
                    $0.until = watch.until
                })
        default: bare.operation = operation
        }
        return bare
    }
}
