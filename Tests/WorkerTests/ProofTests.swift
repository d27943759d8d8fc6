import Model
import Testing
import Wire

@testable import Worker

struct ProofTests {
    /// Lets time pass with a manager that answers, and returns the seconds until the agent registers again.
    private func secondsUntilRegistration(_ bench: inout Bench) -> Int? {
        let answer = HeartbeatAnswer { ($0.session, $0.leaseMilliseconds) = (bench.session, 3_000) }
        for second in 1...400 {
            bench.now = bench.now + .seconds(1)
            var effects = bench.step(.wake)
            if effects.names.contains("heartbeat") { effects += bench.step(.heartbeatAnswered(answer)) }
            guard effects.names.contains("register") else { continue }
            _ = bench.step(.registered(Registered { ($0.session, $0.leaseMilliseconds) = (bench.session, 3_000) }))
            return second
        }
        return nil
    }

    @Test(arguments: [false, true])
    func `a proof that the node's own fault has ended gets no answer, and is asked for again`(isGuest: Bool) {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1)
        if !isGuest { bench.run(task) }
        let full = Agent.RunnerEvent.proved(Index(9), digest: nil, fault: Fault(.diskFailed, text: "no space"))
        var pauses: [Int?] = []
        for _ in 1...6 {
            #expect(bench.step(.runner(task.id, full)).report == nil)
            #expect(bench.agent.task(task.id)?.status.nextRevision ?? .zero == .zero && bench.agent.guestProofs.isEmpty)
            pauses.append(secondsUntilRegistration(&bench))
        }
        #expect(pauses == [10, 20, 40, 80, 160, 160])
        let report = bench.step(.runner(task.id, .proved(Index(9), digest: nil))).report
        #expect(report?.tasks.map(\.status?.nextRevision) == [Index(9)])
        #expect(secondsUntilRegistration(&bench) == nil)
    }
}
