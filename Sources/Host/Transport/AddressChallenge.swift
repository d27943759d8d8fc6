import Bytes
import Cryptography
import Link
import Model
import Platform

/// Shows that a locked manager's request comes from the daemon that listens at an address. `proto/README.md` §8.1.
///
/// The asked manager dials the address, and the daemon there names the key of its requests, which is new at each start.
/// A connection's source would not do: routes and address translation change it, and it has no listening port.
/// `LockedPort` is the locked manager's end.
package enum AddressChallenge {
    /// Dials each address in turn; `done` learns whether the daemon at one of them asks with `key`.
    package static func locateAsker(
        _ node: NodeID, key: PublicKey, at addresses: ArraySlice<SocketAddress>, _ environment: any Environment,
        done: @escaping (Bool) -> Void
    ) {
        guard let address = addresses.first else { return done(false) }
        let tryNext = { locateAsker(node, key: key, at: addresses.dropFirst(), environment, done: done) }
        environment.sockets.connect(address, timeout: Links.dialTimeout) { result in
            guard case .success(let connection) = result else { return tryNext() }
            Expectation.expectBytes(key.bytes, from: connection, environment) { isMet in
                connection.abort()
                if isMet { done(true) } else { tryNext() }
            }
            connection.write([makeQuestion(for: node).encoded()])
        }
    }

    static func makeQuestion(for node: NodeID) -> LinkHello {
        LinkHello(purpose: .locate, epoch: 0, handle: Handle(reusing: node))
    }
}

/// Compares a connection's first bytes with public bytes that are known in advance; nothing is parsed or buffered.
private final class Expectation: ConnectionEvents {
    private var rest = Bytes()
    private var done: ((Bool) -> Void)?

    static func expectBytes(
        _ bytes: Bytes, from connection: any Connection, _ environment: any Environment, done: @escaping (Bool) -> Void
    ) {
        let expectation = Expectation()
        expectation.rest = bytes
        expectation.done = done
        connection.startEvents(expectation)
        environment.time.after(Peer.helloLimit) { [weak expectation] in expectation?.conclude(isMet: false) }
    }

    func bytesReceived(_ bytes: Bytes) {
        guard bytes.count <= rest.count, bytes == rest.slice(0..<bytes.count) else { return conclude(isMet: false) }
        rest = rest.slice(bytes.count..<rest.count)
        if rest.isEmpty { conclude(isMet: true) }
    }

    func receivedEnd() { conclude(isMet: false) }
    func writesDrained() {}
    func connectionClosed(_ reason: CloseReason) { conclude(isMet: false) }

    private func conclude(isMet: Bool) {
        let handler = done.take()
        handler?(isMet)
    }
}
