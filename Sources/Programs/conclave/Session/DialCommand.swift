import CommandLine
import Linux
import Model
import Platform

/// `conclave dial-stdio`: the far end of `--host ssh://HOST`.
enum DialCommand {
    static let command: Verb = Verb(
        "dial-stdio", "Connect standard input and output to the daemon, for --host ssh://HOST"
    ) {
        session throws(Failure) in
        guard case .unix(let path)? = SocketAddress(session.parsed.text("host") ?? "") else {
            throw Failure(.invalid, "dial-stdio needs the path of one control socket")
        }
        do throws(SystemError) { try relayStandardStreams(to: path) } catch { throw Failure(.unavailable, "\(error)") }
        return 0
    }
}
