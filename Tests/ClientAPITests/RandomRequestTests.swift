import Bytes
import ManagerState
import Meanings
import Model
import Store
import TestSupport
import Testing
import Wire

@testable import ClientAPI
@testable import RequestSupport

/// A driver that gives the tracker random answers, in random order, while leaders change and channels close.
private final class RandomDriver {
    let bench = RequestBench()
    private(set) var askers: [StreamAddress] = []
    private var generator: SplitMix
    private var clientChannel: ChannelID = 100
    private var lastChannel: ChannelID = 100
    /// The effects that have not been answered, and how many of the bench's effects were collected.
    private var unanswered: [RequestTracker.Effect] = []
    private var collected = 0
    /// The streams of all forwards, including the answered ones and those that were taken back.
    private var forwards: [StreamAddress] = []

    init(seed: UInt64) { generator = SplitMix(seed: seed) }

    private func pick<Choice>(_ choices: Choice...) -> Choice {
        choices[Int.random(in: choices.indices, using: &generator)]
    }

    func takeRandomStep() {
        switch Int.random(in: 0..<20, using: &generator) {
        case 0..<5: makeRequest()
        case 5..<11: answerEffect()
        case 11..<14: answerForward()
        case 14..<17: bench.tick(after: .milliseconds(pick(1, 100, 100, 2500)))
        case 17: bench.setLeader(pick(.m1, .m1, .m2, .m3, nil))
        case 18:
            let backlog = Backlog(isFull: pick(true, false), isCongested: pick(true, false, false))
            bench.manager.backlogs = [pick(clientChannel, 2, 3): backlog]
        default: replaceChannel()
        }
        collectEffects()
    }

    /// Answers every effect and lets every deadline pass; no leader replies any more.
    func settle() {
        for _ in 0..<3 {
            while !unanswered.isEmpty {
                answerEffect()
                collectEffects()
            }
            bench.tick(after: .requestTimeout)
            collectEffects()
        }
    }

    private func collectEffects() {
        unanswered += bench.effects[collected...].filter {
            switch $0 {
            case .confirm, .seal, .makeToken, .propose, .removeMember: true
            default: false
            }
        }
        collected = bench.effects.count
        forwards += bench.tracker.forwards.keys.sorted().filter { !forwards.contains($0) }
    }

    private func makeRequest() {
        let name = pick("a", "b")
        let operation: Operation? = pick(
            .putConfig(name), .deleteConfig(.named(name)), .putSecret(name), .nodes, .configs(), .leave,
            .getStatus(GetStatus()), .watchEvents(WatchEvents()), .token(.worker, rotate: pick(true, false)),
            .forceRemoval(of: pick("m1", "m2", "w4")), nil)
        let client = Origin.client(uid: 0, gid: 0)
        let request = Request {
            $0.id = pick(.none, RequestID(high: 1, low: UInt64(askers.count / 4)))
            ($0.stale, $0.timeoutMilliseconds) = (pick(true, false, false), pick(0, 200, 3000))
        }
        bench.ask(operation, by: pick(client, client, client, .manager(.m3), .worker(.w4)), on: clientChannel) {
            $0 = request
        }
        askers.append(bench.asker)
    }

    private func answerEffect() {
        guard let place = unanswered.indices.randomElement(using: &generator) else { return }
        let refusal: Failure? = pick(nil, nil, nil, .notLeader, .managerIsBusy, Failure(.invalid, "refused"))
        switch unanswered.remove(at: place) {
        case .confirm(let number): bench.step(.confirmed(number, isCurrent: refusal == nil))
        case .seal(let number, _): bench.step(.sealed(number, pick(.envelope([1]), .noKeys, .outdated(version: 1))))
        case .makeToken(let number, _): bench.step(.tokenMade(number, refusal.map { .failure($0) } ?? .success(.made)))
        case .propose(let number, let proposal, let sealed):
            let result: Result<Applied, Failure> =
                refusal.map { .failure($0) } ?? .success(bench.manager.commit(proposal, sealed: sealed))
            bench.step(.applied(number, result))
        case .removeMember(let number, let member):
            if refusal == nil { bench.manager.members.voters.removeAll { $0 == member } }
            bench.step(.memberRemoved(number, refusal))
        default: Issue.record("an effect that needs no answer was collected")
        }
    }

    private func answerForward() {
        guard let stream = forwards.suffix(6).randomElement(using: &generator) else { return }
        let reply: Reply = pick(
            Reply(), Reply { $0.nextPage = PageID(high: 2, low: 0) }, .failing(.notLeader), .failing(.unavailable),
            .failing(.unknownOutcome, at: Index(2)), .failing(.conflict, at: Index(2)))
        bench.step(.replied(reply, on: stream))
    }

    /// Closes the clients' channel or the link to `m2`, and opens another in its place.
    private func replaceChannel() {
        lastChannel += 1
        let isLink = pick(true, false)
        let closed = isLink ? bench.manager.links[.m2] ?? 2 : clientChannel
        if isLink { bench.manager.links[.m2] = lastChannel } else { clientChannel = lastChannel }
        bench.manager.closedChannels.insert(closed)
        bench.step(.channelClosed(closed))
    }
}

/// `RequestBench` checks that no reply follows a stream's last one.
@Test(arguments: Effort.seeds(UInt64(1)...40))
func `every request on an open channel gets exactly one last reply, and the tracker ends empty`(seed: UInt64) {
    let driver = RandomDriver(seed: seed)
    let bench = driver.bench
    for _ in 0..<400 { driver.takeRandomStep() }
    if seed.isMultiple(of: 4) { bench.step(.stopping) }
    driver.settle()
    let open = driver.askers.filter { !bench.manager.closedChannels.contains($0.channel) }
    #expect(!open.isEmpty && open.filter { !bench.ended.contains($0) } == [])
    #expect(bench.ended.isSubset(of: driver.askers) && bench.isTrackerEmpty)
}
