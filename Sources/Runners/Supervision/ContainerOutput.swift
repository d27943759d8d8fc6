import Bytes
import HTTP
import Model
import Text
import Wire

/// Parses a container's output into lines, however the engine's stream is split into chunks. Does no I/O.
///
/// Without a terminal, each frame of the stream begins with a timestamp and holds a line or part of one. With a
/// terminal there are no frames: a timestamp appears at the start of a line and after `LogFile.lineBytes` of a line,
/// where Docker splits it. Podman puts a timestamp before each part of a line; it can't be distinguished from output
/// and is kept.
package struct ContainerOutput {
    /// `nil`: there is a terminal.
    private var parts: OutputDemultiplexer?
    private var output = Line(isError: false)
    private var errors = Line(isError: true)

    package init(terminal: Bool) { parts = terminal ? nil : OutputDemultiplexer() }

    package var engineError: String? { parts?.engineError }

    /// - Throws: for invalid framing; the parser must not be used after that.
    package mutating func parseOutput(_ bytes: Bytes) throws(HTTPError) -> [LogLine] {
        var lines: [LogLine] = []
        guard let pieces = try parts?.demultiplex(bytes) else {
            output.appendBytes(bytes, isTerminal: true, &lines)
            return lines
        }
        for piece in pieces {
            if piece.isError {
                errors.appendPiece(piece, &lines)
            } else {
                output.appendPiece(piece, &lines)
            }
        }
        return lines
    }

    /// Returns the remaining data as unterminated lines.
    package mutating func flushLines() -> [LogLine] {
        var lines: [LogLine] = []
        output.flushLine(&lines)
        errors.flushLine(&lines)
        return lines
    }
}

/// The incomplete line of one of the two streams.
private struct Line {
    let isError: Bool
    private var data: [UInt8] = []
    /// The timestamp of the start of `data`, and the newest timestamp seen.
    private var time = Timestamp.zero
    private var newest = Timestamp.zero
    /// The part of a timestamp read so far; `nil`: no timestamp is expected.
    private var stamp: [UInt8]? = []

    /// Room for `2026-11-23T18:53:07.137167601+01:00`, with some to spare.
    private static let stampBytes = 40

    init(isError: Bool) { self.isError = isError }

    mutating func appendPiece(_ piece: OutputDemultiplexer.Piece, _ lines: inout [LogLine]) {
        if piece.isFirst { stamp = [] }
        appendBytes(piece.bytes, isTerminal: false, &lines)
    }

    mutating func appendBytes(_ bytes: Bytes, isTerminal: Bool, _ lines: inout [LogLine]) {
        var rest = bytes
        while !rest.isEmpty {
            if stamp != nil {
                takeStamp(&rest, isTerminal: isTerminal, &lines)
            } else {
                takeData(&rest, isTerminal: isTerminal, &lines)
            }
        }
    }

    private mutating func takeStamp(_ rest: inout Bytes, isTerminal: Bool, _ lines: inout [LogLine]) {
        let space = rest.firstIndex { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\n") }
        let count = min(space ?? rest.count, Self.stampBytes - (stamp?.count ?? 0))
        stamp? += rest.slice(0..<count)
        rest = rest.slice(count..<rest.count)
        guard let text = stamp, !rest.isEmpty || text.count == Self.stampBytes else { return }
        stamp = nil
        if rest.first == UInt8(ascii: " "),
            let moment = try? Moments.read(timestamp: String(decoding: text, as: UTF8.self))
        {
            newest = max(newest, Timestamp(rawValue: UInt64(clamping: moment)))
            rest = rest.slice(1..<rest.count)
        } else {
            appendBytes(Bytes(text), isTerminal: isTerminal, &lines)
        }
    }

    private mutating func takeData(_ rest: inout Bytes, isTerminal: Bool, _ lines: inout [LogLine]) {
        if rest.first == UInt8(ascii: "\n") {
            rest = rest.slice(1..<rest.count)
            if isTerminal, data.last == UInt8(ascii: "\r") { data.removeLast() }
            emitLine(&lines)
            if isTerminal { stamp = [] }
            return
        }
        if data.count == LogFile.lineBytes { emitLine(&lines) }
        if data.isEmpty { time = newest }
        let most = rest.slice(0..<min(LogFile.lineBytes - data.count, rest.count))
        let part = most.slice(0..<(most.firstIndex(of: UInt8(ascii: "\n")) ?? most.count))
        data += part
        rest = rest.slice(part.count..<rest.count)
        if isTerminal, data.count == LogFile.lineBytes { stamp = [] }
    }

    mutating func flushLine(_ lines: inout [LogLine]) {
        if let text = stamp, !text.isEmpty { data += text }
        if !data.isEmpty { emitLine(&lines) }
    }

    private mutating func emitLine(_ lines: inout [LogLine]) {
        let line = LogLine {
            $0.time = data.isEmpty ? newest : time
            $0.data = Bytes(data)
            $0.error = isError
        }
        data = []
        lines.append(line)
    }
}
