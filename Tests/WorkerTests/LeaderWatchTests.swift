import Model
import Testing
import Worker

@Suite struct LeaderWatchTests {
    private func notices(_ seconds: Range<Int>, _ hasSession: (Int) -> Bool) -> [LeaderWatch.Notice] {
        var watch = LeaderWatch()
        return seconds.compactMap { watch.observeSession(hasSession: hasSession($0), at: Moment.zero + .seconds($0)) }
    }

    @Test func `a short election is not reported`() {
        #expect(notices(0..<60) { $0 % 10 > 4 }.isEmpty)
    }

    @Test func `a missing leader is reported at doubling intervals, at least every five minutes, and its return once`()
    {
        let reported = [5, 10, 20, 40, 80, 160, 320, 620, 920].map { LeaderWatch.Notice.missing(.seconds($0)) }
        #expect(notices(0..<1100) { $0 >= 1000 } == reported + [.back(.seconds(1000))])
    }
}
