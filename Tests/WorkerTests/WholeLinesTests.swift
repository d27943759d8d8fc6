import Bytes
import Meanings
import Model
import Testing
import Wire
import Worker

@Suite struct WholeLinesTests {
    /// An upper-case letter is a piece that its line goes on after. Each is written a second after the one before.
    private func read(_ log: String, tail: UInt64? = nil, sinceSecond: UInt64 = 0, isMasked: Bool = true) -> String {
        let lines = log.enumerated().map { second, letter in
            LogLine {
                $0.time = Timestamp(rawValue: UInt64(second + 1) * 1_000_000_000)
                $0.data = Bytes(utf8: String(repeating: letter, count: letter.isUppercase ? LogLine.longestBytes : 1))
                $0.error = letter == "e" || letter == "E"
            }
        }
        func select(_ query: LogQuery) -> [LogLine] {
            lines.filter { $0.time >= query.since }.suffix(Int(clamping: query.tail ?? .max))
        }
        var asked = LogQuery()
        asked.tail = tail
        asked.since = Timestamp(rawValue: sinceSecond * 1_000_000_000)
        asked.isMasked = isMasked
        var whole = WholeLines(for: asked, counted: WholeLines.probe(for: asked).map(select)?.count ?? 0)
        var shown: [UInt8] = []
        for line in select(whole.query) {
            for case .lines(let lines, _, _) in whole.pass(.lines([line], missed: 0)) {
                shown += lines.compactMap(\.data.first)
            }
        }
        return String(decoding: shown, as: UTF8.self)
    }

    @Test(arguments: ["", String(repeating: "z", count: 300)])
    func `a masked reader gets the beginning of its first line`(earlier: String) {
        #expect(read(earlier + "aBCd", tail: 1) == "BCd")
        #expect(read(earlier + "aBCdf", tail: 3) == "BCdf")
        #expect(read(earlier + "aBCdf", tail: 1) == "f")
        #expect(read(earlier + "aBeCd", tail: 1) == "BCd")
        #expect(read(earlier + "EBde", tail: 2) == "BdEe")
        #expect(read(earlier + "aBCd", sinceSecond: UInt64(earlier.count) + 4) == "BCd")
        #expect(read(earlier + "aBCd", tail: 1, isMasked: false) == "d")
    }

    @Test func `a line whose beginning is too far back is left out`() {
        let pieces = String(repeating: "B", count: WholeLines.mostPieces)
        #expect(read(pieces + "cd", tail: 2) == pieces + "cd")
        #expect(read(pieces + "BBcd", tail: 3) == "d")
    }

    @Test func `the largest tail and an empty one mean what they say`() {
        #expect(read("abc", tail: .max) == "abc")
        #expect(read("aBc", tail: 0) == "")
    }
}
