import Bytes

/// An HTTP/1.1 request (RFC 9112), written in one piece: the body is short and fully in memory.
package struct HTTPRequest {
    package enum Method: String {
        case get = "GET"
        case post = "POST"
        case put = "PUT"
        case delete = "DELETE"
    }

    var method: Method
    /// The path without the query. Each component is percent-encoded, so that no name can end the path.
    package let target: String
    /// Names and values; written in this order.
    var query: [(name: String, value: String)] = []
    var body: Bytes?
    /// Whether to request a connection upgrade, after which the connection carries raw bytes both ways.
    package var wantsUpgrade = false

    package init(_ method: Method, _ parts: String..., query: [(name: String, value: String)] = [], body: Bytes? = nil)
    {
        self.method = method
        target = parts.map { "/" + Percent.encoded($0) }.joined()
        self.query = query
        self.body = body
    }

    /// The request split after its headers, so that a header with credentials can be written between the two parts.
    ///
    /// - Parameters:
    ///   - host: the value of the `Host` header.
    ///   - prefix: written before the path, such as `/v1.41`.
    package func pieces(host: String, prefix: String) -> (head: Bytes, rest: Bytes) {
        var line = "\(method.rawValue) \(prefix)\(target)"
        for (index, pair) in query.enumerated() {
            line += "\(index == 0 ? "?" : "&")\(pair.name)=\(Percent.encoded(pair.value))"
        }
        line += " HTTP/1.1\r\nHost: \(host)\r\nUser-Agent: conclave\r\n"
        line += wantsUpgrade ? "Connection: Upgrade\r\nUpgrade: tcp\r\n" : "Connection: close\r\n"
        if let body {
            line += "Content-Type: application/json\r\nContent-Length: \(body.count)\r\n"
        } else if method != .get {
            line += "Content-Length: 0\r\n"
        }
        var rest = Array("\r\n".utf8)
        if let body { rest += body }
        return (Bytes(utf8: line), Bytes(rest))
    }
}
