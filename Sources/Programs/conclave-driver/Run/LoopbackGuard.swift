import DriverContract
import Glibc

/// Keeps a deployer's driver off the leader's loopback and its unix sockets, also on a host without the firewall.
enum LoopbackGuard {
    private static let isActive = !DriverRun.variable(StoreContract.avoidsLoopback).isEmpty

    static let refusal = Failure(
        "a deployer's driver can't reach the leader's loopback, or its sockets",
        why: "the server's address leads there, or is not a plain name or address",
        try: "name a service of the stack or another host; or ask an administrator to set this driver")

    /// Whether the driver itself may connect to a `sockaddr`.
    static func allows(socketAddress: [UInt8], of family: Int32) -> Bool {
        !isActive || !isLocal(socketAddress, of: family)
    }

    /// For a server to which another program connects: a database's client, or a proxy. That program resolves the name
    /// again, so this can only predict the address.
    ///
    /// - Parameter host: a name or an address, without a port; or the path of a socket.
    static func checkHost(_ host: some StringProtocol) throws(Failure) {
        if isActive, mayBeLocal(host.lowercased()) { throw refusal }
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
        // Without hints, a host that has no IPv6 address but ::1 would not resolve even that.
        var hints = unsafe addrinfo()
        guard unsafe getaddrinfo(host, nil, &hints, &first) == 0 else { return false }
        defer { unsafe freeaddrinfo(first) }
        var next = unsafe first
        while let entry = unsafe next?.pointee {
            let address = unsafe [UInt8](UnsafeRawBufferPointer(start: entry.ai_addr, count: Int(entry.ai_addrlen)))
            if isLocal(address, of: unsafe entry.ai_family) { return true }
            unsafe next = entry.ai_next
        }
        return false
    }

    private static func isLocal(_ socketAddress: [UInt8], of family: Int32) -> Bool {
        switch family {
        case AF_INET: isLoopback(socketAddress[4..<8])
        case AF_INET6: isLoopback(socketAddress[8..<24])
        default: true
        }
    }

    /// The unspecified address leads to loopback too, and IPv6 can carry an IPv4 address.
    private static func isLoopback(_ address: ArraySlice<UInt8>) -> Bool {
        guard address.count == 16 else { return address.first == 127 || address.first == 0 }
        return address.prefix(10).allSatisfy { $0 == 0 } && isLoopback(address.suffix(4))
    }
}
