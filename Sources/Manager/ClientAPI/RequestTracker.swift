import Bytes
import ManagerState
import Meanings
import Model
import Queries
import Reporting
import Schedules
import Store
import Wire

/// The parts of a manager that only requests need, beside its `ManagerView`.
package protocol RequestView: ManagerView {
    var observations: Observations { get }
    /// `nil`: this manager does not lead.
    var leadingSince: Moment? { get }
    /// The time zones of schedules; `nil`: only UTC.
    var zones: (any ZoneDatabase)? { get }
    /// The cluster as its leader sees it.
    var clusterStatus: ClusterStatus { get }
    /// A keyed digest that binds a request's ID to its content; empty while this manager lacks the cluster's keys.
    func digest(of request: Request) -> Bytes
    /// Why this manager can't run a driver; `nil`: it is installed.
    func absence(ofDriver name: String) -> String?
}

/// The requests under way at one manager: from clients of its socket, and forwarded by other nodes.
///
/// A request that finds no leader, or loses it, is tried again with the same ID until its deadline; the store executes
/// an ID once (S5). `proto/README.md` §4.
///
///                  ┌──▶ forwarded ──────────────────────────────┐
///     asked ──▶ serve ──▶ confirming ──▶ listing ───────────────┼──▶ answered
///                ▲ └──▶ sealing, removing a member ──▶ proposed ─┘
///                │                                        └──deadline──▶ abandoned ──applied──▶ forgotten
///             waiting ◀── any state, when the leader or the room for an answer is missing
package struct RequestTracker {
    /// A request's number in this tracker; never reused.
    package typealias Number = UInt64

    /// The result of `seal`.
    package enum Sealed: Equatable, Sendable {
        /// Empty: the secret has this value already.
        case envelope(Bytes)
        /// The value equals an older version.
        case outdated(version: UInt64)
        /// The value is not a valid template.
        case refused(Failure)
        /// This manager lacks the cluster's keys.
        case noKeys
    }

    package enum Event {
        case asked(Request, on: StreamAddress, by: Origin)
        /// `forward` has sent the request on this stream.
        case forwarded(Number, on: StreamAddress)
        case replied(Reply, on: StreamAddress)
        /// The answer to `confirm`; `isCurrent` is false if no leader confirmed it.
        case confirmed(Number, isCurrent: Bool)
        case listed(Number, Result<Reply, Failure>)
        case sealed(Number, Sealed)
        case tokenMade(Number, Result<JoinToken, Failure>)
        case tokenVerified(Number, Result<TokenClaims, Failure>)
        case applied(Number, Result<Applied, Failure>)
        /// The answer to `removeMember`; `nil`: it is committed.
        case memberRemoved(Number, Failure?)
        case channelClosed(ChannelID)
        /// Another node leads, or none is known to.
        case leaderChanged
        /// Comes about ten times a second, and when `wakeAt` asked for it.
        case tick
        case stopping
    }

    package enum Effect {
        case reply(Reply, to: StreamAddress, isLast: Bool)
        /// Sends a request over a link, on a new stream; answered at once by `forwarded`.
        case forward(Number, Request, over: ChannelID)
        /// Waits until the store has applied everything that is committed now (ReadIndex).
        case confirm(Number)
        /// Reads a page of a list, on any thread; answered by `listed`.
        case list(Number, @Sendable () -> Result<Reply, Failure>)
        /// Seals the plan's value.
        case seal(Number, RequestPlanner.Planned)
        case makeToken(Number, Role)
        /// Has a program check an OIDC token's signature against the keys of `issuer`.
        case verifyToken(Number, SecretBox, issuer: String, from: String)
        case recordAccess(RecordAccess, by: Actor)
        case propose(Number, Proposal, sealed: Bytes)
        case removeMember(Number, MemberID)
        case transferLeadership
        case checkImages
        /// These five hand a stream over, and the tracker forgets its request.
        case preview(Proposal, sealed: Bytes, to: StreamAddress)
        case showToken(Handle, to: StreamAddress)
        case showUnlockKey(to: StreamAddress)
        case watchEvents(WatchEvents, to: StreamAddress)
        case sendBackup(CreateBackup, to: StreamAddress)
        case wakeAt(Moment)
    }

    /// Requests that wait or are forwarded, of all connections together; one more gets `managerIsBusy`. A single
    /// connection's requests are bounded by its multiplexer.
    static let maxInFlight = 4096
    /// A forwarded request gives up quickly: the manager that forwarded it tries again.
    static let forwardedTimeout = Duration.seconds(2)

    var open: [Number: OpenRequest] = [:]
    /// The requests in state `waiting`, in the order in which they began to wait.
    var waiting: [Number] = []
    /// The requests in state `forwarded`, by the stream on which their answer comes.
    var forwards: [StreamAddress: Number] = [:]
    /// The IDs of requests that are in the log and not yet applied.
    var proposedIDs: Set<RequestID> = []
    var generator: any RandomNumberGenerator
    /// The effects of the current event.
    var effects: [Effect] = []
    /// The requests of this manager's own clients, and those of them that failed for lack of a leader, time or room.
    package private(set) var counts: (asked: UInt64, unserved: UInt64) = (0, 0)
    /// Whether a `list` is unanswered. There is one at a time, since each holds a copy of the state.
    var isListing = false
    /// The requests that wait for that, in order.
    var listers: [Number] = []
    /// Kept between the pages of a report, or each page would read every service and user.
    var reportAccess: AccessIndex?
    private var lastNumber: Number = 0
    private var isStopped = false

    /// - Parameter generator: draws the IDs of requests and new objects.
    package init(generator: any RandomNumberGenerator) { self.generator = generator }

    /// Whether a forwarded request expects its answer on this stream.
    package func awaitsReply(on stream: StreamAddress) -> Bool { forwards[stream] != nil }

    /// Takes one event and returns what the driver must do, in order.
    package mutating func step(_ event: Event, _ view: some RequestView) -> [Effect] {
        switch event {
        case .asked(let request, let stream, let origin): admitRequest(request, on: stream, by: origin, view)
        case .forwarded(let number, let stream): if open[number] != nil { forwards[stream] = number }
        case .replied(let reply, let stream): replyReceived(reply, on: stream, view)
        case .confirmed(let number, let isCurrent): readConfirmed(number, isCurrent, view)
        case .listed(let number, let page): pageListed(number, page, view)
        case .sealed(let number, let sealed): valueSealed(number, sealed, view)
        case .tokenMade(let number, let token): tokenMade(number, token, view)
        case .tokenVerified(let number, let claims): tokenVerified(number, claims, view)
        case .applied(let number, let result): proposalEnded(number, result, view)
        case .memberRemoved(let number, let failure): memberRemoved(number, failure, view)
        case .channelClosed(let channel): takeBackForwards { stream, _ in stream.channel == channel }
        case .leaderChanged:
            // A leader that is stopped or cut off keeps its channel, and would never answer.
            let leader = view.leader
            takeBackForwards { _, asked in asked.forwardedTo != leader }
        case .tick: retryRequests(view)
        case .stopping: failAllRequests(view)
        }
        defer { effects = [] }
        return effects
    }
}

