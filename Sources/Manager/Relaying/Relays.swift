import ManagerState
import Meanings
import Model
import Store
import Wire

/// The streams of `exec`, logs, resource usage, path checks and engine surveys that pass through one manager:
/// client ↔ its manager ↔ leader ↔ worker.
///
/// The *asker* is the stream on the client's side; a *leg* is a stream that this manager opened on the task's side.
/// Messages pass unchanged, except for a `LogMask`, and a sender gets credit when the other side has room. A lost channel
/// ends its streams, and nothing is replayed. `proto/README.md` §6.
///
///     opened ──▶ pending ──connected──▶ joined to one leg ──last message, or a lost channel──▶ gone
///        │         ⟲ no leader yet                                                              ▲
///        └──logs, at the leader──▶ reading, with one leg for each task (`LogReader`) ───────────┘
package struct Relays {
    /// The number of one `connect`; never reused.
    package typealias Dial = UInt64

    package enum Event {
        /// A client, or another manager for its client, opened a stream.
        case opened(StreamOpening, on: StreamAddress, byClient: Bool)
        /// A later message of a stream for which `carries` is true.
        case received(FramedMessage, from: ChannelID)
        /// The answer to `connect`: the new stream; `nil`: no connection could be opened.
        case connected(Dial, StreamAddress?)
        case channelClosed(ChannelID)
        case turnEnded
        case wake
        /// A user may have lost a right.
        case rightsChanged
    }

    package enum Effect: Equatable {
        case send(FramedMessage, to: ChannelID)
        /// Opens a stream on the bulk connection beside this channel.
        case connect(Dial, beside: ChannelID)
        case returnCredit(bytes: Int, StreamAddress)
        /// Forgets a stream, with the data that waits for its credit.
        case closeStream(StreamAddress)
        /// Forgets a stream whose last message was sent, unless data still waits for its credit.
        case finishStream(StreamAddress)
        /// Wipes a message that is not passed on.
        case discard(FramedMessage)
        /// At the leader: puts an `exec` on record.
        case recordExec(RecordExec, by: Actor?)
        /// At the leader: puts a refusal, or the reading of logs, on record.
        case recordAccess(RecordAccess, by: Actor)
        /// Asks for `turnEnded`, once this turn's messages have been queued.
        case awaitEndOfTurn
        case wakeAt(Moment)
    }

    /// An asker that has no leg yet.
    struct Pending {
        enum Wait {
            case leader(retryAt: Moment)
            case connection(Dial, isToLeader: Bool)
        }

        var opening: StreamOpening
        let isClient: Bool
        /// When the asker stops looking for a leader.
        let deadline: Moment
        var wait: Wait
        /// The messages that came meanwhile, in order.
        var early: [FramedMessage] = []
    }

    /// The other end of a stream.
    struct Link {
        let kind: StreamKind
        let other: StreamAddress
    }

    /// A sender gets no credit while this many bytes of its stream wait for the receiver.
    static let heldBytes = 128 * 1024
    static let leaderTimeout = Duration.seconds(10)
    private static let leaderPause = Duration.milliseconds(100)
    /// How often a receiver without room is checked again.
    private static let creditPause = Duration.milliseconds(10)
    /// The largest opening, which leaves room for the fields that managers add.
    static let maxOpeningBytes = Limits.messageBytes - 65_536
    /// Messages that may wait for a leg; data is bounded by its credit before that.
    static let maxEarly = 1024

    /// An asker is in exactly one of these three.
    var pending: [StreamAddress: Pending] = [:]
    var joined: [StreamAddress: Link] = [:]
    var readers: [StreamAddress: LogReader] = [:]
    /// At the leader: those of the askers who are users.
    var rights: [StreamAddress: StreamRight] = [:]
    /// The asker of each leg.
    var legs: [StreamAddress: Link] = [:]
    /// The asker of each `connect` that is under way.
    private var dials: [Dial: StreamAddress] = [:]
    private var lastDial: Dial = 0
    /// Credit that each sender has yet to get back, and the receiver whose room it waits for.
    var owed: [StreamAddress: (bytes: Int, receiver: StreamAddress)] = [:]
    /// The effects of the current event.
    var effects: [Effect] = []

    package init() {}

    /// Whether a stream passes through here. Otherwise it ends at this node, or is over.
    package func carries(_ stream: StreamAddress) -> Bool {
        legs[stream] != nil || joined[stream] != nil || readers[stream] != nil || pending[stream] != nil
    }

    /// Takes one event and returns what the driver must do, in order.
    package mutating func step(_ event: Event, _ view: some ManagerView) -> [Effect] {
        switch event {
        case .opened(let opening, let asker, let isClient): openRelay(opening, on: asker, isClient: isClient, view)
        case .received(let message, let channel): relayMessage(message, from: channel, view)
        case .connected(let dial, let leg): legConnected(dial, leg, view)
        case .channelClosed(let channel): dropStreams(of: channel, view)
        case .rightsChanged: recheckRights(view)
        case .turnEnded:
            endSlowestReaders(view)
            returnOwedCredit(view)
        case .wake:
            retryPending(view)
            pollReaders(view)
            returnOwedCredit(view)
        }
        defer { effects = [] }
        return effects
    }
}

