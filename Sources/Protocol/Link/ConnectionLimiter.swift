import Bytes
import Model

/// Guards a manager's port: limits the rate and number of unauthenticated connections, and detects replayed openings.
///
/// Each address has its own token bucket, so that one address can't keep the others out. A replayed opening is dropped
/// before it costs a key agreement: two generations are remembered, of half a minute or 8192 openings each.
package struct ConnectionLimiter {
    /// Connections per second from one address, and the largest burst.
    static let rate = 50.0
    static let burst = 200.0
    static let maxAddresses = 4096
    /// The limit on unfinished handshakes from one address.
    static let maxOpening = 64
    static let rememberedOpenings = 8192
    static let generation = Duration.seconds(30)
    /// A sentence about an address is logged at most once in this period, and at most `maxLogged` such lines in all.
    static let logInterval = Duration.seconds(60)
    static let maxLogged = 32

    private struct Bucket {
        var tokens: Double
        var at: Moment
        var opening = 0
    }

    private var buckets: [String: Bucket] = [:]
    private var current: Set<Bytes> = []
    private var previous: Set<Bytes> = []
    private var generationStart: Moment?
    private var loggedAt: [String: Moment] = [:]

    package init() {}

    /// Whether a connection may begin its handshake; if so, `handshakeEnded` must follow.
    package mutating func admitsConnection(_ address: SocketAddress, at now: Moment) -> Bool {
        guard case .tcp(let host, _) = address else { return true }
        if buckets.count > Self.maxAddresses { buckets = buckets.filter { $0.value.opening > 0 } }
        var bucket = buckets[host] ?? Bucket(tokens: Self.burst, at: now)
        bucket.tokens = min(Self.burst, bucket.tokens + Double((now - bucket.at).milliseconds) / 1000 * Self.rate)
        bucket.at = now
        let isAdmitted = bucket.tokens >= 1 && bucket.opening < Self.maxOpening
        if isAdmitted {
            bucket.tokens -= 1
            bucket.opening += 1
        }
        buckets[host] = bucket
        return isAdmitted
    }

    /// Records that an admitted connection has opened, or closed before that.
    ///
    /// - Parameter isKnown: the peer has authenticated, so its address gets the token back: a thousand nodes may share
    ///   an address, and all reconnect at once when the leader changes.
    package mutating func handshakeEnded(_ address: SocketAddress, isKnown: Bool = false) {
        guard case .tcp(let host, _) = address, var bucket = buckets[host], bucket.opening > 0 else { return }
        bucket.opening -= 1
        if isKnown { bucket.tokens = min(Self.burst, bucket.tokens + 1) }
        buckets[host] = bucket
    }

    /// Whether an opening's ephemeral key is new; remembers it.
    package mutating func isFreshOpening(_ ephemeral: Bytes, at now: Moment) -> Bool {
        if now - (generationStart ?? now) >= Self.generation || current.count >= Self.rememberedOpenings {
            previous = current
            current = []
            generationStart = now
        }
        generationStart = generationStart ?? now
        guard !previous.contains(ephemeral) else { return false }
        return current.insert(ephemeral.copied()).inserted
    }

    /// Whether a sentence about an address is worth logging: a refused node tries again at once.
    package mutating func isWorthLogging(_ sentence: String, of address: SocketAddress, at now: Moment) -> Bool {
        if loggedAt.count >= Self.maxLogged { loggedAt = loggedAt.filter { now - $0.value < Self.logInterval } }
        guard loggedAt.count < Self.maxLogged else { return false }
        var host = "\(address)"
        if case .tcp(let name, _) = address { host = name }
        let key = "\(host) \(sentence)"
        if let before = loggedAt[key], now - before < Self.logInterval { return false }
        loggedAt[key] = now
        return true
    }
}
