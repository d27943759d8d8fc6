import Bytes
import Meanings
import Model
import Schedules
import Store
import TestSupport
import Testing
import Wire

@testable import ClientAPI

extension TestManager: RequestView {
    package var zones: (any ZoneDatabase)? { nil }
    package func absence(ofDriver name: String) -> String? { drivers.contains(name) ? nil : "none is installed" }
    package var observations: Observations {
        var observations = Observations()
        observations.tasks = observed
        return observations
    }
    package var clusterStatus: ClusterStatus { ClusterStatus { $0.name = identity.name } }

    /// Stands in for the keyed digest; it tells only operations of different sizes apart.
    package func digest(of request: Request) -> Bytes {
        Bytes(utf8: String(Request { $0.operation = request.operation }.encodedSize))
    }
}

/// The request tracker of `m1`, in a cluster with the voters `m1`, `m2` and `m3` and the worker `w4`. The test is the driver.
///
/// A reply after a stream's last one fails the test.
final class RequestBench {
    /// An effect without its messages, which the bench keeps.
    enum Step: Equatable {
        /// A last reply without a failure, a last reply with one, and a reply that is not the last.
        case answer
        case fail(FailureCode)
        case page
        case forward(over: ChannelID)
        case confirm, list, seal, propose, transferLeadership
        case verifyToken, recordAccess, checkImages
        case makeToken(Role)
        case removeMember(MemberID)
        case showToken(Role)
        case showUnlockKey
        case watchEvents, preview, sendBackup
        case wakeAt(Moment)
    }

    static let clientChannel: ChannelID = 1

    let manager: TestManager
    private(set) var tracker = RequestTracker(generator: SplitMix(seed: 1))
    /// Whether the test answers `list` itself, with `heldList`, as for a large cluster.
    var holdsLists = false
    private(set) var heldList = RequestTracker.Event.tick
    /// Every effect so far.
    private(set) var effects: [RequestTracker.Effect] = []
    /// The streams that got their last reply, or were handed over.
    private(set) var ended: Set<StreamAddress> = []
    /// The stream of the latest request, and the stream on which the latest forward went out.
    private(set) var asker = StreamAddress(channel: 0, stream: 1)
    private(set) var forwardStream = StreamAddress(channel: 0, stream: 0)
    /// The number in the latest effect that has one, and the latest message of each kind.
    private(set) var number: RequestTracker.Number = 0
    private(set) var reply = Reply()
    private(set) var forwarded = Request()
    private(set) var proposal = Proposal()
    private(set) var sealed = Bytes()

    /// The links to `m2` and `m3` are the channels 2 and 3.
    init(leader: NodeID? = .m1, level: UInt32? = nil) {
        var bootstrap = Bootstrap.founder
        if let level { bootstrap.cluster?.level = level }
        manager = TestManager(bootstrap)
        for number in 2...3 as ClosedRange<UInt8> {
            let row = manager.addNode(number, .manager)
            manager.links[row.id] = ChannelID(number)
            manager.members.voters.append(row.member)
        }
        manager.addNode(4)
        setLeader(leader)
    }

    var isTrackerEmpty: Bool {
        tracker.open.isEmpty && tracker.waiting.isEmpty && tracker.forwards.isEmpty && tracker.proposedIDs.isEmpty
    }

    @discardableResult
    func step(_ event: RequestTracker.Event) -> [Step] {
        tracker.step(event, manager).flatMap { effect in
            guard case .list(let number, let read) = effect, !holdsLists else { return [carryOut(effect)] }
            return step(.listed(number, read()))
        }
    }

    private func carryOut(_ effect: RequestTracker.Effect) -> Step {
        effects.append(effect)
        switch effect {
        case .reply(let reply, let stream, let isLast):
            self.reply = reply
            return send(!isLast ? .page : reply.failure.map { .fail($0.code) } ?? .answer, on: stream)
        case .forward(let number, let request, let channel):
            forwarded = request
            forwardStream = StreamAddress(channel: channel, stream: forwardStream.stream + 2)
            #expect(step(.forwarded(number, on: forwardStream)) == [])
            return .forward(over: channel)
        case .confirm(let number): return note(.confirm, number)
        case .list(let number, let read):
            heldList = .listed(number, read())
            return .list
        case .seal(let number, _): return note(.seal, number)
        case .makeToken(let number, let role): return note(.makeToken(role), number)
        case .propose(let number, let proposal, let sealed):
            (self.proposal, self.sealed) = (proposal, sealed)
            return note(.propose, number)
        case .removeMember(let number, let member): return note(.removeMember(member), number)
        case .transferLeadership: return .transferLeadership
        case .verifyToken(let number, _, _, _): return note(.verifyToken, number)
        case .recordAccess: return .recordAccess
        case .checkImages: return .checkImages
        case .showToken(let handle, let stream):
            let role = manager.store.cluster?.tokens.first { $0.handle == handle }?.role
            return send(.showToken(role ?? .unspecified), on: stream)
        case .showUnlockKey(let stream): return send(.showUnlockKey, on: stream)
        case .watchEvents(_, let stream): return send(.watchEvents, on: stream)
        case .preview(_, _, let stream): return send(.preview, on: stream)
        case .sendBackup(_, let stream): return send(.sendBackup, on: stream)
        case .wakeAt(let moment): return .wakeAt(moment)
        }
    }

