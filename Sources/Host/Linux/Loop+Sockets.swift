import CLinux
import Glibc
import Model
import Platform

/// Text that a C function writes into a buffer, or its negative errno.
func linesFromC(_ size: Int, _ body: (UnsafeMutablePointer<CChar>) -> Int32) -> (code: Int32, lines: [String]) {
    unsafe withUnsafeTemporaryAllocation(of: CChar.self, capacity: size) { buffer in
        unsafe buffer[0] = 0
        let code = unsafe body(buffer.baseAddress!)
        let all = unsafe String(cString: buffer.baseAddress!)
        return (code, all.split(separator: "\n").map(String.init))
    }
}

extension Loop: Sockets {
    package func addresses() -> [HostAddress] {
        unsafe linesFromC(16_384) { unsafe cl_addresses($0, 16_384) }.lines.sorted().map { line in
            let words = line.split(separator: " ").map(String.init)
            return HostAddress(interface: words[words.count - 1], address: words[0])
        }
    }

    package func source(toward address: String) -> String? {
        unsafe linesFromC(64) { unsafe cl_source_address(address, $0, 64) }.lines.first
    }

    package func listen(
        _ address: SocketAddress, _ options: ListenOptions, accepted: @escaping (any Connection) -> Void
    ) throws(SystemError) -> any Listener {
        let socket = try Self.openListeningSocket(address, options)
        return try LoopListener(self, socket.descriptor, socket.address, accepted)
    }

    /// A listening socket, which the caller owns, and its address with the port that was assigned.
    package static func openListeningSocket(
        _ address: SocketAddress, _ options: ListenOptions
    ) throws(SystemError) -> (descriptor: OwnedDescriptor, address: SocketAddress) {
        switch address {
        case .tcp(let host, let port):
            let found = Self.resolve(host)
            guard case .success(let numbers) = found, let number = numbers.first else {
                throw SystemError("listen on", address.description, code: EADDRNOTAVAIL)
            }
            let descriptor = unsafe cl_tcp_listen(number, port)
            guard descriptor >= 0 else { throw SystemError("listen on", address.description, code: descriptor) }
            return (OwnedDescriptor(descriptor), Self.socketAddress(descriptor, peer: false))
        case .unix(let path):
            let result = Self.bind(path)
            guard let descriptor = OwnedDescriptor(opened: result) else {
                throw SystemError("listen on", address.description, code: result)
            }
            if let group = options.group, unsafe lchown(path, uid_t.max, group) != 0 {
                throw SystemError("set the group of", path, code: errno)
            }
            guard unsafe fchmodat(AT_FDCWD, path, options.mode, AT_SYMLINK_NOFOLLOW) == 0 else {
                throw SystemError("set the mode of", path, code: errno)
            }
            return (descriptor, address)
        }
    }

    /// A socket that listens at `path`, or a negative errno; a socket file left by a killed daemon is replaced.
    private static func bind(_ path: String) -> Descriptor {
        let descriptor = unsafe cl_unix_listen(path)
        guard descriptor == -EADDRINUSE else { return descriptor }
        guard refusesConnections(path) else { return descriptor }
        guard (try? LinuxFiles().status(path))?.kind == .socket else { return -EEXIST }
        unsafe unlink(path)
        return unsafe cl_unix_listen(path)
    }

    /// True for a socket file that has no listener, and for any other kind of file.
    package static func refusesConnections(_ path: String) -> Bool {
        let probe = unsafe cl_unix_connect(path)
        if probe >= 0 { Glibc.close(probe) }
        return probe == -ECONNREFUSED
    }

    @discardableResult
    package func connect(
        _ address: SocketAddress, timeout: Duration, done: @escaping (Result<any Connection, SystemError>) -> Void
    ) -> any Dialing {
        Dial(self, address, timeout, done)
    }

    static func isNumeric(_ host: String) -> Bool { unsafe cl_is_numeric(host) != 0 }

    /// Resolves a host to numeric addresses; may block for many seconds if `host` is a name.
    static func resolve(_ host: String) -> Result<[String], SystemError> {
        if isNumeric(host) { return .success([host]) }
        let found = unsafe linesFromC(4096) { out in unsafe cl_resolve(host, out, 4096) }
        guard found.code != 0 else { return .success(found.lines) }
        var error = SystemError("resolve", host, code: found.code)
        if error.code == EAGAIN { error.detail = "the name \(host) can't be resolved: no DNS server answers" }
        if error.code == EADDRNOTAVAIL { error.detail = "the name \(host) is not known to DNS or /etc/hosts" }
        return .failure(error)
    }

    static func socketAddress(_ descriptor: Descriptor, peer: Bool) -> SocketAddress {
        var port: UInt16 = 0
        let found = unsafe linesFromC(64) { unsafe cl_socket_name(descriptor, peer, $0, 64, &port) }
        return .tcp(host: found.lines.first ?? "", port: port)
    }

    /// Keeps a TCP connection open however long its peer does not read, as a user's program may. A node may not.
    package func allowStalls(of connection: any Connection) { (connection as? Stream)?.allowStalls() }

    /// A connection over a connected socket, which it owns.
    func adoptSocket(_ descriptor: OwnedDescriptor, _ address: SocketAddress) throws(SystemError) -> Stream {
        switch address {
        case .tcp:
            cl_tcp_options(descriptor.number)
            return try Stream(self, descriptor, peer: Self.socketAddress(descriptor.number, peer: true))
        case .unix:
            return try Stream(self, descriptor, peer: address, credentials: Credentials(peerOf: descriptor.number))
        }
    }
}

