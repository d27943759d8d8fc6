import Meanings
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

    @Test(arguments: [0, 20_000] as [UInt64])
    func `a task that every node has dropped stops once it is idle, unless it drains`(drain: UInt64) {
        var bench = Bench()
        bench.activate()
        var task = bench.task(1)
        task.networks = [TaskNetwork { ($0.network, $0.address) = (Network(), 7) }]
        bench.run(task)
        (task.desired, task.drainMilliseconds) = (.shutdown, drain)
        func news(_ stage: WithdrawalStage) -> AssignmentChange {
            AssignmentChange { $0.thing = .withdrawal(Withdrawal(task.id, stage)) }
        }
        let asked = bench.step(bench.assignment(2, .incremental, [bench.change(task), news(.asked)])).names
        #expect(asked.contains("awaitWithdrawal") && !asked.contains("awaitIdle") && !asked.contains("stop"))
        #expect(
            bench.step(bench.assignment(3, .incremental, [news(.done)])).names.contains("awaitIdle") == (drain == 0))
        if drain == 0 { #expect(bench.step(.runner(task.id, .idle)).names.contains("stop")) }
        bench.now = bench.now + .seconds(2)
        #expect(!bench.step(.wake).names.contains("stop"))
    }

    @Test(arguments: [
        ("0200C00A:0050 0300C00A:9C40 01", "", true), ("0200C00A:0050 0300C00A:9C40 03", "", true),
        ("0200C00A:0050 0300C00A:9C40 06", "", false), ("0200C00A:9C40 0300C00A:1538 01", "", false),
        ("0100007F:0050 0100007F:9C40 01", "", false), ("", "00000000:0035 00000000:0000 07", true),
        ("0000000000000000FFFF00000200C00A:0050 0000000000000000FFFF00000300C00A:9C40 01", "", true),
        ("", "0B00007F:C001 00000000:0000 07", false), ("", "0200C00A:9C40 0300C00A:0035 01", false),
    ])
    func `only what comes in from the network keeps a task busy`(tcp: String, udp: String, isBusy: Bool) {
        let clients = TaskClients(
            tcp: "  sl  local_address rem_address   st\n   0: 00000000:0050 00000000:0000 0A 0\n   1: \(tcp) 0",
            udp: "   0: \(udp) 0", counters: "Tcp: ActiveOpens PassiveOpens\nTcp: 3 12\nUdp: InDatagrams\nUdp: 1\n")
        #expect(clients.listens && clients.isBusy == isBusy && clients.accepted == 12)
    }

    @Test func `the next image is fetched with the login that came again, which is then dropped`() {
        var bench = Bench()
        bench.activate()
        var task = bench.task(1, secrets: 0)
        task.spec?.container = ContainerSpec { $0.registry = SecretReference { $0.secretID = bench.secret } }
        bench.run(task)
        var next = NextImage { ($0.taskID, $0.revision, $0.successor) = (task.id, Index(9), task) }
        next.login = SourceVersion(.secret(bench.secret), 1)
        let changes = [bench.value(task), AssignmentChange { $0.thing = .nextImage(next) }]
        #expect(!bench.step(bench.assignment(2, .incremental, changes)).names.contains("prove"))
        let effects = bench.step(.opened(task.id, bench.secret, version: 1, Bench.secretBox()))
        #expect(effects.contains { if case .prove(next, .some) = $0 { true } else { false } })
        #expect(bench.agent.task(task.id)?.values.isEmpty == true)
        _ = bench.step(.runner(task.id, .proved(Index(9), digest: nil)))
        #expect(bench.agent.task(task.id)?.status.nextRevision == Index(9))
        for (revision, reason, error) in [(10, FaultReason.unspecified, "no"), (11, .wrongProcessor, "")] {
            let fault = Fault(reason, text: "no")
            _ = bench.step(.runner(task.id, .proved(Index(UInt64(revision)), digest: nil, fault: fault)))
            #expect(bench.agent.task(task.id)?.status.nextRevision == Index(UInt64(revision)))
            #expect(bench.agent.task(task.id)?.status.nextError == error)
        }
    }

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
