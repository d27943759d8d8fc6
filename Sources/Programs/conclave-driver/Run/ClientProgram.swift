import DriverContract
import Glibc

/// A database's client program, OpenSSL or lego. Its input and output are files in the run's memory; no argument is secret.
struct ClientProgram {
    struct Result {
        var exitCode: Int32
        var bytes: [UInt8]
        var errors: String

        var output: String { String(decoding: bytes, as: UTF8.self) }
    }

    /// Room for several values of the largest size, escaped in JSON.
    static let outputLimitBytes = 8 << 20
    /// Well within the 30 seconds of a run, so that the user learns which server does not answer.
    static let connectSeconds = 10

    private let path: String
    private(set) var version = ClientVersion(answer: "")

    /// Finds the client of a driver.
    init(of driver: String) throws(Failure) {
        guard let client = DriverTraits.of(driver).client else { preconditionFailure("\(driver) has no client") }
        try self.init(client)
    }

    /// Finds a client, and refuses a version with which the drivers can't work.
    init(_ client: ClientPackage) throws(Failure) {
        guard let path = client.paths(in: DriverRun.variable("PATH")).first(where: { unsafe access($0, X_OK) == 0 })
        else {
            throw Failure("\(client.programs[0]) is not installed", try: "on every manager: apt install \(client.name)")
        }
        self.path = path
        let name = String(path.split(separator: "/").last ?? "")
        version = ClientVersion(answer: try runClient(ClientVersion.question(for: name)).output)
        try version.checkSupported(of: name, at: path)
    }

    func runClient(_ arguments: [String], variables: [String] = [], input: String = "") throws(Failure) -> Result {
        let streams = ["input", "output", "errors"].map(DriverRun.temporaryPath)
        for (path, text) in zip(streams, [input, "", ""]) { try Files.writeText(text, at: path) }
        let common = ["PATH=\(DriverRun.variable("PATH"))", "HOME=\(DriverRun.temporaryPath(""))", "LC_ALL=C"]
        let proxy = NotifyContract.proxyVariables.filter { !DriverRun.variable($0).isEmpty }.map {
            "\($0)=\(DriverRun.variable($0))"
        }
        let child = try spawnClient([path] + arguments, environment: common + proxy + variables, streams: streams)
        var status: Int32 = 0
        guard unsafe waitpid(child, &status, 0) == child else { throw Files.failure("\(path) was lost") }
        let output = try Files.readBytes(at: streams[1])
        guard output.count < Self.outputLimitBytes else { throw Failure("the server's answer is over 8 MiB") }
        guard status & 0x7f == 0 else { throw Failure("\(path) was killed by signal \(status & 0x7f)") }
        return Result(
            exitCode: status >> 8, bytes: output,
            errors: String(decoding: try Files.readBytes(at: streams[2]), as: UTF8.self))
    }

    private func spawnClient(_ words: [String], environment: [String], streams: [String]) throws(Failure) -> pid_t {
        var actions = unsafe posix_spawn_file_actions_t()
        unsafe posix_spawn_file_actions_init(&actions)
        defer { unsafe posix_spawn_file_actions_destroy(&actions) }
        for (number, path) in streams.enumerated() {
            unsafe posix_spawn_file_actions_addopen(&actions, Int32(number), path, O_RDWR, 0)
        }
        // POSIX_SPAWN_SETSID. With the daemon's terminal, psql would ask there for a password, and not read its input.
        let newSession: Int16 = 0x80
        var attributes = posix_spawnattr_t()
        unsafe posix_spawnattr_init(&attributes)
        unsafe posix_spawnattr_setflags(&attributes, newSession)
        let arguments = unsafe words.map { unsafe strdup($0) } + [nil]
        let variables = unsafe environment.map { unsafe strdup($0) } + [nil]
        defer { for index in words.indices { unsafe free(arguments[index]) } }
        defer { for index in environment.indices { unsafe free(variables[index]) } }
        var child: pid_t = 0
        let code = unsafe posix_spawn(&child, path, &actions, &attributes, arguments, variables)
        guard code == 0 else { throw Files.failure("\(path) can't be started", code: code) }
        return child
    }
}
