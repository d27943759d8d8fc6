import Bytes
import Meanings
import Model
import Testing
import Wire

@testable import Worker

/// An agent with one running task, whose secrets `a` and `b` are at version 1.
private struct RunningTask {
    var agent = Agent(
        description: NodeDescription(), sealKey: Bytes([UInt8](repeating: 3, count: 32)), generator: SplitMix(seed: 1))
    var task = StoredTask { ($0.id, $0.desired) = (TaskID(high: 5, low: 1), .running) }
    private var number: UInt64 = 0
    private var now = Moment(milliseconds: 1000)
    private let session = SessionID(high: 1, low: 1)

    static let (a, b) = (Source.secret(SecretID(high: 2, low: 1)), Source.secret(SecretID(high: 2, low: 2)))
    static let health = HealthCheck { ($0.test, $0.intervalMilliseconds) = (["CMD", "true"], 1000) }
    static let guarded = Reaction { ($0.verify, $0.signal) = (["check"], "HUP") }

    init(
        _ reactions: [Reaction?], health: HealthCheck? = nil, onTrial: Bool = false, shared: Reaction? = nil,
        adopting old: RunningTask? = nil
    ) {
        let references = zip(["a", "b"], reactions).enumerated().map { index, pair in
            SecretReference {
                ($0.secretID, $0.secretName, $0.reaction) = (SecretID(high: 2, low: UInt64(index + 1)), pair.0, pair.1)
            }
        }
        task.spec = TaskSpec { $0.program = ProgramSpec { ($0.secrets, $0.health) = (references, health) } }
        task.spec?.program?.reaction = shared
        var adopted = AdoptedTask(task: task, found: .program(.started(pid: 7)), shown: old?.held.files.shown ?? [])
        adopted.unnotified = old?.held.files.unnotified ?? []
        step(.started(adopted: old == nil ? [] : [adopted], managers: [ManagerAddress { $0.address = "127.0.0.1:1" }]))
        step(.connected)
        step(.registered(Registered { ($0.session, $0.leaseMilliseconds) = (session, 60_000) }))
        guard old == nil else { return }
        want(1, 1) { $0[0].trial = onTrial }
        step(.runner(task.id, .prepared(PreparedTask())))
        step(.runner(task.id, .program(.started(pid: 7))))
    }

    var held: HeldTask { agent.task(task.id) ?? HeldTask(task) }
    /// `2 failed 1`: the version, its stage, and the version in the file.
    var ledger: [String] {
        held.files.lines.map { "\($0.version) \($0.stage.word) \($0.shown)" + ($0.confirmed ? " confirmed" : "") }
    }

    /// The effects on the task, with the contents of the files that they name.
    @discardableResult
    mutating func step(_ event: Agent.Event) -> [String] {
        func contents(_ files: [PublishedFile]) -> String {
            files.map { file in
                guard case .secret(let box) = file.content else { return "" }
                return " \(file.target.name)=\(unsafe box.borrow { unsafe $0[0] })"
            }.joined()
        }
        return agent.step(event, at: now, time: Timestamp(seconds: 9)).compactMap { effect in
            switch effect {
            case .verify(_, _, let files, _): "verify" + contents(files)
            case .publish(_, _, let files): "publish" + contents(files)
            case .notify: "notify"
            case .discard: "discard"
            case .check: "check"
            default: nil
            }
        }
    }

    /// Assigns versions of `a` and `b`, each with its value.
    @discardableResult
    mutating func want(_ first: UInt64, _ second: UInt64, _ edit: (inout [SourceVersion]) -> Void = { _ in })
        -> [String]
    {
        var versions = [SourceVersion(Self.a, first), SourceVersion(Self.b, second)]
        edit(&versions)
        let values = versions.flatMap { given -> [AssignedValue] in
            given.needed.filter { $0 != 0 }.map { number in
                AssignedValue { ($0.taskID, $0.secretID, $0.version) = (task.id, given.secretID, number) }
            }
        }
        number += 1
        var assignment = Assignment { ($0.session, $0.number, $0.appliesTo) = (session, number, number - 1) }
        assignment.kind = number == 1 ? .complete : .incremental
        let things =
            values.map(AssignedThing.value) + [
                .task(task), .versions(AssignedVersions { ($0.taskID, $0.versions) = (task.id, versions) }),
            ]
        assignment.changes = things.map { thing in AssignmentChange { $0.thing = thing } }
        return step(.assigned(assignment))
            + values.flatMap { value in
                step(
                    .opened(
                        task.id, value.secretID, version: value.version,
                        SecretBox(SecretBytes(copying: [UInt8(value.version)]))))
            }
    }

