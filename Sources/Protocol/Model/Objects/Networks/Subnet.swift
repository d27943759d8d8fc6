import Bytes

/// An IPv4 address.
package struct IPv4Address: Hashable, Comparable, Sendable, CustomStringConvertible {
    package var rawValue: UInt32

    package init(_ rawValue: UInt32) { self.rawValue = rawValue }

    /// Reads four decimal numbers with dots between them.
    package init?(_ text: some StringProtocol) {
        guard let address = DottedQuad.address(of: text.utf8) else { return nil }
        rawValue = address
    }

    /// Reads an address with or without a port.
    package init?(endpoint: String) { self.init(endpoint.prefix { $0 != ":" }) }

    package var description: String { DottedQuad.text(of: rawValue) }

    package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}

/// All IPv4 addresses with one prefix.
package struct Subnet: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let base: IPv4Address
    /// 0 … 32.
    package let prefix: UInt32

    /// The subnet that contains `address`; a prefix above 32 counts as 32.
    package init(_ address: IPv4Address, prefix: UInt32) {
        self.prefix = min(prefix, 32)
        base = IPv4Address(address.rawValue & ~(UInt32.max >> self.prefix))
    }

    /// Reads `10.0.0.0/24`, or one address. Bits behind the prefix are dropped.
    package init?(_ text: some StringProtocol) {
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard let address = IPv4Address(parts[0]), let prefix = parts.count == 2 ? UInt32(parts[1]) : 32, prefix <= 32
        else { return nil }
        self.init(address, prefix: prefix)
    }

    /// The subnet of one address, which is given with or without a port.
    package init?(endpoint: String) {
        guard let address = IPv4Address(endpoint: endpoint) else { return nil }
        self.init(address, prefix: 32)
    }

    package var last: IPv4Address { IPv4Address(base.rawValue | UInt32.max >> prefix) }
    package var description: String { "\(base)/\(prefix)" }

    package func contains(_ address: IPv4Address) -> Bool { base <= address && address <= last }
    package func overlaps(_ other: Subnet) -> Bool { contains(other.base) || other.contains(base) }

    package static func < (left: Self, right: Self) -> Bool { (left.base, left.prefix) < (right.base, right.prefix) }
}

// MARK: - The parts of a network's subnet

extension Subnet {
    /// The nodes' own addresses in the tunnel, unless the cluster has others. The range is reserved for tests of network
    /// devices (RFC 2544), so sites don't route it.
    package static let usualNodePool = Subnet(IPv4Address(198 << 24 | 18 << 16), prefix: 16)

    /// The prefixes that a network of the cluster may have.
    package static let networkPrefixes: ClosedRange<UInt32> = 8...28

    /// The end of the subnet, from which each node's engine gives addresses to containers that are not tasks.
    package var guests: Subnet { Subnet(last, prefix: min(max(prefix + 4, 24), 30)) }

    /// The addresses of tasks and services; empty if the subnet is too small for a network.
    package var assignable: Range<UInt32> {
        Self.networkPrefixes.contains(prefix) ? base.rawValue + 2..<guests.base.rawValue : 0..<0
    }
}
