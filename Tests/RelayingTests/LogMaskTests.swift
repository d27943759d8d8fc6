import Bytes
import Meanings
import Model
import Store
import TestSupport
import Testing
import Wire

@testable import Relaying

/// The logs of `shop_web`, whose secret is `shop_key`, as users get them.
@Suite struct LogMaskTests {
    private let bench = RelayBench(tasks: 0)
    private let secret = SecretID(high: 8, low: 1)
    private let task = TaskID(high: 9, low: 1)

    init() throws {
        let manager = bench.manager
        let labels: StringMap = [StackLabel.namespace: "shop"]
        manager.commit(.raiseLevel(RaiseLevel { $0.level = FeatureLevel.own }))
        let create = CreateSecret {
            ($0.id, $0.spec) = (secret, SecretSpec { ($0.name, $0.labels) = ("shop_key", labels) })
        }
        try #require(
            manager.commit(.createSecret(create), sealed: Bytes(utf8: "correct-horse-1")).outcome.failure == nil)
        var spec = ServiceSpec { ($0.name, $0.labels, $0.replicated) = ("shop_web", labels, ReplicatedMode()) }
        spec.task = TaskSpec { $0.program = ProgramSpec { $0.command = ["/bin/true"] } }
        spec.task?.program?.secrets = [SecretReference { ($0.secretID, $0.secretName) = (secret, "shop_key") }]
        spec.task?.program?.secrets[0].target = FileTarget { $0.name = "key" }
        let service = ServiceID(high: 7, low: 2)
        let created = manager.commit(.createService(CreateService { ($0.id, $0.spec) = (service, spec) }))
        try #require(created.outcome.failure == nil)
        var row = StoredTask { ($0.serviceID, $0.slot) = (service, 1) }
        row.serviceRevision = manager.store.service(service)?.meta?.specRevision ?? .zero
        let node = manager.addNode(2).id
        manager.commit(
            .changeTasks(
                ChangeTasks { $0.changes = [TaskChange { ($0.id, $0.create, $0.nodeID) = (task, row, node) }] }))
        bench.setSession(of: task, isOpen: true)
        bench.report(task, .running)
    }

    private func follow(as permit: Permit) throws -> (asker: StreamAddress, leg: StreamAddress) {
        let change = ChangeUser {
            ($0.name, $0.creates, $0.id, $0.permitsAdded) = ("ann", true, UserID(high: 1, low: 1), [permit])
            $0.key = UserKey { $0.key = Bytes([UInt8](repeating: 1, count: 32)) }
        }
        bench.manager.commit(.changeUser(change))
        let user = try #require(bench.manager.store.user(named: "ann"))
        let actor = user.actor(at: "192.0.2.9", key: user.keys.first)
        return try bench.join(.logs(LogsStart { ($0.reference, $0.follow, $0.actor) = ("shop_web", true, actor) }))
    }

    private func send(_ text: String, isError: Bool = false, on leg: StreamAddress) {
        let line = LogLine { ($0.data, $0.error) = (Bytes(utf8: text), isError) }
        bench.receive(.logsChunk, LogsChunk { ($0.taskID, $0.lines) = (task, [line]) }, flags: .response, on: leg)
    }

    private func lines(on asker: StreamAddress) -> [String] {
        bench.bodies(.logsChunk, on: asker, as: LogsChunk.self).flatMap(\.lines).map { $0.data.text ?? "" }
    }

    @Test func `a value in two chunks is masked, however long the second takes`() throws {
        let (asker, leg) = try follow(as: Permit(.view, on: "shop", logs: true))
        #expect(bench.logsStart(on: leg)?.isMasked == true)
        let filler = String(repeating: "x", count: LogLine.longestBytes - 7)
        send(filler + "correct", on: leg)
        send("meanwhile", isError: true, on: leg)
        bench.pass(.seconds(5))
        #expect(lines(on: asker).isEmpty && bench.credits[leg] ?? 0 > LogLine.longestBytes)
        send("-horse-1 said", on: leg)
        bench.receive(.logsEnd, LogsEnd(), flags: [.response, .end], on: leg)
        #expect(lines(on: asker) == [filler + "***", "meanwhile", "*** said"])
    }

    @Test(arguments: ["correct-hor", "another-end"])
    func `a follower waits equally long for a line, whether or not it ends like a value`(text: String) throws {
        let (asker, leg) = try follow(as: Permit(.view, on: "shop", logs: true))
        send(text, on: leg)
        bench.pass(Relays.followPause)
        #expect(lines(on: asker).isEmpty)
        bench.pass(Relays.followPause)
        #expect(lines(on: asker) == [text])
    }

    @Test func `the mask follows a rotation, and keeps the earlier version`() throws {
        let (asker, leg) = try follow(as: Permit(.view, on: "shop", logs: true))
        send("correct-horse-1", on: leg)
        bench.manager.commit(.updateSecret(UpdateSecret { $0.id = secret }), sealed: Bytes(utf8: "battery-staple-2"))
        send("correct-horse-1 battery-staple-2", on: leg)
        bench.pass(.seconds(1))
        #expect(lines(on: asker) == ["***", "*** ***"])
    }

    @Test func `an administrator gets every byte at once, until only the right to logs is left`() throws {
        let (asker, leg) = try follow(as: Permit(.admin))
        send("correct-horse-1", on: leg)
        #expect(lines(on: asker) == ["correct-horse-1"])
        let change = ChangeUser {
            ($0.name, $0.permitsRemoved) = ("ann", [Permit(.admin)])
            $0.permitsAdded = [Permit(.view, on: "shop", logs: true)]
        }
        bench.manager.commit(.changeUser(change))
        send("correct-horse-1", on: leg)
        bench.pass(.seconds(1))
        #expect(lines(on: asker).last == "***")
    }
}
