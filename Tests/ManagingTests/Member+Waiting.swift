import Linux
import Model
import Store
import TestSupport
import Testing

@testable import Managing

extension Member {
    /// Proposes a command and runs the loop until it is applied; a refusal fails the test.
    func commit(_ command: Command, at time: Timestamp? = nil, on loop: Loop) throws {
        var proposal = Proposal()
        proposal.time = time ?? loop.wallClock
        proposal.command = command
        var result: Result<Applied, Failure>?
        proposeEntry(proposal) { result = $0 }
        try #require(loop.run(until: { result != nil }, limit: scaled(.seconds(60))))
        #expect(try result?.get().outcome.failure == nil)
    }

    /// Stops, and runs the loop until the log is closed.
    func stop(on loop: Loop) {
        var isStopped = false
        stopMember { isStopped = true }
        #expect(loop.run(until: { isStopped }, limit: scaled(.seconds(60))))
    }
}
