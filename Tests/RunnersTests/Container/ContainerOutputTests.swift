import Bytes
import Model
import Testing
import Wire

@testable import ContainerRunning
@testable import Supervision

/// A container's output, as engines send it.
@Suite struct ContainerOutputTests {
    private let early = "2026-11-27T22:16:25.000000001Z "
    private let late = "2026-11-27T23:16:26+01:00 "

    private func frame(_ text: String, isError: Bool = false) -> [UInt8] {
        let count = text.utf8.count
        return [isError ? 2 : 1, 0, 0, 0, 0, 0, UInt8(count >> 8), UInt8(count & 255)] + Array(text.utf8)
    }

    /// Parses a stream in pieces of `size`. Each line has `!` for errors, then its nanoseconds since `early`.
    private func lines(_ stream: [UInt8], terminal: Bool = false, in size: Int) throws -> [String] {
        var output = ContainerOutput(terminal: terminal)
        var lines: [LogLine] = []
        for start in stride(from: 0, to: stream.count, by: size) {
            lines += try output.parseOutput(Bytes(stream[start..<min(stream.count, start + size)]))
        }
        lines += output.flushLines()
        return lines.map {
            "\($0.error ? "!" : "")\(Int64($0.time.rawValue) - 1_795_817_785_000_000_001) \($0.data.text ?? "?")"
        }
    }

    @Test func `lines keep their stream and timestamp however the bytes are split`() throws {
        let stream =
            frame(early + "out\n") + frame(early + "part, ") + frame(late + "bad\n", isError: true)
            + frame(late + "and rest\n") + frame(late + "\n") + frame(late + "2026-11-27T22:16:25Z own\n")
            + frame("no time\n") + frame(late + "$ ")
        for size in 1...stream.count {
            #expect(
                try lines(stream, in: size) == [
                    "0 out", "!999999999 bad", "0 part, and rest", "999999999 ", "999999999 2026-11-27T22:16:25Z own",
                    "999999999 no time", "999999999 $ ",
                ])
        }
    }

    @Test func `a terminal's carriage returns are stripped from line ends`() throws {
        let stream = Array((early + "out\r\n" + late + "\r\n" + late + "prompt").utf8)
        for size in 1...stream.count {
            #expect(
                try lines(stream, terminal: true, in: size) == ["0 out", "999999999 ", "999999999 prompt"])
        }
    }

    @Test(arguments: [false, true])
    func `a long line is split into pieces as Docker splits it`(_ terminal: Bool) throws {
        let most = LogFile.lineBytes
        let full = String(repeating: "x", count: most)
        func all(_ texts: [String]) -> [UInt8] { texts.flatMap { terminal ? Array($0.utf8) : frame($0) } }
        let longer = try lines(all([early + full, early + "yy\n", late + "end\n"]), terminal: terminal, in: 1000)
        #expect(longer == ["0 " + full, "0 yy", "999999999 end"])
        // A line of exactly the maximum length is not split.
        let exact = try lines(all([early + full, early + "\n", late + "end\n"]), terminal: terminal, in: 1000)
        #expect(exact == ["0 " + full, "999999999 end"])
    }

    @Test func `a damaged stream is refused only if the damage is in a frame header`() {
        let stream = frame(early + "out\n") + frame(late + "bad\n", isError: true)
        let second = frame(early + "out\n").count
        for place in stream.indices {
            let isHeader = place < 8 || (second..<second + 8).contains(place)
            for bit in 0..<8 {
                var damaged = stream
                damaged[place] ^= 1 << bit
                let framed = try? lines(damaged, in: 7)
                #expect(isHeader || framed != nil, "byte \(place), bit \(bit)")
                #expect(throws: Never.self) { try lines(damaged, terminal: true, in: 7) }
            }
        }
    }

    @Test func `each line is new exactly once, whichever source replays it`() {
        func line(_ second: UInt64, _ text: String) -> LogLine {
            LogLine {
                $0.time = Timestamp(seconds: second)
                $0.data = Bytes(utf8: text)
            }
        }
        let all = [line(1, "a"), line(2, "b"), line(2, "b"), line(1, "late"), line(2, "c"), line(3, "d")]
        for seen in 0...all.count {
            var cursor = LogCursor()
            cursor.beginReplay()
            var told = all.prefix(seen).filter { cursor.isNew($0) }
            // Replays from the first line with the newest time, or from an earlier line.
            for from in [0, min(seen, 1)] {
                var again = cursor
                again.beginReplay()
                told = Array(all.prefix(seen)) + all.dropFirst(from).filter { again.isNew($0) }
                #expect(told == all, "seen \(seen), from \(from)")
            }
            #expect(told.count == all.count)
            // A reader that resumes elsewhere gets the lines from the start of its position's second.
            var elsewhere = LogCursor(next: cursor.next)
            let again = all.drop { $0.time < elsewhere.time }.filter { elsewhere.isNew($0) }
            #expect(Array(all.prefix(seen)) + again == all, "seen \(seen)")
        }
    }
}
