import Bytes
import Client
import Glibc
import Model
import Platform
import Wire

/// Passes a program's input on, no faster than its task takes it.
final class InputPump: ConnectionEvents {
    /// The error that cut the input short, if any.
    private(set) var failure: SystemError?
    private weak var source: (any Connection)?
    private let stream: UInt32
    private let daemon: ControlConnection
    private let time: any Time
    private var isPaused = false

    private static let pieceBytes = 32_768

    init(from source: any Connection, to stream: UInt32, of daemon: ControlConnection, _ time: any Time) {
        self.source = source
        self.stream = stream
        self.daemon = daemon
        self.time = time
    }

    func bytesReceived(_ bytes: Bytes) {
        // Each frame holds a copy, which the channel owns.
        defer { bytes.wipe() }
        for offset in stride(from: 0, to: bytes.count, by: Self.pieceBytes) {
            let piece = bytes.slice(offset..<min(offset + Self.pieceBytes, bytes.count))
            daemon.sendFrame(.execInput, stream: stream, ExecInput { $0.data = piece }.encoded())
        }
        guard !isPaused, daemon.heldBytes(of: stream) > Limits.initialCredit else { return }
        isPaused = true
        source?.pause()
        resumeWhenDrained(Backoff(from: .milliseconds(1), upTo: .milliseconds(20)))
    }

    private func resumeWhenDrained(_ backoff: Backoff<Duration>) {
        time.after(backoff.pause) { [weak self] in
            guard let self else { return }
            guard daemon.heldBytes(of: stream) == 0 else { return resumeWhenDrained(backoff.doubled()) }
            isPaused = false
            source?.resume()
        }
    }

    func endInput() { daemon.sendFrame(.execInput, stream: stream, ExecInput { $0.end = true }.encoded()) }

    func receivedEnd() {}
    func writesDrained() {}
    func connectionClosed(_ reason: CloseReason) {
        // Input that is not open for reading, as under `nohup`, is empty rather than truncated.
        guard case .failed(let error) = reason, error.code != EBADF else { return endInput() }
        // A program that took this error for the end of input would continue with partial data.
        failure = error
        daemon.sendFrame(.execSignal, stream: stream, ExecSignal { $0.number = UInt32(SIGKILL) }.encoded())
    }
}
