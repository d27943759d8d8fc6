import Testing

@testable import conclave

@Suite struct MergingTests {
    @Test func `an added item replaces its namesake in place, or supersedes it at the end`() {
        let (held, added) = (["a1", "b1", "c1"], ["d1", "a2", "d2"])
        #expect(held.replacing(with: added) { String($0.prefix(1)) } == ["a2", "b1", "c1", "d2"])
        #expect(held.superseded(by: added) { String($0.prefix(1)) } == ["b1", "c1", "a2", "d2"])
    }

    @Test func `merging looks at each item a few times, however many there are`() {
        let items = (0..<2000).map { "A\($0)" }
        var looks = 0
        let merged = [String]().replacing(with: items) {
            looks += 1
            return $0
        }
        #expect(merged == items && looks <= 2 * items.count)
    }
}
