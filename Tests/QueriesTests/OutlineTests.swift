import Model
import Queries
import Store
import Testing
import Wire

@testable import PlanningSupport

/// What a node is asked to prove of a successor.
struct OutlineTests {
    private static func port(_ number: UInt32, isHostMode: Bool = true) -> PortConfig {
        PortConfig { ($0.target, $0.published, $0.isHostMode) = (80, number, isHostMode) }
    }

    private static func volume(_ name: String, _ options: String, device: String) -> Mount {
        var mount = Mount { ($0.type, $0.source, $0.target, $0.readOnly) = (.volume, name, "/\(name)", true) }
        mount.volumeOptions["o"] = options
        mount.volumeOptions["device"] = device
        return mount
    }

    /// The outline after an update that keeps the image, of a service that has the host port 81.
    ///
    /// - Returns: `nil` if there is nothing to prove.
    private func outline(_ edit: (inout ServiceSpec) -> Void) throws -> StoredTask? {
        var world = World(engines: 1)
        world.report(1, volumes: [], places: [])
        var observation = NodeObservation { $0.id = World.node(1) }
        observation.description = world.store.node(observation.id)?.description
        observation.description?.network = NodeNetwork()
        world.run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
        var spec = World.spec(replicas: 1)
        spec.task?.container = ContainerSpec { $0.image = "app:1" }
        spec.task?.ports = [Self.port(81)]
        world.create(spec)
        world.settle(20)
        let old = try #require(world.running.first)
        world.observed[old.id]?.imageDigest = "app@sha256:" + String(repeating: "1", count: 64)
        world.observed[old.id]?.imageFetched = true
        world.changedTasks.insert(old.id)
        world.plan()
        world.editSpec(edit)
        return world.store.successorProofs.successorProof(for: old, nil)?.question.successor
    }

    @Test func `a volume's folder, a device and a new host port are each proved`() throws {
        let mounts = [
            Self.volume("share", "bind,password=x", device: "/srv/{{.Task.Slot}}"),
            Self.volume("own", "bind", device: "/srv/{{.Task.ID}}"), Self.volume("nfs", "addr=nas", device: ":/x"),
        ]
        let volumes = try outline { $0.task?.program?.mounts = mounts }?.spec?.program?.mounts
        var expected = Self.volume("share", "bind", device: "/srv/1")
        expected.target = ""
        #expect(volumes == [expected])

        let device = Device { $0.source = "/dev/dri" }
        let devices = try outline { $0.task?.program?.devices = [device] }?.spec?.program?.devices
        #expect(devices == [device])

        let unproved = [Self.port(81), Self.port(0), Self.port(83, isHostMode: false)]
        let ports = try outline { $0.task?.ports = unproved + [Self.port(82)] }?.ports
        #expect(ports == [Self.port(82)])
        #expect(try outline { $0.task?.ports = unproved } == nil)
    }
}
