import Bytes
import Platform

/// Waits for the end of a stream, keeping the first bytes of its content.
package final class EndOfStream: ConnectionEvents {
    /// The stream, which is closed when the peer ends it.
    package weak var connection: (any Connection)?
    package private(set) var content: [UInt8] = []
    private let ended: () -> Void
    private let maxBytes: Int

    /// - Parameter maxBytes: by default, enough for a one-line reason.
    package init(keeping maxBytes: Int = 1024, ended: @escaping () -> Void) {
        self.maxBytes = maxBytes
        self.ended = ended
    }

    package func bytesReceived(_ bytes: Bytes) {
        content += bytes.prefix(maxBytes - content.count)
    }

    package func receivedEnd() {
        connection?.close()
    }

    package func writesDrained() {}

    package func connectionClosed(_ reason: CloseReason) {
        ended()
    }
}
