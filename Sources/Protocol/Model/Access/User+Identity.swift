import Wire

extension UserKey {
    /// As in `Actor.keyID`; never 0.
    package var shortID: UInt64 { max(1, key.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }) }

    /// The digits by which people name the key.
    package var digits: String { key.prefix(6).map { String(Int($0) + 256, radix: 16).dropFirst() }.joined() }
}

extension User {
    package func permits(at time: Timestamp) -> [Permit] { permits.filter { !$0.expires.hasPassed(at: time) } }
}
