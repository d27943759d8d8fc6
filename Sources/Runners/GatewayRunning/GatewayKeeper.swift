import DockerJSON
import Glibc
import HostAccess
import Model
import Platform
import Supervision
import TaskHelper

/// The process that holds one task's Docker socket and runs its gateway, and its folder. `Helper/keep.h`.
final class GatewayKeeper {
    private let task: TaskID
    private let service: ServiceID
    private let options: GatewayRunner.Options
    private let host: any Host
    private var process: (any ProcessHandle)?
    private var report: (stream: any Connection, content: EndOfStream)?
    private var timer: (any Timer)?

    /// The gateway's own memory; many times what the view of the largest cluster needs.
    private static let dataBytes = 2 << 30
    /// Bounds the file with its standard error, which is in memory.
    private static let errorBytes = 64 << 10
    /// How long a start waits for a manager that is catching up, as after its promotion, to know the task's role.
    private static let roleWait = Duration.seconds(30)
    private static let rolePause = Duration.milliseconds(20)

    /// The paths that a dynamically linked program needs. The daemon's libraries show where a toolchain's are.
    private static let systemPaths: [String] = {
        let usual = ["/usr", "/lib", "/lib64", "/etc/ld.so.cache", "/dev/null", "/dev/urandom"]
        let folders = (SmallFile.text("/proc/self/maps") ?? "").split(separator: "\n").compactMap { line -> String? in
            guard line.hasSuffix("/libswiftCore.so"), let first = line.firstIndex(of: "/"),
                let last = line.lastIndex(of: "/"), first < last
            else { return nil }
            return String(line[first..<last])
        }
        return usual + folders.prefix(1)
    }()

    init(of task: TaskID, service: ServiceID, options: GatewayRunner.Options, host: any Host) {
        self.service = service
        self.task = task
        self.options = options
        self.host = host
    }

    private var folder: String { "\(options.folder)/\(task)" }
    private var recordPath: String { "\(folder)/keeper" }
    private var hasEndedWithTask: Bool { HostPath.facts(of: "\(folder)/ended") != nil }
    /// Exists if the task acts as a user.
    private var roleMark: String { "\(folder)/role" }
    /// Short, since a socket's path is.
    private var rolePath: String { "\(folder)/r" }

    var socketPath: String { "\(folder)/docker.sock" }
    var isLost: Bool { process == nil && !hasEndedWithTask }
    /// The last line that the gateway has written to its standard error.
    var lastError: String? {
        SmallFile.text("\(folder)/errors")?.split(separator: "\n").last.map { String($0).asReason }
    }

    /// - Parameter done: gets the reason of a failure; `nil`: the socket listens, and the gateway is known to run.
    func startKeeper(engine: String?, waited: Duration = .zero, done: @escaping (String?) -> Void) {
        let role = options.taskSockets().map { $0.actsAsUser(task, of: service) } ?? false
        guard role != nil || waited >= Self.roleWait else {
            timer = host.time.after(Self.rolePause) { [weak self] in
                self?.startKeeper(engine: engine, waited: waited + Self.rolePause, done: done)
            }
            return
        }
        guard let program = HostPath.besideDaemon("conclave-gateway") else {
            return done(
                "conclave-gateway is not installed beside conclaved; the package includes it, but the static tarball does not"
            )
        }
        do throws(SystemError) {
            let user = try options.user.get()
            for path in [options.folder, folder] where !NameResolution.isFolder(path) {
                try host.files.makeDirectory(path, mode: 0o700)
            }
            let hasRole = role == true
            if hasRole {
                try host.files.makeDirectory(roleMark, mode: 0o700)
                try options.taskSockets()?.openSocket(at: rolePath, for: task, of: service)
            }
            let stream = try spawnKeeper(arguments(program, user: user, engine: engine, hasRole: hasRole))
            let content = EndOfStream { [weak self] in
                guard let bytes = self?.report.take()?.content.content else { return }
                let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
                done(lines.last == "ready" ? nil : HelperReport.reason(lines.first ?? "its keeper was killed"))
            }
            report = (stream, content)
            content.connection = stream
            stream.startEvents(content)
        } catch {
            done("\(error)")
        }
    }

    /// Looks for the keeper of an earlier daemon. `false`: the task has had none in this boot.
    func adoptKeeper() -> Bool {
        let words = (SmallFile.text(recordPath) ?? "").split(separator: " ", omittingEmptySubsequences: false)
        guard words.count == 3, words[2] == Boot.id, let pid = Int32(words[0]), let start = UInt64(words[1]) else {
            return false
        }
        process = try? host.processes.adoptProcess(pid: pid, startTime: start)
        guard service != .none, HostPath.facts(of: roleMark) != nil else { return true }
        do throws(SystemError) { try options.taskSockets()?.openSocket(at: rolePath, for: task, of: service) } catch {
            options.warn("task \(task) can no longer act as its user: \(error)")
        }
        return true
    }

    /// Calls `body` if the keeper ends before its task.
    func onLoss(_ body: @escaping () -> Void) {
        process?.onExit { [weak self] _ in if self?.hasEndedWithTask == false { body() } }
    }

    /// After a failure, the keeper still ends with the task's cleanup.
    func tieKeeper(to pid: Int32) {
        try? SmallFile.replace("\(folder)/task", Array("\(pid)".utf8))
        _ = try? process?.signal(SIGUSR1)
    }

    func removeKeeper() {
        timer.take()?.cancel()
        process.take()?.killWithGroup()
        options.taskSockets()?.closeSocket(of: task)
        try? host.files.removeTree(folder)
    }

    private func arguments(_ program: String, user: UInt32, engine: String?, hasRole: Bool) -> [String] {
        var words = ["conclave-keeper", "keep", "uid=\(user)", "gid=\(user)", "program=\(program)"]
        words.append("limit=\(RLIMIT_DATA.rawValue):\(Self.dataBytes):\(Self.dataBytes)")
        words.append("limit=\(RLIMIT_FSIZE.rawValue):\(Self.errorBytes):\(Self.errorBytes)")
        words.append("discovery=\(hasRole ? rolePath : options.discoverySocket)")
        words += Self.systemPaths.map { "show=\($0)" }
        if let engine { words.append("engine=\(engine)") }
        words += ["--", "/conclave-gateway", "task", "\(task)", "--host", "unix:///relays/discovery.sock"]
        if hasRole { words.append("--as-user") }
        return engine == nil ? words : words + ["--engine", "unix:///relays/engine.sock"]
    }

    /// - Returns: the keeper's standard error.
    private func spawnKeeper(_ arguments: [String]) throws(SystemError) -> any Connection {
        let processes = host.processes
        var request = SpawnRequest(program: try Helper.path(on: host), arguments: arguments, environment: [])
        let nothing = try processes.openFile("/dev/null", append: true)
        defer { nothing.close() }
        let pipe = try processes.openPipe()
        defer { pipe.write.close() }
        request.directory = folder
        request.descriptors = [(0, nothing), (1, nothing), (2, pipe.write)]
        try recordKeeper(try processes.spawn(request))
        return try processes.openPipeStream(pipe.read)
    }

    private func recordKeeper(_ started: any ProcessHandle) throws(SystemError) {
        process = started
        // Reaps the keeper, also after it was removed.
        started.onExit { _ in }
        do { try SmallFile.replace(recordPath, Array("\(started.pid) \(started.startTime) \(Boot.id)".utf8)) } catch {
            throw SystemError("write", recordPath, code: error.code, detail: "\(error)")
        }
    }
}
