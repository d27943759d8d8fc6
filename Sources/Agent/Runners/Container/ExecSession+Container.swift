import Containers
import DockerJSON
import Model
import Platform

// MARK: - Verifications in containers
//
// An engine's exec can't be given mounts of its own, so the helper's `join` takes its place.

extension ExecSession {
    func startVerification(_ launch: ExecLaunch, in task: ContainerTask?, _ engine: Engine?) {
        guard let task, let container = task.runningContainer else { return refuse("the task is not running") }
        guard let engine else {
            return deliverFinalEvent(.unreachable(reason: "the container engine has not been found yet"))
        }
        // Only the engine knows the environment: a program may overwrite its own, as nginx does.
        engine.send(.inspectContainer(container)) { [self] result in
            switch result.map(ContainerState.init(dockerJSON:)) {
            case .failure(let error): deliverFinalEvent(.unreachable(reason: "\(error)"))
            case .success(let found) where found.status == "paused":
                deliverFinalEvent(.unreachable(reason: "the container is paused"))
            case .success(let found):
                do throws(RunnerError) {
                    startExec(launch, through: try Self.entry(for: launch, into: task, found))
                } catch {
                    refuse("\(error)")
                }
            }
        }
    }

    private static func entry(
        for launch: ExecLaunch, into task: ContainerTask, _ found: ContainerState
    ) throws(RunnerError) -> Entry {
        guard let program = task.liveProgram else { throw .gone }
        let members = try CgroupMembership.filesToJoin(program.pid)
        // An engine adds these when it starts a program, and does not list them.
        let usual = ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOSTNAME=\(found.hostname)"]
        let missing = usual.filter { word in
            !found.environment.contains { $0.hasPrefix(word.prefix { $0 != "=" } + "=") }
        }
        return Entry(
            words: ["join", "proc=/proc/\(program.pid)"] + members.map { "member=\($0)" }, process: program,
            environment: found.environment + missing,
            directory: found.directory.hasPrefix("/") ? found.directory : "/\(found.directory)",
            view: task.layout.binds(showing: launch.staged))
    }
}