    @discardableResult
    mutating func end(_ failure: Fault? = nil) -> [String] {
        step(.runner(task.id, .actionEnded(generation: held.generation, CommandResult(failure: failure))))
    }

    /// The host can't show the verification the new files before the swap.
    @discardableResult
    mutating func deferVerification() -> [String] {
        step(.runner(task.id, .actionEnded(generation: held.generation, CommandResult(isDeferred: true))))
    }

    @discardableResult
    mutating func passCheck(_ number: UInt64, at milliseconds: UInt64 = 1000) -> [String] {
        now = Moment(milliseconds: milliseconds)
        step(.wake)
        return step(.checked(task.id, number: number, .passed))
    }

    @discardableResult
    mutating func published() -> [String] { step(.runner(task.id, .published(generation: held.generation))) }
}

@Suite struct FileChangeTests {
    private let deadEngine = Fault(.engineFailed, text: "the engine is away")

    @Test func `a verification that the node can't run refuses nothing, and is run again`() {
        var task = RunningTask([RunningTask.guarded, nil])
        #expect(task.want(2, 1) == ["verify a=2 b=1"])
        #expect(task.end(deadEngine) == ["discard"])
        #expect(task.ledger == ["2 delivered 1", "1 swapped 1 confirmed"])
        #expect(task.held.files.lines.map(\.obstacle) == [deadEngine, nil])
        #expect(task.step(.runner(task.task.id, .retry)) == ["verify a=2 b=1"])
        #expect(task.end() == ["publish a=2 b=1"] && task.held.files.lines[0].obstacle == nil)
    }

    @Test func `a rollback that arrives during such a verification does not wait for the node`() {
        var task = RunningTask([RunningTask.guarded, nil])
        task.want(2, 1)
        #expect(task.want(1, 1) { $0[0].attempt = Index(9) } == [])
        #expect(task.end(deadEngine) == ["discard"])
        #expect(task.ledger[0] == "1 swapped 1 confirmed" && task.held.files.lines[0].attempt == Index(9))
    }

    @Test func `a notice that the node can't give stays owed, and the version unconfirmed`() {
        var task = RunningTask([Reaction { $0.command = ["reload"] }, nil])
        task.want(2, 1)
        #expect(task.published() == ["notify"] && task.end(deadEngine) == [])
        #expect(task.ledger[0] == "2 swapped 2" && task.held.files.unnotified == [RunningTask.a])
        #expect(task.step(.runner(task.task.id, .retry)) == ["notify"])
        task.end()
        #expect(task.ledger[0] == "2 notified 2 confirmed" && task.held.files.lines[0].error.isEmpty)
    }

    @Test func `a rollback reaches a task whose node could not verify`() {
        var task = RunningTask([RunningTask.guarded, nil])
        task.want(2, 1)
        task.end(deadEngine)
        task.want(1, 1) { ($0[0].attempt, $0[0].returning) = (Index(9), true) }
        #expect(task.ledger[0] == "1 swapped 1 confirmed" && task.held.files.obstacle == nil)
    }

    @Test func `a task that was passed by verifies the version that a later rollback returns to`() {
        var task = RunningTask([RunningTask.guarded, nil])
        task.want(2, 1)
        task.end(deadEngine)
        task.want(3, 1)
        task.end(deadEngine)
        #expect(task.want(2, 1) { $0[0].returning = true } == ["verify a=2 b=1"])
        #expect(task.end() == ["publish a=2 b=1"])
    }

