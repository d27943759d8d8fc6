import Containers
import DockerJSON
import HostAccess
import Meanings
import Model
import Platform
import Supervision

// MARK: - Verifications and tools in containers
//
// An engine's exec can't be given mounts of its own, or run a program that the image lacks, so the helper's `join` is used instead.

extension ExecSession {
    func joinContainer(_ launch: ExecLaunch, in task: ContainerTask?, _ engine: Engine?) {
        guard let task, let container = task.runningContainer else { return refuse("the task is not running") }
        guard let engine else {
            return deliverFinalEvent(.unreachable(reason: .engineNotFound))
        }
        // Only the engine knows the environment: a program may overwrite its own, as nginx does.
        engine.send(.inspectContainer(container)) { [self] result in
            switch result.map(ContainerState.init(dockerJSON:)) {
            case .failure(let error): deliverFinalEvent(.unreachable(reason: Fault(.engineFailed, text: "\(error)")))
            case .success(let found) where found.status == "paused":
                deliverFinalEvent(.unreachable(reason: Fault(.hostFailed, text: "the container is paused")))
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
        var entry = try Entry(joining: program, view: task.layout.binds(showing: launch.staged))
        entry.takeSettings(of: found)
        entry.words += task.layout.starter?.options(for: launch) ?? []
        return entry
    }
}

extension Fault {
    static let engineNotFound = Fault(.engineFailed, text: "the container engine has not been found yet")
}
