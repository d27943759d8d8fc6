import CMicroHTTP
import Glibc
import Linux
import Platform

/// libmicrohttpd on a `Loop`, for as long as the process lives. A request that waits for its answer delays no other.
@safe
package final class HTTPServer {
    private let loop: Loop
    private let bodyBytes: Int
    private let handler: (HTTPExchange) -> Void
    private var daemon: OpaquePointer?
    /// The library stops accepting at its limit, so room is made before that is reached.
    private var connections = OpenConnections(limit: Int(HTTPServer.maxConnections) - 100)
    /// The request that each socket is receiving, or waiting to have answered.
    private var exchanges: [Descriptor: HTTPExchange] = [:]
    private var streams: [Descriptor: StreamedResponse] = [:]
    /// Answers a request whose body is over the bound, given the reason.
    package var refuseOversized: (HTTPExchange, String) -> Void = {
        $0.respond(413, headers: [("Content-Type", "text/plain")], body: Array("\($1)\n".utf8))
    }
    private var isWaking = false
    private var timer: (any Platform.Timer)?

    /// Within the usual limit of 1,024 open files.
    private static let maxConnections: UInt32 = 900
    /// A refused body up to this size is read to its end, since most clients see no answer before that.
    private static let drainedBytes: UInt64 = 256 << 20
    /// Streams never give way to a new connection, so the handler must not have more than these.
    package static let maxStreams = 256

    /// - Parameters:
    ///   - socket: a listening socket, which the server owns from now on; `nil`: see `addConnection`.
    ///   - bodyBytes: a longer body is refused with 413. With 0, any method but GET is handled as soon as its headers are
    ///     there, and its connection ends with the answer.
    ///   - handler: gets each whole request, and must see to it that the request is answered.
    @discardableResult
    package init(
        _ loop: Loop, socket: OwnedDescriptor?, bodyBytes: Int, idleSeconds: UInt32 = 10,
        handler: @escaping (HTTPExchange) -> Void
    ) throws(SystemError) {
        self.loop = loop
        self.bodyBytes = bodyBytes
        self.handler = handler
        unsafe daemon = cm_start(
            socket?.handOver() ?? -1, Self.maxConnections + UInt32(Self.maxStreams), idleSeconds,
            { context, connection, path, method, _, piece, count, _ in
                let server = unsafe Unmanaged<HTTPServer>.fromOpaque(context!).takeUnretainedValue()
                let body = unsafe Array(UnsafeRawBufferPointer(start: piece, count: count!.pointee))
                unsafe count!.pointee = 0
                return unsafe server.advance(connection, String(cString: method!), String(cString: path!), body)
            },
            { context, connection, _, event in
                let server = unsafe Unmanaged<HTTPServer>.fromOpaque(context!).takeUnretainedValue()
                let socket = unsafe cm_socket(connection)
                server.exchanges.removeValue(forKey: socket)?.connectionClosed()
                server.streams.removeValue(forKey: socket)?.connectionClosed()
                guard event == cm_started else { return server.connections.closed(socket) }
                // The library sees the end of the stream, and closes the descriptor itself.
                if let idlest = server.connections.opened(socket) { shutdown(idlest, Int32(SHUT_RDWR)) }
            }, Unmanaged.passRetained(self).toOpaque())
        guard unsafe daemon != nil else { throw SystemError("start the HTTP server", detail: "libmicrohttpd refused") }
        try loop.onReadable(unsafe cm_events(daemon)) { self.runLibrary() }
    }

    /// For a process whose requests hold secrets, since the library's buffers can't be wiped one by one. The allocator
    /// leaves out the few small blocks that it keeps for reuse.
    package static func overwriteFreedMemory() { cm_overwrite_freed() }

    package var streamCount: Int { streams.count }

    /// Serves a connected socket, which the server owns from now on.
    package func addConnection(_ socket: OwnedDescriptor) {
        unsafe cm_add(daemon, socket.handOver())
        wakeLibrary()
    }

    private func wakeLibrary() {
        guard !isWaking else { return }
        isWaking = true
        loop.after(.zero) { [self] in
            isWaking = false
            runLibrary()
        }
    }

    private func runLibrary() {
        timer?.cancel()
        unsafe MHD_run(daemon)
        var milliseconds: UInt64 = 0
        guard unsafe MHD_get_timeout(daemon, &milliseconds) == cm_yes else { return }
        timer = loop.after(.milliseconds(milliseconds)) { self.runLibrary() }
    }

    // MARK: - One request

    /// The library calls for a request's headers, for each piece of its body, at its end, and after it was resumed.
    private func advance(_ connection: OpaquePointer?, _ method: String, _ path: String, _ piece: [UInt8]) -> MHD_Result
    {
        let socket = unsafe cm_socket(connection)
        guard let exchange = exchanges[socket] else {
            let exchange = HTTPExchange(method: method, path: path, socket: socket)
            exchanges[socket] = exchange
            unsafe Self.copyFields(of: connection, to: exchange)
            if bodyBytes > 0, UInt64(exchange.header("content-length") ?? "") ?? 0 > Self.drainedBytes {
                refuseBody(of: exchange)
            }
            return unsafe exchange.response != nil || bodyBytes == 0 && method != "GET"
                ? answer(exchange, on: connection) : cm_yes
        }
        guard !piece.isEmpty else { return unsafe answer(exchange, on: connection) }
        // No answer can be given in the middle of a body. One byte over the bound remembers the excess.
        exchange.body += piece.prefix(bodyBytes + 1 - exchange.body.count)
        return cm_yes
    }

    private func answer(_ exchange: HTTPExchange, on connection: OpaquePointer?) -> MHD_Result {
        let socket = unsafe cm_socket(connection)
        connections.requested(on: socket)
        if exchange.body.count > bodyBytes {
            refuseBody(of: exchange)
        } else if exchange.response == nil {
            handler(exchange)
        }
        guard let answer = exchange.response else {
            // The library keeps a suspended connection, even if its client has gone.
            unsafe MHD_suspend_connection(connection)
            exchange.resume = {
                unsafe MHD_resume_connection(connection)
                self.wakeLibrary()
            }
            return cm_yes
        }
        exchanges[socket] = nil
        exchange.socket = nil
        guard let response = unsafe makeResponse(answer, on: connection) else { return cm_no }
        defer { unsafe MHD_destroy_response(response) }
        for (name, value) in answer.headers { unsafe MHD_add_response_header(response, name, value) }
        if answer.stream != nil, answer.status != 101 {
            unsafe MHD_add_response_header(response, "Connection", "close")
        }
        return unsafe MHD_queue_response(connection, answer.status, response)
    }

    private func refuseBody(of exchange: HTTPExchange) {
        refuseOversized(exchange, "a request may have \(bodyBytes) bytes at most")
    }

    private func makeResponse(_ answer: HTTPExchange.Response, on connection: OpaquePointer?) -> OpaquePointer? {
        guard let stream = answer.stream else {
            return unsafe answer.body.withUnsafeBytes {
                unsafe MHD_create_response_from_buffer($0.count, .init(mutating: $0.baseAddress), cm_copy)
            }
        }
        let socket = unsafe cm_socket(connection)
        let streamed = unsafe StreamedResponse(stream, on: connection, loop, wakeLibrary: wakeLibrary)
        connections.closed(socket)
        streams[socket] = streamed
        return unsafe streamed.makeResponse(isUpgrade: answer.status == 101)
    }

    private static func copyFields(of connection: OpaquePointer?, to exchange: HTTPExchange) {
        unsafe MHD_get_connection_values(
            connection, cm_headers_and_arguments,
            { context, kind, name, value in
                guard unsafe name != nil, unsafe value != nil else { return cm_yes }
                let exchange = unsafe Unmanaged<HTTPExchange>.fromOpaque(context!).takeUnretainedValue()
                let field = unsafe (name: String(cString: name!), value: String(cString: value!))
                if kind == cm_header {
                    exchange.headers.append((field.name.lowercased(), field.value))
                } else {
                    exchange.arguments.append(field)
                }
                return cm_yes
            }, Unmanaged.passUnretained(exchange).toOpaque())
    }
}
