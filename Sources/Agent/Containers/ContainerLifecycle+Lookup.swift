import DockerJSON
import Text

// MARK: - Finding the container at the engine
//
//     waiting ──▶ listing, if the answer with the ID was lost ──▶ inspecting

extension ContainerLifecycle {
    enum Lookup {
        case waiting, listing, inspecting
    }

    enum LookupProgress {
        case next(Lookup, Operation)
        case found(ContainerState)
        case gone
        case failed(EngineError)
    }

    /// A lookup's first request: by the container's ID, or else by its label.
    var newLookup: LookupProgress {
        guard let containerID else {
            return .next(.listing, .engine(.listContainers(label: "\(EngineLabel.task)=\(task)")))
        }
        return .next(.inspecting, .engine(.inspectContainer(containerID)))
    }

    /// A lookup that begins after a delay.
    var delayedLookup: LookupProgress { .next(.waiting, .wait(Self.retryDelay)) }

    mutating func continueLookup(_ lookup: Lookup, _ answer: EngineAnswer) -> LookupProgress {
        switch (lookup, answer) {
        case (.waiting, _): return newLookup
        case (.listing, .success(let list)):
            guard let id = list.array?.first?["Id"]?.string else { return .gone }
            record?.id = id
            return newLookup
        case (.inspecting, .success(let container)): return .found(ContainerState(dockerJSON: container))
        case (.listing, .failure(let error)), (.inspecting, .failure(let error)):
            return error.isMissing ? .gone : .failed(error)
        }
    }
}
