import Meanings
import Model
import Testing
import Wire

@testable import Worker

@Suite struct ShutdownTests {
    private func register(_ bench: inout Bench) -> [Agent.Effect] {
        let session = bench.session
        return bench.step(.registered(Registered { ($0.session, $0.leaseMilliseconds) = (session, 3_000) }))
    }

    @Test(arguments: [0, 1, 137] as [Int32])
    func `a shutdown is announced, stops each task, and waits until the leader knows of its end`(code: Int32) throws {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1)
        bench.run(task)
        let begun = bench.step(.hostShutsDown)
        #expect(begun.names == ["stop", "register"])
        for case .register(let sent) in begun { #expect(sent.description?.isShuttingDown == true) }
        _ = register(&bench)
        let ended = bench.step(.runner(task.id, .program(.ended(code: code, reason: ""))))
        let report = try #require(ended.report)
        #expect(report.tasks.first?.status?.endedWithHost == true)
        #expect(bench.step(.runner(task.id, .cleaned)).names == [])
        #expect(bench.step(.reported(ReportTasksAnswer { $0.number = report.number })).names == ["releaseHost"])
    }

    @Test func `a shutdown starts no task`() {
        var bench = Bench()
        bench.activate()
        _ = bench.step(.hostShutsDown)
        _ = register(&bench)
        let assignment = bench.assignment(1, .complete, [bench.change(bench.task(1, secrets: 0))])
        #expect(bench.step(assignment).names == ["acknowledge", "report"])
    }

    @Test func `a shutdown outlasts the grace period, and ends without managers and engine`() {
        var bench = Bench()
        bench.activate()
        var task = bench.task(1)
        task.spec?.program?.stopGraceMilliseconds = 200_000
        bench.run(task)
        _ = bench.step(.lost)
        _ = bench.step(.hostShutsDown)
        let releases = (1...300).filter { _ in
            bench.now = bench.now + .seconds(1)
            return bench.step(.wake).names.contains("releaseHost")
        }
        #expect(releases == [217])
    }

    @Test(arguments: [
        AdoptedTask.Found.unknown, .program(.ended(code: 0, reason: "")), .program(.ended(code: 1, reason: "")),
        .program(.failed(reason: "the container was never started")),
    ])
    func `a task of an earlier boot ends at once, whatever its runner says`(found: AdoptedTask.Found) {
        for state in [TaskState.running, .assigned] {
            var bench = Bench()
            var adopted = AdoptedTask(task: bench.task(1), found: found, shown: [])
            adopted.task.status = TaskStatus { $0.state = state }
            adopted.isOfEarlierBoot = true
            bench.activate(adopted: [adopted])
            let status = bench.agent.task(adopted.task.id)?.status
            #expect(status?.state == .shutdown && status?.error == "")
            #expect(status?.endedWithHost == (state == .running))
        }
    }
}
