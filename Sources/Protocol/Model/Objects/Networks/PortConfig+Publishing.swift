import Wire

extension PortConfig {
    /// The numbers from which Swarm and the cluster choose a published port. Apply uses them, so they never change.
    package static let chosenPorts: ClosedRange<UInt32> = 30000...32767

    package var protocolName: String { isUDP ? "udp" : "tcp" }

    /// The nodes' side, such as `8080/tcp` or `127.0.0.1:8080/tcp`.
    package var publishedText: String {
        let host = address.isEmpty ? "" : address.contains(":") ? "[\(address)]:" : "\(address):"
        return "\(host)\(published)/\(protocolName)"
    }

    package var isOnAllAddresses: Bool { address.isEmpty || SocketAddress.isWildcard(address) }

    /// The same for all ports that can collide.
    package var indexKey: UInt32 { published << 1 | (isUDP ? 1 : 0) }

    /// Whether one node can't open both ports. All IPv6 addresses share one relay.
    package func collides(with other: PortConfig) -> Bool {
        published != 0 && published == other.published && isUDP == other.isUDP
            && (isOnAllAddresses || other.isOnAllAddresses || address == other.address
                || address.contains(":") && other.address.contains(":"))
    }
}
