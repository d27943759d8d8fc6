import Membership
import Model
import Testing

@Suite struct JoinWaitTests {
    private let joinWait = JoinWait(since: .zero, deadline: .zero + .seconds(30))

    @Test func `a contact counts even after the deadline`() {
        #expect(joinWait.evaluateContact(.made, at: .zero + .seconds(31)) == .joined)
    }

    @Test(arguments: [(false, 30, FailureCode.timedOut), (true, 10, .unavailable)])
    func `a joiner waits until its deadline, or ten seconds if it is cut off`(
        isCutOff: Bool, seconds: Int, code: FailureCode
    ) {
        let (contact, end) = (
            JoinWait.Contact.missing(why: "silence", isCutOff: isCutOff), Moment.zero + .seconds(seconds)
        )
        #expect(
            joinWait.evaluateContact(contact, at: .zero + .milliseconds(seconds * 1000 - 1))
                == .waiting(.milliseconds(10)))
        var failure: Failure?
        if case .failed(let found) = joinWait.evaluateContact(contact, at: end) { failure = found }
        #expect(failure?.code == code && failure?.why == "silence")
    }
}
