import Client
import DaemonTools
import Glibc
import Linux
import Model
import Platform
import TestSupport
import Wire

/// A real daemon on a host and a disk of its own, started again as systemd would.
final class Manager {
    let launcher: DaemonLauncher
    /// Its host's number, from 1.
    let host: Int
    private(set) var disk: ScratchDisk?
    private(set) var process: (any ProcessHandle)?
    /// Whether the daemon should be running: if it exits then, it did so by itself.
    private(set) var isWanted = false
    private(set) var isPaused = false
    /// The number of disk faults that give the daemon reason to exit: one may begin before another has passed.
    var activeFaults = 0
    /// The time of the next start, by the loop's clock; valid only while the daemon is wanted and not running.
    private var due = Moment(milliseconds: 0)
    /// The daemon's unexpected exit, if no injected fault explains it.
    private(set) var fault: String?

    private let loop: Loop
    private let program: String
    private var connection: ControlConnection?
    private var stalling: (any ProcessHandle)?

    var name: String { launcher.name }
    var folder: String { launcher.folder }
    var socket: String { launcher.socket }
    var state: String { launcher.state }
    var log: String { launcher.log }

    init(_ loop: Loop, _ number: Int, in base: String, on hosts: NetworkHosts<Failure>, daemon: String) throws {
        self.loop = loop
        host = number
        program = daemon
        launcher = DaemonLauncher(
            "m\(number)", in: base, address: "\(hosts.address(number)):7377", namespace: hosts.namespace(number))
        unsafe mkdir(folder, 0o755)
        unsafe mkdir(state, 0o700)
        disk = try ScratchDisk(at: state)
    }

    // MARK: - Life cycle

    /// Starts the daemon, now or at the next `lookAfter`.
    func wake() {
        isWanted = true
        due = loop.now
        lookAfter()
    }

    /// Restarts the daemon if it has exited and its restart is due.
    func lookAfter() {
        guard isWanted, process == nil, loop.now >= due else { return }
        do throws(SystemError) {
            let process = try launcher.spawnDaemon(program, options: ["--engine", "none"], on: loop)
            self.process = process
            process.onExit { [weak self] status in self?.ended(status) }
        } catch {
            fault = "\(name) can't be started: \(error)"
        }
    }

    private func ended(_ status: ExitStatus) {
        process = nil
        isPaused = false
        connection?.closeConnection()
        connection = nil
        guard isWanted else { return }
        // One second, as in the systemd unit. Crashes and exit codes 0, 2 and 9 are unexpected even with a disk fault.
        due = loop.now + .seconds(1)
        let isWeather = activeFaults > 0 && status.code.map { ![0, 2, 9].contains($0) && $0 < 128 } == true
        if !isWeather { fault = "\(name) ended by itself: \(status)" }
    }

    /// Kills the daemon or stops it cleanly; it stays down until `wake`.
    func end(_ signal: Int32 = SIGKILL) throws(Failure) {
        send(signal)
        try awaitEnd()
    }

    /// Sends the signal that ends the daemon, and does not wait.
    func send(_ signal: Int32) {
        isWanted = false
        resume()
        _ = try? process?.signal(signal)
    }

    func awaitEnd() throws(Failure) {
        guard loop.run(until: { process == nil }, limit: .seconds(30)) else {
            throw Failure(.timedOut, "\(name) does not end within 30 s")
        }
    }

    func pause() {
        isPaused = true
        _ = try? process?.signal(SIGSTOP)
    }

    func resume() {
        guard isPaused else { return }
        isPaused = false
        _ = try? process?.signal(SIGCONT)
    }

    // MARK: - Disk

    private var stallMark: String { "\(folder)/stalls" }

    /// Freezes the file system for `spell`, then thaws it for a moment, repeatedly until `resumeDisk`.
    ///
    /// The script ends with this program, but never while the file system is frozen: that could not be undone.
    func stallDisk(for spell: Duration) throws(Failure) {
        let script = """
            while [ -e "$1" ] && kill -0 $PPID; do fsfreeze -f "$0"; sleep "$2"; fsfreeze -u "$0"; done
            """
        let seconds = "\(Double(spell.milliseconds) / 1000)"
        let request = SpawnRequest(
            program: "/bin/sh", arguments: ["sh", "-c", script, state, stallMark, seconds],
            environment: ["PATH=/usr/sbin:/usr/bin:/sbin:/bin"])
        do throws(SystemError) {
            try loop.openFile(stallMark, append: true).close()
            let process = try loop.spawn(request)
            stalling = process
            process.onExit { [weak self] _ in self?.stalling = nil }
        } catch {
            throw Failure(.unspecified, "the disk of \(name) can't be slowed down", why: "\(error)")
        }
    }

    func resumeDisk() {
        _ = unsafe unlink(stallMark)
        _ = loop.run(until: { stalling == nil }, limit: .seconds(10))
    }

    /// Removes the disk with its contents, and the daemon's mounts.
    func removeMounts() {
        resumeDisk()
        disk = nil
        unsafe umount2("\(folder)/run/tasks", Int32(MNT_DETACH))
    }

    // MARK: - Asking

    @discardableResult
    func ask(_ operation: Operation, timeout: Duration = .seconds(5)) throws(Failure) -> Reply {
        let connection: ControlConnection
        if let existing = self.connection, existing.isOpen {
            connection = existing
        } else {
            connection = try ControlConnection(loop, socket: socket)
            self.connection = connection
        }
        var answer: Result<Reply, Failure>?
        connection.sendRequest(Request(operation, timeout: timeout)) { answer = $0 }
        guard loop.run(until: { answer != nil }, limit: timeout + .seconds(1)), let answer else {
            connection.closeConnection()
            throw Failure(.timedOut, "\(name) does not answer")
        }
        return try answer.get()
    }

    func status() throws(Failure) -> ClusterStatus {
        guard !isPaused, process != nil else { throw Failure(.unavailable, "\(name) does not run") }
        guard case .status(let status)? = try ask(.getStatus(GetStatus()), timeout: .seconds(2)).result else {
            throw Failure(.integrity, "\(name) reports no status")
        }
        return status
    }

    /// A secret as this manager knows it; `nil` if it has no secret of that name.
    func secret(_ name: String) throws(Failure) -> (version: UInt64, revision: UInt64)? {
        let list = ListObjects { $0.references = [name] }
        do throws(Failure) {
            guard case .secrets(let found)? = try ask(.listSecrets(list), timeout: .seconds(15)).result,
                let row = found.secrets.first, let secret = row.secret
            else { return nil }
            return (row.current, secret.meta?.specRevision.rawValue ?? 0)
        } catch {
            guard error.code == .notFound else { throw error }
            return nil
        }
    }
}
