import Consumers
import ContainerRunning
import HostAccess
import Meanings
import Model
import Platform
import Supervision

/// Signals one consumer of a folder, and runs commands in it: through its engine, or else with the helper's `join`.
struct ConsumerAccess {
    let seen: ConsumerState
    let position: GrantPosition
    let runner: GrantRunner

    /// A placeholder for the folder, whose path differs between consumers. No real argument has a zero byte.
    static let folderMark = "\0folder"
    /// The variables that systemd means only for a unit's main process.
    private static let mainVariables = ["NOTIFY_SOCKET=", "LISTEN_", "WATCHDOG_", "JOURNAL_STREAM=", "MAINPID="]

    /// The main process; `nil`: it has ended.
    var process: (any ProcessHandle)? { runner.liveProcess(of: seen.id).flatMap { $0.pid == seen.pid ? $0 : nil } }
    var age: Duration { process?.age ?? .zero }
    private var hostPath: String { runner.files.path(of: position) }

    /// Never the engine's own `kill`, after which Docker no longer restarts the container.
    func forecastSignal(_ number: Int32) -> SignalForecast {
        guard let process, seen.container == nil || runner.containers.engine?.sharesKernel != false else {
            return SignalForecast(.received)
        }
        let role: SignalReceiver.Role =
            if case .unit = seen.id { .ordinary } else { seen.usesInit ? .engineInit : .first }
        var forecast = SignalReceiver(pid: process.pid, startTime: process.startTime, role: role).forecast(number)
        if case .lost(let reason) = forecast.effect { forecast.effect = .lost("\(seen.name): \(reason)") }
        return forecast
    }

    // MARK: - Paths

    /// Where the consumer finds the files; never empty.
    private var targets: [String] {
        let found = seen.container == nil ? mountPoints : seen.folders[position] ?? []
        return found.isEmpty ? [copiesFolder ?? hostPath] : found
    }

    private var mountPoints: [String] {
        let device = MountTable.device(of: hostPath)
        return (MountTable.current(of: seen.pid)?.mountsOfSecrets(beside: runner.options.runDirectory) ?? [])
            .filter { $0.device == device && $0.root == "/\(FileTree.secrets.rawValue)" }.map(\.point)
    }

    /// The credentials of a unit that has no mount of the folder.
    var copiesFolder: String? {
        guard case .unit(let name) = seen.id, mountPoints.isEmpty else { return nil }
        let path = "/run/credentials/\(name)"
        return MountTable.device(of: "/proc/\(seen.pid)/root\(path)") == nil ? nil : path
    }

    // MARK: - Commands

    func exec(_ launch: ExecLaunch, events: @escaping (ExecEvent) -> Void) -> any Execution {
        var launch = launch
        let targets = targets
        launch.arguments = launch.arguments.map { $0.replacing(Self.folderMark, with: targets[0]) }
        launch.environment = launch.environment.map { $0.replacing(Self.folderMark, with: targets[0]) }
        let view = launch.staged[.secrets].map { name in targets.map { (source: "\(hostPath)/\(name)", target: $0) } }
        if case .container(let id) = seen.id, view == nil {
            let session = ContainerExec(launch, host: runner.host, events: events)
            session.createExec(in: id, runner.containers.engine)
            return session
        }
        let session = ExecSession(host: runner.host, events: events)
        do throws(RunnerError) {
            guard let process else { throw .gone }
            var entry = try ExecSession.Entry(joining: process, view: view ?? [])
            if let container = seen.container { entry.takeSettings(of: container) } else { takeOwnSettings(&entry) }
            session.startExec(launch, through: entry)
        } catch {
            session.refuse("\(error)")
        }
        return session
    }

    /// Only the process has the variables of a unit's environment files. A server may have overwritten them with its
    /// title, so the ones that lead to the files are set in any case.
    private func takeOwnSettings(_ entry: inout ExecSession.Entry) {
        let words = (SmallFile.bytes("/proc/\(seen.pid)/environ") ?? []).split(separator: 0)
            .map { String(decoding: $0, as: UTF8.self) }
        entry.words.append("unit")
        entry.environment = words.filter { $0.contains("=") && !Self.mainVariables.contains(where: $0.hasPrefix) }
        entry.addMissing([LaunchLimits.searchPath])
        if case .unit = seen.id { entry.addMissing(["MAINPID=\(seen.pid)"]) }
        if let copiesFolder { entry.addMissing(["CREDENTIALS_DIRECTORY=\(copiesFolder)"]) }
        let directory = (try? Folder("/proc/\(seen.pid)").target(of: "cwd")) ?? "/"
        entry.directory = MountTable.device(of: "/proc/\(seen.pid)/root\(directory)") == nil ? "/" : directory
    }
}
