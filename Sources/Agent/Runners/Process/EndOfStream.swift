import Bytes
import Platform

/// Waits for the end of a stream, keeping at most a few bytes of its content.
final class EndOfStream: ConnectionEvents {
    /// The stream, which is closed when the peer ends it.
    weak var connection: (any Connection)?
    private(set) var content: [UInt8] = []
    private let ended: () -> Void
    /// Enough for a one-line reason.
    private static let maxBytes = 1024

    init(ended: @escaping () -> Void) {
        self.ended = ended
    }

    func bytesReceived(_ bytes: Bytes) {
        content += bytes.prefix(Self.maxBytes - content.count)
    }

    func receivedEnd() {
        connection?.close()
    }

    func writesDrained() {}

    func connectionClosed(_ reason: CloseReason) {
        ended()
    }
}
