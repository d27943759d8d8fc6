import DockerJSON
import Meanings
import Model
import Text

/// Provides an image, and pulls it if it is missing or its tag must be resolved again.
///
///     inspecting ──▶ pulling ──▶ inspectingPulled
///         │ present     │ failed, but present │
///         └─────────────┴─────────────────────┴──▶ inspectingAtPodman ──▶ findingIndex, among several digests
///
/// With Docker it is done before the last two stages. `seeking` looks for one image under its other names: before a pull
/// for the image that the task is to keep, and after a failed pull for the digest that then stays.
struct ImageFetch {
    typealias Outcome = Result<PreparedTask, EngineError>

    private enum State {
        case inspecting
        /// `local`: the image that the name means now. `failure`: of the pull that was tried first.
        case seeking(String, names: ArraySlice<ImageName>, local: JSON?, failure: EngineError?)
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
    private let neverPulls: Bool
    private let isForPodman: Bool
    private let earlier: EarlierImage?
    private var state = State.inspecting
    private var prepared = PreparedTask()
    private var isKept = false
    private(set) var architecture = ""
    private(set) var command = ContainerCommand(nil)
    /// The name by which the image was found, if that is not the task's.
    private(set) var otherImage: ImageName?
    private(set) var imageID = ""
    /// The paths at which the image declares volumes.
    private(set) var volumes: [String] = []

    private static let notPulled = "the node lacks it, and the service may not pull it; build or load it there"

    init(_ needs: ContainerNeeds) {
        name = needs.image
        // A digest always names the same image.
        resolvesTag = needs.resolvesTag && name.digest == nil && !needs.neverPulls
        neverPulls = needs.neverPulls
        isForPodman = needs.isForPodman
        earlier = name.digest == nil ? needs.earlierImage : nil
    }

    /// The operation whose answer is needed next.
    var operation: ContainerLifecycle.Operation {
        switch state {
        case .inspecting, .inspectingPulled: .engine(.inspectImage(name))
        case .seeking(_, let names, _, _): .engine(.inspectImage(names.first ?? name))
        case .pulling: .engine(.pullImage(name))
        case .inspectingAtPodman: .engine(.inspectPodmanImage(otherImage ?? name))
        case .findingIndex(let image, let digests): .findIndex(image: image, digests: digests)
        }
    }

    /// Takes the answer to `operation`, and returns `nil` if there is another operation.
    mutating func takeAnswer(_ answer: EngineAnswer) -> Outcome? {
        switch (state, answer) {
        case (.inspecting, .success(let image)): return chooseImage(local: image)
        case (.inspecting, .failure(let error)) where error.isMissing: return chooseImage(local: nil)
        case (.seeking(let sought, let names, _, let failure), .success(let image)):
            takeImage(image)
            otherImage = names.first
            prepared.imageDigest = sought
            if let failure {
                prepared.imageFetched = true
                prepared.imageWarning =
                    "\(name.reference) was not resolved, so its earlier image runs: \(Self.explain(failure))"
            }
            return finishUnlessPodman()
        case (.seeking(let sought, let names, let local, let failure), .failure(let error)) where error.isMissing:
            guard names.count == 1 else {
                state = .seeking(sought, names: names.dropFirst(), local: local, failure: failure)
                return nil
            }
            return failure.map(failPull) ?? useOrPull(local: local)
        case (.pulling, .failure(let error)) where earlier?.isFallback == true:
            state = Self.seek(earlier?.image ?? "", local: nil, failure: error)
        case (.pulling, .success(let digest)): state = .inspectingPulled(digest: digest.string)
        // The node's own image is run, as in Swarm.
        case (.pulling(let local?), .failure(let error)):
            takeImage(local)
            prepared.imageWarning =
                "\(name.reference) was not resolved, so the node's own image runs: \(Self.explain(error))"
            return finishUnlessPodman()
        case (.pulling(.none), .failure(let error)): return failPull(error)
        case (.inspectingPulled(let digest), .success(let image)):
            takeImage(image)
            prepared.imageFetched = name.digest == nil
            // An image keeps the digests of earlier indexes that contained it.
            if let digest, name.digest == nil { prepared.imageDigest = "\(name.repository)@\(digest)" }
            return finishUnlessPodman()
        case (.inspectingAtPodman, .success(let image)):
            prepared.health = PreparedTask(dockerJSON: image, name: name).health
            let digests = Set((image["RepoDigests"]?.array ?? []).compactMap { ImageName($0.string ?? "").digest })
            guard name.digest == nil, otherImage == nil, !isKept, digests.count > 1 else { return .success(prepared) }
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
            (.inspectingAtPodman, .failure(let error)), (.seeking, .failure(let error)):
            return .failure(error)
        }
        return nil
    }

    /// An engine refuses to pull an index without its platform, but pulls an image that has only one, whatever it is.
    func lacksVariant(for processor: Processor, _ outcome: Outcome) -> Bool {
        guard case .failure(let error) = outcome else {
            return !architecture.isEmpty && !processor.runs(imageFor: architecture)
        }
        return error.meansMissingPlatform
    }

    private mutating func chooseImage(local: JSON?) -> Outcome? {
        if let earlier, !earlier.isFallback {
            guard let local, local.isImage(earlier.image) else {
                state = Self.seek(earlier.image, local: local, failure: nil)
                return nil
            }
            takeImage(local)
            isKept = true
            prepared.imageDigest = earlier.image
            return finishUnlessPodman()
        }
        guard local == nil, let digest = name.digest, !isForPodman else { return useOrPull(local: local) }
        state = .seeking(name.reference, names: [ImageName(digest)], local: nil, failure: nil)
        return nil
    }

    /// Docker's containerd store forgets `NAME@DIGEST` when the tag moves, and still finds the image by the bare digest.
    private static func seek(_ image: String, local: JSON?, failure: EngineError?) -> State {
        let names = [image] + (ImageName(image).digest.map { [$0] } ?? [])
        return .seeking(image, names: names.map { ImageName($0) }[...], local: local, failure: failure)
    }

    private mutating func useOrPull(local: JSON?) -> Outcome? {
        guard let local, !resolvesTag else {
            guard !neverPulls else { return failPull(.refused(status: 404, Self.notPulled)) }
            state = .pulling(local: local)
            return nil
        }
        takeImage(local)
        return finishUnlessPodman()
    }

    private func failPull(_ error: EngineError) -> Outcome {
        .failure(Self.explain(error).prefixed("image \(name.reference) can't be fetched"))
    }

    private mutating func takeImage(_ image: JSON) {
        imageID = image["Id"]?.string ?? ""
        volumes = Array(image["Config"]?["Volumes"]?.object?.keys ?? [])
        architecture = image["Architecture"]?.string ?? ""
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
