import Linux
import Model
import Platform
import Wire

/// One daemon of a cluster on this machine: its files, its command line, its start and its join.
///
/// The tests, the benchmarks and torture all start their daemons through this type.
package struct DaemonLauncher: Sendable {
    /// The variables of a daemon in this machine's own network namespace, whose firewall and links no test may touch.
    package static let withoutNetworking = ["CONCLAVED_NETWORKING": "off"]

    package let name: String
    /// The folder of all the daemon's files; the caller creates it.
    package let folder: String
    /// The `host:port` at which the daemon listens, and which it advertises.
    package let address: String
    /// The network namespace of the daemon's host; `nil`: this machine's own.
    private let namespace: String?

    /// - Parameter base: the cluster's folder.
    package init(_ name: String, in base: String, address: String, namespace: String?) {
        self.name = name
        folder = "\(base)/\(name)"
        self.address = address
        self.namespace = namespace
    }

    package var state: String { "\(folder)/state" }
    package var socket: String { "\(folder)/control.sock" }
    package var log: String { "\(folder)/log" }

    /// The variables that the daemon must get.
    package var variables: [String: String] { namespace == nil ? Self.withoutNetworking : [:] }

    /// The words that run the daemon `program` on its host; the first word is a path.
    package func commandLine(_ program: String, options: [String]) -> [String] {
        (namespace.map(enteringNetwork) ?? []) + [
            program, "--name", name, "--listen", address, "--advertise", address, "--state-dir", state,
            "--run-dir", "\(folder)/run", "--socket", socket,
        ] + options
    }

    /// Starts the daemon, with its output appended to `log`, and does not wait. The daemon dies with this program.
    ///
    /// - Parameter environment: further variables, each as `NAME=value`.
    package func spawnDaemon(
        _ program: String, options: [String], environment: [String] = [], on loop: Loop
    ) throws(SystemError) -> any ProcessHandle {
        let words = commandLine(program, options: options)
        var request = SpawnRequest(
            program: words[0], arguments: words,
            environment: [systemPath] + environment + variables.map { "\($0)=\($1)" })
        request.diesWithParent = true
        let output = try loop.openFile(log, append: true)
        defer { output.close() }
        request.descriptors = [(1, output), (2, output)]
        return try loop.spawn(request)
    }

    /// The request that joins another daemon to this manager's cluster, with the standing token of `role`.
    ///
    /// - Parameter ask: sends a request to this manager, and returns the reply.
    package func joinRequest(
        as role: Role, availability: Availability = .unspecified, ask: (Operation) throws(Failure) -> Reply
    ) throws(Failure) -> Operation {
        guard case .token(let token)? = try ask(.getJoinToken(GetJoinToken { $0.role = role })).result else {
            throw Failure(.integrity, "\(name) has no join token")
        }
        return .joinCluster(
            JoinCluster {
                $0.token = token.token
                $0.managers = [address]
                $0.availability = availability
            })
    }
}
