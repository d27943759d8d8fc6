import Bytes
import Foundation
import Meanings
import Model
import Platform
import TestSupport
import Testing
import Wire

@testable import Supervision

/// A task's log and the times of its lines.
@Suite struct LogFileTests {
    private let scratch = Scratch()
    private var path: String { "\(scratch.path)/log" }

    private func append(_ text: String, at seconds: Int) {
        let file = unsafe open(path, O_WRONLY | O_CREAT | O_APPEND, 0o600)
        defer { close(file) }
        #expect(unsafe write(file, text, text.utf8.count) == text.utf8.count)
        let times = [timespec(tv_sec: seconds, tv_nsec: 0), timespec(tv_sec: seconds, tv_nsec: 0)]
        #expect(unsafe futimens(file, times) == 0)
    }

    @Test func `a reader can't begin in the middle of a line, or of a long line's piece`() {
        append("one\npassword hunter2\n" + String(repeating: "x", count: 40_000) + "\n", at: 1)
        let log = LogFile(path: path, keptBytes: 1 << 20)
        let positions: [UInt64] = [4, 14, 21, 21 + 16_384, 21 + 20_000]
        let starts = positions.map { position in
            var query = LogQuery()
            query.position = position
            return log.range(query).start
        }
        #expect(starts == [4, 4, 21, 16_405, 16_405])
    }

    /// All lines with their seconds.
    private func lines(_ log: LogFile, isOver: Bool = false, _ change: (inout LogQuery) -> Void = { _ in }) -> [String]
    {
        var query = LogQuery()
        change(&query)
        var position = log.range(query).start
        var all: [String] = []
        while true {
            let piece = log.read(from: position, isOver: isOver)
            if piece.lines.isEmpty { return all }
            all += piece.lines.map { "\($0.time.seconds) \($0.data.text ?? "?")" }
            position = piece.next
        }
    }

    @Test func `a line gets the modification time seen by the next check of the log`() {
        let log = LogFile(path: path, keptBytes: 1000)
        append("a\n", at: 10)
        log.stampAndTrim()
        append("b\nc\n", at: 20)
        log.stampAndTrim()
        append("d\nrest", at: 30)
        #expect(lines(log) == ["10 a", "20 b", "20 c", "30 d"])
        #expect(lines(log, isOver: true).last == "30 rest")
        #expect(lines(log) { $0.since = Timestamp(seconds: 20) } == ["20 b", "20 c", "30 d"])
        #expect(lines(log) { $0.since = Timestamp(seconds: 31) } == [])
        #expect(lines(log) { $0.tail = 2 } == ["30 d"])
        #expect(lines(log, isOver: true) { $0.tail = 3 } == ["20 c", "30 d", "30 rest"])
        #expect(lines(log) { $0.tail = 0 } == [])
    }

    @Test func `a tail has no lines that were written after it was asked for`() {
        let log = LogFile(path: path, keptBytes: 1000)
        append("a\nb\nc", at: 10)
        var query = LogQuery()
        query.tail = 2
        let (start, end) = log.range(query)
        append("d\ne\n", at: 20)
        #expect(log.read(from: start, before: end, isOver: true).lines.map(\.data.text) == ["b", "cd"])
        #expect(log.read(from: end, before: end, isOver: true).lines.isEmpty)
    }

    @Test func `saved lines keep their error flag, except the oldest lines of a long log`() {
        let log = LogFile(path: path, keptBytes: 64 << 20)
        func line(_ number: Int) -> LogLine {
            LogLine {
                $0.time = Timestamp(seconds: UInt64(number))
                $0.data = Bytes(utf8: "\(number)")
                $0.error = number % 3 == 0
            }
        }
        let count = LogTimes.maxCount + 10
        for first in stride(from: 1, through: count, by: 1000) {
            log.append((first..<min(first + 1000, count + 1)).map(line))
        }
        var position = log.range(LogQuery()).start
        var told: [LogLine] = []
        while case let piece = log.read(from: position, isOver: true), !piece.lines.isEmpty {
            told += piece.lines
            position = piece.next
        }
        #expect(told.count == count)
        #expect(told.suffix(count / 2).elementsEqual((1...count).map(line).suffix(count / 2)))
        #expect(!told.prefix(1000).contains { $0.error })
    }

