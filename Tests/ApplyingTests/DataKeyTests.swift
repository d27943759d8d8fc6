import Admission
import Model
import SharedRules
import Store
import Testing
import Wire

@testable import PlanningSupport

/// What the cluster does by itself never changes a data key.
@Suite struct DataKeyTests {
    /// `s0` is a data key with its driver's first value, and two tasks have it.
    private func makeLeader() throws -> Leader {
        var leader = try Leader(schedule: "1h")
        try leader.changeSpec { $0.labels[ApplicationKey.label] = "data" }
        try leader.end()
        try leader.commit(leader.serviceCreation)
        leader.world.settle()
        return leader
    }

    private func forceSecondValue(_ leader: inout Leader) throws {
        try leader.change {
            $0.rotate = true
            $0.force = true
        }
        try leader.end(value: 2)
    }

    @Test func `a driver gives the first value, and another one only by force`() throws {
        var leader = try makeLeader()
        leader.wait(3600)
        #expect(try leader.end(value: 2) == 1)
        #expect(leader.first.versions.map(\.number) == [1])
        #expect(leader.first.rotation?.error.contains("s0 is a data key") == true)
        try forceSecondValue(&leader)
        #expect(leader.world.store.currentVersion(of: leader.first) == 2)
    }

    @Test func `a failed rollout pauses, and goes back only by force`() throws {
        var leader = try makeLeader()
        try forceSecondValue(&leader)
        for _ in 0..<2 { leader.world.report(failing: [1]) }
        let rollout = try leader.world.store.findRollout("s0")
        #expect(rollout.state == .paused)
        var abort = SteerRollout { $0.id = rollout.id }
        abort.action = .abort
        #expect(throws: Failure.self) { try RoleAdmission(leader.world.store).checkCommand(.steerRollout(abort)) }
        #expect(throws: Failure.self) { try leader.change { $0.rollback = true } }
        #expect(leader.world.store.currentVersion(of: leader.first) == 2)
        try leader.change {
            $0.rollback = true
            $0.force = true
        }
        #expect(leader.world.store.currentVersion(of: leader.first) == 1)
    }

    @Test func `a secret whose next version is on its way can't become a data key`() throws {
        var leader = try Leader()
        try leader.end()
        try leader.commit(leader.serviceCreation)
        leader.world.settle()
        try leader.change {
            $0.rotate = true
            $0.rollout = RolloutSpec { $0.stage = true }
        }
        try leader.end(value: 2)
        let failure = #expect(throws: Failure.self) {
            try leader.changeSpec { $0.labels[ApplicationKey.label] = "data" }
        }
        #expect(failure?.advice.contains("rollout abort s0") == true)
    }
}