// MARK: - Arriving

extension RequestTracker {
    private mutating func admitRequest(
        _ request: Request, on stream: StreamAddress, by origin: Origin, _ view: some RequestView
    ) {
        lastNumber += 1
        var request = request
        if origin.user != nil { request.task = .none }
        var asked = OpenRequest(number: lastNumber, request: request, replyTo: stream)
        if origin.node == nil { counts.asked += 1 } else { asked.isForwarded = true }
        if let refusal = refusal(of: request, by: origin) { return failRequest(asked, refusal) }
        if let node = origin.node {
            asked.request.via = node
            asked.deadline = view.now + Self.forwardedTimeout
            // A manager that has just joined lacks the keys for the digest.
            if request.digest.isEmpty { asked.request.digest = view.digest(of: request) }
        } else {
            completeLocalRequest(&asked, by: origin, view)
        }
        serveRequest(asked, view)
    }

    private func refusal(of request: Request, by origin: Origin) -> Failure? {
        do throws(Failure) { try origin.authorize(request.permission) } catch { return error }
        // Only `DiscoveryServer` answers a task: nothing is cut down here.
        if request.task != .none { return Failure(.denied, "a task may not make that request") }
        if isStopped { return .managerStops }
        if waiting.count + forwards.count >= Self.maxInFlight { return .managerIsBusy }
        if origin.node == nil { return nil }
        guard request.digest.count > Request.digestBytes else { return nil }
        return Failure(.invalid, "the request's digest is too long")
    }