// MARK: - Opening

extension Relays {
    private mutating func openRelay(
        _ opening: StreamOpening, on asker: StreamAddress, isClient: Bool, _ view: some ManagerView
    ) {
        // A peer may reuse the number of a stream that it has ended with an error.
        dropAsker(asker)
        guard opening.message(stream: 0).body.count <= Self.maxOpeningBytes else {
            return refuseAsker(asker, opening.kind, Failure(.invalid, "the command is too long"))
        }
        pending[asker] = Pending(
            opening: opening, isClient: isClient, deadline: view.now + Self.leaderTimeout,
            wait: .leader(retryAt: view.now))
        routePending(asker, view)
    }

    /// Connects an asker to its task at the leader, and to the leader elsewhere.
    private mutating func routePending(_ asker: StreamAddress, _ view: some ManagerView) {
        guard let relay = pending[asker] else { return }
        do throws(Failure) {
            if view.isLeading { return try routeToTask(relay.opening, asker, view) }
            // One hop only: another manager looks for the leader itself.
            guard relay.isClient, view.now < relay.deadline else {
                throw Failure(.unavailable, "The swarm does not have a leader")
            }
            guard let leader = view.leaderLink else { return awaitLeader(asker, view) }
            let dial = dialLeg(for: asker, beside: leader.channel)
            pending[asker]?.wait = .connection(dial, isToLeader: true)
        } catch {
            refuseAsker(asker, relay.opening.kind, error)
        }
    }

    private mutating func routeToTask(
        _ opening: StreamOpening, _ asker: StreamAddress, _ view: some ManagerView
    ) throws(Failure) {
        var opening = opening
        if case .exec(let start) = opening { opening = .exec(try start.namingTask(view)) }
        let right = try admitUser(of: opening, view)
        rights[asker] = right
        let session: ChannelID
        switch opening {
        case .logs(let start): return try addReader(start, on: asker, with: right, view)
        case .exec(var start):
            session = try start.route(view)
            pending[asker]?.opening = .exec(start)
            effects.append(.recordExec(start.record, by: start.actor))
        case .lastOutput(var request):
            session = try request.route(view)
            pending[asker]?.opening = .lastOutput(request)
        case .usage(var request):
            session = try request.route(view)
            pending[asker]?.opening = .usage(request)
        case .paths(var check):
            session = try check.route(view)
            pending[asker]?.opening = .paths(check)
        case .survey(var request):
            session = try request.route(view)
            pending[asker]?.opening = .survey(request)
        }
        let dial = dialLeg(for: asker, beside: session)
        pending[asker]?.wait = .connection(dial, isToLeader: false)
    }

    private mutating func awaitLeader(_ asker: StreamAddress, _ view: some ManagerView) {
        let moment = view.now + Self.leaderPause
        pending[asker]?.wait = .leader(retryAt: moment)
        effects.append(.wakeAt(moment))
    }

    private mutating func retryPending(_ view: some ManagerView) {
        for asker in pending.keys.sorted() {
            guard case .leader(let moment)? = pending[asker]?.wait else { continue }
            if moment <= view.now { routePending(asker, view) } else { effects.append(.wakeAt(moment)) }
        }
    }

