import Bytes
import Link
import Linux
import Model
import Seams
import Wire

/// A non-blocking connection to a daemon's control socket: many can share one loop.
package final class ControlConnection: ConnectionEvents {
    /// A pending request, with the replies received so far.
    private struct Asked {
        let operation: Operation?
        let done: (Result<Reply, Failure>) -> Void
        var pages: [Reply] = []
    }

    private let loop: Loop
    /// `nil` while dialling, and once closed.
    private var connection: (any Connection)?
    private var multiplexer: Multiplexer
    private var asked: [UInt32: Asked] = [:]
    package private(set) var isOpen = true

    /// Dials; earlier requests are sent once the connection is up.
    package init(_ loop: Loop, dialling socket: String) {
        self.loop = loop
        multiplexer = Multiplexer(.dialler, frameBytes: Limits.frameBytes, at: loop.now)
        multiplexer.queueMessage(.welcome, stream: 0, Welcome().encoded())
        loop.connect(.unix(path: socket), timeout: .seconds(5)) { [self] outcome in
            guard isOpen, case .success(let made) = outcome else {
                if case .success(let made) = outcome { made.abort() }
                return lost()
            }
            connection = made
            made.startEvents(self)
            flush()
        }
    }

    /// Dials, and waits until it is connected.
    ///
    /// - Throws: `Failure` of code `unavailable` when no daemon listens.
    package convenience init(_ loop: Loop, socket: String) throws(Failure) {
        self.init(loop, dialling: socket)
        _ = loop.run(until: { connection != nil || !isOpen }, limit: .seconds(6))
        guard connection != nil else { throw Failure(.unavailable, "can't connect to \(socket)") }
    }

    /// Sends a request; `done` runs once, also when the connection is lost.
    package func ask(_ operation: Operation, timeout: Duration, done: @escaping (Result<Reply, Failure>) -> Void) {
        var generator = SystemRandomNumberGenerator()
        var request = Request()
        request.id = RequestID(random: &generator)
        request.timeoutMilliseconds = timeout.milliseconds
        request.operation = operation
        ask(request, done: done)
    }

    /// Sends a request that may have been sent before.
    package func ask(_ request: Request, done: @escaping (Result<Reply, Failure>) -> Void) {
        guard isOpen else { return done(.failure(Failure(.unavailable, "the connection was lost"))) }
        let stream = multiplexer.openStream()
        asked[stream] = Asked(operation: request.operation, done: done)
        let body = request.encodedForWiping()
        multiplexer.queueMessage(.request, stream: stream, flags: .end, body)
        flush()
    }

    /// Closes the connection; unanswered requests fail.
    package func close() {
        connection?.close()
        lost()
    }

    private func lost() {
        isOpen = false
        connection = nil
        let all = asked
        asked = [:]
        for stream in all.keys.sorted() {
            all[stream]?.done(.failure(Failure(.unavailable, "the connection was lost")))
        }
    }

    private func flush() {
        guard let connection else { return }
        while connection.pendingBytes < 1 << 20 {
            let pieces = multiplexer.takeFrames(256 * 1024)
            if pieces.isEmpty { return }
            for piece in pieces {
                if piece.isSecret { connection.write(wiping: [piece.bytes]) } else { connection.write([piece.bytes]) }
            }
        }
    }

    // MARK: - Events

    package func received(_ bytes: Bytes) {
        do throws(LinkError) {
            for message in try multiplexer.receiveBytes(bytes, at: loop.now) { take(message) }
            flush()
        } catch {
            connection?.abort()
            lost()
        }
    }

    /// Handles one reply, and joins the pages of a list.
    private func take(_ message: FramedMessage) {
        guard message.stream != 0, var request = asked.removeValue(forKey: message.stream) else { return }
        if message.flags.contains(.error) {
            return request.done(.failure((try? Failure.decode(message.body)) ?? Failure(.unspecified, "refused")))
        }
        guard message.type == .reply, let reply = try? Reply.decode(wiping: message.body, elements: .max) else {
            return request.done(.failure(Failure(.integrity, "an answer that can't be read")))
        }
        if let failure = reply.failure { return request.done(.failure(failure)) }
        request.pages.append(reply)
        if message.isLast { return request.done(.success(Reply(pages: request.pages, of: request.operation))) }
        asked[message.stream] = request
    }

    package func receivedEnd() { close() }
    package func drained() { flush() }
    package func closed(_ reason: CloseReason) { lost() }
}
