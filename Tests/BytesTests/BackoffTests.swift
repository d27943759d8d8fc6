import Bytes
import Testing

@Suite struct BackoffTests {
    @Test func `the pause doubles up to its limit, and a reset begins again`() {
        var backoff = Backoff<Duration>(from: .seconds(10), upTo: .seconds(300))
        let pauses = (0..<7).map { _ in backoff.takePause() }
        #expect(pauses == [10, 20, 40, 80, 160, 300, 300].map { .seconds($0) })
        backoff.reset()
        #expect(backoff.pause == .seconds(10))
    }

    @Test(arguments: [0, 1, 999, 1000, 15_000, 599_999, 600_000] as [UInt64])
    func `a count of attempts gives the pause that so many doublings give`(longest: UInt64) {
        for times in 0...20 {
            #expect(Backoff(from: 1000, upTo: longest).doubled(times: times).pause == min(1000 << times, longest))
        }
    }

    @Test func `the ends of the numbers neither overflow nor take long`() {
        #expect(Backoff(from: 3, upTo: UInt64.max).doubled(times: .max).pause == .max)
        #expect(Backoff(from: 0, upTo: 5).doubled(times: .max).pause == 0)
        #expect(Backoff(from: 2, upTo: 5).doubled(times: .min).pause == 2)
    }
}
