import Model
import Reporting
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

/// The application of `shop` shares the local network `proxy` with a neighbour that is called `db` too.
struct PinnedNameTests {
    private var world = World(nodes: 1)

    private static func container(_ name: String, alias: String? = nil, on networks: [String]) -> ServiceSpec {
        var spec = World.part(name)
        spec.task?.container = ContainerSpec { $0.image = "app" }
        spec.task?.networks = networks.map { network in
            var attachment = NetworkAttachment { $0.network = network }
            attachment.aliases = [alias ?? name]
            return attachment
        }
        return spec
    }

    private mutating func start(level: UInt32 = FeatureLevel.own, restart: RestartCondition = .any) {
        world = World(nodes: 1, level: level)
        var observation = NodeObservation { $0.id = World.node(1) }
        observation.description = world.store.node(observation.id)?.description
        observation.description?.runners = ["container"]
        observation.description?.network = NodeNetwork()
        world.run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
        for (number, name) in ["back", "proxy"].enumerated() {
            var creation = CreateNetwork { $0.id = NetworkID(high: 6, low: UInt64(number)) }
            creation.spec = NetworkSpec { $0.name = name }
            if name == "proxy" { creation.spec?.driver = "bridge" } else { creation.spec?.subnet = "10.9.0.0/27" }
            #expect(world.run(.createNetwork(creation)).failure == nil)
        }
        var neighbour = Self.container("db", on: ["proxy"])
        neighbour.name = "mail_db"
        neighbour.labels[StackLabel.namespace] = "mail"
        world.create(neighbour)
        var app = Self.container("app", on: ["back", "proxy"])
        app.task?.restart = RestartPolicy { $0.condition = restart }
        deploy([app, Self.container("db", on: ["back"])])
    }

    /// Returns the warnings.
    @discardableResult
    private mutating func deploy(_ services: [ServiceSpec]) -> String {
        let before = world.store.index
        #expect(world.deploy(services).failure == nil)
        let warnings = Caveats(world.store).text(of: world.store.changes(after: before) ?? [])
        world.pass(milliseconds: 6000)
        return warnings
    }

    private mutating func remove(_ name: String) {
        let id = world.service(name).id
        #expect(world.run(.removeService(RemoveService { $0.id = id })).failure == nil)
        world.pass(milliseconds: 3000)
    }

    private func line(_ service: String) -> String {
        "\(IPv4Address(world.service(service).virtualAddresses.first?.address ?? 0)) db"
    }

    @Test mutating func `a task is replaced once when a pinned name returns with another address`() {
        start()
        let first = world.running("app")
        #expect(first.map(\.pinnedNames) == [[line("db")]])
        remove("db")
        #expect(world.running("app").map(\.id) == first.map(\.id))
        let warnings = deploy([Self.container("db", on: ["back"])])
        #expect(warnings.contains("service shop_app are replaced: their /etc/hosts has an earlier address for db"))
        #expect(world.running("app").map(\.pinnedNames) == [[line("db")]] && first[0].pinnedNames != [line("db")])
        world.pass(milliseconds: 20_000)
        #expect(world.store.tasks(of: world.service("app").id).count == 2 && world.problems.isEmpty)
    }

    @Test mutating func `a pinned name follows its alias when the earlier service is gone`() {
        start()
        let first = world.running("app").map(\.id)
        deploy([Self.container("postgres", alias: "db", on: ["back"])])
        #expect(world.running("app").map(\.id) == first)
        remove("db")
        #expect(world.running("app").map(\.pinnedNames) == [[line("postgres")]])
    }

    @Test mutating func `a neighbour's changes replace no task`() {
        start()
        let first = world.running("app").map(\.id)
        #expect(world.run(.removeService(RemoveService { $0.id = World.service })).failure == nil)
        deploy([Self.container("cache", on: ["back"])])
        #expect(world.running("app").map(\.id) == first && !first.isEmpty)
    }

    @Test mutating func `nobody else gets a pinned address while others are free`() throws {
        start()
        let pinned = try #require(world.service("db").virtualAddresses.first).address
        remove("db")
        var other = Self.container("other", on: ["back"])
        other.replicated?.replicas = 0
        var given: [UInt32] = []
        for _ in 0..<40 {
            world.deploy([other])
            let service = world.service("other")
            given += service.virtualAddresses.map(\.address)
            world.run(.removeService(RemoveService { $0.id = service.id }))
        }
        #expect(given.count == 40 && Set(given).count < 40 && !given.contains(pinned))
    }

    @Test(arguments: [(UInt32(12), RestartCondition.any), (FeatureLevel.own, .none)])
    mutating func `a task from below level 13 stays, and so does one that runs only once`(
        level: UInt32, restart: RestartCondition
    ) {
        start(level: level, restart: restart)
        let first = world.running("app").map(\.id)
        remove("db")
        deploy([Self.container("db", on: ["back"])])
        #expect(world.running("app").map(\.id) == first && !first.isEmpty)
    }
}
