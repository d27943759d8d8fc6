import DockerJSON
import Model
import Text

/// Provides an image, and pulls it if it is missing or its tag must be resolved again.
///
///     inspecting ──▶ pulling ──▶ inspectingPulled
///         │ present     │ failed, but present │
///         └─────────────┴─────────────────────┴──▶ inspectingAtPodman ──▶ findingIndex, among several digests
///
/// With Docker it is done before the last two steps.
struct ImageFetch {
    typealias Outcome = Result<PreparedTask, EngineError>

    private enum State {
        case inspecting
        /// `local`: the image that the node already has.
        case pulling(local: JSON?)
        /// `digest`: the one that the pull reported for the tag; Podman reports none.
        case inspectingPulled(digest: String?)
        /// Podman's answer in Docker's format lacks the health check.
        case inspectingAtPodman
        case findingIndex(image: String, digests: [String])
    }

    private let name: ImageName
    private let resolvesTag: Bool
    private let isForPodman: Bool
    private var state = State.inspecting
    private var prepared = PreparedTask()
    private(set) var command = ContainerCommand(nil)

    init(_ needs: ContainerNeeds) {
        name = needs.image
        // A digest always names the same image.
        resolvesTag = needs.resolvesTag && name.digest == nil
        isForPodman = needs.isForPodman
    }

    /// The operation whose answer is needed next.
    var operation: ContainerLifecycle.Operation {
        switch state {
        case .inspecting, .inspectingPulled: .engine(.inspectImage(name))
        case .pulling: .engine(.pullImage(name))
        case .inspectingAtPodman: .engine(.inspectPodmanImage(name))
        case .findingIndex(let image, let digests): .findIndex(image: image, digests: digests)
        }
    }

    /// Takes the answer to `operation`, and returns `nil` if there is another operation.
    mutating func takeAnswer(_ answer: EngineAnswer) -> Outcome? {
        switch (state, answer) {
        case (.inspecting, .success(let image)) where resolvesTag: state = .pulling(local: image)
        case (.inspecting, .success(let image)):
            takeImage(image)
            return finishUnlessPodman()
        case (.inspecting, .failure(let error)) where error.isMissing: state = .pulling(local: nil)
        case (.pulling, .success(let digest)): state = .inspectingPulled(digest: digest.string)
        // The node's own image is run, as in Swarm.
        case (.pulling(let local?), .failure(let error)):
            takeImage(local)
            prepared.imageWarning =
                "\(name.reference) was not resolved, so the node's own image runs: \(Self.explain(error))"
            return finishUnlessPodman()
        case (.pulling(.none), .failure(let error)):
            return .failure(Self.explain(error).prefixed("image \(name.reference) can't be fetched"))
        case (.inspectingPulled(let digest), .success(let image)):
            takeImage(image)
            prepared.imageFetched = name.digest == nil
            // An image keeps the digests of earlier indexes that contained it.
            if let digest, name.digest == nil { prepared.imageDigest = "\(name.repository)@\(digest)" }
            return finishUnlessPodman()
        case (.inspectingAtPodman, .success(let image)):
            prepared.health = PreparedTask(dockerJSON: image, name: name).health
            let digests = Set((image["RepoDigests"]?.array ?? []).compactMap { ImageName($0.string ?? "").digest })
            guard name.digest == nil, digests.count > 1 else { return .success(prepared) }
            state = .findingIndex(image: image["Id"]?.string ?? "", digests: digests.sorted())
        case (.findingIndex, _):
            if let digest = (try? answer.get())?.string {
                prepared.imageDigest = "\(name.repository)@\(digest)"
            } else {
                // The service is not pinned to a digest that may be for this node's processor alone.
                prepared.imageFetched = false
            }
            return .success(prepared)
        case (.inspecting, .failure(let error)), (.inspectingPulled, .failure(let error)),
            (.inspectingAtPodman, .failure(let error)):
            return .failure(error)
        }
        return nil
    }

    private mutating func takeImage(_ image: JSON) {
        prepared = PreparedTask(dockerJSON: image, name: name)
        command = ContainerCommand(image["Config"])
    }

    private mutating func finishUnlessPodman() -> Outcome? {
        guard isForPodman else { return .success(prepared) }
        state = .inspectingAtPodman
        return nil
    }

    private static func explain(_ error: EngineError) -> EngineError {
        RegistryRefusal(engineMessage: "\(error)").map { error.prefixed("\($0)") } ?? error
    }
}
