import CommandLine
import DockerJSON
import Linux
import Model
import Registries
import Text

/// `stack deploy --resolve-image`: which services have their tags looked up at the registry.
///
/// Nodes resolve a tag when they start a task. So that a deployment replaces no task for a tag that has not moved, the
/// command asks the registry first.
struct ImageResolution {
    enum Mode: String, CaseIterable {
        case always, changed, never
    }

    static let flag = Flag.choice(
        "resolve-image", nil, Mode.allCases.map(\.rawValue), "Query the registry to resolve image tags to digests")

    /// `nil`: the flag is not given.
    private let mode: Mode?
    private let lookUp: (ImageName) throws(Failure) -> TagLookup.Outcome
    private var outcomes: [ImageName: TagLookup.Outcome] = [:]
    private(set) var warnings: [String] = []
    /// Whether a service keeps its image because the flag is not given.
    private(set) var keepsImage = false

    init(_ mode: Mode?, lookUp: @escaping (ImageName) throws(Failure) -> TagLookup.Outcome) {
        self.mode = mode
        self.lookUp = lookUp
    }

    init(_ session: Session) {
        self.init(session.parsed.text("resolve-image").flatMap { Mode(rawValue: $0) }) { (image) throws(Failure) in
            let login = try RegistryLogins.ofUser().login(for: image.registry, warn: session.printWarning)
            return TagLookup(image: image, login: login, send: Self.runCurl).resolveTag()
        }
    }

    private static func runCurl(_ options: TagLookup.Options) throws(Failure) -> RegistryResponse {
        let input = TagLookup.configuration(options)
        let curl = try ChildProgram.run(TagLookup.curl, input: input, limit: TagLookup.timeLimit)
        if let complaint = curl.complaint { throw Failure(.unavailable, String(complaint.prefix { !$0.isNewline })) }
        return RegistryResponse(parsing: curl.output)
    }

    /// Sets how the nodes treat the tag of `container`, whose service is `held` before the deployment.
    mutating func applyMode(to container: inout ContainerSpec, held: Service?) throws(Failure) {
        let image = ImageName(container.image)
        guard image.digest == nil, image.isValid else { return }
        guard let held, let before = held.spec?.task?.container, before.image == container.image else {
            container.unpinned = mode == .never
            if mode == .always || mode == .changed {
                container.lookup = 1
                _ = try outcome(for: image)
            }
            return
        }
        if mode == nil { keepsImage = true }
        guard mode == .always else { return }
        let isDue =
            switch try outcome(for: image) {
            case .digest(let digest): digest != held.imageDigest
            case .refused: false
            // An image without a digest may have been built on its node.
            case .unknown: !held.imageDigest.isEmpty
            }
        if isDue { container.lookup = before.lookup &+ 1 }
    }

    private mutating func outcome(for image: ImageName) throws(Failure) -> TagLookup.Outcome {
        if let known = outcomes[image] { return known }
        let outcome = try lookUp(image)
        outcomes[image] = outcome
        switch outcome {
        case .digest: break
        case .refused(let refusal): warnings.append("\(image.reference) was not resolved: \(refusal)")
        case .unknown(let why):
            warnings.append("\(image.reference) was not resolved from this machine: \(why.printable)")
        }
        return outcome
    }
}