    mutating func dialLeg(for asker: StreamAddress, beside channel: ChannelID) -> Dial {
        lastDial += 1
        dials[lastDial] = asker
        effects.append(.connect(lastDial, beside: channel))
        return lastDial
    }

    private mutating func legConnected(_ dial: Dial, _ leg: StreamAddress?, _ view: some ManagerView) {
        guard let asker = dials.removeValue(forKey: dial) else { return }
        if let task = readers[asker]?.dials.removeValue(forKey: dial) {
            return readTask(task, on: leg, for: asker, view)
        }
        guard let relay = pending[asker], case .connection(dial, let isToLeader) = relay.wait else {
            // The asker went away while the connection was being opened.
            if let leg { effects.append(.closeStream(leg)) }
            return
        }
        guard let leg else {
            // A manager that is gone may count as the leader for a while.
            if isToLeader { return awaitLeader(asker, view) }
            let failure = Failure(.unavailable, "no connection to the \(relay.opening.kind.target) could be opened")
            return refuseAsker(asker, relay.opening.kind, failure)
        }
        pending[asker] = nil
        joined[asker] = Link(kind: relay.opening.kind, other: leg)
        openLeg(leg, with: relay.opening, for: asker)
        for message in relay.early { relayMessage(message, from: asker.channel, view) }
    }

    mutating func openLeg(_ leg: StreamAddress, with opening: StreamOpening, for asker: StreamAddress) {
        legs[leg] = Link(kind: opening.kind, other: asker)
        effects.append(.send(opening.message(stream: leg.stream), to: leg.channel))
    }
}

// MARK: - Passing messages on

extension Relays {
    private mutating func relayMessage(_ message: FramedMessage, from channel: ChannelID, _ view: some ManagerView) {
        let sender = StreamAddress(channel: channel, stream: message.stream)
        if let link = legs[sender] {
            relayOutput(message, from: sender, link, view)
        } else if let link = joined[sender], link.kind.isInput(message.type) {
            relayInput(message, from: sender, to: link.other)
        } else if message.type == .logsEnd, message.isLast,
            readers[sender] != nil || pending[sender]?.opening.kind == .logs
        {
            dropAsker(sender)
            effects.append(.closeStream(sender))
        } else if pending[sender] != nil {
            keepEarly(message, from: sender)
        } else {
            effects.append(.discard(message))
        }
    }

    private mutating func keepEarly(_ message: FramedMessage, from asker: StreamAddress) {
        pending[asker]?.early.append(message)
        guard pending[asker]?.early.count ?? 0 > Self.maxEarly else { return }
        dropAsker(asker)
        let failure = Failure(.unavailable, "too much input was sent before the task answered")
        effects.append(.send(FramedMessage(failure, stream: asker.stream), to: asker.channel))
    }

    private mutating func relayInput(_ message: FramedMessage, from asker: StreamAddress, to leg: StreamAddress) {
        guard message.isCancellation else { return passMessage(message, from: asker, to: leg) }
        // Input that the task has not taken would hold the cancellation up.
        effects.append(.closeStream(leg))
        passLastMessage(message, from: asker, to: leg)
    }

    /// The task's node may be hostile: it decides neither whose output this is nor when the stream is over.
    private mutating func relayOutput(
        _ message: FramedMessage, from leg: StreamAddress, _ link: Link, _ view: some ManagerView
    ) {
        let isRead = readers[link.other] != nil
        let isMerged = link.kind == .logs && !isRead
        let isFinal = link.kind.isFinal(message.type) && (message.isLast || !isMerged)
        var isValid = link.kind.isOutput(message.type, isMerged: isMerged) && (isFinal || !message.isLast)
        if isValid, message.type == .logsChunk { isValid = readers[link.other]?.recordChunk(message, on: leg) ?? true }
        guard isValid else { return rejectOutput(message, from: leg, view) }
        if isRead, !isFinal { return relayChunk(message, from: leg, to: link.other, view) }
        guard isFinal else { return passMessage(message, from: leg, to: link.other) }
        guard isRead else { return passLastMessage(message, from: leg, to: link.other) }
        let failure =
            message.type == .logsEnd ? (try? LogsEnd.decode(message.body))?.failure : try? Failure.decode(message.body)
        effects.append(.closeStream(leg))
        endReadTask(on: leg, for: link.other, failure, view)
    }

