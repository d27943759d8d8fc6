import DockerJSON
import Model
import Text

/// Provides an image, and pulls it if it is missing or its tag must be resolved again.
///
///     inspecting ──▶ pulling ──▶ inspectingPulled
///         │ present     │ failed, but present │
///         └─────────────┴─────────────────────┴──▶ choosingDigest, if the image has several ──▶ done
struct ImageFetch {
    typealias Outcome = Result<PreparedTask, EngineError>

    private enum State {
        case inspecting
        /// `local`: the image that the node already has.
        case pulling(local: JSON?)
        case inspectingPulled
        case choosingDigest(PreparedTask)
    }

    private let name: ImageName
    private let resolvesTag: Bool
    private var state = State.inspecting

    init(_ name: ImageName, resolvesTag: Bool) {
        self.name = name
        // A digest always names the same image.
        self.resolvesTag = resolvesTag && name.digest == nil
    }

    /// The request whose answer is needed next.
    var request: EngineRequest {
        switch state {
        case .inspecting, .inspectingPulled: .inspectImage(name)
        case .pulling: .pullImage(name)
        case .choosingDigest: .inspectPodmanImage(name)
        }
    }

    /// Takes the answer to `request`, and returns `nil` if there is another request.
    mutating func takeAnswer(_ answer: EngineAnswer) -> Outcome? {
        switch (state, answer) {
        case (.inspecting, .success(let image)) where resolvesTag: state = .pulling(local: image)
        case (.inspecting, .success(let image)): return describeImage(image, isPulled: false)
        case (.inspecting, .failure(let error)) where error.isMissing: state = .pulling(local: nil)
        case (.pulling, .success): state = .inspectingPulled
        // If the registry is unreachable, the node's local image is run, as in Swarm.
        case (.pulling(let local?), .failure): return describeImage(local, isPulled: false)
        case (.pulling(.none), .failure(let error)):
            return .failure(error.prefixed("image \(name.reference) can't be fetched"))
        case (.inspectingPulled, .success(let image)): return describeImage(image, isPulled: true)
        case (.inspecting, .failure(let error)), (.inspectingPulled, .failure(let error)): return .failure(error)
        case (.choosingDigest(var prepared), _):
            if let digest = (try? answer.get())?["Digest"]?.string {
                prepared.imageDigest = "\(name.repository)@\(digest)"
            }
            return .success(prepared)
        }
        return nil
    }

    /// Podman also lists the digest of the image for this platform, which other nodes may be unable to use.
    private mutating func describeImage(_ image: JSON, isPulled: Bool) -> Outcome? {
        var prepared = PreparedTask(dockerJSON: image, name: name)
        prepared.imageFetched = isPulled && name.digest == nil
        guard name.digest == nil, image["RepoDigests"]?.array?.count ?? 0 > 1 else { return .success(prepared) }
        state = .choosingDigest(prepared)
        return nil
    }
}