    /// Overwrites the fields that only a manager may set.
    private mutating func completeLocalRequest(_ asked: inout OpenRequest, by origin: Origin, _ view: some RequestView)
    {
        asked.request.actor = view.actor(of: origin)
        asked.request.caller = nil
        if case .logIn(var login)? = asked.request.operation, case .stranger(let key, _) = origin {
            login.key = key
            asked.request.operation = .logIn(login)
        }
        asked.hidesHashes = (try? origin.authorize(Permission(.read, .secret))) == nil
        asked.request.via = .none
        asked.request.page = asked.request.isChange ? .none : .first
        // With an ID a change is executed once, also when this manager has to ask a second leader.
        if asked.request.isChange, asked.request.id == .none { asked.request.id = RequestID(random: &generator) }
        asked.request.digest = view.digest(of: asked.request)
        // A client that has seen no index is making its first attempt. Index 0 would look older than the store's
        // memory.
        asked.isKnownOwn = asked.request.known == .zero
        if asked.isKnownOwn { asked.request.known = view.store.index }
        asked.deadline = view.now + asked.request.effectiveTimeout
    }

    /// Starts one attempt: here, at the leader, or later.
    mutating func serveRequest(_ asked: OpenRequest, _ view: some RequestView) {
        guard let backlog = view.backlog(of: asked.replyTo.channel) else { return }
        if asked.request.page > .first, !asked.isForwarded, backlog.isFull {
            return keepWaiting(asked, because: .pagesUnread)
        }
        var asked = asked
        asked.reason = nil
        switch asked.request.route {
        case .here, .leader: if view.isLeading { leadRequest(asked, view) } else { forwardRequest(asked, view) }
        case .anyManager where asked.request.stale: answerFromStore(asked, view)
        case .anyManager where view.isLeading || view.leader != nil: confirmLeader(for: asked, then: .read)
        case .anyManager: keepWaiting(asked)
        }
    }
}

// MARK: - Forwarding

extension RequestTracker {
    mutating func forwardRequest(_ asked: OpenRequest, _ view: some RequestView) {
        // One hop only: the manager that forwarded the request looks for the leader itself.
        guard !asked.isForwarded else { return failRequest(asked, .notLeader.namingFullDisks(view)) }
        guard let (node, channel) = view.leaderLink ?? fallbackLink(for: asked.request, view) else {
            return keepWaiting(asked)
        }
        guard view.backlog(of: channel)?.isCongested == false else {
            return keepWaiting(asked, because: .managerIsBusy)
        }
        let bytes = asked.request.encodedSize
        guard bytes <= Limits.messageBytes else {
            return failRequest(asked, Failure(.invalid, "the request is too large (\(bytes) bytes)"))
        }
        var asked = asked
        asked.attempts += 1
        keepRequest(asked, as: .forwarded(to: node))
        effects.append(.forward(asked.number, asked.request, over: channel))
    }

    /// A manager that is no longer a member hears from no leader, so it asks any manager whether it may leave.
    private mutating func fallbackLink(
        for request: Request, _ view: some RequestView
    ) -> (node: NodeID, channel: ChannelID)? {
        guard request.isLeaving, let node = view.linkedManagers.randomElement(using: &generator) else { return nil }
        return view.link(to: node).map { (node, $0) }
    }

