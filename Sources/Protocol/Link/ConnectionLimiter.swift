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
    /// A sentence about an address is logged at most once in this period, and at most `maxTold` such lines in all.
    static let tellEvery = Duration.seconds(60)
    static let maxTold = 32

    private struct Source {
        var tokens: Double
        var at: Moment
        var opening = 0
    }

    private var sources: [String: Source] = [:]
    private var current: Set<Bytes> = []
    private var previous: Set<Bytes> = []
    private var generationStart: Moment?
    private var told: [String: Moment] = [:]

    package init() {}

    /// Whether a connection may begin its handshake; if so, `handshakeEnded` must follow.
    package mutating func admitsConnection(_ address: SocketAddress, at now: Moment) -> Bool {
        guard case .tcp(let host, _) = address else { return true }
        if sources.count > Self.maxAddresses { sources = sources.filter { $0.value.opening > 0 } }
        var source = sources[host] ?? Source(tokens: Self.burst, at: now)
        source.tokens = min(Self.burst, source.tokens + Double((now - source.at).milliseconds) / 1000 * Self.rate)
        source.at = now
        let isAdmitted = source.tokens >= 1 && source.opening < Self.maxOpening
        if isAdmitted {
            source.tokens -= 1
            source.opening += 1
        }
        sources[host] = source
        return isAdmitted
    }

    /// Records that an admitted connection has opened, or closed before that.
    ///
    /// - Parameter isKnown: the peer has authenticated, so its address gets the token back: a thousand nodes may share
    ///   an address, and all reconnect at once when the leader changes.
    package mutating func handshakeEnded(_ address: SocketAddress, isKnown: Bool = false) {
        guard case .tcp(let host, _) = address, var source = sources[host], source.opening > 0 else { return }
        source.opening -= 1
        if isKnown { source.tokens = min(Self.burst, source.tokens + 1) }
        sources[host] = source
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
        if told.count >= Self.maxTold { told = told.filter { now - $0.value < Self.tellEvery } }
        guard told.count < Self.maxTold else { return false }
        var host = "\(address)"
        if case .tcp(let name, _) = address { host = name }
        let key = "\(host) \(sentence)"
        if let before = told[key], now - before < Self.tellEvery { return false }
        told[key] = now
        return true
    }
}
