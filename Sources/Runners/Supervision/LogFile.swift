import Bytes
import Glibc
import Meanings
import Model

/// The output of a task: a file that process 1 of its sandbox appends to.
///
/// The daemon does not sit between a task and its log, or its death would block the task on a full pipe. So size and
/// times are managed from outside: every second, and before each read, `stampAndTrim` records the file's length and
/// modification time, and frees the oldest bytes of a file that is too long. They become a hole: the file keeps growing
/// at its end, no write of the task is lost, and a fast writer only adds more between two calls of `stampAndTrim`. A process
/// limit (`RLIMIT_FSIZE`) would kill the task instead. If the daemon is late or dead, process 1 makes the hole,
/// `slackBytes` further back.
///
/// So the last line before a `stampAndTrim` has an exact time, and earlier lines share that time, at most a second late. Lines
/// written while no daemon was running all get the time of the last one. A position counts all bytes that the task has
/// ever written. Every call may block on the disk.
///
/// A container's output is kept by the engine. Before an ended container is removed, its output is copied here with
/// `clear` and `append`, each line with its time and, for the newest lines, whether it went to standard error.
package struct LogFile: Hashable, Sendable {
    var path: String
    /// The bytes kept when a log is trimmed. A log may reach twice this size, plus the writes between two `stampAndTrim` calls.
    var keptBytes: Int

    package init(path: String, keptBytes: Int) {
        self.path = path
        self.keptBytes = keptBytes
    }

    /// The default for `keptBytes`; a task's log may reach twice this size.
    package static let usualBytes = 8 << 20
    /// How far a log may grow beyond twice `keptBytes` before its writer frees the oldest bytes.
    package static let slackBytes = 8 << 20
    package static let lineBytes = LogLine.longestBytes
    /// The maximum encoded size of one read: it fits in a worker's frame.
    package static let pieceBytes = 32 * 1024
    /// The maximum encoding overhead of one line.
    package static let lineCost = 24

    /// The lines read from a position.
    struct Piece: Equatable, Sendable {
        var lines: [LogLine] = []
        /// Bytes that were cut off before they were read.
        var missed: UInt64 = 0
        /// The position for the next read.
        var next: UInt64
    }

    /// Records the file's length and time, and frees the oldest bytes if it is too long.
    ///
    /// - Returns: whether any bytes were freed.
    @discardableResult
    package func stampAndTrim() -> Bool {
        guard var opened = Opened(self) else { return false }
        return opened.stampAndTrim()
    }

    /// Empties the log, to make way for lines from the engine.
    package func clear() {
        for part in [path, "\(path).times"] { _ = unsafe unlink(part) }
    }

    /// Appends lines to a log that has no other writer.
    package func append(_ lines: [LogLine]) {
        let file = unsafe open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o600)
        guard file >= 0 else { return }
        close(file)
        if var opened = Opened(self) { opened.append(lines) }
    }

    /// The position of the first line that `query` selects, and the current end of the log.
    func range(_ query: LogQuery) -> (start: UInt64, end: UInt64) {
        guard var opened = Opened(self) else { return (0, 0) }
        opened.stampAndTrim()
        // A position beyond the end came from another source of these lines, so the query's time is used instead.
        if let position = query.position, position <= opened.end {
            return (opened.pieceStart(position), opened.end)
        }
        return (opened.startPosition(query), opened.end)
    }

    /// Lines from `position` on, empty at the end.
    ///
    /// - Parameters:
    ///   - limit: lines that begin here or later are left out.
    ///   - isOver: whether a last line without a newline counts as complete.
    func read(from position: UInt64, before limit: UInt64 = .max, isOver: Bool) -> Piece {
        guard var opened = Opened(self) else { return Piece(next: position) }
        opened.stampAndTrim()
        while true {
            let piece = opened.read(from: position, before: limit, isOver: isOver)
            let end = opened.end
            opened.stampAndTrim()
            // If the log grew by more than this, the writer's hole may have reached the bytes that were read.
            if opened.end <= end + UInt64(Self.slackBytes) { return piece }
        }
    }
}

/// An open log, locked against other readers and trimmers.
private struct Opened: ~Copyable {
    private let log: LogFile
    private let file: Int32
    private var times: LogTimes
    /// The size of the file, including its hole.
    private var size: UInt64 = 0

    /// A file is truncated at this length, before it reaches a file system's limit (ext4: 16 TiB).
    private static let longest: UInt64 = 1 << 40

    init?(_ log: LogFile) {
        let file = unsafe open(log.path, O_RDWR | O_NOFOLLOW | O_CLOEXEC)
        guard file >= 0 else { return nil }
        guard let times = LogTimes("\(log.path).times") else {
            close(file)
            return nil
        }
        self.log = log
        self.file = file
        self.times = times
    }

    deinit { close(file) }

    /// The position of the first byte that is kept, and the one after the last.
    private var oldest: UInt64 { times.oldest }
    var end: UInt64 { times.base + size }

    // MARK: - Writing

    /// - Returns: whether any bytes were freed.
    @discardableResult
    mutating func stampAndTrim() -> Bool {
        var status = stat()
        guard unsafe fstat(file, &status) == 0 else { return false }
        size = UInt64(status.st_size)
        // The writer has truncated the file.
        if end < times.last.end { times.restartLog(at: times.last.end) }
        // The file of times was damaged.
        if !(times.base...end).contains(oldest) { times.forget(before: times.base) }
        if end > times.last.end {
            let written = UInt64(status.st_mtim.tv_sec) * 1_000_000_000 + UInt64(status.st_mtim.tv_nsec)
            times.append(.init(end: end, time: max(times.last.time, Timestamp(rawValue: written))))
        }
        guard end - oldest > 2 * UInt64(log.keptBytes) else { return false }
        trimOldest()
        return true
    }