    @Test func `the versions for a restart are verified together, never shown, and dropped when they go back`() {
        var task = RunningTask([Reaction { ($0.verify, $0.restart) = (["check"], true) }, nil])
        func next(attempt: UInt64) -> (inout [SourceVersion]) -> Void {
            { versions in for place in 0...1 { (versions[place].next, versions[place].attempt) = (2, Index(attempt)) } }
        }
        #expect(task.want(1, 1, next(attempt: 5)) == ["verify a=2 b=2"])
        #expect(task.end("no") == ["discard"])
        #expect(task.ledger == ["2 failed 1", "2 failed 1"])
        #expect(task.want(1, 1, next(attempt: 6)) == ["verify a=2 b=2"])
        #expect(task.end() == ["discard"])
        #expect(task.ledger == ["2 verified 1", "2 verified 1"])
        #expect(task.want(1, 1) == [])
        #expect(task.ledger == ["1 swapped 1 confirmed", "1 swapped 1 confirmed"] && task.held.values.count == 2)
    }

    @Test func `a restarted agent verifies the next version again, after it has written the present files`() {
        let reactions = [Reaction { ($0.verify, $0.restart) = (["check"], true) }, nil]
        var task = RunningTask(reactions, adopting: RunningTask(reactions))
        #expect(task.want(1, 1) { $0[0].next = 2 } == ["publish a=1 b=1"])
        #expect(task.published() == ["verify a=2 b=1"])
        #expect(task.want(1, 1) { $0[0].next = 3 } == [])
        #expect(task.end() == ["discard", "verify a=3 b=1"])
    }

    @Test func `a version is verified, swapped, notified and confirmed, and equal actions run once`() {
        var task = RunningTask([RunningTask.guarded, RunningTask.guarded])
        #expect(task.want(2, 2) == ["verify a=2 b=2"])
        #expect(task.ledger == ["2 delivered 1", "2 delivered 1"])
        #expect(task.end() == ["publish a=2 b=2"])
        #expect(task.ledger == ["2 verified 1", "2 verified 1"])
        #expect(task.published() == ["notify"])
        #expect(task.ledger == ["2 swapped 2", "2 swapped 2"])
        #expect(task.end() == [])
        #expect(task.ledger == ["2 notified 2 confirmed", "2 notified 2 confirmed"])
        #expect(task.held.values.map(\.version) == [2, 2])
    }

    @Test func `a version on trial that a program starts with is confirmed only after its verification`() {
        var task = RunningTask([RunningTask.guarded], onTrial: true)
        #expect(task.ledger == ["1 swapped 1"])
        #expect(task.end("exit code 1") == [] && task.ledger == ["1 failed 1"])
        #expect(task.want(1, 1) { ($0[0].trial, $0[0].attempt) = (true, Index(9)) } == ["notify"])
        #expect(task.end() == [] && task.ledger == ["1 swapped 1 confirmed"])
    }

