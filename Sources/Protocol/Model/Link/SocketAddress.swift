/// Where a socket listens or dials.
package enum SocketAddress: Hashable, Sendable, CustomStringConvertible {
    /// A name, or an IPv4 or IPv6 address without brackets; listening on port 0 picks any free port.
    case tcp(host: String, port: UInt16)
    /// A socket file; at most 107 bytes.
    case unix(path: String)

    /// Reads `host:port`, `[v6]:port`, `unix:///path` or an absolute path; `nil` when it is none of them.
    package init?(_ text: String, defaultPort: UInt16? = nil) {
        if text.hasPrefix("unix://") {
            self = .unix(path: String(text.dropFirst(7)))
            return
        }
        if text.hasPrefix("/") {
            self = .unix(path: text)
            return
        }
        if text.hasPrefix("[") {
            guard let close = text.firstIndex(of: "]") else { return nil }
            let host = String(text[text.index(after: text.startIndex)..<close])
            let rest = text[text.index(after: close)...]
            let port = rest.hasPrefix(":") ? UInt16(rest.dropFirst()) : rest.isEmpty ? defaultPort : nil
            guard let port, !host.isEmpty else { return nil }
            self = .tcp(host: host, port: port)
            return
        }
        guard let colon = text.lastIndex(of: ":") else {
            guard let defaultPort, !text.isEmpty else { return nil }
            self = .tcp(host: text, port: defaultPort)
            return
        }
        let host = text[..<colon]
        // Two colons without brackets mean an IPv6 address without a port.
        if host.contains(":") {
            guard let defaultPort else { return nil }
            self = .tcp(host: text, port: defaultPort)
            return
        }
        guard let port = UInt16(text[text.index(after: colon)...]) else { return nil }
        self = .tcp(host: String(host), port: port)
    }

    package var description: String {
        switch self {
        case .tcp(let host, let port): host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
        case .unix(let path): "unix://\(path)"
        }
    }

    /// The host of a TCP address, without the port; an IPv4 peer of an IPv6 socket is given by its IPv4 address.
    package var host: String? {
        guard case .tcp(let host, _) = self else { return nil }
        return host.hasPrefix("::ffff:") && host.contains(".") ? String(host.dropFirst(7)) : host
    }

    /// Whether this is a TCP loopback address. Names other than `localhost` are not resolved.
    package var isLoopback: Bool {
        guard let host = host?.lowercased() else { return false }
        return host == "localhost" || host == "::1"
            || host.hasPrefix("127.") && host.allSatisfy { $0.isNumber || $0 == "." }
    }

    /// Whether `host` stands for every address of a host: it can be listened on, but not dialled.
    package static func isWildcard(_ host: String) -> Bool { host == "0.0.0.0" || host == "::" }
}
