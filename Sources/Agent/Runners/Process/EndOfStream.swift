import Bytes
import Platform

/// Waits for the end of a stream, keeping the first bytes of its content.
final class EndOfStream: ConnectionEvents {
    /// The stream, which is closed when the peer ends it.
    weak var connection: (any Connection)?
    private(set) var content: [UInt8] = []
    private let ended: () -> Void
    private let maxBytes: Int

    /// - Parameter maxBytes: by default, enough for a one-line reason.
    init(keeping maxBytes: Int = 1024, ended: @escaping () -> Void) {
        self.maxBytes = maxBytes
        self.ended = ended
    }

    func bytesReceived(_ bytes: Bytes) {
        content += bytes.prefix(maxBytes - content.count)
    }

    func receivedEnd() {
        connection?.close()
    }

    func writesDrained() {}

    func connectionClosed(_ reason: CloseReason) {
        ended()
    }
}
