import Client
import CommandLine
import Glibc
import Linux
import Model
import Platform

/// `conclave proxy`.
enum ProxyCommand {
    static let command: Verb = Verb(
        "proxy", "Let the docker command, Ansible or Terraform act as you",
        discussion: """
            Serve Docker's API on a socket of this machine, with the rights of your context. Only your account can \
            open the socket, and the managers authorize each request.

            If you give a command, the proxy runs it with DOCKER_HOST set, and exits when it does. Otherwise the proxy \
            prints the value for DOCKER_HOST and keeps serving.
            """,
        examples: [Example("conclave proxy -- docker stack deploy -c shop.yml shop", "Deploy with the docker command")],
        flags: [
            .text("listen", nil, "path", "Path of the socket to serve on (default a socket in XDG_RUNTIME_DIR)")
                .offering([
                    .absolutePaths
                ])
        ],
        arguments: [Argument("COMMAND", .rest)]
    ) { session throws(Failure) in
        // A wrong context fails here, and not in each request of the other program.
        _ = try session.client().localStatus()
        session.dropConnection()
        let command = session.parsed.arguments
        let given = session.parsed.text("listen").map { $0.hasPrefix("unix://") ? String($0.dropFirst(7)) : $0 }
        // Containers may share the folder, so a process ID is neither unique nor a sign of life.
        let name = command.isEmpty ? "docker" : "docker-\(UInt32.random(in: 0...UInt32.max))"
        let path = if let given { given } else { try socketPath(named: name) }
        guard path.hasPrefix("/") else { throw session.invalid(path, "listen", "give an absolute path") }
        let gateway = [
            try Companion.path(of: "conclave-gateway"), "user", "--listen", "unix://\(path)", "--host", session.host,
        ]
        guard !command.isEmpty else { throw Companion.become(gateway + ["--announce"]) }
        try startGateway(gateway, at: path)
        unsafe setenv("DOCKER_HOST", "unix://\(path)", 1)
        for name in ["DOCKER_CONTEXT", "DOCKER_TLS_VERIFY", "DOCKER_TLS", "DOCKER_CERT_PATH"] { unsafe unsetenv(name) }
        throw Companion.become(command)
    }

    /// The gateway ends with this process, which becomes the user's command.
    private static func startGateway(_ words: [String], at path: String) throws(Failure) {
        let loop = Loop()
        let gateway: ChildProgram
        do throws(SystemError) {
            let errors = OwnedDescriptor(dup(STDERR_FILENO))
            defer { errors.close() }
            gateway = try ChildProgram(loop, words, output: errors, errors: errors)
        } catch {
            throw Failure(.unspecified, "conclave-gateway can't be started", why: "\(error)")
        }
        for _ in 0..<1000 where gateway.status == nil {
            // The socket's file exists a moment before it takes connections, and may be one that was left behind.
            var dialled: Result<any Connection, SystemError>?
            loop.connect(.unix(path: path), timeout: .seconds(1)) { dialled = $0 }
            _ = loop.run(until: { dialled != nil }, limit: .seconds(2))
            if case .success(let connection)? = dialled { return connection.abort() }
            _ = loop.run(until: { gateway.status != nil }, limit: .milliseconds(10))
        }
        throw Failure(.unspecified, "conclave-gateway does not serve \(path)")
    }

    /// A path in a folder of this account alone. The sockets of earlier commands are removed from it.
    private static func socketPath(named name: String) throws(Failure) -> String {
        let runtime = environmentVariable("XDG_RUNTIME_DIR").flatMap {
            unsafe $0.hasPrefix("/") && access($0, W_OK) == 0 ? $0 : nil
        }
        let folder = runtime.map { "\($0)/conclave" } ?? "/tmp/conclave-\(geteuid())"
        var status = stat()
        _ = unsafe mkdir(folder, 0o700)
        guard unsafe lstat(folder, &status) == 0, status.st_uid == geteuid(), status.st_mode == S_IFDIR | 0o700 else {
            throw Failure(
                .invalid, "\(folder) is not a folder of this account alone", try: "--listen with another path")
        }
        for old in (try? LinuxFiles().list(folder)) ?? [] where old.hasPrefix("docker-") {
            let path = "\(folder)/\(old)"
            // A new socket refuses connections for a moment too.
            guard unsafe lstat(path, &status) == 0, status.st_mtim.tv_sec < time(nil) - 60 else { continue }
            if Loop.refusesConnections(path) { _ = unsafe unlink(path) }
        }
        return "\(folder)/\(name).sock"
    }
}
