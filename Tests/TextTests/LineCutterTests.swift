import Testing
import Text

struct LineCutterTests {
    @Test(arguments: 1...24) func `the pieces' size does not matter, and a long line is skipped`(size: Int) {
        let stream = Array("one\n\nfour\nlonger\ntwo\nend".utf8)
        var cutter = LineCutter(limit: 4)
        let lines = stride(from: 0, to: stream.count, by: size).flatMap {
            cutter.cutLines(Array(stream[$0...].prefix(size)))
        }
        #expect(lines.map { String(decoding: $0, as: UTF8.self) } == ["one", "", "four", "two"])
    }
}
