import Bytes
import Model
import Testing

@testable import Link

struct ConnectionLimiterTests {
    private let one = SocketAddress.tcp(host: "192.0.2.1", port: 1)
    private let other = SocketAddress.tcp(host: "192.0.2.2", port: 1)

    @Test func `each address has its own limit on concurrent handshakes`() {
        var limiter = ConnectionLimiter()
        for _ in 0..<ConnectionLimiter.maxOpening { must(limiter.admitsConnection(one, at: .zero)) }
        must(!limiter.admitsConnection(one, at: .zero))
        must(limiter.admitsConnection(other, at: .zero))
        limiter.handshakeEnded(one)
        must(limiter.admitsConnection(one, at: .zero))
    }

    @Test func `each address has its own limit on the rate of connections`() {
        var limiter = ConnectionLimiter()
        var admitted = 0
        for _ in 0..<1000 where limiter.admitsConnection(one, at: .zero) {
            admitted += 1
            limiter.handshakeEnded(one)
        }
        #expect(admitted == Int(ConnectionLimiter.burst))
        must(limiter.admitsConnection(other, at: .zero))
        must(limiter.admitsConnection(one, at: Moment(milliseconds: 100)))
    }

    @Test func `nodes that authenticate can connect by the thousand from one address`() {
        var limiter = ConnectionLimiter()
        for _ in 0..<1000 {
            must(limiter.admitsConnection(one, at: .zero))
            limiter.handshakeEnded(one, isKnown: true)
        }
    }

    @Test func `the same warning about the same address is logged once a minute`() {
        var limiter = ConnectionLimiter()
        must(limiter.isWorthLogging("refused", of: one, at: .zero))
        must(limiter.isWorthLogging("refused", of: other, at: .zero))
        must(limiter.isWorthLogging("silent", of: one, at: .zero))
        must(!limiter.isWorthLogging("refused", of: .tcp(host: "192.0.2.1", port: 2), at: Moment(milliseconds: 59_000)))
        must(limiter.isWorthLogging("refused", of: one, at: Moment(milliseconds: 60_000)))
    }

    @Test func `warnings about many addresses are logged up to a limit, and again after a minute`() {
        var limiter = ConnectionLimiter()
        let crowd = (0..<2 * ConnectionLimiter.maxLogged).map { SocketAddress.tcp(host: "198.51.100.\($0)", port: 1) }
        let logged = crowd.count { limiter.isWorthLogging("refused", of: $0, at: .zero) }
        #expect(logged == ConnectionLimiter.maxLogged)
        must(limiter.isWorthLogging("refused", of: one, at: Moment(milliseconds: 60_000)))
    }

    @Test func `a first handshake message counts as a replay until two generations have passed`() {
        var limiter = ConnectionLimiter()
        must(limiter.isFreshOpening(Bytes([1]), at: .zero))
        must(!limiter.isFreshOpening(Bytes([1]), at: Moment(milliseconds: 31_000)))
        must(!limiter.isFreshOpening(Bytes([1]), at: Moment(milliseconds: 32_000)))
        must(limiter.isFreshOpening(Bytes([2]), at: Moment(milliseconds: 62_000)))
        must(limiter.isFreshOpening(Bytes([1]), at: Moment(milliseconds: 93_000)))
    }
}