    private mutating func replyReceived(_ reply: Reply, on stream: StreamAddress, _ view: some RequestView) {
        guard let number = forwards.removeValue(forKey: stream), var asked = takeRequest(number) else { return }
        asked.leadersObstacle = reply.failure?.code == .notLeader ? reply.failure?.why ?? "" : ""
        if asked.isUndecided(after: reply) { return keepWaiting(asked) }
        if reply.failure?.code == .unknownOutcome, asked.isKnownOwn, asked.attempts == 1 {
            // This was the first attempt, so nothing was executed: this manager's index is just that far behind.
            asked.isKnownOwn = false
            asked.request.known = reply.index
            return keepWaiting(asked)
        }
        answerWithPage(asked, reply, view)
    }

    /// Lets forwarded requests wait for another attempt; a late reply to the earlier one is ignored.
    private mutating func takeBackForwards(where isLost: (StreamAddress, OpenRequest) -> Bool) {
        let lost = forwards.filter { stream, number in open[number].map { isLost(stream, $0) } ?? true }
        for (stream, number) in lost.sorted(by: { $0.value < $1.value }) {
            forwards[stream] = nil
            if let asked = takeRequest(number) { keepWaiting(asked) }
        }
    }
}

// MARK: - Waiting and giving up

extension RequestTracker {
    /// - Parameter reason: the failure to report at the deadline; `nil`: the request waits for a leader.
    mutating func keepWaiting(_ asked: OpenRequest, because reason: Failure? = nil) {
        var asked = asked
        if let reason { asked.reason = reason }
        waiting.append(asked.number)
        keepRequest(asked, as: .waiting)
    }

    private mutating func retryRequests(_ view: some RequestView) {
        let now = view.now
        takeBackForwards { _, asked in now >= asked.deadline }
        abandonLateProposals(view)
        let due = waiting
        waiting = []
        for number in due {
            if let asked = takeRequest(number) { retryRequest(asked, view) }
        }
    }

    mutating func retryRequest(_ asked: OpenRequest, _ view: some RequestView) {
        guard view.now >= asked.deadline else { return serveRequest(asked, view) }
        // The manager that forwarded the request asks again until its own deadline.
        if asked.isForwarded {
            return failRequest(
                asked, Failure(.notLeader, "this manager could not answer in time").namingFullDisks(view))
        }
        endUnanswered(asked, asked.reason ?? (view.isLed ? .leaderIsNotReady : .noLeader.namingMissing(view)), view)
    }

    /// Answers clients whose deadline passes while their entry waits for disks. A forwarder does that for its own.
    private mutating func abandonLateProposals(_ view: some RequestView) {
        let now = view.now
        let late = open.filter { $0.value.isProposed && !$0.value.isForwarded && now >= $0.value.deadline }
        for (_, asked) in late.sorted(by: { $0.key < $1.key }) {
            let cause = view.hasRoom ? "too few managers have stored it so far" : "the leader's disk is full"
            failRequest(
                asked, .unknownOutcome(why: "\(cause); the change may still be made later").namingFullDisks(view))
            keepRequest(asked, as: .abandoned)
        }
    }

    private mutating func failAllRequests(_ view: some RequestView) {
        isStopped = true
        for (_, asked) in open.sorted(by: { $0.key < $1.key }) {
            if case .abandoned = asked.state { continue }
            endUnanswered(asked, .managerStops, view)
        }
        open = [:]
        waiting = []
        forwards = [:]
        proposedIDs = []
    }

    /// Ends a request that got no verdict. A change that reached a leader may have been executed.
    private mutating func endUnanswered(_ asked: OpenRequest, _ failure: Failure, _ view: some RequestView) {
        // A request to leave has no unknown outcome: if the manager keeps running, the leader adds it again.
        let isUnknown = asked.attempts > 0 && asked.request.isChange && !asked.request.isLeaving
        let verdict = isUnknown ? Failure.unknownOutcome(why: "the leader did not answer in time") : failure
        failRequest(asked, verdict.namingFullDisks(view, reported: asked.leadersObstacle))
    }
}

