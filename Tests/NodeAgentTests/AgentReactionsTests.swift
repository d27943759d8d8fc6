import Meanings
import Model
import Platform
import Testing
import Wire
import Worker

@testable import NodeAgent

extension AgentBench {
    /// Runs a task with `reaction`, and gives it a second version of its secret.
    fileprivate func rotate(_ reaction: Reaction) throws -> TaskID {
        try #require(register())
        var task = Self.task(1)
        task.spec?.program?.secrets[0].reaction = reaction
        assign(1, task, value: (1, "first"))
        try #require(wait { state(task.id) == .running })
        assign(2, value: (2, "second"), for: task.id, isTrial: !reaction.verify.isEmpty)
        return task.id
    }

    /// The errors in the task's lines of the ledger.
    fileprivate func errors(_ id: TaskID) -> [String] {
        _ = state(id)
        let reports = link.sent.filter { $0.type == .reportTasks }.compactMap { try? ReportTasks.decode($0.body) }
        let applied = link.sent.filter { $0.type == .assignmentApplied }
            .compactMap { try? AssignmentApplied.decode($0.body) }
        return (reports.flatMap(\.held) + applied.flatMap(\.held)).map(\.error).filter { !$0.isEmpty }
    }

    /// The next command that the runner is asked for.
    fileprivate func command() throws -> FakeExecution {
        try #require(wait { fake.execution != nil })
        defer { fake.execution = nil }
        return try #require(fake.execution)
    }
}

@Suite struct AgentReactionsTests {
    private let bench = AgentBench()

    @Test func `a verification is shown the staged files, and falls back to its variable`() throws {
        bench.fake.showsStaged = true
        _ = try bench.rotate(Reaction { $0.verify = ["check", "$CONCLAVE_SECRETS/db"] })
        let first = try bench.command()
        #expect(first.launch.staged == [.secrets: "..g2"] && first.launch.arguments[1] == "/run/secrets/..g2/db")
        first.events(.failed(code: ExecLaunch.noView, reason: "no view"))
        let second = try bench.command()
        #expect(second.launch.staged.isEmpty && second.launch.arguments == first.launch.arguments)
    }

    @Test(arguments: [true, false])
    func `without a view, a plain verification runs after the swap and before the notice`(isKnown: Bool) throws {
        bench.fake.showsStaged = !isKnown
        let id = try bench.rotate(Reaction { ($0.verify, $0.signal) = (["check"], "HUP") })
        if !isKnown { try bench.command().events(.failed(code: ExecLaunch.noView, reason: "no view")) }
        let check = try bench.command()
        #expect(check.launch.staged.isEmpty && bench.files.shown[id]?.first == "db=second 400")
        #expect(!bench.fake.log.contains("signal 1"))
        check.events(.ended(code: 0))
        #expect(bench.wait { bench.fake.log.contains("signal 1") })
    }

    @Test func `a refusal after the swap keeps the notice back`() throws {
        let id = try bench.rotate(Reaction { ($0.verify, $0.signal) = (["check"], "HUP") })
        try bench.command().events(.ended(code: 1))
        #expect(bench.wait { bench.errors(id).contains("verify failed after the swap: exit code 1") })
        #expect(!bench.fake.log.contains("signal 1"))
    }

    @Test(arguments: [true, false])
    func `a node tells the managers whether it can show staged files`(showsStaged: Bool) {
        bench.fake.showsStaged = showsStaged
        var description = NodeDescription()
        NodeFacts.describe([bench.fake], in: &description)
        #expect(description.showsStaged == showsStaged)
    }

    @Test(arguments: [SignalForecast.Effect.unhandled, .lost("no handler")])
    func `a signal waits for the handler of a young program`(_ effect: SignalForecast.Effect) throws {
        bench.fake.forecast = SignalForecast(effect, age: .seconds(29))
        let id = try bench.rotate(Reaction { $0.signal = "HUP" })
        try #require(bench.wait { bench.fake.forecasts > 3 })
        #expect(!bench.fake.log.contains("signal 1"))
        bench.fake.forecast.effect = .received
        #expect(bench.wait { bench.fake.log.contains("signal 1") } && bench.errors(id).isEmpty)
    }

    @Test func `a signal is sent to an old program that may read it`() throws {
        bench.fake.forecast = SignalForecast(.unhandled, age: .seconds(30))
        _ = try bench.rotate(Reaction { $0.signal = "HUP" })
        #expect(bench.wait { bench.fake.log.contains("signal 1") })
    }

    @Test func `a lost signal fails with its reason after the reaction's timeout, despite one other look`() throws {
        bench.fake.forecast = SignalForecast(.lost("no handler"), age: .seconds(2))
        bench.fake.firstForecasts = [bench.fake.forecast, bench.fake.forecast, .init(.unhandled, age: .seconds(2))]
        let id = try bench.rotate(Reaction { ($0.signal, $0.timeoutMilliseconds) = ("HUP", 2000) })
        #expect(bench.wait { bench.errors(id).contains { $0.contains("no handler") } })
        #expect(!bench.fake.log.contains("signal 1"))
    }

    @Test(arguments: [true, false])
    func `a killed command has failed only if its task goes on`(goesOn: Bool) throws {
        let id = try bench.rotate(Reaction { $0.command = ["reload"] })
        try bench.command().events(.ended(code: 137))
        bench.fake.isRunning = goesOn
        var isOver = false
        bench.environment.time.after(.milliseconds(600)) { isOver = true }
        #expect(bench.wait { isOver && bench.errors(id).isEmpty != goesOn })
    }
}
