import Bytes
import Model

/// An address of this host.
package struct HostAddress: Equatable, Sendable {
    /// The network interface, such as `eth0`.
    package var interface: String
    /// Numeric, IPv4 or IPv6.
    package var address: String

    package init(interface: String, address: String) {
        self.interface = interface
        self.address = address
    }
}

/// Stream sockets: TCP and unix.
package protocol Sockets: AnyObject {
    /// Listens; each accepted connection is paused until `startEvents`.
    ///
    /// A stale socket file is replaced; one that is in use is refused with `EADDRINUSE`.
    func listen(
        _ address: SocketAddress, _ options: ListenOptions, accepted: @escaping (any Connection) -> Void
    ) throws(SystemError) -> any Listener
    /// Dials; names are resolved off the loop and each of their addresses tried in turn, within `timeout` in all.
    @discardableResult
    func connect(
        _ address: SocketAddress, timeout: Duration, done: @escaping (Result<any Connection, SystemError>) -> Void
    ) -> any Dialing
    /// The host's own addresses that are up, numeric and sorted; excludes loopback, link-local addresses and container
    /// engines' bridges.
    func addresses() -> [HostAddress]
    /// The address from which this host would dial the numeric `address`; `nil`: it has no route there. Sends nothing.
    func source(toward address: String) -> String?
}

/// How a unix socket file is made; ignored for TCP.
package struct ListenOptions: Sendable {
    /// Permission bits of the socket file.
    package var mode: UInt32 = 0o600
    /// Group that owns the socket file; `nil`: the process's.
    package var group: UInt32?
    package init(mode: UInt32 = 0o600, group: UInt32? = nil) {
        self.mode = mode
        self.group = group
    }
}

package protocol Listener: AnyObject {
    /// The listening address, with the port that was actually assigned.
    var address: SocketAddress { get }
    /// Stops; removes the socket file.
    func close()
}

/// A dial that is under way. `done` still runs after `cancel`, with `ECANCELED`.
package protocol Dialing: AnyObject {
    func cancel()
}

/// Why a connection closed.
package enum CloseReason: Hashable, Sendable {
    /// `close` or `abort` was called at this end.
    case closed
    /// The peer closed it cleanly.
    case ended
    case failed(SystemError)
}

/// The process at the other end of a unix socket.
package struct Credentials: Hashable, Sendable {
    package var uid: UInt32
    package var gid: UInt32
    package var pid: Int32
    package init(uid: UInt32, gid: UInt32, pid: Int32) {
        self.uid = uid
        self.gid = gid
        self.pid = pid
    }
}

/// The events that a connection delivers to its owner; always on the loop, never inside a call to the connection.
///
/// Held strongly until `connectionClosed` has run, which is always the last event and comes exactly once.
package protocol ConnectionEvents: AnyObject {
    func bytesReceived(_ bytes: Bytes)
    /// The peer will send no more; writing is still possible. The connection closes only once this end closes too.
    func receivedEnd()
    /// The kernel has taken everything written, after `pendingBytes` had been above zero.
    func writesDrained()
    func connectionClosed(_ reason: CloseReason)
}

/// An open stream of bytes.
package protocol Connection: AnyObject {
    var peer: SocketAddress { get }
    /// `nil` for TCP.
    var credentials: Credentials? { get }
    /// The bytes written but not yet taken by the kernel. Writers should stop near 1 MiB; above 64 MiB the connection
    /// fails.
    var pendingBytes: Int { get }
    /// The bytes that have arrived and wait in the kernel to be read; 0 once the connection is closed.
    var unreadBytes: Int { get }
    /// Starts delivering events; called only once.
    func startEvents(_ events: any ConnectionEvents)
    /// Queues `pieces`, to be sent in one call at the end of the turn. Dropped after `close`, `endWriting` or a failure.
    func write(_ pieces: [Bytes])
    /// Like `write`, for pieces with a secret in the clear. The connection takes them over, and wipes them once the
    /// kernel has taken them or they are dropped.
    func write(wiping pieces: [Bytes])
    func pause()
    func resume()
    /// Marks this connection as one of thousands, which together get only a share of each turn of the loop.
    func moveToBackground()
    /// Hands what was written to the system now, instead of at the end of the turn. May call `writesDrained`.
    func flushNow()
    /// Sends the queued bytes, then tells the peer that no more will come; reading continues.
    func endWriting()
    /// Sends the queued bytes, then closes.
    func close()
    /// Closes at once; TCP sends a reset.
    func abort()
}

extension Connection {
    /// Only connections that compete for a real processor have a use for a background.
    package func moveToBackground() {}
    package func flushNow() {}
    package var unreadBytes: Int { 0 }
}
