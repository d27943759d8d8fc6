import Bytes
import Client
import Glibc
import Linux
import Meanings
import Model
import Platform
import Wire

/// One TCP connection of `port-forward`, joined to its stream. Neither side is read faster than the other one writes.
///
/// Each side's half-close is passed on. Any other end resets the connection, so that a cut transfer can't look complete.
final class ForwardedConnection: ConnectionEvents {
    private let socket: any Connection
    private let daemon: ControlConnection
    private let session: Session
    private let messages = ToolMessages()
    private var stream: UInt32 = 0
    /// `nil`: the stream is over.
    private var pump: InputPump?
    private var receivedBytes: UInt64 = 0
    private var owedCredit = 0
    /// Whether the task has closed its side, and all that it sent before has come.
    private var isWhole = false

    private static let fullBytes = 256 * 1024

    private init(_ socket: any Connection, _ daemon: ControlConnection, _ session: Session) {
        self.socket = socket
        self.daemon = daemon
        self.session = session
    }

    static func open(_ socket: any Connection, _ start: ExecStart, _ client: ClusterClient, _ session: Session) {
        guard client.connection.isOpen else { return socket.abort() }
        client.loop.allowStalls(of: socket)
        let joined = ForwardedConnection(socket, client.connection, session)
        joined.stream = joined.daemon.openStream(joined.streamDelivered)
        joined.pump = InputPump(from: socket, to: joined.stream, of: joined.daemon, client.loop)
        joined.daemon.sendFrame(.execStart, stream: joined.stream, start.encoded())
        socket.startEvents(joined)
    }

    // MARK: - From the task

    private func streamDelivered(_ result: Result<FramedMessage, Failure>) {
        guard case .success(let message) = result else { return finish(because: nil) }
        guard !message.isLast else { return finish(because: message.execFailure?.message ?? messages.lines.first) }
        defer { message.body.wipe() }
        guard let output = try? ExecOutput.decode(message.body) else { return }
        if output.error {
            messages.append(output.data)
        } else {
            receivedBytes += UInt64(output.data.count)
            socket.write(wiping: [Bytes(output.data.array)])
        }
        if !isWhole, messages.lines.first == "end \(receivedBytes)" {
            isWhole = true
            socket.endWriting()
        }
        owedCredit += message.body.count
        if socket.pendingBytes < Self.fullBytes { writesDrained() }
    }

    private func finish(because reason: String?) {
        guard pump.take() != nil else { return }
        daemon.closeStream(stream)
        guard !isWhole else { return socket.close() }
        if let reason { session.printWarning("a connection has failed: \(reason)") }
        socket.abort()
    }

    // MARK: - From this machine

    func bytesReceived(_ bytes: Bytes) { if let pump { pump.bytesReceived(bytes) } else { bytes.wipe() } }
    func receivedEnd() { pump?.endInput() }

    func writesDrained() {
        if pump != nil, owedCredit > 0 { daemon.returnCredit(exchange(&owedCredit, with: 0), of: stream) }
    }

    func connectionClosed(_ reason: CloseReason) {
        // After a good end of both sides, the last input may still be on its way.
        guard pump != nil, case .failed = reason else { return }
        pump = nil
        daemon.closeStream(stream)
        daemon.sendFrame(.execSignal, stream: stream, flags: .end, ExecSignal { $0.number = UInt32(SIGKILL) }.encoded())
    }
}
