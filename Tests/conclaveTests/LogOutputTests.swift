import Bytes
import Client
import Model
import Testing
import Wire

@testable import conclave

/// How lines of several tasks are shown. Their nodes may be hostile.
@Suite struct LogOutputTests {
    private let task = TaskID(high: 5, low: 1)

    private func output(_ flags: [String] = [], node: String = "w1") throws -> LogOutput {
        let command = try session(["service", "logs"] + flags + ["web"])
        var output = LogOutput(command.parsed)
        output.terminals = (false, false)
        let source = LogsSource {
            $0.taskID = task
            $0.service = "web"
            $0.slot = 1
            $0.node = node
        }
        try output.show(.source(source), command)
        return output
    }

    private func chunk(_ lines: [String], isError: Bool = false) -> LogsChunk {
        var chunk = LogsChunk()
        chunk.taskID = task
        chunk.lines = lines.map { text in
            LogLine {
                $0.data = Bytes(utf8: text)
                $0.error = isError
            }
        }
        return chunk
    }

    @Test func `each line is prefixed with its task, and goes to the stream that the task wrote it to`() throws {
        let output = try output(["--no-task-ids"])
        let (out, errors) = output.formattedLines(chunk(["one", "", "two"]))
        #expect(String(decoding: out, as: UTF8.self) == "web.1@w1    | one\nweb.1@w1    | \nweb.1@w1    | two\n")
        #expect(errors.isEmpty)
        #expect(output.formattedLines(chunk(["x"], isError: true)).out.isEmpty)
        #expect(try self.output(["--raw"]).formattedLines(chunk(["one"])).out == Array("one\n".utf8))
    }

    @Test(arguments: [[1, 2, 2, 3], [2, 2, 2, 3], [1, 2, 2, 2]] as [[UInt64]])
    func `lines of the same second don't make a task overlap with its successor`(seconds: [UInt64]) throws {
        let texts = ["old begins", "old ends", "new begins", "new ends"]
        let command = try session(["service", "logs", "web"])
        var output = LogOutput(command.parsed)
        for number in [2, 0, 3, 1] {
            var chunk = chunk([texts[number]])
            chunk.taskID = TaskID(high: 5, low: UInt64(number / 2 + 1))
            chunk.lines[0].time = Timestamp(rawValue: seconds[number] * 1_000_000_000)
            try output.show(.chunk(chunk), command)
        }
        #expect(output.takeHeldLines().map(\.line.data) == texts.map { Bytes(utf8: $0) })
    }

    @Test func `only the stream that is a terminal loses its control sequences`() throws {
        var output = try output(["--raw"])
        output.terminals = (out: false, errors: true)
        #expect(output.formattedLines(chunk(["\u{1b}[2Jx"])).out == Array("\u{1b}[2Jx\n".utf8))
        #expect(output.formattedLines(chunk(["\u{1b}[2Jx"], isError: true)).errors == Array("x\n".utf8))
    }

    @Test func `no part of a line is shown without the name of its task`() throws {
        let forged = chunk(["mine\nweb.2@w2    | not mine"])
        let out = try output(["--no-task-ids"]).formattedLines(forged).out
        let lines = String(decoding: out, as: UTF8.self).split(separator: "\n")
        #expect(lines == ["web.1@w1    | mine", "web.1@w1    | web.2@w2    | not mine"])
    }

    @Test func `a node's name can't move the cursor, and lines are shown as they were written`() throws {
        let out = try output(["--no-task-ids"], node: "w\u{1b}[2J").formattedLines(chunk(["\u{1b}[1mbold\r"])).out
        #expect(String(decoding: out, as: UTF8.self) == "web.1@w\\x1b[2J    | \u{1b}[1mbold\r\n")
    }
}
