import Bytes

/// A syntax error in a response.
package struct HTTPError: Error, Equatable {
    package var reason: String
    package init(_ reason: String) { self.reason = reason }
}

/// The status line and the headers of an answer.
package struct HTTPHead: Equatable {
    /// 0: no status has been received.
    package var status: Int
    /// The headers in the order received, with lowercase names.
    package var headers: [Header] = []

    package struct Header: Equatable {
        package var name: String
        package var value: String
    }

    package init(status: Int = 0) { self.status = status }

    /// The values of a header, by its lowercase name.
    package subscript(name: String) -> [String] { headers.filter { $0.name == name }.map(\.value) }

    /// Whether the request succeeded or had nothing to change.
    package var isGood: Bool { (200..<300).contains(status) || status == 304 }
}

/// Parses one HTTP/1.1 response incrementally, however its bytes are split. Does no I/O.
///
///     head ──▶ counted | chunk line ⟲ chunk | until the end | upgraded ──▶ done
///
/// An interim response (100 to 199, except 101) is skipped. After 101, which is valid only for an upgrade request,
/// everything until the connection ends is the body. Bytes after a complete response are ignored: each connection
/// carries one request.
package struct HTTPResponseParser {
    package enum Event: Equatable {
        case head(HTTPHead)
        case body(Bytes)
        case end
    }

    private enum State: Equatable {
        case head
        case counted(left: Int)
        case chunkLine
        case chunk(left: Int)
        case chunkEnd
        case trailers
        case untilEnd
        case done
    }

    private let mayUpgrade: Bool
    private var state = State.head
    /// The beginning of an incomplete line.
    private var held: [UInt8] = []
    /// The lines of the head so far.
    private var lines: [[UInt8]] = []
    private var headCount = 0

    /// The maximum size of a head with its interim responses, and of the trailers: far more than a server usually sends.
    static let headBytes = 64 << 10
    /// The maximum length of a chunk-size line.
    static let lineBytes = 1 << 10

    /// Whether the connection ended in the middle of a response that was valid so far.
    package private(set) var wasCutOff = false

    /// - Parameter mayUpgrade: whether the request asked for a connection upgrade.
    package init(mayUpgrade: Bool = false) { self.mayUpgrade = mayUpgrade }

    /// Parses received bytes.
    ///
    /// - Throws: for an invalid response or an exceeded limit; the parser must not be used after that.
    package mutating func parseResponse(_ bytes: Bytes) throws(HTTPError) -> [Event] {
        var events: [Event] = []
        var rest = bytes
        while !rest.isEmpty, state != .done {
            switch state {
            case .head: try takeHead(&rest, &events)
            case .counted(let left):
                let piece = Self.takePrefix(&rest, left)
                events.append(.body(piece))
                state = .counted(left: left - piece.count)
                if left == piece.count { endResponse(&events) }
            case .chunkLine:
                guard let line = try takeLine(&rest, maxBytes: Self.lineBytes) else { break }
                guard let size = Self.chunkSize(line) else { throw HTTPError("a chunk size is not a number") }
                state = size == 0 ? .trailers : .chunk(left: size)
            case .chunk(let left):
                let piece = Self.takePrefix(&rest, left)
                events.append(.body(piece))
                state = left == piece.count ? .chunkEnd : .chunk(left: left - piece.count)
            case .chunkEnd:
                guard let line = try takeLine(&rest, maxBytes: 2) else { break }
                guard line.isEmpty else { throw HTTPError("a chunk is longer than its size") }
                state = .chunkLine
            case .trailers:
                guard let line = try takeHeadLine(&rest) else { break }
                if line.isEmpty { endResponse(&events) }
            case .untilEnd: events.append(.body(Self.takePrefix(&rest, rest.count)))
            case .done: break
            }
        }
        return events
    }

    /// The connection has ended.
    ///
    /// - Throws: if the response is incomplete.
    package mutating func finish() throws(HTTPError) -> [Event] {
        switch state {
        case .done: return []
        case .untilEnd:
            state = .done
            return [.end]
        case .head, .counted, .chunkLine, .chunk, .chunkEnd, .trailers:
            wasCutOff = true
            throw HTTPError("the answer was cut off")
        }
    }

    private mutating func endResponse(_ events: inout [Event]) {
        state = .done
        events.append(.end)
    }

    private static func takePrefix(_ bytes: inout Bytes, _ maxBytes: Int) -> Bytes {
        let count = min(maxBytes, bytes.count)
        defer { bytes = bytes.slice(count..<bytes.count) }
        return bytes.slice(0..<count)
    }

    // MARK: - Lines

    /// The next line without its terminator; `nil`: the line is incomplete, and its beginning is buffered.
    private mutating func takeLine(_ rest: inout Bytes, maxBytes: Int) throws(HTTPError) -> [UInt8]? {
        let end = rest.firstIndex(of: 10)
        held += Self.takePrefix(&rest, end.map { $0 + 1 } ?? rest.count)
        guard held.count <= maxBytes else { throw HTTPError("a line is over \(maxBytes) bytes") }
        guard end != nil else { return nil }
        defer { held = [] }
        held.removeLast()
        if held.last == 13 { held.removeLast() }
        return held
    }

    /// The next line of the head or the trailers, counted against `headBytes`.
    private mutating func takeHeadLine(_ rest: inout Bytes) throws(HTTPError) -> [UInt8]? {
        guard let line = try takeLine(&rest, maxBytes: Self.headBytes) else { return nil }
        headCount += line.count + 2
        guard headCount <= Self.headBytes else { throw HTTPError("the headers are over \(Self.headBytes) bytes") }
        return line
    }

    /// Hexadecimal digits, then at most an extension; below 2^48.
    private static func chunkSize(_ line: [UInt8]) -> Int? {
        let digits = trimmed(line.prefix { $0 != UInt8(ascii: ";") })
        guard (1...12).contains(digits.count), digits.allSatisfy({ Unicode.Scalar($0).properties.isASCIIHexDigit })
        else { return nil }
        return Int(String(decoding: digits, as: UTF8.self), radix: 16)
    }

    // MARK: - The head

    private mutating func takeHead(_ rest: inout Bytes, _ events: inout [Event]) throws(HTTPError) {
        guard let line = try takeHeadLine(&rest) else { return }
        guard line.isEmpty else { return lines.append(line) }
        let head = try Self.head(lines)
        lines = []
        if head.status < 200, head.status != 101 { return }
        headCount = 0
        state = try body(of: head)
        events.append(.head(head))
        if state == .counted(left: 0) { endResponse(&events) }
    }

    private static func head(_ lines: [[UInt8]]) throws(HTTPError) -> HTTPHead {
        let words = lines.first?.split(separator: UInt8(ascii: " "), maxSplits: 2) ?? []
        guard words.count >= 2, words[0].starts(with: "HTTP/1.".utf8), let status = number(words[1]),
            (100...599).contains(status)
        else { throw HTTPError("it does not speak HTTP/1.1") }
        var head = HTTPHead(status: status)
        for line in lines.dropFirst() {
            guard let colon = line.firstIndex(of: UInt8(ascii: ":")), colon > 0,
                line[..<colon].allSatisfy({ (0x21...0x7e).contains($0) })
            else { throw HTTPError("a header without a name") }
            head.headers.append(
                HTTPHead.Header(
                    name: String(decoding: line[..<colon], as: UTF8.self).lowercased(),
                    value: String(decoding: trimmed(line[(colon + 1)...]), as: UTF8.self)))
        }
        return head
    }

    private static func trimmed(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        var bytes = bytes.drop { $0 == 32 || $0 == 9 }
        while bytes.last == 32 || bytes.last == 9 { bytes.removeLast() }
        return bytes
    }

    /// A decimal number below 10^15.
    private static func number(_ digits: some Collection<UInt8>) -> Int? {
        guard (1...15).contains(digits.count), digits.allSatisfy({ (0x30...0x39).contains($0) }) else { return nil }
        return digits.reduce(0) { $0 * 10 + Int($1 - 0x30) }
    }

    /// How the body of an answer is delimited (RFC 9112, section 6.3).
    private func body(of head: HTTPHead) throws(HTTPError) -> State {
        if head.status == 101 {
            guard mayUpgrade else { throw HTTPError("an unexpected connection upgrade") }
            return .untilEnd
        }
        if head.status == 204 || head.status == 304 { return .counted(left: 0) }
        let codings = head["transfer-encoding"]
        guard codings.isEmpty else {
            guard codings.map({ $0.lowercased() }) == ["chunked"] else { throw HTTPError("an unknown transfer coding") }
            return .chunkLine
        }
        let lengths = head["content-length"]
        guard let text = lengths.first else { return .untilEnd }
        guard let count = Self.number(text.utf8), lengths.allSatisfy({ $0 == text }) else {
            throw HTTPError("Content-Length is not a number")
        }
        return .counted(left: count)
    }
}
