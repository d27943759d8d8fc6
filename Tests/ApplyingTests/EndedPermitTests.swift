import Model
import Store
import TestSupport
import Testing
import Wire

@testable import RequestSupport

/// Access that ends without a removal of its own.
@Suite struct EndedPermitTests {
    @Test(arguments: [true, false])
    func `a permit leaves work if it expires after the upgrade`(isAfter: Bool) throws {
        let team = try Team(level: 12)
        let manager = team.bench.manager
        var permit = Permit(.deploy, on: "shop")
        permit.expires = manager.wallClock.adding(milliseconds: 60_000)
        try team.addUser("tim", permit)
        manager.advance(by: .seconds(isAfter ? 30 : 90))
        manager.commit(.raiseLevel(RaiseLevel { $0.level = FeatureLevel.own }))
        #expect(team.store.userWithExpiredPermit(at: manager.wallClock) == nil)

        manager.advance(by: .seconds(60))
        #expect(team.store.userWithExpiredPermit(at: manager.wallClock)?.name == (isAfter ? "tim" : nil))
        manager.commit(.changeUser(ChangeUser { $0.name = "tim" }))
        #expect(team.store.userWithExpiredPermit(at: manager.wallClock) == nil)
        #expect(team.problems(.accessRemains).map(\.object?.name) == (isAfter ? ["tim"] : []))
    }

    @Test func `later permits don't push an earlier one out of the record`() throws {
        let team = try Team()
        try team.addUser("tim", Permit(.view, on: "shop"))
        for stack in ["mail"] + (0..<StoreLimits.permits).map({ "other\($0)" }) {
            let permits = [Permit(.deploy, on: stack)]
            try team.must(.changeUser(ChangeUser { ($0.name, $0.permitsAdded) = ("tim", permits) }))
            try team.must(.changeUser(ChangeUser { ($0.name, $0.permitsRemoved) = ("tim", permits) }))
        }
        #expect(try team.readers(of: "mail_key")["tim"]?.isPast == true)
    }
}