/// A listening socket.
final class LoopListener: Listener {
    let address: SocketAddress
    private let poll: Poll
    private let loop: Loop
    /// Released to accept and drop one connection when descriptors run out; otherwise the loop would spin on it.
    private var spare: OwnedDescriptor?
    /// Connections accepted in one turn.
    private static let turnConnections = 64

    init(
        _ loop: Loop, _ descriptor: OwnedDescriptor, _ address: SocketAddress,
        _ accepted: @escaping (any Connection) -> Void
    ) throws(SystemError) {
        self.address = address
        self.loop = loop
        poll = try Poll(loop, descriptor)
        spare = try? loop.openFile("/dev/null", append: false)
        poll.ready = { [unowned self] _, _ in accept(accepted) }
        poll.setInterest(read: true, write: false)
    }

    private func accept(_ accepted: (any Connection) -> Void) {
        // `accepted` may close the listener.
        for _ in 0..<Self.turnConnections where poll.isOpen {
            let descriptor = cl_accept(poll.descriptor)
            if descriptor == -EMFILE || descriptor == -ENFILE {
                spare?.close()
                let refused = cl_accept(poll.descriptor)
                if refused >= 0 { Glibc.close(refused) }
                spare = try? loop.openFile("/dev/null", append: false)
                return
            }
            if descriptor == -ECONNABORTED || descriptor == -EINTR { continue }
            guard descriptor >= 0 else { return }
            if let stream = try? loop.adoptSocket(OwnedDescriptor(descriptor), address) { accepted(stream) }
        }
    }

    func close() {
        poll.close()
        spare = nil
        if case .unix(let path) = address { unsafe unlink(path) }
    }
}

/// A dial: resolves the name, then tries one address after the other.
final class Dial: Dialing {
    private let loop: Loop
    private let address: SocketAddress
    private var done: ((Result<any Connection, SystemError>) -> Void)?
    private var alarm: (any Platform.Timer)?
    private var poll: Poll?
    private var left: [String] = []
    /// The timeout for each of several addresses: one that drops packets must leave time for the others.
    private var share = Duration.zero
    private var turn: (any Platform.Timer)?
    /// Whether an address reset the connection, which shows that a peer is there, however the others fail.
    private var wasReset = false

    init(
        _ loop: Loop, _ address: SocketAddress, _ timeout: Duration,
        _ done: @escaping (Result<any Connection, SystemError>) -> Void
    ) {
        self.loop = loop
        self.address = address
        self.done = done
        alarm = loop.after(timeout) { [self] in finishDial(.failure(failure(ETIMEDOUT))) }
        switch address {
        case .unix(let path):
            loop.after(.zero) { [self] in
                guard self.done != nil else { return }
                let descriptor = unsafe cl_unix_connect(path)
                guard descriptor >= 0 else { return finishDial(.failure(failure(descriptor))) }
                socketConnected(OwnedDescriptor(descriptor))
            }
        case .tcp(let host, _):
            loop.names.lookUpHost(host) { [self] found in
                switch found {
                case .failure(let error): finishDial(.failure(error))
                case .success(let numbers):
                    left = numbers
                    share = .milliseconds(timeout.milliseconds / UInt64(max(1, numbers.count)))
                    dialNextAddress(EADDRNOTAVAIL)
                }
            }
        }
    }

    private func failure(_ code: Int32) -> SystemError {
        SystemError("connect to", address.description, code: wasReset ? ECONNRESET : code)
    }

    private func dialNextAddress(_ code: Int32) {
        turn?.cancel()
        turn = nil
        guard done != nil, case .tcp(_, let port) = address else { return }
        if abs(code) == ECONNRESET { wasReset = true }
        guard !left.isEmpty else { return finishDial(.failure(failure(code))) }
        let descriptor = unsafe cl_tcp_connect(left.removeFirst(), port)
        guard descriptor >= 0 else { return dialNextAddress(descriptor) }
        guard let poll = try? Poll(loop, OwnedDescriptor(descriptor)) else { return dialNextAddress(ENOMEM) }
        self.poll = poll
        poll.ready = { [self] _, _ in
            let code = cl_socket_error(poll.descriptor)
            self.poll = nil
            if code != 0 {
                poll.close()
                return dialNextAddress(code)
            }
            // libuv can watch a descriptor only once, so the connection gets a duplicate.
            let own = OwnedDescriptor(opened: fcntl(poll.descriptor, F_DUPFD_CLOEXEC, 3))
            poll.close()
            if let own { socketConnected(own) } else { dialNextAddress(EMFILE) }
        }
        poll.setInterest(read: false, write: true)
        guard !left.isEmpty else { return }
        turn = loop.after(share) { [self] in
            self.poll = nil
            poll.close()
            dialNextAddress(ETIMEDOUT)
        }
    }

    private func socketConnected(_ descriptor: OwnedDescriptor) {
        do throws(SystemError) {
            let stream = try loop.adoptSocket(descriptor, address)
            if case .unix = address { stream.hasLocalServer = true }
            finishDial(.success(stream))
        } catch {
            finishDial(.failure(error))
        }
    }

    private func finishDial(_ result: Result<any Connection, SystemError>) {
        let done = done
        self.done = nil
        alarm?.cancel()
        alarm = nil
        turn?.cancel()
        turn = nil
        poll?.close()
        poll = nil
        done?(result)
    }

    func cancel() {
        guard done != nil else { return }
        loop.atEndOfTurn { [self] in finishDial(.failure(failure(ECANCELED))) }
        loop.ensureTurnEnds()
    }
}
