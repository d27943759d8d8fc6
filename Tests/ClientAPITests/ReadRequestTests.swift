import Bytes
import ManagerState
import Meanings
import Model
import Queries
import Store
import TestSupport
import Testing
import Wire

@testable import ClientAPI
@testable import RequestSupport

/// Requests that change nothing: when they are answered, and in how many pages.
@Suite struct ReadRequestTests {
    private let bench = RequestBench()

    private var configNames: [String?]? {
        if case .configs(let list)? = bench.reply.result { list.configs.map(\.config?.spec?.name) } else { nil }
    }

    @Test func `the leader lists configs once its store is known to be current`() {
        #expect(bench.ask(.configs()) == [.confirm])
        bench.manager.addConfig("meanwhile")
        #expect(bench.confirm() == [.answer] && configNames == ["meanwhile"] && bench.isTrackerEmpty)
    }

    @Test(arguments: [Operation.getStatus(GetStatus()), .listServices(ListObjects()), .listTasks(ListTasks())])
    func `a new leader counts tasks once their nodes have reported, or are late`(operation: Operation) throws {
        let team = try Team()
        let bench = team.bench
        let task = try team.startTask(of: "shop_web")
        let node = try #require(team.store.task(task)).nodeID
        bench.manager.leadingSince = bench.manager.now
        #expect(bench.ask(operation) { $0.timeoutMilliseconds = 1500 } == [])
        #expect(bench.tick(after: .milliseconds(500)) == [.confirm] && bench.confirm() == [.answer])
        #expect(bench.ask(operation) == [] && bench.tick(after: .milliseconds(500)) == [])
        bench.manager.presences[node] = .registered(address: "", nil)
        #expect(bench.tick() == [.confirm] && bench.confirm() == [.answer])

        bench.manager.presences[node] = .awaited
        #expect(bench.ask(operation) == [] && bench.tick(after: .seconds(2)) == [.confirm])
    }

    @Test func `lists are read one at a time, each from the store as it is when its turn comes`() {
        bench.holdsLists = true
        #expect(bench.ask(.configs()) { $0.stale = true } == [.list])
        #expect(bench.ask(.configs(), on: 7) { $0.stale = true } == [])
        #expect(bench.ask(.configs()) { $0.stale = true } == [])
        bench.manager.addConfig("meanwhile")
        bench.manager.closedChannels = [7]
        #expect(bench.step(bench.heldList) == [.answer, .list] && configNames == [])
        #expect(bench.step(bench.heldList) == [.answer] && configNames == ["meanwhile"] && bench.isTrackerEmpty)
    }

    @Test func `a manager that stops fails its lists, and drops the page that was being read`() {
        bench.holdsLists = true
        for _ in 0..<2 { bench.ask(.configs()) { $0.stale = true } }
        #expect(bench.step(.stopping) == [.fail(.unavailable), .fail(.unavailable)])
        #expect(bench.step(bench.heldList) == [] && bench.isTrackerEmpty)
    }

    @Test func `only a stale read is answered without a leader`() {
        bench.setLeader(nil)
        #expect(bench.ask(.configs()) { $0.stale = true } == [.answer])
        #expect(bench.ask(.configs()) == [])
        #expect(bench.tick(after: .requestTimeout) == [.fail(.unavailable)] && bench.reply.failure == .noLeader)
    }

    @Test func `a read that no leader confirmed is tried again`() {
        bench.ask(.nodes)
        #expect(bench.confirm(isCurrent: false) == [] && bench.tick() == [.confirm] && bench.confirm() == [.answer])
    }

    @Test func `a forwarded request is handed back after two seconds, whatever its timeout`() {
        bench.ask(.nodes, by: .manager(.m3)) { $0.timeoutMilliseconds = 60_000 }
        bench.confirm(isCurrent: false)
        #expect(bench.tick(after: .milliseconds(1999)) == [.confirm])
        bench.confirm(isCurrent: false)
        #expect(bench.tick(after: .milliseconds(1)) == [.fail(.notLeader)] && bench.isTrackerEmpty)
    }

    @Test func `the leader shows the cluster's status once it is confirmed`() {
        #expect(bench.ask(.getStatus(GetStatus())) == [.confirm] && bench.confirm() == [.answer])
        #expect(bench.reply.result == .status(bench.manager.clusterStatus))
        #expect(bench.reply.index == bench.manager.store.index)
    }

    @Test func `a list of nodes names the manager that the client asked`() {
        func asked(_ origin: Origin) -> NodeID? {
            bench.ask(.nodes, by: origin)
            bench.confirm()
            return if case .nodes(let list)? = bench.reply.result { list.asked } else { nil }
        }
        #expect(asked(.client(uid: 0, gid: 0)) == .m1)
        #expect(asked(.manager(.m3)) == .m3)
    }

