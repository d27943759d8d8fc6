import Model
import Testing
import Wire

@testable import Worker

@Suite struct LeavingTests {
    /// The seconds at which a task with a drain of 20 s is stopped, if `disturb` runs at the tenth.
    private func stops(_ disturb: (inout Bench, StoredTask) -> Void) -> [Int] {
        var bench = Bench()
        bench.activate()
        var task = bench.task(1)
        bench.run(task)
        (task.desired, task.drainMilliseconds) = (.shutdown, 20_000)
        #expect(!bench.step(bench.assignment(2, .incremental, [bench.change(task)])).names.contains("stop"))
        let answer = HeartbeatAnswer { ($0.session, $0.leaseMilliseconds) = (bench.session, 3_000) }
        return (1...100).filter { second in
            bench.now = bench.now + .seconds(1)
            let effects = bench.step(.wake)
            if bench.agent.isActive { _ = bench.step(.heartbeatAnswered(answer)) }
            if second == 10 { disturb(&bench, task) }
            return effects.names.contains("stop")
        }
    }

    @Test func `a task serves through its drain time`() { #expect(stops { _, _ in } == [20]) }

    @Test func `without a leader a drain lasts longer, but ends`() {
        #expect(stops { bench, _ in _ = bench.step(.lost) } == [65])
    }

    @Test func `a drain begins again under a new leader`() {
        let seconds = stops { bench, task in
            let registered = Registered { ($0.session, $0.leaseMilliseconds) = (bench.session, 3_000) }
            let events: [Agent.Event] = [
                .redirected(Redirect { $0.leader = Bench.manager(2) }), .wake, .connected, .registered(registered),
                bench.assignment(1, .complete, [bench.change(task)]),
            ]
            for event in events { _ = bench.step(event) }
        }
        #expect(seconds == [35])
    }

    @Test func `a host's shutdown or a service's removal cuts a drain short`() {
        #expect(stops { bench, _ in _ = bench.step(.hostShutsDown) } == [12])
        let seconds = stops { bench, _ in
            _ = bench.step(bench.assignment(3, .incremental, [bench.change(bench.task(1, desired: .remove))]))
        }
        #expect(seconds == [12])
    }
}
