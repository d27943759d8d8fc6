import Model
import Store
import Testing
import Wire

@testable import PlanningSupport

@Suite struct DrainTests {
    /// A site whose tasks run and never stop, so that their drain times can be read.
    private func site(
        _ labels: [String: String] = ["traefik.enable": "true"], replicas: UInt64 = 2, hasProxy: Bool = true
    ) -> World {
        var world = World(nodes: 2)
        var proxy = World.spec(replicas: 0)
        proxy.name = "proxy"
        proxy.task?.program?.mounts = [
            Mount { ($0.type, $0.source, $0.target) = (.bind, "/run/docker.sock", "/mnt/s") }
        ]
        if hasProxy { world.create(proxy, id: ServiceID(high: 7, low: 7)) }
        var spec = World.spec(replicas: replicas, .stubborn)
        for (key, value) in labels { spec.labels[key] = value }
        world.create(spec)
        world.settle()
        return world
    }

    private func drains(_ world: World, after edit: (inout ServiceSpec) -> Void = { $0.task?.forceUpdate = 1 })
        -> [UInt64]
    {
        var (world, spec) = (world, world.spec)
        edit(&spec)
        world.update(spec)
        world.settle()
        return world.store.allTasks.filter { $0.desired > .running }.map { $0.drainMilliseconds / 1000 }
    }

    @Test func `a routed task drains when it is updated, scaled away or its node is drained`() {
        #expect(drains(site()) == [20])
        #expect(drains(site()) { $0.replicated?.replicas = 1 } == [20])
        var world = site()
        world.set(2, Availability.drain)
        #expect(drains(world) { _ in } == [20])
    }

    @Test func `labels and a proxy decide the time`() {
        #expect(drains(site(["caddy": "a.example"])) == [35])
        #expect(drains(site(["conclave.drain": "7s"], hasProxy: false)) == [7])
        #expect(drains(site(["traefik.enable": "true", "conclave.drain": "0"])) == [0])
        #expect(drains(site(["traefik.enable": "false"])) == [0])
        #expect(drains(site([:])) == [0])
        #expect(drains(site(hasProxy: false)) == [0])
    }

    @Test func `a task drains only if another stays to serve`() {
        #expect(drains(site(replicas: 1)) == [0])
        #expect(drains(site()) { $0.replicated?.replicas = 0 } == [0, 0])
        for (config, expected) in [
            (World.config(parallelism: 0), 0), (World.config(parallelism: 0, order: .startFirst), 20 as UInt64),
        ] {
            let times = drains(site()) {
                $0.update = config
                $0.task?.forceUpdate = 1
            }
            #expect(times == [expected, expected])
        }
    }

    @Test func `an update waits out a long drain, and a removal ends it`() {
        var world = site(["conclave.drain": "5m"])
        var spec = world.spec
        spec.task?.forceUpdate = 1
        world.update(spec)
        world.settle(1000)
        #expect(world.status?.state == .updating)
        world.run(.removeService(RemoveService { $0.id = World.service }))
        #expect(world.store.allTasks.map(\.drainMilliseconds) == [0, 0])
    }
}