    @Test func `a position from another source is ignored, and reading resumes by time`() {
        let log = LogFile(path: path, keptBytes: 1000)
        append("a\n", at: 10)
        log.stampAndTrim()
        append("b\n", at: 20)
        #expect(
            lines(log) {
                $0.position = 1_795_817_785_000_000_001
                $0.since = Timestamp(seconds: 11)
            } == ["20 b"])
        #expect(lines(log) { $0.position = 2 } == ["20 b"])
    }

    @Test func `a log that grew too long is trimmed, and a slow reader learns how many bytes it missed`() {
        let log = LogFile(path: path, keptBytes: 8)
        append("1\n2\n3\n4\n", at: 10)
        let early = log.range(LogQuery()).start
        append("5\n6\n7\n8\n", at: 20)
        #expect(!log.stampAndTrim(), "twice what is kept, and no more")
        append("9\n", at: 30)
        #expect(log.stampAndTrim())
        // The oldest byte that is kept may be inside a line.
        #expect(lines(log) == ["20 7", "20 8", "30 9"])
        let piece = log.read(from: early, isOver: false)
        #expect(piece.missed == 12 && piece.lines.first?.time.seconds == 20)
        append("a\nb\nc\nd\ne\n", at: 40)
        log.stampAndTrim()
        #expect(lines(log).last == "40 e")
    }

    @Test func `a task that floods its log stays within the disk limit and can be read meanwhile`()
        throws
    {
        let log = LogFile(path: path, keptBytes: 1 << 20)
        append("begin\n", at: 10)
        let writer = try Flood(path)
        var read = log.range(LogQuery()).start
        var (missed, lines, cuts) = (UInt64(0), 0, 0)
        // The reader takes a piece now and then: it misses most output, and every missed byte is reported.
        while cuts < 50 || lines < 1000 {
            if log.stampAndTrim() { cuts += 1 }
            let piece = log.read(from: read, isOver: false)
            lines += piece.lines.count
            missed += piece.missed
            read = piece.next
        }
        writer.end()
        log.stampAndTrim()
        let (start, end) = log.range(LogQuery())
        #expect(end - start <= 2 << 20 && missed > 0)
        var status = stat()
        try #require(unsafe stat(path, &status) == 0)
        #expect(UInt64(status.st_size) == end, "nothing that the task wrote is uncounted")
        #expect(status.st_blocks * 512 <= 3 << 20, "\(status.st_blocks) blocks")
        let last = log.read(from: end - 200, isOver: false)
        #expect(last.lines.last?.data == Bytes([UInt8](repeating: UInt8(ascii: "x"), count: 79)))
    }

    @Test func `a damaged header in the times file loses times, never output`() throws {
        let log = LogFile(path: path, keptBytes: 1000)
        append("one\n", at: 10)
        log.stampAndTrim()
        let damaged = Data([UInt8](repeating: 0, count: 8) + [UInt8](repeating: 0xff, count: 8))
        try damaged.write(to: URL(filePath: "\(path).times"))
        append("two\n", at: 20)
        #expect(lines(log) == ["20 one", "20 two"])
    }

    @Test func `output is readable whatever the times file contains`() throws {
        let log = LogFile(path: path, keptBytes: 1000)
        append("one\n", at: 10)
        for place in 0..<4 {
            var numbers = [UInt64](repeating: 0, count: 4)
            numbers[place] = .max
            let data = numbers.flatMap { number in (0..<8).map { UInt8(truncatingIfNeeded: number >> ($0 * 8)) } }
            try Data(data).write(to: URL(filePath: "\(path).times"))
            #expect(lines(log).map { $0.split(separator: " ").last } == ["one"], "\(place)")
        }
    }

    @Test func `a task that sets the length of its log harms only itself`() throws {
        let folder = TemporaryFolder("length", below: "/dev/shm")
        let log = LogFile(path: folder["log"], keptBytes: 1000)
        for round in 1...5 {
            let file = unsafe open(log.path, O_WRONLY | O_CREAT | O_APPEND, 0o600)
            #expect(ftruncate(file, .max) == 0)
            log.stampAndTrim()
            #expect(unsafe write(file, "\(round)\n", 2) == 2)
            close(file)
            let start = log.range(LogQuery()).start
            #expect(log.read(from: start, isOver: true).lines.map(\.data.text) == ["\(round)"])
        }
    }

    @Test func `a line may hold any bytes and is returned unchanged`() {
        let log = LogFile(path: path, keptBytes: 1000)
        let bytes = [UInt8]((0...255).filter { $0 != 10 })
        let file = unsafe open(path, O_WRONLY | O_CREAT | O_APPEND, 0o600)
        #expect(unsafe write(file, bytes + [10] + bytes, 511) == 511)
        close(file)
        let piece = log.read(from: log.range(LogQuery()).start, isOver: true)
        #expect(piece.lines.map(\.data) == [Bytes(bytes), Bytes(bytes)])
    }

    @Test func `a task that truncates its own log does not confuse its readers`() {
        let log = LogFile(path: path, keptBytes: 1000)
        append("one\ntwo\n", at: 10)
        log.stampAndTrim()
        #expect(unsafe truncate(path, 0) == 0)
        append("three\n", at: 20)
        #expect(lines(log) == ["20 three"])
    }

    @Test func `long lines come in pieces, and pieces fit a worker's frame`() {
        let log = LogFile(path: path, keptBytes: 1 << 20)
        append(String(repeating: "x", count: 40_000) + "\n" + String(repeating: "\n", count: 10_000), at: 10)
        var position = log.range(LogQuery()).start
        var sizes: [Int] = []
        while true {
            let piece = log.read(from: position, isOver: false)
            if piece.lines.isEmpty { break }
            let chunk = LogsChunk { $0.lines = piece.lines }
            #expect(chunk.encoded().count <= 40 * 1024)
            sizes += piece.lines.map(\.data.count)
            position = piece.next
        }
        #expect(sizes == [16_384, 16_384, 7232] + [Int](repeating: 0, count: 10_000))
    }

    @Test func `the times of an endless log stay bounded, and the newest stay exact`() {
        guard var times = LogTimes("\(path).times") else { return _ = Issue.record("there is no file for times") }
        for second in 1...(LogTimes.maxCount + 10) {
            times.append(.init(end: UInt64(second), time: Timestamp(seconds: UInt64(second))))
        }
        let wanted = UInt64(LogTimes.maxCount - 100)
        let (count, last) = (times.count, times.last.end)
        let found = times[times.first { $0.end >= wanted }].time
        #expect(count <= LogTimes.maxCount && last == UInt64(LogTimes.maxCount + 10))
        #expect(found == Timestamp(seconds: wanted))
    }
}

/// A program that appends lines to a file until it is killed.
private final class Flood {
    private let process = Process()

    init(_ path: String) throws {
        let file = try #require(FileHandle(forWritingAtPath: path))
        try file.seekToEnd()
        process.executableURL = URL(filePath: "/usr/bin/yes")
        process.arguments = [String(repeating: "x", count: 79)]
        process.standardOutput = file
        try process.run()
    }

    func end() {
        kill(process.processIdentifier, SIGKILL)
        process.waitUntilExit()
    }
}
