import DriverContract
import Model
import Store
import Testing
import Wire

@testable import PlanningSupport
@testable import Rotating

/// What the leader does for the drivers that read an outside store.
@Suite struct OutsideStoreTests {
    /// Ends a poll that has found this value.
    private func poll(_ leader: inout Leader, finding value: UInt8) throws {
        let next = leader.world.now.adding(milliseconds: 300_000)
        let runs = try leader.end(value: value, Obtained { $0.renews = next })
        #expect(runs == 1)
    }

    /// A run of `aws` makes one request, and one of `http` two at most: `Tests/Drivers/stores.py` counts them.
    @Test(arguments: ["aws", "http"])
    func `an hour of refusals has ten runs, the second after 30 s, whoever leads`(driver: String) throws {
        var leader = try Leader(driver: driver, isSeeded: true)
        try poll(&leader, finding: 1)
        leader.wait(300)
        var starts: [UInt64] = []
        for second in stride(from: UInt64(0), through: 3600, by: 10) {
            if try leader.end(.failed) > 0 { starts.append(second) }
            leader.pacer = DriverAndHookPacer()
            leader.wait(10)
        }
        #expect(starts == [0, 30, 90, 210, 450, 930, 1530, 2130, 2730, 3330])
        #expect(DriverTraits.of(driver).checks == .onRequest)
        #expect(leader.first.versions.count == 1 && leader.first.rotation?.failures == 10)
    }

    @Test func `a store that asks for a pause is left alone for that long`() throws {
        var leader = try Leader(driver: "http")
        leader.restSeconds = 900
        try leader.end(.failed)
        leader.wait(899)
        #expect(leader.running.isEmpty)
        leader.wait(1)
        #expect(leader.running.count == 1)
    }

    @Test func `a value that was rolled back is not taken again, even after an outage, and the next one is`() throws {
        var leader = try Leader(driver: "aws")
        try poll(&leader, finding: 1)
        try leader.commit(leader.serviceCreation)
        leader.world.settle()
        leader.wait(300)
        try poll(&leader, finding: 2)
        for _ in 0..<2 { leader.world.report(failing: [1]) }
        leader.wait(300)
        try leader.end(.failed)
        for _ in 0..<3 {
            leader.wait(300)
            try poll(&leader, finding: 2)
            #expect(leader.world.versions == [1, 1] && leader.first.versions.count == 2)
        }
        leader.wait(300)
        try poll(&leader, finding: 3)
        #expect(leader.world.versions.contains(3))
    }

    @Test func `a registry login is renewed at two thirds of its life, without a rollout`() throws {
        var leader = try Leader(driver: "aws")
        try leader.changeSpec { $0.labels[SecretSpec.registryLabel] = "images.test" }
        for value: UInt8 in 1...3 {
            let end = leader.world.now.adding(milliseconds: 12 * 3_600_000)
            try leader.end(value: value, Obtained { $0.expires = end })
            #expect(
                leader.first.completed == UInt64(value) && leader.world.store.activeRollout(of: leader.first) == nil)
            if value == 1 { try leader.commit(leader.serviceCreation) }
            leader.world.settle(10)
            leader.wait(8 * 3600 - 600)
            #expect(leader.running.isEmpty)
            leader.wait(600)
            #expect(leader.running.first?.environment().contains("CONCLAVE_REGISTRY=images.test") == true)
        }
    }
}
