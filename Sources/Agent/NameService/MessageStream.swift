/// DNS messages over TCP, each after its length in two bytes (RFC 1035, section 4.2.2).
///
/// The reader asks for no more than `missingBytes`, so that at most one message is in memory.
package struct MessageStream {
    private var bytes: [UInt8] = []

    package init() {}

    /// `message` has at most 65,535 bytes.
    package static func framing(_ message: [UInt8]) -> [UInt8] {
        var framed: [UInt8] = []
        framed.appendNumber(message.count)
        return framed + message
    }

    /// The bytes that are still missing from the length prefix, or else from the message; never 0.
    package var missingBytes: Int { (bytes.count < 2 ? 2 : 2 + bytes.number(at: 0)) - bytes.count }

    /// Takes at most `missingBytes`, and returns the message that they complete.
    package mutating func add(_ more: [UInt8]) -> [UInt8]? {
        precondition(more.count <= missingBytes, "\(more.count) bytes were read, but \(missingBytes) were missing")
        bytes += more
        guard missingBytes == 0 else { return nil }
        defer { bytes = [] }
        return Array(bytes[2...])
    }
}
