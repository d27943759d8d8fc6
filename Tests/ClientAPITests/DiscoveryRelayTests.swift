import Meanings
import Model
import Testing
import Wire

@testable import ClientAPI

@Suite final class DiscoveryRelayTests {
    private var relay = DiscoveryRelay()
    private var now = Moment(milliseconds: 0)
    private var client = StreamAddress(channel: 1, stream: 0)
    private var upstream = StreamAddress(channel: 2, stream: 0)
    private var forwarded: [Request] = []
    private var cancelled: [StreamAddress] = []

    private func step(_ event: DiscoveryRelay.Event) -> [Reply] {
        var replies: [Reply] = []
        for effect in relay.step(event, at: now) {
            switch effect {
            case .reply(let reply, _, _): replies.append(reply)
            case .cancel(let stream): cancelled.append(stream)
            case .forward(let request, let client):
                forwarded.append(request)
                upstream.stream += 1
                replies += step(.forwarded(client, on: upstream))
            }
        }
        return replies
    }

    @discardableResult
    private func ask(
        _ operation: Operation = .listTasks(ListTasks()), task: UInt64 = 1, hasSession: Bool = true
    ) -> [FailureCode?] {
        client.stream += 1
        let request = Request { ($0.operation, $0.task) = (operation, TaskID(high: task, low: 0)) }
        return step(.asked(request, on: client, hasSession: hasSession)).map(\.failure?.code)
    }

    /// Answers with a page of one task.
    @discardableResult
    private func answer(_ task: UInt64, _ state: TaskState, next: UInt64 = 0) -> [Reply] {
        let status = TaskStatus { $0.state = state }
        let shown = ShownTask { $0.task = StoredTask { ($0.id, $0.status) = (TaskID(high: task, low: 0), status) } }
        var page = Reply { $0.result = .tasks(TaskList { $0.tasks = [shown] }) }
        page.nextPage = PageID(high: next, low: 0)
        return step(.replied(page, on: upstream, isLast: true, isUnread: false))
    }

    @Test func `nothing is sent without a leader`() {
        #expect(ask(hasSession: false) == [.unavailable])
        #expect(forwarded == [])
    }

    @Test func `a list is fetched page by page, and unknown states are those last seen`() {
        ask()
        #expect(answer(1, .unspecified).map(\.failure) == [.statesAreUnknown])
        ask()
        answer(1, .running, next: 2)
        #expect(forwarded.last?.page == PageID(high: 2, low: 0))
        answer(2, .running, next: 3)
        answer(3, .starting)
        for _ in 1...2 {
            ask()
            let pages = answer(1, .unspecified, next: 2) + answer(2, .unspecified, next: 3) + answer(3, .unspecified)
            #expect(pages.flatMap(\.taskStates) == [.running, .running, .assigned])
        }
        #expect(step(.sessionLost) == [])
    }

    @Test func `a page times out, and a watch lasts until the session is lost`() {
        ask(.watchEvents(WatchEvents()))
        _ = step(.replied(Reply(), on: upstream, isLast: false, isUnread: false))
        ask()
        now = now + DiscoveryLimits.pageTimeout
        #expect(step(.tick).map(\.failure?.code) == [.unavailable])
        #expect(answer(1, .running) == [])
        #expect(step(.sessionLost).map(\.failure) == [.discoveryHasNoLeader])
    }

    @Test func `a client that goes or does not read has its stream ended at the leader`() {
        ask(.watchEvents(WatchEvents()))
        #expect(step(.clientClosed(1)) == [])
        ask(.watchEvents(WatchEvents()))
        #expect(
            step(.replied(Reply(), on: upstream, isLast: false, isUnread: true)).map(\.failure) == [.discoveryIsBusy])
        #expect(cancelled.map(\.stream) == [1, 2])
    }

    @Test func `a task at its bounds leaves room for another`() {
        for _ in 1...200 { ask(.watchEvents(WatchEvents())) }
        #expect(forwarded.count == DiscoveryLimits.watchesOfTask)
        for _ in 1...200 { ask() }
        #expect(forwarded.count == DiscoveryLimits.requestsOfTask)
        #expect(ask(task: 2) == [])
    }
}