    private func note(_ step: Step, _ number: RequestTracker.Number) -> Step {
        self.number = number
        return step
    }

    private func send(_ step: Step, on stream: StreamAddress) -> Step {
        #expect(!ended.contains(stream), "\(step) follows the last reply")
        if step != .page { ended.insert(stream) }
        return step
    }
}

// MARK: - Events

extension RequestBench {
    /// Makes a request on a new stream. A node's request comes on the channel with the node's number.
    @discardableResult
    func ask(
        _ operation: Operation?, by origin: Origin = .client(uid: 1000, gid: 100),
        on channel: ChannelID = clientChannel, _ fill: (inout Request) -> Void = { _ in }
    ) -> [Step] {
        var request = Request(fill)
        request.operation = operation
        asker.channel = origin.node?.high ?? channel
        asker.stream += 2
        return step(.asked(request, on: asker, by: origin))
    }

    @discardableResult
    func tick(after duration: Duration = .zero) -> [Step] {
        manager.advance(by: duration)
        return step(.tick)
    }

    @discardableResult
    func setLeader(_ leader: NodeID?) -> [Step] {
        (manager.leader, manager.isLeading, manager.isLed) = (leader, leader == .m1, leader != nil)
        return step(.leaderChanged)
    }

    /// Answers the latest forward.
    @discardableResult
    func receive(_ reply: Reply) -> [Step] { step(.replied(reply, on: forwardStream)) }

    @discardableResult
    func confirm(isCurrent: Bool = true) -> [Step] { step(.confirmed(number, isCurrent: isCurrent)) }

    /// Commits and applies the latest proposal.
    @discardableResult
    func apply() -> [Step] { step(.applied(number, .success(manager.commit(proposal, sealed: sealed)))) }

    /// Commits the removal of a member that the tracker has asked for.
    @discardableResult
    func commitRemoval(of member: MemberID) -> [Step] {
        manager.members.voters.removeAll { $0 == member }
        return step(.memberRemoved(number, nil))
    }
}

// MARK: - Messages

extension ID where Self == NodeID {
    static var m1: NodeID { NodeID(high: 1, low: 0) }
    static var m2: NodeID { NodeID(high: 2, low: 0) }
    static var m3: NodeID { NodeID(high: 3, low: 0) }
    static var w4: NodeID { NodeID(high: 4, low: 0) }
}

extension Duration {
    /// The timeout of a request that names none.
    static let requestTimeout = Request().effectiveTimeout
}

extension Operation {
    static var nodes: Operation { .listNodes(ListObjects()) }
    static var leave: Operation { .leaveCluster(LeaveCluster()) }

    static func configs(_ names: String...) -> Operation { .listConfigs(ListObjects { $0.references = names }) }

    static func token(_ role: Role, rotate: Bool) -> Operation {
        .getJoinToken(GetJoinToken { ($0.role, $0.rotate) = (role, rotate) })
    }

    static func forceRemoval(of name: String) -> Operation {
        .deleteNode(DeleteNode { ($0.reference, $0.force) = (name, true) })
    }
}

extension Reply {
    static func failing(_ code: FailureCode, at index: Index = .zero) -> Reply {
        Reply { ($0.failure, $0.index) = (Failure(code, "the leader's reason"), index) }
    }
}

extension JoinToken {
    static var made: JoinToken {
        JoinToken {
            ($0.role, $0.handle) = (.worker, Handle(high: 1, low: 1))
            $0.publicKey = Bytes([UInt8](repeating: 9, count: 32))
            $0.sealed = [7, 7, 7]
        }
    }
}

extension TestManager {
    func addConfig(_ name: String, bytes: Int = 1, at time: Timestamp? = nil) {
        let create = CreateConfig {
            $0.id = ConfigID(high: 4, low: store.index.rawValue)
            $0.spec = ConfigSpec { $0.name = name }
            $0.data = Bytes([UInt8](repeating: 65, count: bytes))
        }
        let applied = commit(Proposal(.createConfig(create), at: time ?? wallClock))
        precondition(applied.outcome.failure == nil, "config \(name) was refused")
    }
}
