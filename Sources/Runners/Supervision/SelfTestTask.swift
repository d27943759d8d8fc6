import Bytes
import Glibc
import HostAccess
import Meanings
import Model
import Platform
import SecretFiles
import TaskHelper

/// A task that shows whether a runner works, by going through every stage of a service's task.
///
/// Its program is the helper, delivered like a secret: so it ends with 0 only if it has seen its files, and it needs
/// nothing from the host or an image. Its records are in memory too, so that a full disk is not taken for a broken runner.
package final class SelfTestTask {
    private let runner: any Runner
    private let host: any Host
    private let folder: String
    private var launch = TaskLaunch()
    private var files: MemoryTaskFiles?
    private var timer: (any Platform.Timer)?
    private var done: ((String?) -> Void)?

    private static let fileName = "trial"
    private static let limitSeconds = 60

    /// - Parameters:
    ///   - folder: where the files are mounted; it is made, cleared of an interrupted self-test, and removed.
    ///   - image: `nil` for a host program.
    package init(on runner: any Runner, host: any Host, folder: String, user: UInt32 = 0, image: String? = nil) {
        self.runner = runner
        self.host = host
        self.folder = folder
        var generator = host.makeGenerator()
        launch.task = TaskID(random: &generator)
        launch.name = "conclave-trial"
        launch.hostname = "trial"
        launch.uid = user
        launch.gid = user
        launch.arguments = ["\(FileTree.secrets.folder)/\(Self.fileName)", "trial"]
        var program = ProgramSpec()
        var secret = SecretReference()
        secret.target = FileTarget()
        secret.target?.name = Self.fileName
        program.secrets = [secret]
        program.command = launch.arguments
        launch.spec.program = program
        guard let image else { return }
        launch.spec.container = ContainerSpec()
        launch.spec.container?.image = image
        launch.spec.networks = [NetworkAttachment()]
        launch.spec.networks[0].network = "none"
    }

    /// Mounts and writes a task's files in `folder`, and removes them again.
    ///
    /// - Returns: the type of the file system, which can't be swapped out.
    package static func tryMount(in folder: String, host: any Host) throws(RunnerError) -> String {
        let task = TaskID(high: 0, low: 1)
        var files: MemoryTaskFiles?
        defer { unmount(files, of: task, in: folder) }
        _ = try mount(&files, of: task, in: folder, required: true, host)
        var mounts = MemoryMountTable()
        return mounts.kind(at: "\(folder)/\(task)") == .ram ? "ramfs" : "tmpfs"
    }

    /// Calls `done` in a later turn with the reason of the failure; `nil`: the task has run.
    package func runSelfTest(done: @escaping (String?) -> Void) {
        self.done = done
        do throws(RunnerError) {
            let folders = try Self.mount(&files, of: launch.task, in: folder, required: false, host)
            launch.secretsDirectory = folders.secrets
            launch.configsDirectory = folders.configs
            launch.stateDirectory = launch.memoryFolder ?? folder
        } catch {
            return concludeSelfTest("\(error)")
        }
        timer = host.time.after(.seconds(Self.limitSeconds)) { [self] in
            concludeSelfTest("it did not end within \(Self.limitSeconds) seconds")
        }
        runner.prepareTask(launch, credentials: nil) { [self] result in
            if case .failure(let error) = result { concludeSelfTest(error.detail) }
            guard self.done != nil else { return }
            runner.startTask(launch) { [self] event in
                switch event {
                case .started: break
                case .ended(let code, _): concludeSelfTest(code == 0 ? nil : "it ended with code \(code)")
                case .failed(let fault): concludeSelfTest(fault.revealed)
                }
            }
        }
    }

    private func concludeSelfTest(_ failure: String?) {
        guard let done = done.take() else { return }
        timer?.cancel()
        timer = nil
        host.time.atEndOfTurn { [self] in
            runner.cleanUp(launch.task) { [self] _ in
                Self.unmount(files, of: launch.task, in: folder)
                // The same fault gives the same text, or each self-test would change the node's description.
                done(failure?.replacing("\(launch.task)", with: "TASK"))
            }
        }
    }

    // MARK: - Files

    private static func mount(
        _ files: inout MemoryTaskFiles?, of task: TaskID, in folder: String, required: Bool, _ host: any Host
    ) throws(RunnerError) -> TaskFolders {
        let opened = try MemoryTaskFiles(time: host.time, folder: folder)
        files = opened
        opened.wipeOrphanedFiles(keeping: [])
        let program = TaskFile(path: fileName, content: .config(Bytes(Helper.bytes)), uid: 0, gid: 0, mode: 0o555)
        do throws(SystemError) { return try opened.prepareFiles(task, [program], required: required) } catch {
            throw .unsupported(error.detail)
        }
    }

    private static func unmount(_ files: MemoryTaskFiles?, of task: TaskID, in folder: String) {
        files?.wipeFiles(task)
        TasksFolder.close(folder)
        _ = unsafe rmdir(folder)
    }
}
