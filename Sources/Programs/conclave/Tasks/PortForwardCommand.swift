import Client
import CommandLine
import Linux
import Meanings
import Model
import Platform
import Text
import Wire

/// `conclave port-forward`.
enum PortForwardCommand {
    static let command: Verb = Verb(
        "port-forward", "Reach a service's TCP port from this machine",
        discussion: """
            Listen on 127.0.0.1, and pass each connection to a TCP port of a service, which need not publish it. The \
            traffic goes through the cluster's own port, and the image needs no program for it.

            LOCAL is the port on this machine: by default the same as PORT, and with 0 a free one. Connections go to the \
            service's first running task, or to the task that you name instead. When that task is replaced, new \
            connections reach its successor.

            You need the same rights as for exec. Each connection is recorded in the audit trail. The command runs until \
            you interrupt it, your permit ends, or the service is removed.
            """,
        examples: [Example("conclave port-forward shop_db 15432:5432", "Then: psql -h 127.0.0.1 -p 15432")],
        arguments: [Argument("SERVICE", offering: [.services, .tasks]), Argument("[LOCAL:]PORT")]
    ) { session throws(Failure) in
        let (local, port) = try ports(in: session.parsed.arguments[1])
        let address = SocketAddress.tcp(host: "127.0.0.1", port: local)
        try session.client().refuseOldCluster()
        var start = ExecStart {
            $0.task = session.parsed.arguments[0]
            $0.input = true
            $0.tool = .connect
        }
        start.toolArguments = ["\(port)"]
        let client = try session.client()
        let listener = try listen(on: address, client.loop) { [start] in
            ForwardedConnection.open($0, start, client, session)
        }
        defer { listener.close() }
        var hasBegun = false
        var isUp = false
        while true {
            let failure = holdRight(to: start, client) {
                if hasBegun {
                    session.printNote("Forwarding again")
                } else {
                    announce(listener.address, start, session)
                }
                hasBegun = true
                isUp = true
            }
            guard hasBegun, failure.code != .denied, !isGone(start.task, after: failure, session) else { throw failure }
            if exchange(&isUp, with: false) { session.printNote("Waiting for \(start.task): \(failure.message)") }
            _ = client.loop.run(until: { false }, limit: .milliseconds(500))
        }
    }

    static func ports(in text: String) throws(Failure) -> (local: UInt16, remote: UInt16) {
        let numbers = text.split(separator: ":", omittingEmptySubsequences: false).map { $0.isEmpty ? 0 : UInt16($0) }
        guard numbers.count <= 2, let local = numbers[0], let remote = numbers[numbers.count - 1], remote > 0 else {
            throw Failure(.invalid, "\"\(text)\" is not [LOCAL:]PORT", try: "a TCP port such as 5432, or 15432:5432")
        }
        return (local, remote)
    }

    private static func listen(
        on address: SocketAddress, _ loop: Loop, accepted: @escaping (any Connection) -> Void
    ) throws(Failure) -> any Listener {
        do throws(SystemError) { return try loop.listen(address, ListenOptions(), accepted: accepted) } catch {
            throw Failure(
                .unspecified, "can't listen on \(address)", why: error.detail,
                try: "another local port, as LOCAL:PORT; 0:PORT takes a free one")
        }
    }

    private static func announce(_ address: SocketAddress, _ start: ExecStart, _ session: Session) {
        session.print("Forwarding \(address) to port \(start.toolArguments[0]) of \(start.task)")
    }

    /// Keeps a stream to the task open, and serves the connections meanwhile. The leader ends it with the user's right.
    ///
    /// - Returns: why it has ended.
    private static func holdRight(to start: ExecStart, _ client: ClusterClient, granted: () -> Void) -> Failure {
        var hold = start
        hold.tool = .hold
        do throws(Failure) {
            try client.reconnectIfLost()
            let stream = client.openStream()
            defer { client.closeStream(stream) }
            client.connection.sendFrame(.execStart, stream: stream, hold.encoded())
            var message = try client.nextMessage(stream, until: nil)
            if message.type == .execOutput { granted() }
            while !message.isLast { message = try client.nextMessage(stream, until: nil) }
            return message.execFailure ?? Failure(.unavailable, "its task has ended")
        } catch {
            // A daemon that has stopped answering is dialled again.
            client.connection.closeConnection()
            return error
        }
    }

    /// A service may lack a task for a while.
    private static func isGone(_ name: String, after failure: Failure, _ session: Session) -> Bool {
        guard failure.reason == .noSuchObject else { return false }
        do throws(Failure) { _ = try ServiceCommands.findService(name, session) } catch {
            return error.code == .notFound
        }
        return false
    }
}
