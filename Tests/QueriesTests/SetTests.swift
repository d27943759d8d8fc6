import Bytes
import Model
import Testing
import Wire

@testable import Queries
@testable import Store
@testable import StoreSupport

@Test func `a set from before sets were recorded is known by its rollout`() throws {
    var fixture = StoreFixture()
    var steps: [RolloutStep] = []
    for name in ["cert", "key"] {
        _ = fixture.config(name)
        let id = try fixture.store.findConfig(name).id
        fixture.run(.updateConfig(UpdateConfigData { ($0.id, $0.data, $0.change) = (id, [2], VersionChange()) }))
        steps.append(RolloutStep { ($0.source, $0.name, $0.from, $0.to) = (.config(id), name, 1, 2) })
    }
    let cert = try fixture.store.findConfig("cert")
    #expect(fixture.store.rolloutQueries.rollbackSteps(of: cert).isEmpty)
    let rollout = Rollout { ($0.id, $0.state, $0.steps) = (RolloutID(high: 1, low: 1), .completed, steps) }
    fixture.store.rollouts[rollout.id] = rollout
    #expect(fixture.store.rolloutQueries.rollbackSteps(of: cert).map { "\($0.name)@\($0.to)" } == ["cert@1", "key@1"])
}
