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
    private var timer: (any Platform.Timer)?

    /// Within the usual limit of 1,024 open files.
    private static let maxConnections: UInt32 = 900
    private static let idleSeconds: UInt32 = 10

    /// - Parameters:
    ///   - socket: a listening socket, which the server owns from now on.
    ///   - bodyBytes: a longer body is refused with 413. With 0, any method but GET is handled as soon as its headers are
    ///     there, and its connection ends with the answer.
    ///   - handler: gets each whole request, and must see to it that the request is answered.
    @discardableResult
    package init(
        _ loop: Loop, socket: Descriptor, bodyBytes: Int, handler: @escaping (HTTPExchange) -> Void
    ) throws(SystemError) {
        self.loop = loop
        self.bodyBytes = bodyBytes
        self.handler = handler
        unsafe daemon = cm_start(
            socket, Self.maxConnections, Self.idleSeconds,
            { context, connection, path, method, _, piece, count, _ in
                let server = unsafe Unmanaged<HTTPServer>.fromOpaque(context!).takeUnretainedValue()
                let body = unsafe Array(UnsafeRawBufferPointer(start: piece, count: count!.pointee))
                unsafe count!.pointee = 0
                return unsafe server.advance(connection, String(cString: method!), String(cString: path!), body)
            },
            { context, connection, _, event in
                let server = unsafe Unmanaged<HTTPServer>.fromOpaque(context!).takeUnretainedValue()
                let socket = unsafe cm_socket(connection)
                server.exchanges[socket] = nil
                guard event == cm_started else { return server.connections.closed(socket) }
                // The library sees the end of the stream, and closes the descriptor itself.
                if let idlest = server.connections.opened(socket) { shutdown(idlest, Int32(SHUT_RDWR)) }
            }, Unmanaged.passRetained(self).toOpaque())
        guard unsafe daemon != nil else { throw SystemError("start the HTTP server", detail: "libmicrohttpd refused") }
        try loop.onReadable(unsafe cm_events(daemon)) { self.runLibrary() }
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
            let exchange = HTTPExchange(method: method, path: path)
            exchanges[socket] = exchange
            return unsafe bodyBytes == 0 && method != "GET" ? answer(exchange, on: connection) : cm_yes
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
            let text = "a request may have \(bodyBytes) bytes at most\n"
            exchange.respond(413, headers: [("Content-Type", "text/plain")], body: Array(text.utf8))
        } else if exchange.response == nil {
            unsafe Self.copyFields(of: connection, to: exchange)
            handler(exchange)
        }
        guard var answer = exchange.response else {
            // The library keeps a suspended connection, even if its client has gone.
            unsafe MHD_suspend_connection(connection)
            exchange.resume = {
                unsafe MHD_resume_connection(connection)
                self.loop.after(.zero) { self.runLibrary() }
            }
            return cm_yes
        }
        exchanges[socket] = nil
        let count = answer.body.count
        guard let response = unsafe MHD_create_response_from_buffer(count, &answer.body, cm_copy) else { return cm_no }
        defer { unsafe MHD_destroy_response(response) }
        for (name, value) in answer.headers { unsafe MHD_add_response_header(response, name, value) }
        return unsafe MHD_queue_response(connection, answer.status, response)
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
