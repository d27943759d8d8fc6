import Bytes
import DockerJSON
import HTTP

/// Splits the stream in which the engine multiplexes standard output and error when there is no terminal. Each frame is
/// an eight-byte header (1 or 2 for the stream, three zeros, a big-endian length), then that many bytes. Docker
/// sends its own errors as stream 3.
package struct OutputDemultiplexer {
    package struct Piece: Equatable {
        package var bytes: Bytes
        package var isError: Bool
        /// Whether this piece begins a frame's payload.
        var isFirst: Bool
    }

    private var header: [UInt8] = []
    private var stream: UInt8 = 1
    private var complaint: [UInt8] = []
    private var isFirst = true
    private var left = 0

    private static let complaintBytes = 4096

    package init() {}

    package var isWithinFrame: Bool { left > 0 || !header.isEmpty }

    /// The error with which the engine has broken off the output.
    package var engineError: String? { complaint.isEmpty ? nil : String(decoding: complaint, as: UTF8.self).asReason }

    /// - Throws: for an invalid header; the demultiplexer must not be used after that.
    package mutating func demultiplex(_ bytes: Bytes) throws(HTTPError) -> [Piece] {
        var pieces: [Piece] = []
        var rest = bytes
        while !rest.isEmpty {
            if left == 0 {
                let count = min(8 - header.count, rest.count)
                header += rest.slice(0..<count)
                rest = rest.slice(count..<rest.count)
                if header.count == 8 { try beginFrame() }
            } else {
                let bytes = rest.slice(0..<min(left, rest.count))
                rest = rest.slice(bytes.count..<rest.count)
                left -= bytes.count
                if stream == 3 {
                    complaint += bytes.slice(0..<min(bytes.count, Self.complaintBytes - complaint.count))
                } else {
                    pieces.append(Piece(bytes: bytes, isError: stream == 2, isFirst: isFirst))
                }
                isFirst = false
            }
        }
        return pieces
    }

    private mutating func beginFrame() throws(HTTPError) {
        guard header[0] <= 3, header[1...3].allSatisfy({ $0 == 0 }) else {
            throw HTTPError("the program's output stream has invalid framing")
        }
        stream = header[0]
        isFirst = true
        left = header[4...].reduce(0) { $0 << 8 | Int($1) }
        header = []
    }
}
