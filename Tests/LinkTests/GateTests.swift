import Bytes
import Model
import Testing

@testable import Link

struct GateTests {
    private let one = SocketAddress.tcp(host: "192.0.2.1", port: 1)
    private let other = SocketAddress.tcp(host: "192.0.2.2", port: 1)

    @Test func `each address has its own limit on concurrent handshakes`() {
        var gate = Gate()
        for _ in 0..<Gate.mostOpening { must(gate.admitsConnection(one, at: .zero)) }
        must(!gate.admitsConnection(one, at: .zero))
        must(gate.admitsConnection(other, at: .zero))
        gate.handshakeEnded(one)
        must(gate.admitsConnection(one, at: .zero))
    }

    @Test func `each address has its own limit on the rate of connections`() {
        var gate = Gate()
        var admitted = 0
        for _ in 0..<1000 where gate.admitsConnection(one, at: .zero) {
            admitted += 1
            gate.handshakeEnded(one)
        }
        #expect(admitted == Int(Gate.burst))
        must(gate.admitsConnection(other, at: .zero))
        must(gate.admitsConnection(one, at: Moment(milliseconds: 100)))
    }

    @Test func `nodes that authenticate can connect by the thousand from one address`() {
        var gate = Gate()
        for _ in 0..<1000 {
            must(gate.admitsConnection(one, at: .zero))
            gate.handshakeEnded(one, isKnown: true)
        }
    }

    @Test func `the same warning about the same address is logged once a minute`() {
        var gate = Gate()
        must(gate.isWorthLogging("refused", of: one, at: .zero))
        must(gate.isWorthLogging("refused", of: other, at: .zero))
        must(gate.isWorthLogging("silent", of: one, at: .zero))
        must(!gate.isWorthLogging("refused", of: .tcp(host: "192.0.2.1", port: 2), at: Moment(milliseconds: 59_000)))
        must(gate.isWorthLogging("refused", of: one, at: Moment(milliseconds: 60_000)))
    }

    @Test func `warnings about many addresses are logged up to a limit, and again after a minute`() {
        var gate = Gate()
        let crowd = (0..<2 * Gate.mostTold).map { SocketAddress.tcp(host: "198.51.100.\($0)", port: 1) }
        let logged = crowd.count { gate.isWorthLogging("refused", of: $0, at: .zero) }
        #expect(logged == Gate.mostTold)
        must(gate.isWorthLogging("refused", of: one, at: Moment(milliseconds: 60_000)))
    }

    @Test func `a first handshake message counts as a replay until two generations have passed`() {
        var gate = Gate()
        must(gate.isFreshOpening(Bytes([1]), at: .zero))
        must(!gate.isFreshOpening(Bytes([1]), at: Moment(milliseconds: 31_000)))
        must(!gate.isFreshOpening(Bytes([1]), at: Moment(milliseconds: 32_000)))
        must(gate.isFreshOpening(Bytes([2]), at: Moment(milliseconds: 62_000)))
        must(gate.isFreshOpening(Bytes([1]), at: Moment(milliseconds: 93_000)))
    }
}
