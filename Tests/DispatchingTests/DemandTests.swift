import Meanings
import Model
import Testing
import Wire

@testable import Dispatching

@Suite struct DemandTests {
    @Test func `a node's demands are bounded, answered once, and forgotten with its session`() {
        var bench = Bench(ready: true)
        let (session, _) = bench.register(bench.one, 1)
        let volumes = ["../x", String(repeating: "v", count: 129)] + (0..<1000).map { "v\($0)" }
        var report = ReportTasks { ($0.session, $0.number) = (session, 1) }
        report.demands = GrantDemands { $0.positions = volumes.map { GrantPosition(grant: "db", volume: $0) } }
        var refusals: [GrantRefusal] = []
        let effects = bench.step(.reported(bench.one, 1, report)) + bench.step(.changed([bench.one]))
        for case .grantRefusals(let list)? in effects.assignments.flatMap(\.changes).map(\.thing) {
            refusals += list.refusals
        }
        #expect(refusals.count == GrantLimits.positionsPerNode - 2)
        #expect(refusals.allSatisfy { $0.failure?.message == "grant db not found" })
        bench.now = bench.now + .seconds(60)
        _ = bench.expireLeases()
        #expect(bench.dispatcher.demands.isEmpty)
    }

    @Test func `a secret that leaves a grant while it is being sealed is not sent, and the new spec is`() {
        var bench = Bench(ready: true)
        let folder = bench.addTask(1, on: bench.one)
        bench.change(folder) { $0.serviceName = "grant:db" }
        let (_, sealing) = bench.register(bench.one, 1)
        bench.change(folder) {
            $0.spec?.program?.secrets = []
            $0.serviceRevision = Index(2)
        }
        let sent = (bench.step(.changed([bench.one])) + bench.seal(sealing)).assignments
        #expect(sealing.sealRequests.count == 1 && sent.map(\.kinds) == [["task", "versions"], ["task"]])
    }
}