    @Test func `a template's earlier forms are kept for hiding as long as output is shown`() throws {
        var reference = SecretReference { ($0.secretID, $0.secretName) = (SecretID(high: 2, low: 1), "a") }
        reference.target = FileTarget { $0.name = "a" }
        var program = ProgramSpec { ($0.secrets, $0.environment) = ([reference], [#"URL={{secret "a" | urlquery}}"#]) }
        program.variableTemplates = [VariableTemplate { ($0.name, $0.named) = ("URL", [0]) }]
        var held = HeldTask(StoredTask { $0.spec = TaskSpec { $0.program = program } })
        for version in 1...6 {
            let value = SecretBox(SecretBytes(copying: Bytes(utf8: "pass/\(version)")))
            try held.templates.fillAll(of: held.task.spec, [], contents: [TemplateInput(RunningTask.a): .secret(value)])
            let forms = held.templates.quotableForms.map { unsafe $0.borrow { unsafe Array($0) } }
            #expect(
                forms.contains(Array("pass%2F1".utf8)) == (version <= 5)
                    && (held.quotableValues != nil) == (version <= 5))
        }
    }

    @Test func `four replaced values are kept for hiding, and none once output can't be shown any more`() {
        for reaction in [RunningTask.guarded, Reaction { $0.signal = "HUP" }] {
            var task = RunningTask([reaction])
            let first = task.held.values.map(\.value)
            for version in UInt64(2)...9 {
                if task.want(version, 1).first?.hasPrefix("verify") == true { task.end() }
                task.published()
                task.end()
                #expect((task.held.quotableValues != nil) == (version <= 5))
                #expect(task.held.formerValues.all.count == (version <= 5 ? Int(version) - 1 : 0))
                #expect(task.held.formerValues.all.starts(with: first) == (version <= 5))
            }
            #expect(task.held.values.map(\.version) == [9])
        }
    }

    @Test func `a refused set is never published, and going back costs nothing`() {
        var task = RunningTask([RunningTask.guarded, nil])
        task.want(2, 2)
        #expect(task.end("exit code 1") == ["discard"])
        #expect(task.ledger == ["2 failed 1", "2 failed 1"])
        #expect(task.want(2, 2) == [])
        #expect(task.want(1, 1) { $0[0].attempt = Index(9) } == [])
        #expect(task.ledger == ["1 swapped 1 confirmed", "1 swapped 1 confirmed"])
        #expect(task.held.files.lines[0].attempt == Index(9))
    }

    @Test func `a refused version does not hold back another rollout`() {
        var task = RunningTask([RunningTask.guarded, nil])
        task.want(2, 2) { ($0[0].attempt, $0[1].attempt) = (Index(5), Index(6)) }
        #expect(task.end("exit code 1") == ["discard", "publish a=1 b=2"])
        task.published()
        #expect(task.ledger == ["2 failed 1", "2 swapped 2 confirmed"])
    }

    @Test func `a higher attempt repeats a verification and a notice that failed`() {
        var task = RunningTask([RunningTask.guarded, nil])
        task.want(2, 1)
        task.end("exit code 1")
        #expect(task.want(2, 1) { $0[0].attempt = Index(7) } == ["verify a=2 b=1"])
        task.end()
        task.published()
        task.end("no such program")
        #expect(task.ledger[0] == "2 failed 2")
        #expect(task.want(2, 1) { $0[0].attempt = Index(8) } == ["notify"])
    }

    @Test func `a version that is taken back during its verification is not published`() {
        var task = RunningTask([RunningTask.guarded, nil])
        task.want(2, 1)
        #expect(task.want(1, 1) == [])
        #expect(task.end() == ["discard"])
    }

    @Test func `the way back is notified but not verified`() {
        var task = RunningTask([RunningTask.guarded, nil])
        task.want(2, 1)
        task.end()
        task.published()
        task.end()
        #expect(task.want(1, 1) { $0[0].returning = true } == ["publish a=1 b=1"])
        #expect(task.published() == ["notify"])
    }

    @Test func `the previous version lies beside the new one until the overlap ends`() {
        var task = RunningTask([nil, nil])
        #expect(task.want(2, 1) { $0[0].previous = 1 } == ["publish a=2 b=1 a.previous=1"])
        task.published()
        #expect(task.want(2, 1) == ["publish a=2 b=1"])
        task.published()
        #expect(task.held.values.count == 2)
    }

    @Test func `an agent that died between swap and notice leaves the notice to its successor`() {
        var old = RunningTask([Reaction { $0.signal = "HUP" }, nil])
        old.want(2, 1)
        var task = RunningTask([Reaction { $0.signal = "HUP" }, nil], adopting: old)
        #expect(task.ledger == ["1 swapped 1", "1 swapped 1"])
        // The record says 1, and so does the rollback; the program may have read 2 all the same.
        #expect(task.want(1, 1) == ["publish a=1 b=1"])
        #expect(task.published() == ["notify"])
    }

    @Test func `a task that is still starting is told once it is ready, and checked again`() {
        var task = RunningTask([Reaction { $0.signal = "HUP" }], health: RunningTask.health)
        #expect(task.want(2, 1) == ["publish a=2"] && task.published() == [])
        #expect(task.passCheck(1, at: 2000) == ["notify"])
        task.end()
        #expect(task.ledger == ["2 notified 2"])
        task.passCheck(2, at: 2000)
        #expect(task.ledger == ["2 notified 2 confirmed"])
    }

    @Test func `a task that is still starting verifies once it is ready`() {
        var task = RunningTask([RunningTask.guarded], health: RunningTask.health)
        #expect(task.want(2, 1) == [] && task.ledger == ["2 delivered 1"])
        #expect(task.passCheck(1, at: 2000) == ["verify a=2"])
    }

    @Test func `a task that is still starting goes back without waiting`() {
        var task = RunningTask([RunningTask.guarded], health: RunningTask.health, onTrial: true)
        #expect(task.want(7, 1) { $0[0].returning = true } == ["publish a=7"])
    }

    @Test func `a reaction for the whole service runs once for a set`() {
        var task = RunningTask([nil, nil], shared: RunningTask.guarded)
        #expect(
            task.want(2, 2) + task.end() + task.published() + task.end() == [
                "verify a=2 b=2", "publish a=2 b=2", "notify",
            ])
        #expect(task.ledger == ["2 notified 2 confirmed", "2 notified 2 confirmed"])
    }

    @Test(arguments: [true, false])
    func `a deferred verification runs between swap and notice`(isOnTrial: Bool) {
        var task = RunningTask([RunningTask.guarded])
        task.want(2, 1) { $0[0].trial = isOnTrial }
        #expect(task.deferVerification() == ["publish a=2"] && task.ledger == ["2 delivered 1"])
        #expect(task.published() + task.end() + task.end() == ["notify", "notify"])
        #expect(task.ledger == ["2 notified 2 confirmed"] && task.held.files.lines[0].verified != .zero)
    }

    @Test func `nobody is told of a set that a deferred verification refuses, and the next good one gets in`() {
        var task = RunningTask([RunningTask.guarded, Reaction { $0.command = ["reload"] }])
        task.want(2, 2) { $0[0].trial = true }
        task.deferVerification()
        task.published()
        #expect(task.end("exit code 1") == [] && task.ledger == ["2 failed 2", "2 failed 2"])
        #expect(task.want(2, 2) { $0[0].trial = true } == [])
        task.want(3, 3) { $0[0].trial = true }
        task.deferVerification()
        #expect(task.published() + task.end() + task.end() + task.end() == ["notify", "notify", "notify"])
        #expect(task.ledger == ["3 notified 3 confirmed", "3 notified 3 confirmed"])
    }

    @Test func `a refusal after the swap does not hold back the notice of another rollout`() {
        var task = RunningTask([RunningTask.guarded, Reaction { $0.signal = "HUP" }])
        task.want(2, 2) { ($0[0].trial, $0[0].attempt, $0[1].attempt) = (true, Index(5), Index(6)) }
        task.deferVerification()
        task.published()
        #expect(task.end("exit code 1") + task.end() == ["notify"])
        #expect(task.ledger == ["2 failed 2", "2 notified 2 confirmed"])
    }

    @Test func `a good version gets into a task that started with a bad one`() {
        var task = RunningTask([RunningTask.guarded], onTrial: true)
        task.end("exit code 1")
        #expect(task.want(2, 1) { $0[0].trial = true } == ["verify a=2"])
        #expect(task.end() + task.published() + task.end() == ["publish a=2", "notify"])
        #expect(task.ledger == ["2 notified 2 confirmed"])
    }

    @Test func `a task with a health check confirms a version only by a check after the change`() {
        var task = RunningTask([nil, nil], health: HealthCheck { $0.test = ["CMD", "true"] })
        task.want(2, 1)
        task.published()
        #expect(task.step(.wake) == ["check"])
        #expect(task.ledger[0] == "2 swapped 2")
        task.step(.checked(task.task.id, number: 1, .passed))
        #expect(task.ledger[0] == "2 swapped 2 confirmed")
    }
}

@Test func `a coming key is verified and announced like a new version, and a refusal keeps all three files`() {
    var running = RunningTask([RunningTask.guarded, nil])
    #expect(running.want(1, 1) { $0[0].accepted = AcceptedKeys() } == ["publish a=1 b=1 a.next=1 a.previous=1"])
    #expect(running.published() == [])
    let coming = AcceptedKeys(coming: 2, former: 0)
    #expect(running.want(1, 1) { $0[0].accepted = coming } == ["verify a=1 b=1 a.next=2 a.previous=1"])
    #expect(running.end("no") == ["discard"] && running.ledger[0] == "1 failed 1")
    running.want(1, 1) { ($0[0].accepted, $0[0].attempt) = (coming, Index(7)) }
    #expect(running.end() == ["publish a=1 b=1 a.next=2 a.previous=1"])
    #expect(running.published() == ["notify"])
    running.end()
    #expect(running.ledger[0] == "1 notified 1 confirmed" && running.held.files.lines[0].accepted == coming)
}
