import Glibc
import Linux
import Model
import Platform

/// A way for a client to reach a daemon.
package enum ControlHost: Equatable {
    /// `unix:///path`, or a path; kept as it was given, for messages.
    case socket(String)
    /// `ssh://[user@]host[:port]`: the default control socket of another host, through `conclave dial-stdio` there.
    case ssh(String)
    /// `context://NAME`: the managers' TCP port, as a user.
    case user(ContextSource)

    /// How long after a daemon's stop a client waits for its restart.
    package static let restartLimit = Duration.seconds(15)

    /// The hosts in a list with commas; at least one.
    static func list(_ text: String) -> [ControlHost] {
        text.split(separator: ",", omittingEmptySubsequences: false).map {
            $0.hasPrefix("ssh://") ? .ssh(String($0)) : ControlHost(String($0))
        }
    }

    /// A control socket, or a context.
    package init(_ text: String) {
        let scheme = ContextSource.scheme
        self = text.hasPrefix(scheme) ? .user(ContextSource(name: String(text.dropFirst(scheme.count)))) : .socket(text)
    }

    /// Dials without waiting, which ssh can't.
    package func beginDial(_ loop: Loop) -> ControlConnection {
        switch self {
        case .socket(let text), .ssh(let text): ControlConnection(loop, dialling: text)
        case .user(let source): ControlConnection(loop, as: source)
        }
    }

    /// Whether a daemon here began to stop less than `limit` ago.
    package func hasStopped(within limit: Duration) -> Bool {
        // A remote client can't see a manager stop, so a manager that has answered before is assumed to be restarting.
        if case .user(let source) = self { return source.lastAddress != nil }
        guard case .socket(let text) = self, case .unix(let path)? = SocketAddress(text) else { return false }
        return StopMark.age(of: path).map { $0 < limit } ?? false
    }

    /// Runs `loop` until the connection is open.
    func dial(_ loop: Loop) throws(Failure) -> ControlConnection {
        switch self {
        case .socket(let text): return try ControlConnection(loop, socket: text)
        case .user:
            let connection = beginDial(loop)
            _ = loop.run(until: { !connection.isDialling }, limit: ManagerSearch.limit + .seconds(1))
            if let failure = connection.failure { throw failure }
            return connection
        case .ssh(let url):
            let (connection, ssh) = try Self.startSSH(url, loop)
            // ssh accepts bytes long before it knows whether a daemon is there; the daemon greets first.
            _ = loop.run(until: { connection.receivedBytes > 0 || ssh.isDone }, limit: .seconds(15))
            guard connection.receivedBytes == 0 else { return connection }
            ssh.sendSignal(SIGKILL)
            connection.closeConnection()
            throw Failure(
                .unavailable, "Cannot connect to the Conclave daemon at \(url)",
                why: ssh.errors.split(whereSeparator: \.isNewline).first.map(String.init) ?? "no answer",
                try: "ssh \(url) conclave status")
        }
    }

    private static func startSSH(_ url: String, _ loop: Loop) throws(Failure) -> (ControlConnection, ChildProgram) {
        do throws(SystemError) {
            let ends = try loop.openSocketPair()
            defer { ends.far.close() }
            let connection = ControlConnection(loop, over: try loop.openPipeStream(ends.near))
            let words = ChildProgram.ssh + ["--", url, "conclave", "dial-stdio"]
            return (connection, try ChildProgram(loop, words, input: ends.far, output: ends.far))
        } catch {
            throw Failure(.unspecified, "ssh can't be started", why: "\(error)")
        }
    }
}
