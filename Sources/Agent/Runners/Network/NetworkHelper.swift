import Glibc
import Platform

/// One process of `conclave-net`. It outlives the daemon, so that names and ports work while the daemon is away, and ends
/// when its folder is removed.
final class NetworkHelper {
    private let host: any Host
    private let arguments: [String]
    /// Has the process's ID and start time, and the version that started it.
    private let recordPath: String
    private let version: String
    private var process: (any ProcessHandle)?
    /// Called when the process has ended.
    var ended: () -> Void = {}

    /// Beside the daemon's own program; `nil`: it is missing.
    static var program: String? { HostPath.besideDaemon("conclave-net") }

    init(_ arguments: [String], recordPath: String, version: String, host: any Host) {
        self.arguments = arguments
        self.recordPath = recordPath
        self.version = version
        self.host = host
    }

    /// Finds the process of an earlier daemon, or starts one.
    func ensureRunning() throws(SystemError) {
        guard process == nil else { return }
        if let (found, version) = findRecorded() {
            guard version != self.version else { return watch(found) }
            // Its end frees its sockets, and has this version's started.
            watch(found)
            try found.signal(SIGKILL)
            return
        }
        guard let program = Self.program else {
            throw SystemError("start", "conclave-net", detail: "it is not installed")
        }
        var request = SpawnRequest(program: program, arguments: ["conclave-net"] + arguments, environment: [])
        let nothing = try host.processes.openFile("/dev/null", append: true)
        defer { nothing.close() }
        request.directory = "/"
        request.descriptors = [(0, nothing), (1, nothing), (2, nothing)]
        let started = try host.processes.spawn(request)
        watch(started)
        try? SmallFile.replace(recordPath, Array("\(started.pid) \(started.startTime) \(version)".utf8))
    }

    func killProcess() {
        _ = try? (process ?? findRecorded()?.0)?.signal(SIGKILL)
        process = nil
    }

    private func findRecorded() -> (any ProcessHandle, version: Substring)? {
        let words = (SmallFile.text(recordPath) ?? "").split(separator: " ")
        guard words.count == 3, let pid = Int32(words[0]), let start = UInt64(words[1]),
            let found = try? host.processes.adoptProcess(pid: pid, startTime: start)
        else { return nil }
        return (found, words[2])
    }

    private func watch(_ handle: any ProcessHandle) {
        process = handle
        handle.onExit { [weak self, pid = handle.pid] _ in
            guard let self, process?.pid == pid else { return }
            process = nil
            _ = unsafe unlink(recordPath)
            ended()
        }
    }
}
