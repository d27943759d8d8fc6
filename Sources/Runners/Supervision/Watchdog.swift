import Containers
import Glibc
import Platform
import SecretFiles
import TaskHelper

/// A process that wipes and unmounts a task's files some time after the task's end, in case no daemon is left to do it.
/// It holds no value, and exits by itself once the files are unmounted.
package final class Watchdog {
    /// The watchdog's process, as stored in the task's record.
    package var noted: RecordedProcess { .init(pid: handle.pid, startTime: handle.startTime) }
    private let handle: any ProcessHandle
    private let folder: String

    private init(_ handle: any ProcessHandle, _ folder: String) {
        self.handle = handle
        self.folder = folder
    }

    /// Starts a watchdog that waits for `process`, whose end also ends every reader of the files.
    ///
    /// - Returns: `nil` if there are no files, or the watchdog can't be started.
    package static func spawnWatchdog(for launch: TaskLaunch, endingWith process: any ProcessHandle, _ host: any Host)
        -> Watchdog?
    {
        guard let folder = launch.memoryFolder, MemoryMount.isMounted(at: folder),
            let helper = try? Helper.path(on: host)
        else { return nil }
        var request = SpawnRequest(
            program: helper, arguments: ["conclave-watchdog", "watch", "task=3", "folder=\(folder)"], environment: [])
        request.directory = "/"
        request.descriptors = [(child: 3, ours: process.pidfd)]
        guard let handle = try? host.processes.spawn(request) else { return nil }
        // Reaps the watchdog; its exit has no other effect.
        handle.onExit { _ in }
        return Watchdog(handle, folder)
    }

    /// The watchdog that an earlier agent started, if it is still running.
    package static func find(_ noted: RecordedProcess?, for launch: TaskLaunch, _ host: any Host) -> Watchdog? {
        guard let noted, let folder = launch.memoryFolder,
            let handle = try? host.processes.adoptProcess(pid: noted.pid, startTime: noted.startTime)
        else { return nil }
        return Watchdog(handle, folder)
    }

    /// Kills the watchdog if the files are already unmounted.
    package func killIfUnmounted() {
        if !MemoryMount.isMounted(at: folder) { _ = try? handle.signal(SIGKILL) }
    }
}
