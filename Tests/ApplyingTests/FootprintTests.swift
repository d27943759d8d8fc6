import Bytes
import Model
import Testing
import Wire

@testable import Store
@testable import StoreSupport

/// A service is accepted only if there is room for all its tasks (S11).
struct FootprintTests {
    private var fixture = StoreFixture()

    private func heavy(_ name: String, replicas: UInt64) -> ServiceSpec {
        var spec = fixture.spec(name, replicas: replicas)
        spec.task?.program?.environment = ["BIG=" + String(repeating: "x", count: 30_000)]
        return spec
    }

    @Test mutating func `specs count once for each task, and for all services together`() {
        let outcomes = [
            fixture.service(heavy("huge", replicas: 100_000)), fixture.service(heavy("a", replicas: 4000)),
            fixture.service(heavy("b", replicas: 4000)), fixture.update("a", heavy("a", replicas: 1)),
            fixture.service(heavy("b", replicas: 4000)), fixture.rollBack("a"),
            fixture.update("a", heavy("a", replicas: 4000)),
        ]
        #expect(outcomes.map { $0.failure == nil } == [false, true, false, true, true, false, false])
        #expect(outcomes[0].failure?.message == "the managers have no room for service huge")
    }

    @Test mutating func `an entry without a bound applies as before, and a store past the bound can be shrunk`()
        throws
    {
        fixture.footprintBytes = 0
        let old = fixture.service(heavy("old", replicas: 100_000))
        fixture.footprintBytes = StoreLimits.footprintBytes
        _ = try fixture.task(of: "old")
        let outcomes = [old, fixture.secret("db"), fixture.update("old", heavy("old", replicas: 50_000))]
        #expect(outcomes.allSatisfy { $0.failure == nil })
    }

    @Test mutating func `a worker joins only while there is room for its global services`() {
        var spec = heavy("agent", replicas: 1)
        (spec.replicated, spec.global) = (nil, GlobalMode())
        fixture.footprintBytes = 600_000
        _ = fixture.service(spec)
        let joined = [Role.worker, .worker, .manager].enumerated().map { place, role in
            var node = Node()
            (node.id, node.name, node.role) = (NodeID(high: 9, low: UInt64(place)), "n\(place)", role)
            node.key = Bytes([UInt8](repeating: UInt8(place), count: 32))
            return fixture.run(.addNode(AddNode { $0.node = node })).failure == nil
        }
        #expect(joined == [true, false, true])
        _ = fixture.removeService("agent")
        #expect(fixture.store.footprint == 0)
    }

    @Test func `saving a stream is refused after it has crashed the daemon three times`() {
        var saved = fixture.store.snapshot(
            CrashQuarantine(after: Array(repeating: Crash(in: SavedStore.workItem, at: .zero), count: 3)))
        #expect(throws: Failure.self) { try saved.nextPiece() }
    }

    @Test mutating func `a refusal with a long quotation keeps its beginning and its verdict`() throws {
        var spec = fixture.spec("web")
        spec.task?.container = ContainerSpec()
        spec.task?.container?.image = String(repeating: "é", count: 60_000)
        let message = fixture.service(spec).failure?.message ?? ""
        #expect(message.utf8.count <= Limits.sentenceBytes && message.contains("é…é"))
        #expect(message.hasPrefix("ContainerSpec") && message.hasSuffix("is not a valid repository/tag"))
    }
}