    @Test func `a list that names a missing object fails`() {
        bench.ask(.configs("none"))
        #expect(bench.confirm() == [.fail(.notFound)] && bench.isTrackerEmpty)
    }

    @Test func `watches, backups and tokens are handed over once the store is current`() {
        bench.manager.commit(.rotateToken(RotateToken { $0.token = .made }))
        bench.setLeader(.m2)
        let cases: [(Operation, RequestBench.Step)] = [
            (.watchEvents(WatchEvents()), .watchEvents), (.createBackup(CreateBackup()), .sendBackup),
            (.token(.worker, rotate: false), .showToken(.worker)),
        ]
        for (operation, step) in cases {
            #expect(bench.ask(operation) == [.confirm] && bench.confirm() == [step])
            #expect(bench.ended.contains(bench.asker) && bench.isTrackerEmpty)
        }
    }

    @Test func `a list waits while the asker's channel is congested`() {
        bench.manager.backlogs[RequestBench.clientChannel] = Backlog(isCongested: true)
        bench.ask(.configs()) { ($0.stale, $0.timeoutMilliseconds) = (true, 100) }
        #expect(bench.ask(.configs()) { $0.stale = true } == [])
        #expect(bench.tick(after: .milliseconds(100)) == [.fail(.unavailable)] && bench.reply.failure == .managerIsBusy)
        bench.manager.backlogs = [:]
        #expect(bench.tick() == [.answer])
    }

    // MARK: Pages

    /// A page, and the request to read the next one in a later turn.
    private var page: [RequestBench.Step] { [.page, .wakeAt(bench.manager.now + .milliseconds(1))] }

    /// Asks for three configs that each fill a page, and together more than a message.
    @discardableResult
    private func askForThreePages(
        by origin: Origin = .client(uid: 0, gid: 0), from start: PageID = .none
    )
        -> [RequestBench.Step]
    {
        for name in ["a", "b", "c"] { bench.manager.addConfig(name, bytes: 800_000) }
        return bench.ask(.configs("a", "b", "c"), by: origin) { ($0.stale, $0.page) = (true, start) }
    }

    @Test func `a long list comes one page in each turn`() {
        #expect(askForThreePages() == page && configNames == ["a"])
        #expect(bench.tick() == page && configNames == ["b"])
        #expect(bench.tick() == [.answer] && configNames == ["c"] && bench.isTrackerEmpty)
    }

    @Test func `each page gets the whole timeout`() {
        askForThreePages()
        #expect(bench.tick(after: .requestTimeout - .seconds(1)) == page)
        #expect(bench.tick(after: .requestTimeout - .seconds(1)) == [.answer])
    }

    @Test func `the next page waits until the client has read`() {
        bench.manager.backlogs[RequestBench.clientChannel] = Backlog(isFull: true)
        #expect(askForThreePages() == page && bench.tick() == [])
        bench.manager.backlogs = [:]
        #expect(bench.tick() == page && configNames == ["b"])
    }

    @Test func `a client that does not read its pages times out`() {
        askForThreePages()
        bench.manager.backlogs[RequestBench.clientChannel] = Backlog(isFull: true)
        bench.tick()
        #expect(bench.tick(after: .requestTimeout) == [.fail(.timedOut)] && bench.isTrackerEmpty)
    }

    @Test func `a forwarder gets one page for each request`() {
        #expect(askForThreePages(by: .manager(.m3), from: .first) == [.answer] && configNames == ["a"])
        #expect(bench.reply.nextPage != .none && bench.isTrackerEmpty)
    }

    @Test func `a follower asks for the next page, also of a new leader`() {
        bench.setLeader(.m2)
        bench.ask(.nodes)
        let next = PageID(high: 3, low: 0)
        #expect(bench.receive(Reply { $0.nextPage = next }) == page)
        bench.setLeader(.m3)
        #expect(bench.tick() == [.forward(over: 3)] && bench.forwarded.page == next)
        #expect(bench.receive(Reply()) == [.answer])
    }

    @Test func `an answer that does not fit a message is replaced by a failure`() {
        #expect(askForThreePages(by: .manager(.m3), from: .none) == [.fail(.invalid)])
        #expect(bench.reply.failure?.message.hasPrefix("the answer has") == true && bench.reply.result == nil)
    }

    @Test func `a page that does not fit a message ends its list`() {
        bench.setLeader(.m2)
        bench.ask(.nodes)
        let reply = Reply {
            $0.nextPage = PageID(high: 3, low: 0)
            $0.warning = String(repeating: "x", count: Limits.messageBytes)
        }
        #expect(bench.receive(reply) == [.fail(.invalid)] && bench.isTrackerEmpty)
    }
}
