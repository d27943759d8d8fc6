import Bytes
import Cryptography
import Foundation
import Identity
import Link
import Linux
import Meanings
import Model
import Sealing
import TestSupport
import Wire

@testable import Node

/// A blocking socket, from a local address that the test chooses.
final class WaitingSocket {
    private let descriptor: Int32

    /// - Parameter source: the last two bytes of a loopback address; each address counts as a separate peer.
    init(tcp port: Int, from source: UInt16 = 1) throws {
        descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var here = Self.address(0x7f00_0000 | UInt32(source), 0)
        var there = Self.address(0x7f00_0001, UInt16(port))
        let size = socklen_t(MemoryLayout<sockaddr_in>.size)
        let code = unsafe withUnsafePointer(to: &here) {
            unsafe $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { unsafe bind(descriptor, $0, size) }
        }
        let connected = unsafe withUnsafePointer(to: &there) {
            unsafe $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { unsafe connect(descriptor, $0, size) }
        }
        guard code == 0, connected == 0 else { throw TestFailure("port \(port) can't be reached: error \(errno)") }
        limit()
    }

    init(unix path: String) throws {
        descriptor = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0)
        var there = sockaddr_un()
        there.sun_family = sa_family_t(AF_UNIX)
        unsafe withUnsafeMutableBytes(of: &there.sun_path) { unsafe $0.copyBytes(from: Array(path.utf8)) }
        let connected = unsafe withUnsafePointer(to: &there) {
            unsafe $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
            }
        }
        guard connected == 0 else { throw TestFailure("\(path) can't be reached: error \(errno)") }
        limit()
    }

    /// Waits for one connection to a loopback port; `listening` is called once the port is open.
    init(acceptingAt port: Int, listening: () throws -> Void) throws {
        let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        defer { close(listener) }
        var isOn: Int32 = 1
        unsafe setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &isOn, 4)
        var here = Self.address(0x7f00_0001, UInt16(port))
        let code = unsafe withUnsafePointer(to: &here) {
            unsafe $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe bind(listener, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
        guard code == 0, listen(listener, 1) == 0 else {
            throw TestFailure("port \(port) can't be opened: error \(errno)")
        }
        try listening()
        var waiting = pollfd(fd: listener, events: Int16(POLLIN), revents: 0)
        guard unsafe poll(&waiting, 1, 60_000) == 1 else { throw TestFailure("nobody dialled port \(port)") }
        descriptor = accept(listener, nil, nil)
        limit()
    }

    deinit { close(descriptor) }

    private func limit() {
        var timeout = timeval(tv_sec: Int(scaled(20)), tv_usec: 0)
        unsafe setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &timeout, socklen_t(MemoryLayout<timeval>.size))
    }

    private static func address(_ host: UInt32, _ port: UInt16) -> sockaddr_in {
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = host.bigEndian
        address.sin_port = port.bigEndian
        return address
    }

    /// `false`: the other end is gone.
    @discardableResult
    func send(_ bytes: [UInt8]) -> Bool {
        unsafe Glibc.send(descriptor, bytes, bytes.count, Int32(MSG_NOSIGNAL)) == bytes.count
    }

    /// Waits for the other end to close or reset the connection; `false`: a byte came first, or the wait timed out.
    func endsSilently() -> Bool {
        var byte: UInt8 = 0
        let count = unsafe recv(descriptor, &byte, 1, 0)
        return count == 0 || count < 0 && errno == ECONNRESET
    }

    /// The next bytes received; empty: no more will come.
    func receive() -> [UInt8] {
        var buffer = [UInt8](repeating: 0, count: 65_536)
        let count = unsafe recv(descriptor, &buffer, buffer.count, 0)
        return Array(buffer.prefix(max(0, count)))
    }
}

/// Impersonates a node with the keys from its state directory, and dials a real manager as a test directs.
struct Dialler {
    var identity: NodeIdentity
    let keyring: Keyring
    var port: Int
    var source: UInt16 = 2
    var level = FeatureLevel.own

    /// - Parameter folder: the state directory of a stopped daemon, or of a node that the test may replace.
    init(state folder: String, port: Int) throws {
        let loaded = try StateDirectory(LinuxEnvironment(), folder).loadNode()
        guard let (identity, keyring) = loaded else { throw TestFailure("no node lives in \(folder)") }
        self.identity = identity
        self.keyring = keyring
        self.port = port
    }

    /// Opens a channel and sends a ping.
    ///
    /// - Parameter cut: the connection ends after this end has sent that many bytes.
    /// - Returns: whether the manager admitted the node and answered, and how many bytes this end sent.
    func knock(cut: Int = .max) throws -> (isIn: Bool, bytes: Int) {
        let (answer, bytes) = try exchange(.ping, Ping().encoded(), cut: cut)
        return (!answer.isEmpty, bytes)
    }

    /// Asks for a session, and returns whether the manager demands a renewal instead.
    func mustRenew() throws -> Bool { try firstAnswer(to: .register) == [.renewalDue] }

    /// Sends an empty message, and returns the types of the first frames that come back.
    func firstAnswer(to type: FrameType) throws -> [FrameType] {
        var multiplexer = Multiplexer(.dialler, lane: .control, frameBytes: Limits.frameBytes, at: .zero)
        let answer = try exchange(type, Bytes(), cut: .max).answer
        return try multiplexer.receiveBytes(answer, at: .zero).map(\.type)
    }

    /// Opens a channel, sends one message, and returns the first frames that come back; empty: none do.
    private func exchange(_ type: FrameType, _ body: Bytes, cut: Int) throws -> (answer: Bytes, bytes: Int) {
        guard let key = keyring.ticketKey, let nodeKey = keyring.nodeKey else { throw TestFailure("no keys") }
        let socket = try WaitingSocket(tcp: port, from: source)
        var generator = SecureGenerator()
        var handshake = try LinkHandshake(
            dial: LinkHello(purpose: .node, epoch: identity.ticketEpoch, handle: keyring.ticket), key: key,
            local: AgreementKey(secret: nodeKey), generator: &generator)
        var said = 0
        func say(_ bytes: [UInt8]) -> Bool {
            let part = bytes.prefix(max(0, cut - said))
            said += part.count
            return socket.send(Array(part)) && part.count == bytes.count
        }
        guard say(handshake.takeOutput().flatMap { $0.array }) else { return (Bytes(), said) }
        var records: Records?
        while records == nil {
            let bytes = socket.receive()
            guard !bytes.isEmpty else { return (Bytes(), said) }
            guard case .responder? = try handshake.receiveHandshakeBytes(Bytes(bytes)) else { continue }
            var payload = InitiatorPayload()
            payload.parameters = LinkParameters { ($0.incarnation, $0.level) = (identity.incarnation, level) }
            payload.certificate = identity.certificate
            payload.issuer = identity.issuer
            records = try handshake.acceptResponder(payload).records
            guard say(handshake.takeOutput().flatMap { $0.array }) else { return (Bytes(), said) }
        }
        guard var records else { return (Bytes(), said) }
        var multiplexer = Multiplexer(.dialler, lane: .control, frameBytes: Limits.frameBytes, at: .zero)
        multiplexer.queueMessage(type, stream: 0, body)
        guard say(try records.seal(multiplexer.takeFrames(.max)).array) else { return (Bytes(), said) }
        let answer = socket.receive()
        guard !answer.isEmpty else { return (Bytes(), said) }
        return (try records.open(Bytes(answer)), said)
    }
}
