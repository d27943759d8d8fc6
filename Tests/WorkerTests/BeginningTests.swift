import Meanings
import Model
import Testing
import Wire

@testable import Worker

/// The leader runs an earlier spec again only after a task whose program is known never to have run.
struct BeginningTests {
    private func neverBegan(after events: Agent.RunnerEvent...) -> Bool? {
        var bench = Bench()
        bench.activate()
        let task = bench.task(1, secrets: 0)
        _ = bench.step(bench.assignment(1, .complete, [bench.change(task)]))
        for event in events { _ = bench.step(.runner(task.id, event)) }
        return bench.agent.task(task.id)?.status.neverBegan
    }

    @Test func `a task never began if it was refused, or if its program could not be executed`() {
        let prepared = Agent.RunnerEvent.prepared(PreparedTask())
        let started = Agent.RunnerEvent.program(.started(pid: 7))
        #expect(neverBegan(after: .program(.failed(reason: "no image"))) == true)
        #expect(neverBegan(after: prepared, .program(.failed(reason: "no such user"))) == true)
        let notExecuted = TaskEvent.ended(code: 127, reason: Fault(.execFailed, text: ""))
        #expect(neverBegan(after: prepared, started, .program(notExecuted)) == true)
        #expect(neverBegan(after: prepared) == false)
        #expect(neverBegan(after: prepared, started, .program(.ended(code: 127, reason: ""))) == false)
        #expect(neverBegan(after: prepared, .program(.ended(code: -1, reason: "the container is gone"))) == false)
    }

    @Test(arguments: [false, true], [false, true])
    func `a task of an earlier daemon may have begun`(isOfEarlierBoot: Bool, isEngineLate: Bool) {
        var bench = Bench()
        var task = bench.task(1)
        task.status = TaskStatus { $0.state = .starting }
        let failure = TaskEvent.failed(reason: "the container is gone")
        var adopted = AdoptedTask(task: task, found: isEngineLate ? .unknown : .program(failure), shown: [])
        adopted.isOfEarlierBoot = isOfEarlierBoot
        bench.activate(adopted: [adopted])
        _ = bench.step(.runner(task.id, .program(failure)))
        let status = bench.agent.task(task.id)?.status
        #expect(status?.state.hasEnded == true && status?.neverBegan == false)
    }
}
