import Meanings
import Model
import Testing
import Wire

@testable import Store
@testable import StoreSupport

@Suite struct ImagePinTests {
    private static let first = "sha256:" + String(repeating: "1", count: 64)
    private static let second = "sha256:" + String(repeating: "2", count: 64)

    private func spec(
        _ fixture: StoreFixture, _ image: String, lookup: UInt64 = 0, force: UInt64 = 0, replicas: UInt64 = 1
    )
        -> ServiceSpec
    {
        var spec = fixture.spec("web", replicas: replicas)
        spec.task?.container = ContainerSpec()
        spec.task?.container?.image = image
        spec.task?.container?.lookup = lookup
        spec.task?.forceUpdate = force
        return spec
    }

    private func make(_ image: String) -> StoreFixture {
        var fixture = StoreFixture()
        let outcome = fixture.service(spec(fixture, image))
        #expect(outcome.failure == nil)
        return fixture
    }

    private func pin(_ fixture: inout StoreFixture, _ digest: String, revision: Index? = nil) throws -> Service {
        let service = try fixture.store.findService("web")
        let pin = ImagePin {
            $0.serviceID = service.id
            $0.specRevision = revision ?? service.meta?.specRevision ?? .zero
            $0.digest = digest
        }
        fixture.run(.changeTasks(ChangeTasks { $0.pins = [pin] }))
        return try fixture.store.findService("web")
    }

    @Test func `the first digest wins, and pinning it does not change the spec`() throws {
        var fixture = make("app:1")
        let before = try fixture.store.findService("web")
        #expect(before.image == "app:1")
        let pinned = try pin(&fixture, Self.first)
        #expect(pinned.image == "app:1@\(Self.first)")
        #expect(pinned.meta?.specRevision == before.meta?.specRevision)
        #expect(pinned.spec == before.spec)
        #expect(try pin(&fixture, Self.second).imageDigest == Self.first)
    }

    @Test func `a digest is ignored if it is for an older spec, malformed or unnecessary`() throws {
        var fixture = make("app:1")
        let old = try fixture.store.findService("web").meta?.specRevision
        _ = fixture.update("web", spec(fixture, "app:2"))
        #expect(try pin(&fixture, Self.first, revision: old).imageDigest.isEmpty)
        for text in ["", "sha256:", "app@\(Self.first)", Self.first + String(repeating: "1", count: 256)] {
            #expect(try pin(&fixture, text).imageDigest.isEmpty)
        }
        #expect(try pin(&fixture, Self.first).imageDigest == Self.first)
        var other = make("app:1@\(Self.second)")
        let named = try pin(&other, Self.first)
        #expect(named.imageDigest.isEmpty)
        #expect(named.image == "app:1@\(Self.second)")
    }

    @Test func `scaling and restarting keep the digest; a new image or a lookup clears it`() throws {
        var fixture = make("app:1")
        _ = try pin(&fixture, Self.first)
        _ = fixture.update("web", spec(fixture, "app:1", replicas: 3))
        #expect(try fixture.store.findService("web").imageDigest == Self.first)
        _ = fixture.update("web", spec(fixture, "app:1", force: 1, replicas: 3))
        #expect(try fixture.store.findService("web").imageDigest == Self.first)
        _ = fixture.update("web", spec(fixture, "app:1", lookup: 1, force: 1, replicas: 3))
        #expect(try fixture.store.findService("web").imageDigest.isEmpty)
        _ = try pin(&fixture, Self.second)
        _ = fixture.update("web", spec(fixture, "app:2", force: 1, replicas: 3))
        #expect(try fixture.store.findService("web").imageDigest.isEmpty)
    }

    @Test func `a rollback returns to the image that ran before, even if the tag has moved`() throws {
        var fixture = make("app:1")
        _ = try pin(&fixture, Self.first)
        _ = fixture.update("web", spec(fixture, "app:1", lookup: 1))
        _ = try pin(&fixture, Self.second)
        #expect(fixture.rollBack("web").failure == nil)
        #expect(try fixture.store.findService("web").image == "app:1@\(Self.first)")
        #expect(fixture.rollBack("web").failure == nil)
        #expect(try fixture.store.findService("web").image == "app:1@\(Self.second)")
        // The same when an update that fails is rolled back.
        _ = fixture.update("web", spec(fixture, "app:2"))
        try fixture.progress("web", .updating)
        try fixture.progress("web", .rollbackStarted, rollback: true)
        #expect(try fixture.store.findService("web").image == "app:1@\(Self.second)")
    }

    @Test func `a task is assigned with the digest, and keeps it`() throws {
        var fixture = make("app:1")
        _ = try pin(&fixture, Self.first)
        let task = try fixture.task(of: "web")
        #expect(fixture.store.task(task)?.image == "app:1@\(Self.first)")
        _ = fixture.update("web", spec(fixture, "app:2"))
        #expect(fixture.store.task(task)?.image == "app:1@\(Self.first)")
    }

    @Test func `a task of an earlier image is assigned by its own tag`() throws {
        var fixture = make("app:1")
        let (id, service) = (TaskID(high: 3, low: 4), try fixture.store.findService("web"))
        fixture.change { change in
            change.id = id
            change.create = StoredTask {
                $0.serviceID = service.id
                $0.slot = 1
                $0.serviceRevision = service.meta?.specRevision ?? .zero
            }
        }
        _ = fixture.update("web", spec(fixture, "app:2"))
        _ = try pin(&fixture, Self.second)
        fixture.change { change in
            change.id = id
            change.nodeID = NodeID(high: 1, low: 0)
        }
        #expect(fixture.store.task(id)?.nodeID == NodeID(high: 1, low: 0))
        #expect(fixture.store.task(id)?.image == "app:1")
    }
}
