import Gateways
import Meanings
import Model
import Testing

struct GatewayLifecycleTests {
    private let started = TaskEvent.started(pid: 7)
    private let finished = TaskEvent.ended(code: 0, reason: "")
    private let both = GatewayLifecycle.Event.chosen(.clusterAndEngine("/e"))

    /// The effects of the last event.
    private func effects(_ events: GatewayLifecycle.Event...) -> [GatewayLifecycle.Effect] {
        var lifecycle = GatewayLifecycle(keepsSwarm: true)
        return events.map { lifecycle.step($0) }.last ?? []
    }

    @Test func `the socket is mounted once the keeper is ready, and the keeper is tied to the program`() {
        #expect(effects(.chosen(.cluster)) == [.startKeeper(engine: nil)])
        #expect(effects(.chosen(.cluster), .keeperReady) == [.mountGateway])
        #expect(effects(.chosen(.cluster), .keeperReady, .task(started)) == [.tieKeeper(pid: 7), .report(started)])
        #expect(effects(.adopted(isLost: false), .task(started)) == [.tieKeeper(pid: 7), .report(started)])
    }

    @Test func `a new service gets its gateway whether or not the engine is in a swarm`() {
        var lifecycle = GatewayLifecycle(keepsSwarm: false)
        #expect(lifecycle.step(both) == [.startKeeper(engine: "/e")])
        #expect(lifecycle.step(.keeperReady) == [.mountGateway])
    }

    @Test func `an older service keeps the socket of an engine in a swarm, with a warning`() {
        #expect(effects(both) == [.askEngine("/e")])
        #expect(
            effects(both, .engineAnswered(isInSwarm: true)) == [
                .noteBlindness(GatewayLifecycle.swarmReason), .mountEngine("/e"),
            ])
        #expect(effects(both, .engineAnswered(isInSwarm: false)) == [.startKeeper(engine: "/e")])
    }

    @Test func `only a task that may have the engine gets it when the gateway fails`() {
        #expect(
            effects(both, .engineAnswered(isInSwarm: false), .keeperFailed("why")).suffix(2) == [
                .noteBlindness("why"), .mountEngine("/e"),
            ])
        let refusal = "the task's Docker socket can't be served: why"
        #expect(effects(.chosen(.cluster), .keeperFailed("why")) == [.removeKeeper, .refuse(refusal)])
    }

    @Test func `a task whose keeper is lost is stopped, and fails even if it exits with 0`() {
        #expect(effects(.adopted(isLost: false), .task(started), .keeperLost) == [.stopTask])
        #expect(effects(.chosen(.cluster), .keeperReady, .keeperLost, .task(started)) == [.report(started), .stopTask])
        let failed = TaskEvent.ended(code: -1, reason: Fault(text: GatewayLifecycle.lossReason))
        #expect(effects(.adopted(isLost: true), .task(started), .task(finished)) == [.report(failed)])
    }

    @Test func `a task that has ended by itself keeps its outcome`() {
        #expect(effects(.adopted(isLost: true), .task(finished)) == [.report(finished)])
        #expect(effects(.adopted(isLost: false), .task(started), .task(finished), .keeperLost) == [])
    }

    @Test(arguments: 0...3)
    func `a cleanup at any moment ends the preparation once, and nothing follows it`(moment: Int) {
        var events = [both, .engineAnswered(isInSwarm: false), .keeperReady, .keeperLost]
        events.insert(.cleanUp, at: moment)
        var lifecycle = GatewayLifecycle(keepsSwarm: true)
        let steps = events.map { lifecycle.step($0) }
        let ends = steps.joined().filter { $0 == .mountGateway || $0 == .refuse("the task has ended") }
        #expect(ends.count == 1)
        #expect(steps[moment].contains(.removeKeeper))
        #expect(steps.dropFirst(moment + 1).joined().isEmpty)
    }
}
