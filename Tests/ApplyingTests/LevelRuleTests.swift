import Model
import TestSupport
import Testing
import Wire

@testable import Store
@testable import StoreSupport

/// Rules that depend on the feature level, and that a leader's own checks usually keep from the log. `Tools/freeze` records
/// these entries with those of the other tests, which pins each rule for `ReplayTests`.
struct LevelRuleTests {
    private let node = NodeID(high: 1, low: 0)

    private func makeCluster(at level: UInt32) -> StoreFixture {
        var fixture = StoreFixture(clustered: false)
        var bootstrap = Bootstrap.founder
        bootstrap.cluster?.level = level
        fixture.run(.bootstrap(bootstrap))
        return fixture
    }

    @Test(arguments: [(UInt32(11), FailureCode.notFound), (12, .conflict)])
    func `an unnamed volume can't be moved, and is known as such once nodes report it`(
        level: UInt32, code: FailureCode
    ) {
        var fixture = makeCluster(at: level)
        var places = NodePlaces()
        places.kept = [KeptVolume { $0.name = "unnamed" }]
        let observation = NodeObservation {
            $0.id = node
            $0.description = NodeDescription { $0.places = places }
        }
        fixture.run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
        let move = MoveVolume {
            $0.volume = "unnamed"
            $0.nodeID = node
        }
        #expect(fixture.run(.moveVolume(move)).failure?.code == code)
    }

    @Test(arguments: [UInt32(12), 13])
    func `a service remembers its kept volumes from level 13 on, also those that were reported before`(level: UInt32)
        throws
    {
        var fixture = makeCluster(at: level)
        _ = fixture.service(fixture.spec("web"))
        let service = try #require(fixture.store.service(named: "web"))
        var description = NodeDescription { $0.level = 13 }
        description.places = NodePlaces { $0.kept = [KeptVolume { $0.serviceID = service.id }] }
        var observation = NodeObservation { $0.id = node }
        observation.description = description
        fixture.run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
        #expect(fixture.store.service(service.id)?.keptVolumes.count == (level < 13 ? 0 : 1))
        fixture.run(.raiseLevel(RaiseLevel { $0.level = 13 }))
        #expect(fixture.store.service(service.id)?.keptVolumes.count == 1)
    }

    @Test(arguments: [UInt32(11), 12])
    func `only a one-off job may be attached to a client, once tasks can be`(level: UInt32) {
        var fixture = makeCluster(at: level)
        var spec = fixture.spec("web")
        spec.task?.isAttached = true
        #expect(fixture.service(spec).failure?.code == (level < 12 ? nil : .invalid))
    }
}
