import Glibc
import HostAccess
import Platform

/// One process of `conclave-net`. It outlives the daemon, so that names and ports work while the daemon is away, and ends
/// when its folder is removed.
final class NetworkHelper {
    private let host: any Host
    private let words: [String]
    /// Has the process's ID and start time, and its `signature`.
    private let recordPath: String
    private let version: String
    private var process: (handle: any ProcessHandle, signature: String)?
    /// The last argument; empty: none. A process that was started with another is replaced.
    var address = ""
    /// Whether a process of another version may be replaced now.
    var isIdle: () -> Bool = { true }
    /// Called when the process has ended.
    var ended: () -> Void = {}

    /// Beside the daemon's own program; `nil`: it is missing.
    static var program: String? { HostPath.besideDaemon("conclave-net") }

    init(_ verb: String, in folder: String, version: String, host: any Host) {
        words = ["conclave-net", verb, "\(folder)/shared"]
        recordPath = "\(folder)/\(verb).process"
        self.version = version
        self.host = host
    }

    var pid: Int32? { process?.handle.pid }

    private var signature: String { "\(version),\(address)" }

    /// Finds the process of an earlier daemon, or starts one.
    func ensureRunning() throws(SystemError) {
        if process == nil, let (found, signature) = findRecorded() { watch(found, signature) }
        guard let (running, startedAs) = process else { return try startProcess() }
        let hasOtherAddress = !startedAs.hasSuffix(",\(address)")
        // The old process's exit frees its sockets, and causes the right process to be started.
        if startedAs != signature, hasOtherAddress || isIdle() { try running.signal(SIGKILL) }
    }

    private func startProcess() throws(SystemError) {
        guard let program = Self.program else {
            throw SystemError("start", "conclave-net", detail: "it is not installed")
        }
        var request = SpawnRequest(
            program: program, arguments: words + (address.isEmpty ? [] : [address]), environment: [])
        let nothing = try host.processes.openFile("/dev/null", append: true)
        defer { nothing.close() }
        request.directory = "/"
        request.descriptors = [(0, nothing), (1, nothing), (2, nothing)]
        let started = try host.processes.spawn(request)
        watch(started, signature)
        try? SmallFile.replace(recordPath, Array("\(started.pid) \(started.startTime) \(signature)".utf8))
    }

    /// Kills a process that hangs; its exit causes another to be started.
    func replaceProcess() { _ = try? process?.handle.signal(SIGKILL) }

    func killProcess() {
        _ = try? (process?.handle ?? findRecorded()?.0)?.signal(SIGKILL)
        process = nil
        _ = unsafe unlink(recordPath)
    }

    private func findRecorded() -> (any ProcessHandle, signature: String)? {
        let words = (SmallFile.text(recordPath) ?? "").split(separator: " ")
        guard words.count == 3, let pid = Int32(words[0]), let start = UInt64(words[1]),
            let found = try? host.processes.adoptProcess(pid: pid, startTime: start)
        else { return nil }
        return (found, String(words[2]))
    }

    private func watch(_ handle: any ProcessHandle, _ signature: String) {
        process = (handle, signature)
        handle.onExit { [weak self, pid = handle.pid] _ in
            guard let self, self.pid == pid else { return }
            process = nil
            _ = unsafe unlink(recordPath)
            // Queries are lost until an outdated process has a successor. If that fails, the next pass says why.
            if signature != self.signature { try? startProcess() }
            ended()
        }
    }
}
