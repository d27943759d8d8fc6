import Meanings
import Model
import Testing
import Wire

@testable import Reporting
@testable import Store
@testable import StoreSupport

struct SwarmMoveRecordTests {
    private var fixture = StoreFixture()

    @discardableResult
    private mutating func note(_ stacks: [String], _ edit: (inout MoveRecord) -> Void = { _ in }) -> Outcome {
        var record = MoveRecord { $0.stacks = stacks }
        record.host = "m1"
        edit(&record)
        return fixture.run(.changeCluster(ChangeCluster { $0.move = record }))
    }

    /// The problems so long after the latest record.
    private func problems(afterSeconds seconds: UInt64) -> [Problem] {
        let time = (fixture.store.swarmMoves.last?.heard ?? .zero).adding(milliseconds: seconds * 1000)
        return ProblemFinder(fixture.store, at: time).problems.filter { $0.knownCode == .moveInterrupted }
    }

    @Test mutating func `a move is a critical problem after a minute of silence, until it ends`() {
        note(["blog", "shop"]) { $0.options = "--journal /j" }
        #expect(problems(afterSeconds: 59).isEmpty)
        let found = problems(afterSeconds: 60)
        #expect(found.map(\.object?.text) == ["stack blog", "stack shop"])
        #expect(found.allSatisfy { $0.severity == .critical })
        let command = "conclave import swarm --journal /j --stack blog --stack shop"
        #expect(found.first?.advice == "on m1, continue: \(command); or go back: \(command) --back")
        note(["blog", "shop"])
        #expect(problems(afterSeconds: 59).isEmpty)
        fixture.run(.changeCluster(ChangeCluster { $0.endedMoves = ["shop"] }))
        #expect(problems(afterSeconds: 60).map(\.object?.name) == ["blog"])
    }

    @Test mutating func `a way back that has failed is a problem at once, and can only be finished`() {
        note(["shop"])
        note(["shop"]) {
            $0.goesBack = true
            $0.hasStopped = true
        }
        #expect(
            problems(afterSeconds: 0).map(\.advice) == ["on m1, finish it: conclave import swarm --stack shop --back"])
    }

    @Test mutating func `accepting an interrupted move ends it, and hides no later one`() {
        note(["shop"])
        var acceptance = Acceptance { $0.code = ProblemCode.moveInterrupted.rawValue }
        acceptance.object = problems(afterSeconds: 60).first?.object
        #expect(fixture.run(.changeCluster(ChangeCluster { $0.accept = acceptance })).failure == nil)
        #expect(fixture.store.swarmMoves.isEmpty && fixture.store.acceptances.isEmpty)
    }

    @Test mutating func `the advice for many stacks is not cut, and the records are bounded`() {
        note((0..<100).map { "stack\($0)" })
        #expect(
            problems(afterSeconds: 60).first?.advice.hasSuffix("conclave import swarm --stack stack0 --back") == true)
        #expect(note((0..<5000).map { "stack\($0)" }).failure?.code == .conflict)
        #expect(note([]).failure?.code == .invalid)
        #expect(fixture.store.swarmMoves.map(\.stacks.count) == [100])
    }
}
