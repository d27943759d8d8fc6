import Client
import CommandLine
import Glibc
import Linux
import Model
import Platform
import Wire

/// `conclave dev`: a cluster of one node, in the foreground.
final class DevCommand {
    static let command: Verb = Verb(
        "dev", "Run a single-node cluster on this machine, for development",
        discussion: """
            Run a single-node cluster on this machine until you press Ctrl-C.

            This is a real node, with its log on disk, but no other host can reach it. Its tasks stop when it stops. \
            Its secrets and services are kept for the next start, unless you pass --rm. The command needs root; if you \
            run it with sudo, your own group gets access to the socket.
            """,
        examples: [Example("sudo conclave dev", "Start the node; it prints how to use it from another terminal")],
        flags: [
            .text(
                "dir", nil, "path", "Directory for the node's state and socket", defaultValue: "/var/lib/conclave-dev"),
            .boolean("rm", nil, "Erase the cluster's state when the node stops"),
        ]
    ) { session throws(Failure) in try DevCommand(session).runNode() }

    private let session: Session
    private let folder: String
    private let loop = Loop()
    private var host: String { "unix://\(folder)/control.sock" }

    private init(_ session: Session) throws(Failure) {
        guard geteuid() == 0 else {
            throw Failure(
                .denied, "a node must run as root", why: "it runs tasks as separate users",
                try: "sudo conclave dev; or without a node: conclave run")
        }
        self.session = session
        folder = try Self.claimFolder(session.parsed.text("dir") ?? "")
    }

    /// The real path of a folder that is empty or a node's, and that nobody else can change: root writes below it, and
    /// clients send values to the socket in it.
    private static func claimFolder(_ path: String) throws(Failure) -> String {
        let files = LinuxFiles()
        try? files.makeDirectory(path, mode: 0o711)
        guard let folder = realPath(of: path) else {
            throw Failure(
                .invalid, "\(path) can't be created", why: unsafe String(cString: strerror(errno)), try: "--dir")
        }
        let owners = [0, environmentVariable("SUDO_UID").flatMap(UInt32.init)]
        var above = ""
        // The owner of any symbolic link in the path could redirect it to another folder.
        for part in path.split(separator: "/") {
            above += (above.isEmpty && !path.hasPrefix("/") ? "" : "/") + part
            guard owners.contains((try? files.status(above))?.uid ?? .max) else { throw foreign(above) }
        }
        above = ""
        for part in folder.split(separator: "/") {
            above += "/" + part
            guard let status = try? files.status(above), owners.contains(status.uid),
                status.mode & 0o022 == 0 || status.mode & 0o1000 != 0 && above != folder
            else {
                throw foreign(above)
            }
        }
        guard (try? files.list(folder))?.isEmpty == true || (try? files.status(folder + "/state/LOCK")) != nil else {
            throw Failure(.conflict, "\(folder) holds other files", try: "--dir with a new or empty directory")
        }
        return folder
    }

    private static func foreign(_ path: String) -> Failure {
        Failure(.denied, "another user could change \(path)", try: "--dir with a directory that is yours alone")
    }

    private func runNode() throws(Failure) -> Int32 {
        guard (try? ControlConnection(loop, socket: host)) == nil else {
            throw Failure(
                .conflict, "a node runs in \(folder) already", try: "use that one, or --dir with another directory")
        }
        var isInterrupted = false
        let daemon: ChildProgram
        do throws(SystemError) {
            for signal in heededSignals(SIGINT, SIGTERM, SIGHUP) { try loop.onSignal(signal) { isInterrupted = true } }
            daemon = try ChildProgram(loop, daemonWords, errors: .standardError)
        } catch {
            throw Failure(.unspecified, "conclaved can't be started", why: "\(error)")
        }
        defer {
            // Tasks would outlive their daemon, which nobody expects of a command in the foreground.
            daemon.sendSignal(SIGUSR1)
            _ = loop.run(until: { daemon.status != nil }, limit: .seconds(600))
            // Nothing restarts this daemon, so no client should wait for that.
            _ = try? LinuxFiles().remove("\(folder)/control.sock\(StopMark.suffix)")
        }
        while (try? ControlConnection(loop, socket: host))?.closeConnection() == nil {
            if loop.run(until: { daemon.status != nil || isInterrupted }, limit: .milliseconds(10)) {
                return daemon.status?.code ?? 130
            }
        }
        let client = try ClusterClient(host: host, awaitsRestart: false)
        if try client.localStatus().role == .unspecified { try client.sendRequest(.initCluster(InitCluster())) }
        session.print(
            "The node is ready. In another terminal:\n\n    export CONCLAVE_HOST=\(host)\n    conclave status\n\nCtrl-C stops it."
        )
        while !loop.run(until: { daemon.status != nil || isInterrupted }, limit: .seconds(3600)) {}
        if let code = daemon.status?.code { return code }
        session.printNote("stopping the node's tasks …")
        if session.parsed.has("rm") {
            var leave = LeaveCluster()
            leave.force = true
            leave.discards = true
            try client.sendRequest(.leaveCluster(leave))
        }
        return 0
    }

    private var daemonWords: [String] {
        var path = [CChar](repeating: 0, count: Int(PATH_MAX))
        let count = unsafe readlink("/proc/self/exe", &path, Int(PATH_MAX))
        let own = String(decoding: path.prefix(max(0, count)).map(UInt8.init(bitPattern:)), as: UTF8.self)
        let options = [
            "config": "/dev/null", "name": "dev", "listen": "127.0.0.1:0", "advertise": "127.0.0.1",
            "log-level": "warning",
            "state-dir": "\(folder)/state", "run-dir": "\(folder)/run", "socket": "\(folder)/control.sock",
            "socket-group": environmentVariable("SUDO_GID") ?? "",
        ]
        return [unsafe access(own + "d", X_OK) == 0 ? own + "d" : "conclaved"]
            + options.map { "--\($0)=\($1)" }.sorted()
    }
}