    mutating func rejectOutput(_ message: FramedMessage, from leg: StreamAddress, _ view: some ManagerView) {
        guard let link = legs[leg] else { return }
        effects.append(.discard(message))
        cancelLeg(leg, link.kind)
        let failure = Failure(.unavailable, "the task's node sent an invalid message")
        guard readers[link.other] != nil else { return refuseAsker(link.other, link.kind, failure) }
        endReadTask(on: leg, for: link.other, failure, view)
    }

    mutating func passMessage(_ message: FramedMessage, from sender: StreamAddress, to receiver: StreamAddress) {
        var message = message
        message.stream = receiver.stream
        effects.append(.send(message, to: receiver.channel))
        oweCredit(for: message, to: sender, receiver: receiver)
    }

    mutating func oweCredit(for message: FramedMessage, to sender: StreamAddress, receiver: StreamAddress) {
        guard message.type.isStreamed else { return }
        owed[sender, default: (0, receiver)].bytes += message.body.count
        effects.append(.awaitEndOfTurn)
    }

    private mutating func passLastMessage(
        _ message: FramedMessage, from sender: StreamAddress, to receiver: StreamAddress
    ) {
        var message = message
        message.flags.insert(.end)
        passMessage(message, from: sender, to: receiver)
        for stream in [sender, receiver] { forgetStream(stream) }
        effects += [.closeStream(sender), .finishStream(receiver)]
    }

    private mutating func returnOwedCredit(_ view: some ManagerView) {
        for (sender, debt) in owed.sorted(by: { $0.key < $1.key })
        where view.heldBytes(of: debt.receiver) < Self.heldBytes {
            owed[sender] = nil
            effects.append(.returnCredit(bytes: debt.bytes, sender))
        }
        if !owed.isEmpty { effects.append(.wakeAt(view.now + Self.creditPause)) }
    }
}

// MARK: - Ending

extension Relays {
    /// Tells the other end of each stream of a closed channel.
    private mutating func dropStreams(of channel: ChannelID, _ view: some ManagerView) {
        let askers = Array(pending.keys) + joined.keys + readers.keys
        for asker in askers.filter({ $0.channel == channel }).sorted() { dropAsker(asker) }
        for leg in legs.keys.filter({ $0.channel == channel }).sorted() {
            guard let link = legs[leg] else { continue }
            forgetStream(leg)
            let other = view.isLeading ? link.kind.target : "leader"
            let failure = Failure(.unavailable, "the connection to the \(other) was lost")
            if readers[link.other] == nil {
                refuseAsker(link.other, link.kind, failure)
            } else {
                endReadTask(on: leg, for: link.other, failure, isLost: true, view)
            }
        }
    }

    /// Ends an asker's stream with a failure.
    mutating func refuseAsker(_ asker: StreamAddress, _ kind: StreamKind, _ failure: Failure) {
        dropAsker(asker)
        effects.append(.send(kind.refusal(failure, stream: asker.stream), to: asker.channel))
    }

    /// Forgets an asker and cancels its legs: programs are killed, and logs are no longer read.
    mutating func dropAsker(_ asker: StreamAddress) {
        effects += (pending[asker]?.early ?? []).map(Effect.discard)
        if let link = joined[asker], legs[link.other] != nil { cancelLeg(link.other, link.kind) }
        for leg in readers[asker]?.legs.keys.sorted() ?? [] { cancelLeg(leg, .logs) }
        forgetStream(asker)
    }

    mutating func cancelLeg(_ leg: StreamAddress, _ kind: StreamKind) {
        forgetStream(leg)
        effects.append(.closeStream(leg))
        if let message = kind.cancellation(stream: leg.stream) { effects.append(.send(message, to: leg.channel)) }
    }

    mutating func forgetStream(_ stream: StreamAddress) {
        pending[stream] = nil
        joined[stream] = nil
        readers[stream] = nil
        legs[stream] = nil
        owed[stream] = nil
        rights[stream] = nil
    }
}
