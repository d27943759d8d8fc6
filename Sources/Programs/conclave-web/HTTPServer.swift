import CMicroHTTP
import Glibc
import Platform

/// libmicrohttpd on one thread: passes each request to a `Site`, and sends its answer.
@safe
final class HTTPServer {
    private let site: Site
    /// Lives as long as the process.
    private var daemon: OpaquePointer?
    /// The library stops accepting at its limit, so room is made before that is reached.
    private var connections = OpenConnections(limit: Int(HTTPServer.maxConnections) - 100)

    /// Within the usual limit of 1,024 open files.
    private static let maxConnections: UInt32 = 900
    private static let idleSeconds: UInt32 = 10
    /// After exactly 128 ready connections, libmicrohttpd waits once more before it serves them.
    private static let waitMilliseconds: Int32 = 100
    private static let headers = [
        ("Cache-Control", "no-store"), ("X-Content-Type-Options", "nosniff"), ("Referrer-Policy", "no-referrer"),
        (
            "Content-Security-Policy",
            "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; frame-ancestors 'none'"
        ),
    ]

    /// - Parameter socket: a listening socket, which the server owns from now on.
    init(_ socket: Descriptor, _ site: Site) throws(SystemError) {
        self.site = site
        unsafe daemon = cm_start(
            socket, Self.maxConnections, Self.idleSeconds,
            { context, connection, path, method, _, _, _, state in
                let method = unsafe String(cString: method!)
                // An answer at the first call, which brings only the headers, ends the connection: right for a body alone.
                if method == "GET", unsafe state!.pointee == nil {
                    unsafe state!.pointee = context
                    return cm_yes
                }
                let server = unsafe Unmanaged<HTTPServer>.fromOpaque(context!).takeUnretainedValue()
                return unsafe server.answer(method, String(cString: path!), on: connection)
            },
            { context, connection, _, event in
                let server = unsafe Unmanaged<HTTPServer>.fromOpaque(context!).takeUnretainedValue()
                let socket = unsafe cm_socket(connection)
                guard event == cm_started else { return server.connections.closed(socket) }
                // The library sees the end of the stream, and closes the descriptor itself.
                if let idlest = server.connections.opened(socket) { shutdown(idlest, Int32(SHUT_RDWR)) }
            }, Unmanaged.passRetained(self).toOpaque())
        guard unsafe daemon != nil else { throw SystemError("start the HTTP server", detail: "libmicrohttpd refused") }
    }

    func serveForEver() -> Never {
        while true { unsafe MHD_run_wait(daemon, Self.waitMilliseconds) }
    }

    private func answer(_ method: String, _ path: String, on connection: OpaquePointer?) -> MHD_Result {
        connections.requested(on: unsafe cm_socket(connection))
        func value(_ name: String, _ kind: MHD_ValueKind = cm_header) -> String? {
            unsafe MHD_lookup_connection_value(connection, kind, name).map { unsafe String(cString: $0) }
        }
        var request = Site.Request(method: method, path: path)
        request.host = value("Host") ?? ""
        request.authorization = value("Authorization") ?? ""
        request.isProxied = ["Forwarded", "X-Forwarded-For"].contains { value($0) != nil }
        request.query = PageQuery { value($0, cm_argument) }
        var answer = site.answer(request)
        let count = answer.body.count
        guard let response = unsafe MHD_create_response_from_buffer(count, &answer.body, cm_copy) else { return cm_no }
        defer { unsafe MHD_destroy_response(response) }
        let challenge = answer.status == 401 ? [("WWW-Authenticate", "Bearer")] : []
        for (name, value) in Self.headers + challenge + [("Content-Type", answer.type + "; charset=utf-8")] {
            unsafe MHD_add_response_header(response, name, value)
        }
        return unsafe MHD_queue_response(connection, answer.status, response)
    }
}
