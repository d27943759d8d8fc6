import Simulator
import Testing

/// More by `Tools/simulate --lock-stories`.
struct LockStoryTests {
    @Test(arguments: LockEvent.allCases.filter { $0 != .hour })
    func `no event leaves a disk open or a manager locked out`(event: LockEvent) {
        #expect(throws: Never.self) { try LockStory(LockPlot(events: [.newWorker, event], seed: 3)).play() }
    }

    @Test func `the hourly trial repairs a cleared TPM and a lost half before the next power cut`() {
        #expect(throws: Never.self) { try LockStory(LockPlot(events: [.newWorker, .hour], seed: 2)).play() }
    }
}