    /// Appends lines. A full disk loses lines, but the size limit holds.
    mutating func append(_ lines: [LogLine]) {
        let at = UInt64(max(0, lseek(file, 0, SEEK_END)))
        var data: [UInt8] = []
        for line in lines {
            data += line.data
            data.append(UInt8(ascii: "\n"))
            let end = times.base + at + UInt64(data.count)
            times.append(.init(end: end, time: max(times.last.time, line.time), isError: line.error))
        }
        _ = unsafe data.withUnsafeBytes { unsafe pwrite(file, $0.baseAddress, $0.count, off_t(at)) }
        stampAndTrim()
    }

    private mutating func trimOldest() {
        // Recorded first: if the daemon dies in between, the file keeps more than the record says.
        times.forget(before: end - UInt64(log.keptBytes))
        guard size >= Self.longest || !makeHole(before: oldest - times.base) else { return }
        // On a file system without holes, the old output is dropped so that the size limit holds.
        times.restartLog(at: end)
        _ = ftruncate(file, 0)
        size = 0
    }

    /// Frees the pages before `offset` through a mapping, because Swift can't call `fallocate`.
    private func makeHole(before offset: UInt64) -> Bool {
        let bytes = Int(offset) / Int(getpagesize()) * Int(getpagesize())
        guard bytes > 0 else { return true }
        let map = unsafe mmap(nil, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0)
        guard unsafe map != MAP_FAILED else { return false }
        defer { unsafe munmap(map, bytes) }
        return unsafe madvise(map, bytes, MADV_REMOVE) == 0
    }

    // MARK: - Reading

    func startPosition(_ query: LogQuery) -> UInt64 {
        var start = firstLine
        if query.since > .zero {
            let index = times.first { $0.time >= query.since }
            let before = index == times.count ? end : index > 0 ? times[index - 1].end : start
            start = max(start, lineStart(before))
        }
        if let tail = query.tail { start = self.tailPosition(tail, after: start) }
        return start
    }

    /// The position at which the last `count` lines begin.
    private func tailPosition(_ count: UInt64, after first: UInt64) -> UInt64 {
        guard count > 0 else { return max(first, end) }
        var at = end
        var left = count
        while at > first {
            let from = max(first, at - min(at, 1 << 16))
            let piece = bytes(from, to: at)
            guard !piece.isEmpty else { break }
            for index in piece.indices.reversed() where piece[index] == UInt8(ascii: "\n") {
                let next = from + UInt64(index) + 1
                if next == end { continue }
                left -= 1
                if left == 0 { return next }
            }
            at = from
        }
        return first
    }

    /// The position of the first line that is kept whole; a file without a hole begins with a whole line.
    private var firstLine: UInt64 {
        guard oldest > times.base else { return oldest }
        let piece = bytes(oldest, to: min(end, oldest + UInt64(LogFile.lineBytes)))
        return oldest + UInt64(piece.firstIndex(of: UInt8(ascii: "\n")).map { $0 + 1 } ?? 0)
    }

    /// The start of the line that contains `position`.
    private func lineStart(_ position: UInt64) -> UInt64 {
        let from = max(oldest, position - min(position, UInt64(LogFile.lineBytes)))
        let piece = bytes(from, to: position)
        return from + UInt64(piece.lastIndex(of: UInt8(ascii: "\n")).map { $0 + 1 } ?? 0)
    }

    /// Where `read` begins the line, or the piece of a long one, that contains `position`. Readers choose their own
    /// positions, and one in the middle of a value would get the rest of it past the mask.
    func pieceStart(_ position: UInt64) -> UInt64 {
        guard position > oldest, position < end else { return position }
        var start = position
        while case let earlier = lineStart(start), earlier < start { start = earlier }
        return position - (position - start) % UInt64(LogFile.lineBytes)
    }

    func read(from position: UInt64, before limit: UInt64, isOver: Bool) -> LogFile.Piece {
        var piece = LogFile.Piece(next: position)
        if position < oldest {
            piece.next = firstLine
            piece.missed = piece.next - position
        }
        let first = piece.next
        let data = bytes(first, to: min(end, first + UInt64(LogFile.pieceBytes)))
        let isWhole = isOver && first + UInt64(data.count) == end
        var mark = times.first { $0.end > first }
        var at = 0
        var cost = 0
        while at < data.count, first + UInt64(at) < limit {
            let rest = data[at..<min(at + LogFile.lineBytes + 1, data.count)]
            let newline = rest.firstIndex(of: UInt8(ascii: "\n"))
            guard newline != nil || rest.count > LogFile.lineBytes || isWhole else { break }
            let stop = newline ?? min(rest.endIndex, at + LogFile.lineBytes)
            cost += stop - at + LogFile.lineCost
            guard cost <= LogFile.pieceBytes else { break }
            let next = newline.map { $0 + 1 } ?? stop
            while mark < times.count, times[mark].end < first + UInt64(next) { mark += 1 }
            var line = LogLine()
            let known = mark < times.count ? times[mark] : times.last
            line.time = known.time
            line.error = known.isError
            line.data = Bytes(data[at..<stop])
            piece.lines.append(line)
            at = next
        }
        piece.next = first + UInt64(at)
        return piece
    }

    private func bytes(_ first: UInt64, to last: UInt64) -> [UInt8] {
        guard first < last else { return [] }
        return unsafe [UInt8](unsafeUninitializedCapacity: Int(last - first)) { buffer, filled in
            filled = unsafe max(0, pread(file, buffer.baseAddress, buffer.count, off_t(first - times.base)))
        }
    }
}
