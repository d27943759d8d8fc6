import Bytes
import Meanings
import Model
import Store
import TestSupport
import Testing
import Wire

@testable import Relaying

/// The streams of a user, at the leader. The service `web` is in no stack, so only the role admin reaches it.
@Suite struct StreamRightTests {
    private let bench = RelayBench()

    private func addUser(_ role: UserRole) throws -> Actor {
        bench.manager.commit(.raiseLevel(RaiseLevel { $0.level = FeatureLevel.own }))
        let change = ChangeUser {
            ($0.name, $0.creates, $0.id, $0.permitsAdded) = ("ann", true, UserID(high: 1, low: 1), [Permit(role)])
            $0.key = UserKey { $0.key = Bytes([UInt8](repeating: 1, count: 32)) }
        }
        bench.manager.commit(.changeUser(change))
        let user = try #require(bench.manager.store.user(named: "ann"))
        return user.actor(at: "192.0.2.9", key: user.keys.first)
    }

    private func openings(by actor: Actor) -> [StreamOpening] {
        [
            .exec(ExecStart { ($0.task, $0.actor) = ("web.1", actor) }),
            .logs(LogsStart { ($0.reference, $0.follow, $0.actor) = ("web", true, actor) }),
        ]
    }

    @Test func `a task outside a user's stacks is not reached`() throws {
        let ann = try addUser(.deploy)
        let others: [StreamOpening] = [
            .lastOutput(GetLastOutput { ($0.task, $0.actor) = ("web.1", ann) }),
            .exec(ExecStart { ($0.task, $0.actor, $0.tool) = ("web", ann, .connect) }),
        ]
        let askers = (openings(by: ann) + others).map { bench.open($0) }
        #expect(askers.allSatisfy(bench.hasEnded) && bench.legs.isEmpty)
    }

    @Test func `the reading of logs is recorded, and the user's removal ends its streams and kills its program`() throws
    {
        let streams = try openings(by: try addUser(.admin)).map(bench.join)
        bench.step(.rightsChanged)
        #expect(bench.records.map(\.action) == ["logs.read"] && !streams.contains { bench.hasEnded($0.asker) })
        bench.manager.commit(.changeUser(ChangeUser { ($0.name, $0.removes) = ("ann", true) }))
        bench.step(.rightsChanged)
        #expect(streams.allSatisfy { bench.hasEnded($0.asker) } && bench.isKilled(streams[0].leg))
    }
}
