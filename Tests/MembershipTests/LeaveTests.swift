import Membership
import Model
import Testing

@Suite struct LeaveTests {
    private let noQuorum = Failure(.unavailable, "no quorum")

    private func refusal(_ effects: [Leave.Effect]) -> Failure? {
        guard effects.count == 1, case .refuse(let failure) = effects[0] else { return nil }
        return failure
    }

    @Test func `a worker leaves at once, and the last manager only by force`() {
        var leave = Leave(recovery: "recover")
        #expect(leave.step(.asked(.worker, force: false)) == [.stopNode])
        #expect(refusal(leave.step(.asked(.lastManager, force: false)))?.message.contains("--force") == true)
        #expect(leave.step(.asked(.lastManager, force: true)) == [.stopNode])
    }

    @Test func `a manager that may be the last keeps values that exist nowhere else`() {
        var leave = Leave(recovery: "recover")
        let last = leave.step(.asked(.lastManager, force: true, losesValues: true))
        #expect(refusal(last)?.advice.contains("--discard") == true)
        _ = leave.step(.asked(.manager, force: true, losesValues: true))
        #expect(refusal(leave.step(.resigned(noQuorum))) == refusal(last))
        _ = leave.step(.asked(.manager, force: true, losesValues: true))
        #expect(leave.step(.resigned(nil)) == [.stopNode])
    }

    @Test func `a manager stops once the others have removed it, and meanwhile refuses a second request`() {
        var leave = Leave(recovery: "recover")
        #expect(leave.step(.asked(.manager, force: false)) == [.resign(within: .seconds(10))])
        #expect(refusal(leave.step(.asked(.manager, force: true)))?.code == .conflict)
        #expect(leave.step(.resigned(nil)) == [.stopNode])
    }

    @Test func `a manager without a quorum stays and explains recovery, unless it is forced`() throws {
        var leave = Leave(recovery: "recover")
        _ = leave.step(.asked(.manager, force: false))
        let failure = try #require(refusal(leave.step(.resigned(noQuorum))))
        #expect(failure.code == .conflict && failure.advice.contains("state: recover."))
        #expect(leave.step(.asked(.manager, force: true)) == [.resign(within: .seconds(3))])
        #expect(leave.step(.resigned(noQuorum)) == [.warnOfQuorum("no quorum"), .stopNode])
    }
}
