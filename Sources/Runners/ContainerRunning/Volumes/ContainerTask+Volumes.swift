import Containers
import Model
import Platform
import Text
import UnnamedVolumes

// MARK: - Unnamed volumes

extension ContainerTask {
    /// Answers `Operation.findVolumes`.
    func findVolumes(
        at targets: [String], beside mounted: [String], image: String, done: @escaping (EngineAnswer) -> Void
    ) {
        let image = RunnerVolumes.bare(image)
        runner.unnamed.attachVolumes(to: launch.task, at: targets, beside: mounted, image: image) { result in
            done(result.map(\.answer))
        }
    }

    /// Removes the container, and those of its unnamed volumes that nothing keeps.
    func removeContainer(_ id: String, _ engine: Engine, done: @escaping (EngineAnswer) -> Void) {
        runner.unnamed.planRemoval(of: launch.task) { plan in
            switch plan {
            case .success(let keepsVolumes): engine.send(.removeContainer(id, keepsVolumes: keepsVolumes), done: done)
            case .failure(let error): done(.failure(error))
            }
        }
    }
}

extension AttachedVolumes {
    fileprivate var answer: JSON {
        var volumes = JSONObject()
        for (target, name) in names.sorted(by: <) { volumes[target] = JSON(name) }
        return [
            "Volumes": .object(volumes), "Notice": JSON(notices.joined(separator: "; ")), "Kept": JSON(hasKeptVolume),
            "Shared": JSON(sharesKeptVolume), "Held": .array(heldTargets.map { JSON($0) }),
        ]
    }
}
