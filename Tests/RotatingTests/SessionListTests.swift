import Model
import Rotating
import Testing
import Wire

struct SessionListTests {
    private func time(_ seconds: UInt64) -> Timestamp { Timestamp.zero.adding(milliseconds: (1000 + seconds) * 1000) }

    /// The driver runs for a second from `at` on.
    private func judge(_ text: String, since: UInt64, noticed: UInt64? = nil, counter: UInt64 = 0, at: UInt64)
        -> LoginReprieve?
    {
        let rule = SessionRule { ($0.since, $0.noticed) = (time(since), noticed.map(time) ?? .zero) }
        return SessionList(text).reprieve(by: rule, counter: counter, during: time(at)...time(at + 1))
    }

    @Test(arguments: [
        ("0 4000 4000 10.0.0.7", true), ("0 90000 4000 10.0.0.7", true), ("9 - 4000 10.0.0.7", true),
        ("0 90000 6000 10.0.0.7", false), ("9 - 6000 10.0.0.7", false), ("0 90000 4950 10.0.0.7", false),
    ])
    func `after the tasks' end, a session counts if it has begun or run a statement since`(line: String, counts: Bool) {
        #expect(judge("0\n\(line)\n", since: 10, at: 15)?.sessionFrom == (counts ? "10.0.0.7" : nil))
    }

    @Test func `sessions that have had no time to show themselves are looked at again`() {
        #expect(judge("0\n0 90000 6000 a\n", since: 10, at: 11)?.again == time(14))
        #expect(judge("0\n0 93000 9000 a\n", since: 10, at: 14) == nil)
        #expect(judge("0\n", since: 10, at: 11) == nil)
    }

    @Test func `a notified program may go on with the connections that it had`() {
        #expect(judge("0\n0 90000 10 a\n", since: 75, noticed: 10, at: 15) == nil)
    }

    @Test func `a notified service does not excuse the sessions of one that was restarted`() {
        let rule = SessionRule { ($0.since, $0.noticed, $0.ended, $0.restarted) = (time(75), time(5), time(10), ["b"]) }
        let list = SessionList("0\n0 90000 10 a\n0 4000 10 b\n")
        #expect(list.reprieve(by: rule, counter: 0, during: time(15)...time(16))?.sessionFrom == "b")
    }

    @Test func `a notified program that goes on connecting is judged only after its minute`() {
        let first = judge("0\n0 2000 10 a\n", since: 75, noticed: 10, at: 15)
        #expect(first?.sessionFrom == "" && first?.again == time(105))
        #expect(judge("0\n0 92000 10 a\n", since: 75, noticed: 10, at: 105) == nil)
        #expect(judge("0\n0 20000 10 a\n", since: 75, noticed: 10, at: 105)?.sessionFrom == "a")
    }

    @Test func `without the sessions' ages, the server's counter tells the later ones`() {
        let first = judge("50\n40 - 10 a\n", since: 75, noticed: 10, at: 15)
        #expect(first?.again == time(75) && first?.sessionCounter == 0)
        let second = judge("60\n40 - 10 a\n", since: 75, noticed: 10, at: 75)
        #expect(second?.again == time(106) && second?.sessionCounter == 60)
        #expect(judge("70\n40 - 10 a\n", since: 75, noticed: 10, counter: 60, at: 106) == nil)
        #expect(judge("70\n40 - 10 a\n61 - 9 b\n", since: 75, noticed: 10, counter: 60, at: 106)?.sessionFrom == "b")
    }

    @Test(arguments: ["", "\n\n", "x\ny z", "0\n0 1 2", "0\n-1 - - a", "0\n0 1 99999999999999999999999 a"])
    func `a list that can't be read shows no session`(text: String) { #expect(judge(text, since: 10, at: 15) == nil) }
}
