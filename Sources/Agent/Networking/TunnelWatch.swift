import Text

/// Finds the peers that this node needs and has no WireGuard session with.
package struct TunnelWatch: Sendable {
    /// Since when each such peer has had no session, by its number.
    private var silentSince: [UInt32: UInt64] = [:]

    /// A first handshake is tried every five seconds, and the peer may have yet to hear of this node.
    private static let patienceSeconds: UInt64 = 20

    package init() {}

    /// A sentence for each peer that has been silent for too long. A node that is down has no endpoint, and is left out.
    package mutating func problems(_ plan: NetworkPlan, _ host: ObservedHost) -> [String] {
        let now = host.time
        let serving = Set(plan.ports.flatMap(\.backends).compactMap(\.node))
        let silent = plan.peers.filter {
            !$0.endpoint.isEmpty && (!$0.addresses.isEmpty || serving.contains($0.number))
                && !host.hasSession(with: Base64.text($0.publicKey))
        }
        silentSince = Dictionary(
            silent.map { ($0.number, min(silentSince[$0.number] ?? now, now)) }, uniquingKeysWith: min)
        return silent.filter { now - silentSince[$0.number, default: now] >= Self.patienceSeconds }.map {
            "WireGuard gets no answer from \($0.endpoint), so that node's tasks can't be reached; "
                + "open this UDP port between the hosts"
        }
    }
}
