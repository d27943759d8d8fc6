import Bytes
import Containers
import HTTP
import Model
import Platform

/// One request to the engine and its answer, over a connection of its own.
///
///     dialling ──▶ asked ──head──▶ answering ──▶ over
///
/// The call is retained by its connection, or its dial, until it is over.
package final class EngineCall: ConnectionEvents {
    package enum Event {
        case head(HTTPHead)
        case body(Bytes)
        /// All written bytes have been sent; the first such event may be for the request itself.
        case drained
        /// The final event.
        case ended
        case failed(EngineError)
    }

    private let time: any Time
    /// The idle timeout. It applies only while the call is not paused, and until the connection is handed over.
    private var silence: Duration?
    private let handsOver: Bool
    private var events: ((Event) -> Void)?
    private var dialing: (any Dialing)?
    private(set) var connection: (any Connection)?
    private var parser: HTTPResponseParser
    private var timer: (any Platform.Timer)?
    private var heard = Moment.zero
    private var isPaused = false

    /// A local socket that takes longer has no listener.
    private static let dialTimeout = Duration.seconds(5)

    /// - Parameters:
    ///   - silence: how long the engine may send nothing; `nil`: forever. After the connection is handed over, the
    ///     bytes come from the program and the timeout no longer applies.
    ///   - credentials: the value of `X-Registry-Auth`, which is wiped here once it is sent.
    init(
        _ request: HTTPRequest, to socket: SocketAddress, prefix: String, sockets: any Sockets, time: any Time,
        silence: Duration?, credentials: SecretBox? = nil, events: @escaping (Event) -> Void
    ) {
        self.time = time
        self.silence = silence
        self.events = events
        handsOver = request.wantsUpgrade
        parser = HTTPResponseParser(mayUpgrade: handsOver)
        dialing = sockets.connect(socket, timeout: Self.dialTimeout) { [self] result in
            dialing = nil
            switch result {
            case .success(let connection): sendRequest(request, prefix, credentials, over: connection)
            case .failure(let error): fail(.unreachable("\(error)"))
            }
        }
    }

    private func sendRequest(
        _ request: HTTPRequest, _ prefix: String, _ credentials: SecretBox?, over connection: any Connection
    ) {
        guard events != nil else { return connection.abort() }
        self.connection = connection
        connection.startEvents(self)
        if isPaused { connection.pause() }
        let (head, rest) = request.pieces(host: "engine", prefix: prefix)
        connection.write([head])
        if let credentials {
            connection.write([Bytes(utf8: "X-Registry-Auth: ")])
            connection.write(wiping: [unsafe credentials.borrow { unsafe Bytes($0) }])
            connection.write([Bytes(utf8: "\r\n")])
        }
        connection.write([rest])
        heard = time.now
        armIdleTimer()
    }

    // MARK: - After the handover

    /// Sends bytes to the program after the engine has handed over the connection, then wipes them.
    func write(_ bytes: Bytes) {
        if let connection { connection.write(wiping: [bytes]) } else { bytes.wipe() }
    }

    /// Closes the sending side of the connection.
    func endInput() { connection?.endWriting() }

    func pause() {
        isPaused = true
        connection?.pause()
    }

    func resume() {
        isPaused = false
        heard = time.now
        connection?.resume()
    }

    /// Aborts the call; no further events are delivered.
    package func cancel() {
        events = nil
        timer?.cancel()
        dialing?.cancel()
        connection?.abort()
    }

    // MARK: - ConnectionEvents

    package func bytesReceived(_ bytes: Bytes) {
        guard events != nil else { return bytes.wipe() }
        heard = time.now
        deliverParsed { parser throws(HTTPError) in try parser.parseResponse(bytes) }
    }

    package func receivedEnd() {
        deliverParsed { parser throws(HTTPError) in try parser.finish() }
        connection?.close()
    }

    package func writesDrained() { events?(.drained) }

    package func connectionClosed(_ reason: CloseReason) {
        connection = nil
        switch reason {
        case .failed(let error): fail(.unreachable("\(error)"))
        case .ended, .closed: fail(.unreachable("the connection was closed"))
        }
    }

    private func deliverParsed(_ read: (inout HTTPResponseParser) throws(HTTPError) -> [HTTPResponseParser.Event]) {
        do {
            for event in try read(&parser) {
                switch event {
                case .head(let head):
                    if handsOver { silence = nil }
                    events?(.head(head))
                case .body(let bytes): if let events { events(.body(bytes)) } else { bytes.wipe() }
                case .end: finishCall(.ended)
                }
            }
        } catch {
            // A truncated response means that the engine went down; any other error, that the peer is not an engine.
            fail(parser.wasCutOff ? .unreachable(error.reason) : .garbled(error.reason))
        }
    }

    private func fail(_ error: EngineError) { finishCall(.failed(error)) }

    private func finishCall(_ event: Event) {
        guard let events else { return }
        self.events = nil
        timer?.cancel()
        timer = nil
        connection?.close()
        events(event)
    }

    /// Arms one idle timer, however much data arrives: the timer checks the last activity when it fires.
    private func armIdleTimer() {
        guard let silence else { return }
        timer = time.after(heard + silence - time.now) { [weak self] in
            guard let self, events != nil, self.silence != nil else { return }
            if isPaused { heard = time.now }
            if time.now < heard + silence { return armIdleTimer() }
            connection?.abort()
            fail(.unreachable("no response for \(silence.components.seconds) s"))
        }
    }
}
