import Glibc

/// An address of IPv4 or IPv6, without a port. An IPv4 address that IPv6 carries equals the plain one.
struct HostAddress: Hashable {
    /// 4 or 16 of them.
    private let bytes: [UInt8]

    private static let mappedPrefix = [UInt8](repeating: 0, count: 10) + [0xff, 0xff]

    /// `nil`: there is no address, or it is of another family.
    private init?(_ socketAddress: UnsafeMutablePointer<sockaddr>?) {
        guard let start = unsafe socketAddress else { return nil }
        let family = Int32(unsafe start.pointee.sa_family)
        guard family == AF_INET || family == AF_INET6 else { return nil }
        let range = family == AF_INET ? 4..<8 : 8..<24
        let whole = unsafe [UInt8](UnsafeRawBufferPointer(start: start, count: range.upperBound))[range]
        bytes = Array(whole.starts(with: Self.mappedPrefix) ? whole.suffix(4) : whole)
    }

    /// The addresses of a name, or of an address as text; empty if the lookup fails.
    static func resolve(_ host: String) -> [HostAddress] {
        var first: UnsafeMutablePointer<addrinfo>? = nil
        var hints = unsafe addrinfo()
        guard unsafe getaddrinfo(host, nil, &hints, &first) == 0 else { return [] }
        defer { unsafe freeaddrinfo(first) }
        var addresses: [HostAddress] = []
        var next = unsafe first
        while let entry = unsafe next?.pointee {
            if let address = unsafe HostAddress(entry.ai_addr) { addresses.append(address) }
            unsafe next = entry.ai_next
        }
        return addresses
    }

    /// Whether a connection to this address stays on this host. The unspecified address leads to loopback.
    var isOfThisHost: Bool {
        let isUnspecified = bytes.allSatisfy { $0 == 0 }
        let isLoopback = bytes.count == 4 ? bytes[0] == 127 : bytes == [UInt8](repeating: 0, count: 15) + [1]
        return isUnspecified || isLoopback || Self.ofInterfaces.contains(self)
    }

    private static var ofInterfaces: [HostAddress] {
        var first: UnsafeMutablePointer<ifaddrs>? = nil
        guard unsafe getifaddrs(&first) == 0 else { return [] }
        defer { unsafe freeifaddrs(first) }
        var addresses: [HostAddress] = []
        var next = unsafe first
        while let entry = unsafe next?.pointee {
            if let address = unsafe HostAddress(entry.ifa_addr) { addresses.append(address) }
            unsafe next = entry.ifa_next
        }
        return addresses
    }
}
