import Containers
import Model
import Platform

/// Carries out the effects of `LocalNetworks`, for all tasks of a runner.
package final class ContainerNetworks {
    private let time: any Time
    private var core: LocalNetworks
    private var callers: [Int: (EngineAnswer) -> Void] = [:]
    private var submitted = 0
    /// Called before a network is made that needs the fence.
    package var willFence: () -> Void = {}
    /// Called when Docker has shown that its firewall rules are gone.
    package var rulesAreMissed: () -> Void = {}

    init(node: String, time: any Time) {
        core = LocalNetworks(node: node)
        self.time = time
    }

    /// Counts `task` among the users of existing networks.
    func retainNetworks(_ names: [String], for task: TaskID) { core.addUser(task, to: names) }

    /// `done` is called inside the call if the job needs no request.
    func submitJob(_ job: LocalNetworks.Job, _ engine: Engine, done: @escaping (EngineAnswer) -> Void) {
        if case .ensure(let recipes, _) = job, recipes.contains(where: \.isFenced) { willFence() }
        submitted += 1
        callers[submitted] = done
        stepCore(.submit(job, number: submitted), engine)
    }

    private func stepCore(_ event: LocalNetworks.Event, _ engine: Engine) {
        for effect in core.step(event) {
            switch effect {
            case .ask(let request): engine.send(request) { self.stepCore(.answered($0), engine) }
            case .wait(let delay): time.after(delay) { self.stepCore(.answered(.done), engine) }
            case .finish(let number, let answer):
                if case .failure(let error) = answer, error.isLossOfRules { rulesAreMissed() }
                callers.removeValue(forKey: number)?(answer)
            }
        }
    }
}
