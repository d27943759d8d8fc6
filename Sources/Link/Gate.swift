import Bytes
import Model

/// What stands before a manager's port: how many strangers may knock, in a while and at once, and which openings were
/// seen before.
///
/// A bucket for each address, so that one of them can't keep the others out. A repeated opening is dropped before it
/// costs an agreement: two generations are remembered, of half a minute or 8192 openings each.
package struct Gate {
    /// Connections a second from one address, and how many at once.
    static let rate = 50.0
    static let burst = 200.0
    static let mostAddresses = 4096
    /// Handshakes under way from one address.
    static let mostOpening = 64
    static let rememberedOpenings = 8192
    static let generation = Duration.seconds(30)
    /// The same of the same address is logged no more often, and no more than so many such lines in that time.
    static let tellEvery = Duration.seconds(60)
    static let mostTold = 32

    private struct Source {
        var tokens: Double
        var at: Moment
        var opening = 0
    }

    private var sources: [String: Source] = [:]
    private var current: Set<Bytes> = []
    private var previous: Set<Bytes> = []
    private var turned: Moment?
    private var told: [String: Moment] = [:]

    package init() {}

    /// Whether a connection may begin; `handshakeEnded` says that it opened or ended.
    package mutating func admitsConnection(_ address: SocketAddress, at now: Moment) -> Bool {
        guard case .tcp(let host, _) = address else { return true }
        if sources.count > Self.mostAddresses { sources = sources.filter { $0.value.opening > 0 } }
        var source = sources[host] ?? Source(tokens: Self.burst, at: now)
        source.tokens = min(Self.burst, source.tokens + Double((now - source.at).milliseconds) / 1000 * Self.rate)
        source.at = now
        let isAdmitted = source.tokens >= 1 && source.opening < Self.mostOpening
        if isAdmitted {
            source.tokens -= 1
            source.opening += 1
        }
        sources[host] = source
        return isAdmitted
    }

    /// A connection that was admitted has opened, or ended.
    ///
    /// - Parameter isKnown: it proved who it is. That costs its address nothing: behind one there may be a thousand nodes,
    ///   which all come back at once when the leader changes.
    package mutating func handshakeEnded(_ address: SocketAddress, isKnown: Bool = false) {
        guard case .tcp(let host, _) = address, var source = sources[host], source.opening > 0 else { return }
        source.opening -= 1
        if isKnown { source.tokens = min(Self.burst, source.tokens + 1) }
        sources[host] = source
    }

    /// Whether an opening's ephemeral key is new; remembers it.
    package mutating func isFreshOpening(_ ephemeral: Bytes, at now: Moment) -> Bool {
        if now - (turned ?? now) >= Self.generation || current.count >= Self.rememberedOpenings {
            previous = current
            current = []
            turned = now
        }
        turned = turned ?? now
        guard !previous.contains(ephemeral) else { return false }
        return current.insert(ephemeral.copied()).inserted
    }

    /// Whether a sentence about an address is worth a line of the log: a node that is refused comes again at once.
    package mutating func isWorthLogging(_ sentence: String, of address: SocketAddress, at now: Moment) -> Bool {
        if told.count >= Self.mostTold { told = told.filter { now - $0.value < Self.tellEvery } }
        guard told.count < Self.mostTold else { return false }
        var host = "\(address)"
        if case .tcp(let name, _) = address { host = name }
        let key = "\(host) \(sentence)"
        if let before = told[key], now - before < Self.tellEvery { return false }
        told[key] = now
        return true
    }
}
