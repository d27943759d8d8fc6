import DriverContract
import Glibc

/// Keeps a deployer's driver off the leader's loopback and its unix sockets, also on a host without the firewall.
enum LoopbackGuard {
    private static let isActive = !DriverRun.variable(StoreContract.avoidsLoopback).isEmpty

    /// - Parameter host: a name or an address, without a port; or the path of a socket.
    static func checkHost(_ host: some StringProtocol) throws(Failure) {
        guard isActive, mayBeLocal(host.lowercased()) else { return }
        throw Failure(
            "a deployer's driver can't reach the leader's loopback, or its sockets",
            why: "the server's address leads there, or is not a plain name or address",
            try: "name a service of the stack or another host; or ask an administrator to set this driver")
    }

    /// - Parameter url: with or without a scheme, as curl takes that of a proxy.
    static func checkURL(_ url: String) throws(Failure) {
        let rest = url.firstRange(of: "://").map { url[$0.upperBound...] } ?? url[...]
        // curl takes a scheme before one to three slashes. With fewer, the scheme would seem to be the host.
        guard rest.firstRange(of: ":/") == nil else { return try checkHost("") }
        let authority = rest.prefix { !"/?#".contains($0) }
        let server = authority.split(separator: "@", omittingEmptySubsequences: false).last ?? ""
        try checkHost(server.hasPrefix("[") ? server.dropFirst().prefix { $0 != "]" } : server.prefix { $0 != ":" })
    }

    /// Clients give a meaning of their own to an empty name, to escapes, and to the names below `localhost`.
    private static func mayBeLocal(_ host: String) -> Bool {
        let isPlain = host.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._:-".contains($0)) }
        let labels = host.split(separator: ".")
        guard isPlain, let last = labels.last, last != "localhost" else { return true }
        return Set([host, labels.joined(separator: ".")]).contains(where: resolvesToLoopback)
    }

    private static func resolvesToLoopback(_ host: String) -> Bool {
        var first: UnsafeMutablePointer<addrinfo>? = nil
        guard unsafe getaddrinfo(host, nil, nil, &first) == 0 else { return false }
        defer { unsafe freeaddrinfo(first) }
        var next = unsafe first
        while let entry = unsafe next?.pointee {
            let address = unsafe [UInt8](UnsafeRawBufferPointer(start: entry.ai_addr, count: Int(entry.ai_addrlen)))
            if isLoopback(unsafe entry.ai_family == AF_INET ? address[4..<8] : address[8..<24]) { return true }
            unsafe next = entry.ai_next
        }
        return false
    }

    /// The unspecified address leads to loopback too, and IPv6 can carry an IPv4 address.
    private static func isLoopback(_ address: ArraySlice<UInt8>) -> Bool {
        guard address.count == 16 else { return address.first == 127 || address.first == 0 }
        return address.prefix(10).allSatisfy { $0 == 0 } && isLoopback(address.suffix(4))
    }
}
