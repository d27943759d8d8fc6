import Custody
import Model
import Testing

@Suite struct DepartureTests {
    private let noQuorum = Failure(.unavailable, "no quorum")

    private func refusal(_ effects: [Departure.Effect]) -> Failure? {
        guard effects.count == 1, case .refuse(let failure) = effects[0] else { return nil }
        return failure
    }

    @Test func `a worker leaves at once, and the last manager only by force`() {
        var departure = Departure(recovery: "recover")
        #expect(departure.step(.asked(.worker, force: false)) == [.stopNode])
        #expect(refusal(departure.step(.asked(.lastManager, force: false)))?.message.contains("--force") == true)
        #expect(departure.step(.asked(.lastManager, force: true)) == [.stopNode])
    }

    @Test func `a manager stops once the others have removed it, and meanwhile refuses a second request`() {
        var departure = Departure(recovery: "recover")
        #expect(departure.step(.asked(.manager, force: false)) == [.resign(within: .seconds(10))])
        #expect(refusal(departure.step(.asked(.manager, force: true)))?.code == .conflict)
        #expect(departure.step(.resigned(nil)) == [.stopNode])
    }

    @Test func `a manager without a quorum stays and explains recovery, unless it is forced`() throws {
        var departure = Departure(recovery: "recover")
        _ = departure.step(.asked(.manager, force: false))
        let failure = try #require(refusal(departure.step(.resigned(noQuorum))))
        #expect(failure.code == .conflict && failure.advice.contains("state: recover."))
        #expect(departure.step(.asked(.manager, force: true)) == [.resign(within: .seconds(3))])
        #expect(departure.step(.resigned(noQuorum)) == [.warnOfQuorum("no quorum"), .stopNode])
    }
}
