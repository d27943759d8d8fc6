import NameService

/// Carries out the effects of the `Forwarder`.
final class Upstreams {
    private let loop: EventLoop
    private var forwarder = Forwarder()
    private var chance = SystemRandomNumberGenerator()
    private var sockets: [Forwarder.Attempt: Socket] = [:]
    private var askers: [UInt64: ([UInt8]) -> Void] = [:]
    private var isTickDue = false
    private let hostFile = FollowedFile(path: "/etc/resolv.conf")
    private var hostServers: [String] = []

    init(_ loop: EventLoop) { self.loop = loop }

    /// Asks `servers`, or else the host's, and calls `reply` once.
    func forward(_ query: Query, from source: UInt32, to servers: [String], reply: @escaping ([UInt8]) -> Void) {
        if let changed = hostFile.takeChange(HostResolvers.servers) { hostServers = changed }
        let exchange = loop.nextNumber()
        askers[exchange] = reply
        step(.asked(exchange: exchange, query, source: source, servers: servers.isEmpty ? hostServers : servers))
    }

    private func step(_ event: Forwarder.Event) {
        for effect in forwarder.step(event, at: loop.now, using: &chance) {
            switch effect {
            case .ask(let attempt, let server, let message, let isOverTCP):
                sockets[attempt] = try? ask(server, message, attempt, isOverTCP: isOverTCP)
                if sockets[attempt] == nil { step(.failed(attempt)) }
            case .hangUp(let attempt): sockets.removeValue(forKey: attempt)?.close()
            case .reply(let exchange, let reply): askers.removeValue(forKey: exchange)?(reply)
            }
        }
        guard !forwarder.isIdle, !isTickDue else { return }
        isTickDue = true
        loop.after(milliseconds: 100) { [self] in
            isTickDue = false
            step(.tick)
        }
    }

    /// `nil`: the server has no address, or there is no route to it.
    private func ask(_ server: String, _ message: [UInt8], _ attempt: Forwarder.Attempt, isOverTCP: Bool)
        throws(SystemError) -> Socket?
    {
        guard let peer = Endpoint(server, port: 53) else { return nil }
        let socket = try Socket(loop, to: peer, isUDP: !isOverTCP)
        if isOverTCP {
            let connection = try MessageConnection(loop, socket, mostBytes: .max) { [self] reply in
                if let reply { step(.received(attempt, reply)) }
                // A connection has one reply: if that has not ended the exchange, the attempt has failed.
                step(.failed(attempt))
            }
            connection.send(message)
            return socket
        }
        guard socket.write(message[...]) == .moved(message.count) else { return nil }
        try socket.watch { [self] _ in
            switch socket.read() {
            case .moved(let count): step(.received(attempt, Array(loop.scratch[..<count])))
            case .failed: step(.failed(attempt))
            case .blocked: break
            }
        }
        return socket
    }
}