// MARK: - Answering

extension RequestTracker {
    /// Answers a request for objects from the store as it is now.
    mutating func answerFromStore(_ asked: OpenRequest, _ view: some RequestView) {
        var asked = asked
        do throws(Failure) { _ = try admitUser(of: &asked, view) } catch { return refuseRequest(asked, error, view) }
        switch asked.request.operation {
        case .watchEvents(let watch): effects.append(.watchEvents(watch, to: asked.replyTo))
        case .createBackup(let create): effects.append(.sendBackup(create, to: asked.replyTo))
        case .getJoinToken(let get): showStandingToken(get.role, asked, view)
        case .getUnlockKey:
            guard let cluster = view.store.cluster, cluster.lock?.autolock == true else {
                return failRequest(asked, .noUnlockKey)
            }
            guard cluster.keyState?.isRotating(.unlock) != true else {
                return keepWaiting(asked, because: .keyIsRotating)
            }
            effects.append(.showUnlockKey(to: asked.replyTo))
        case _ where view.backlog(of: asked.replyTo.channel)?.isCongested == true:
            keepWaiting(asked, because: .managerIsBusy)
        case .readAudit(let read):
            do throws(Failure) {
                let page = try view.store.readAudit(read)
                answerRequest(
                    asked,
                    Reply {
                        $0.index = view.store.index
                        $0.result = .audit(page)
                    })
            } catch {
                failRequest(asked, error)
            }
        default: listPage(asked, view)
        }
    }

    mutating func showStandingToken(_ role: Role, _ asked: OpenRequest, _ view: some RequestView) {
        guard role == .worker || role == .manager else { return failRequest(asked, Failure(.invalid, "unknown role")) }
        guard let token = view.store.cluster?.standingToken(role) else {
            return keepWaiting(asked, because: .keyIsRotating)
        }
        effects.append(.showToken(token.handle, to: asked.replyTo))
    }

    /// Answers with a reply that may be one page of several. The client's own manager asks for the next page.
    mutating func answerWithPage(_ asked: OpenRequest, _ reply: Reply, _ view: some RequestView) {
        let reply = asked.hidesHashes ? reply.withoutHashes : reply
        guard reply.nextPage != .none, !asked.isForwarded, reply.encodedSize <= Limits.messageBytes else {
            return answerRequest(asked, reply)
        }
        effects.append(.reply(reply, to: asked.replyTo, isLast: false))
        var asked = asked
        asked.request.page = reply.nextPage
        asked.deadline = view.now + asked.request.effectiveTimeout
        keepWaiting(asked)
        // The next page is read in a later turn, so that consensus is served between two pages.
        effects.append(.wakeAt(view.now + .milliseconds(1)))
    }

    mutating func answerRequest(_ asked: OpenRequest, _ reply: Reply) {
        let bytes = reply.encodedSize
        guard bytes > Limits.messageBytes else { return sendLastReply(asked, reply) }
        failRequest(
            asked,
            Failure(
                .invalid, "the answer has \(bytes) bytes; the limit is \(Limits.messageBytes)",
                try: "ask for less: by name, or with --filter"))
    }

    mutating func failRequest(_ asked: OpenRequest, _ failure: Failure) {
        sendLastReply(asked, Reply(failure: failure))
    }

    private mutating func sendLastReply(_ asked: OpenRequest, _ reply: Reply) {
        if reply.failure?.leavesOutcomeUnknown == true, !asked.isForwarded { counts.unserved += 1 }
        effects.append(.reply(reply, to: asked.replyTo, isLast: true))
    }

    /// Takes a request out of the tracker. The caller answers it, hands it over, or puts it back with `keepRequest`.
    mutating func takeRequest(_ number: Number) -> OpenRequest? { open.removeValue(forKey: number) }

    mutating func keepRequest(_ asked: OpenRequest, as state: OpenRequest.State) {
        var asked = asked
        asked.state = state
        open[asked.number] = asked
    }
}
