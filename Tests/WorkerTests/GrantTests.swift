import Meanings
import Model
import Testing
import Wire

@testable import Worker

/// An agent with one demanded folder, which verifies and signals.
private struct Folder {
    var bench = Bench()
    var task: StoredTask
    private var number: UInt64 = 1
    static let position = GrantPosition(grant: "db", volume: "v")

    init() {
        task = bench.task(1)
        (task.serviceName, task.volume, task.serviceRevision) = ("grant:db", "v", Index(1))
        task.spec?.grant = GrantSpec()
        task.spec?.program?.reaction = Reaction { ($0.verify, $0.signal) = (["check"], "HUP") }
        bench.activate()
        step(.grants(.demanded([Self.position], hasPlugin: true)))
        bench.run(task)
    }

    var held: HeldTask { bench.agent.task(task.id) ?? HeldTask(task) }
    var isConfirmed: Bool { held.files.lines.allSatisfy(\.confirmed) }

    @discardableResult
    mutating func step(_ event: Agent.Event) -> [String] {
        bench.step(event).names.filter { !["report", "acknowledge", "open"].contains($0) }
    }

    @discardableResult
    mutating func attend(_ names: String...) -> [String] {
        step(.grants(.consumers(task.id, names.map { Consumer(name: $0) })))
    }

    /// Sends the task with a version of its secret; from version 2 on, that is on trial.
    @discardableResult
    mutating func assign(version: UInt64) -> [String] {
        number += 1
        let (id, secret) = (task.id, task.spec.secretIDs[0])
        var given = SourceVersion(.secret(secret), version)
        (given.trial, given.attempt) = (version > 1, Index(version - 1))
        let value = AssignedValue { ($0.taskID, $0.secretID, $0.version) = (id, secret, version) }
        let changes = [AssignmentChange { $0.thing = .value(value) }, bench.change(task), Bench.versions(id, [given])]
        return step(bench.assignment(number, .incremental, changes))
            + step(.opened(id, secret, version: version, Bench.secretBox()))
    }

    mutating func changeSecret(to secret: SecretID) -> [String] {
        task.spec?.program?.secrets[0].secretID = secret
        task.serviceRevision = task.serviceRevision.next
        return assign(version: 1)
    }

    /// Lets the effect under way succeed, and all that follow it; returns them.
    @discardableResult
    mutating func finish(_ effects: [String], health: HealthWatch.Result = .passed) -> [String] {
        guard let effect = effects.last else { return [] }
        let event: Agent.Event =
            switch effect {
            case "publish": .runner(task.id, .published(generation: held.generation))
            case "check": .checked(task.id, number: held.generation, health)
            default: .runner(task.id, .actionEnded(generation: held.generation, CommandResult()))
            }
        return effects + finish(step(event), health: health)
    }
}

@Suite struct GrantTests {
    @Test func `a folder without consumers claims no verification, and its first consumer makes up for it`() {
        var folder = Folder()
        let swap = folder.finish(folder.assign(version: 2))
        #expect(!swap.contains("verify") && folder.isConfirmed && folder.held.files.lines[0].verified == .zero)
        let arrival = folder.attend("a")
        #expect(arrival == ["notify"] && !folder.isConfirmed)
        folder.finish(arrival)
        #expect(folder.isConfirmed && folder.held.files.lines[0].verified != .zero)
    }

    @Test func `an unhealthy consumer is reported with its versions, and keeps its folder`() {
        var folder = Folder()
        folder.attend("a")
        let effects = folder.finish(folder.assign(version: 2), health: .failed("no"))
        #expect(effects == ["verify", "publish", "notify", "check"])
        #expect(folder.held.status.folder?.failedWith.map(\.version) == [2] && folder.held.status.state == .running)
    }

    @Test func `a folder ends only when it has neither a demand nor a consumer, even without a leader`() {
        var folder = Folder()
        folder.attend("a")
        folder.step(.lost)
        let effects = [folder.step(.grants(.demanded([], hasPlugin: true))), folder.attend()]
        #expect(effects == [[], ["stop"]] && folder.bench.agent.task(at: Folder.position) == nil)
    }

    @Test func `another secret is verified and announced, and the old value is dropped`() {
        var folder = Folder()
        folder.attend("a")
        let other = SecretID(high: 2, low: 9)
        let begun = folder.changeSecret(to: other)
        #expect(folder.held.status.folder?.revision == Index(1) && folder.held.values.map(\.secretID) == [other])
        let effects = folder.finish(begun)
        #expect(effects == ["verify", "publish", "notify", "check"] && folder.held.status.folder?.revision == Index(2))
    }

    @Test func `consumers that refuse another secret see nothing of it, nor of the way back`() {
        var folder = Folder()
        folder.attend("a")
        _ = folder.changeSecret(to: SecretID(high: 2, low: 9))
        let refusal = folder.step(
            .runner(folder.task.id, .actionEnded(generation: folder.held.generation, CommandResult(failure: "no"))))
        #expect(refusal == ["discard"] && folder.held.status.folder?.revision == Index(1))
        let back = folder.finish(folder.changeSecret(to: folder.bench.secret))
        #expect(back == ["publish"] && folder.held.status.folder?.revision == Index(3))
    }

    @Test func `a position's next folder waits until the last one is wiped`() {
        var folder = Folder()
        var next = folder.task
        next.id = TaskID(high: 5, low: 2)
        folder.step(folder.bench.assignment(2, .complete, [folder.bench.value(next), folder.bench.change(next)]))
        let early = folder.step(.opened(next.id, folder.bench.secret, version: 1, Bench.secretBox()))
        folder.step(.runner(folder.task.id, .program(.ended(code: 0, reason: ""))))
        let late = folder.step(.runner(folder.task.id, .cleaned))
        #expect(early.isEmpty && late == ["forget", "prepare"])
    }
}
