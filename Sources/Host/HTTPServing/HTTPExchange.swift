import Glibc
import Linux
import Platform

/// One request that an `HTTPServer` has received, and the way to answer it.
package final class HTTPExchange {
    struct Response {
        var status: UInt32
        var headers: [(String, String)]
        var body: [UInt8]
        var stream: HTTPStream?
    }

    package let method: String
    /// Without the query, and no longer percent-encoded.
    package let path: String
    /// The client of a unix socket.
    package let credentials: Credentials?
    package internal(set) var body: [UInt8] = []
    /// Names are in lowercase.
    var headers: [(name: String, value: String)] = []
    package internal(set) var arguments: [(name: String, value: String)] = []
    private(set) var response: Response?
    /// Set while the connection waits for a late response.
    var resume: (() -> Void)?
    /// The library's descriptor; `nil` once the library has the answer or has closed the connection.
    var socket: Descriptor?

    init(method: String, path: String, socket: Descriptor) {
        self.socket = socket
        credentials = Credentials(peerOf: socket)
        self.method = method
        self.path = path
    }

    /// Whether the client has closed its connection. Only before the answer.
    package var isAbandoned: Bool { socket?.hasPollEvent(POLLHUP) ?? true }

    /// The first header of that name, in any case.
    package func header(_ name: String) -> String? { headers.first { $0.name == name.lowercased() }?.value }

    /// The first argument of that name in the query.
    package func argument(_ name: String) -> String? { arguments.first { $0.name == name }?.value }

    /// Answers, at once or in a later turn of the loop. Only the first call counts.
    package func respond(_ status: UInt32, headers: [(String, String)], body: [UInt8]) {
        deliver(Response(status: status, headers: headers, body: body))
    }

    /// Answers with a body that comes later. With the status 101, the connection then carries raw bytes both ways.
    package func respond(_ status: UInt32, headers: [(String, String)], stream: HTTPStream) {
        guard response == nil else { return stream.markClosed() }
        deliver(Response(status: status, headers: headers, body: [], stream: stream))
    }

    func connectionClosed() {
        socket = nil
        response?.stream?.markClosed()
    }

    private func deliver(_ answer: Response) {
        guard response == nil else { return }
        response = answer
        resume?()
        resume = nil
    }
}

extension Descriptor {
    func hasPollEvent(_ events: Int32) -> Bool {
        var watched = pollfd(fd: self, events: Int16(events), revents: 0)
        return unsafe poll(&watched, 1, 0) > 0
    }
}
