import Bytes
import HTTP
import Testing

@testable import Supervision

@Suite struct DemultiplexerTests {
    private func frame(_ kind: UInt8, _ text: String) -> [UInt8] {
        [kind, 0, 0, 0, 0, 0, 0, UInt8(text.utf8.count)] + Array(text.utf8)
    }

    @Test func `output and errors are separated however the bytes are split`() throws {
        let stream = frame(1, "out") + frame(2, "err") + frame(1, "") + frame(0, "in") + frame(2, "or")
        for size in 1...stream.count {
            var parts = OutputDemultiplexer()
            var output = ""
            var errors = ""
            var begun = 0
            var offset = 0
            while offset < stream.count {
                let end = min(stream.count, offset + size)
                for piece in try parts.demultiplex(Bytes(stream[offset..<end])) {
                    let text = piece.bytes.text ?? "?"
                    if piece.isError { errors += text } else { output += text }
                    if piece.isFirst { begun += 1 }
                }
                offset = end
            }
            #expect(output == "outin")
            #expect(errors == "error")
            // The empty frame yields no piece.
            #expect(begun == 4)
        }
    }

    @Test func `a stream without frames is refused`() {
        var parts = OutputDemultiplexer()
        #expect(throws: HTTPError.self) { try parts.demultiplex(Bytes(utf8: "plain text of a terminal")) }
    }
}
