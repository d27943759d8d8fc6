import Containers
import DockerJSON
import Model
import Platform
import Text

/// Keeps the list of the engine's named volumes, by which the managers find a task's data.
final class VolumeWatch {
    /// Stays as it was while the engine is away; `nil`: it has not answered yet.
    private(set) var volumes: NodeVolumes?
    var changed: () -> Void = {}
    private let finder: EngineFinder
    private let time: any Time
    private var isListing = false

    /// An operator who has copied a volume waits this long, at most, before the managers know of it.
    private static let pause = Duration.seconds(10)

    init(finder: EngineFinder, time: any Time) {
        self.finder = finder
        self.time = time
    }

    func startPolling() {
        listVolumes()
        time.after(Self.pause) { [weak self] in self?.startPolling() }
    }

    func listVolumes() {
        guard !isListing, finder.reason == nil, let engine = finder.contact?.engine else { return }
        isListing = true
        engine.send(.listVolumes) { [weak self] answer in
            guard let self else { return }
            isListing = false
            if case .success(let list) = answer { takeList(list) }
        }
    }

    func takeList(_ list: JSON) {
        let found = NodeVolumes(dockerJSON: list)
        if exchange(&volumes, with: found) != found { changed() }
    }
}
