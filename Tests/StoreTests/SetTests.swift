import Bytes
import Model
import Testing
import Wire

@testable import Store

@Test func `a set from before sets were recorded is known by its rollout`() throws {
    var hand = Hand()
    var steps: [RolloutStep] = []
    for name in ["cert", "key"] {
        _ = hand.config(name)
        let id = try hand.store.findConfig(name).id
        hand.run(.updateConfig(UpdateConfigData { ($0.id, $0.data, $0.change) = (id, [2], VersionChange()) }))
        steps.append(RolloutStep { ($0.source, $0.name, $0.from, $0.to) = (.config(id), name, 1, 2) })
    }
    let cert = try hand.store.findConfig("cert")
    #expect(hand.store.rolloutRules.rollbackSteps(of: cert).isEmpty)
    let rollout = Rollout { ($0.id, $0.state, $0.steps) = (RolloutID(high: 1, low: 1), .completed, steps) }
    hand.store.rollouts[rollout.id] = rollout
    #expect(hand.store.rolloutRules.rollbackSteps(of: cert).map { "\($0.name)@\($0.to)" } == ["cert@1", "key@1"])
}
