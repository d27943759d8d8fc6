import Client
import CommandLine
import DockerJSON
import Model
import Registries
import SwarmMove
import Text
import Wire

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

    private static let glanceTime = Duration.seconds(2)

    /// `nil`: the flag is not given.
    private let mode: Mode?
    private let lookUp: (ImageName) throws(Failure) -> TagLookup.Outcome
    private var outcomes: [ImageName: TagLookup.Outcome] = [:]
    private(set) var warnings: [String] = []
    /// The services without a digest whose tags name other images on their nodes than those that their tasks have.
    var rebuilt: Set<ServiceID> = []
    /// Asks the registry briefly, and only to inform the user; `nil`: there is no answer.
    var glance: (ImageName) -> String? = { _ in nil }
    private var glances: [ImageName: String?] = [:]
    /// Whether a service keeps its image because the flag is not given.
    private(set) var keepsImage = false
    /// Those of these services whose tags have moved.
    private(set) var moved: [String] = []

    init(_ mode: Mode?, lookUp: @escaping (ImageName) throws(Failure) -> TagLookup.Outcome) {
        self.mode = mode
        self.lookUp = lookUp
    }

    init(_ session: Session) {
        self.init(session.parsed.text("resolve-image").flatMap { Mode(rawValue: $0) }) { (image) throws(Failure) in
            let login = try RegistryLogins.ofUser().login(for: image.registry, warn: session.printWarning)
            return TagLookup.resolve(image, with: login)
        }
        glance = { image in
            let login = try? RegistryLogins.ofUser().login(for: image.registry, warn: { _ in })
            guard case .digest(let digest) = TagLookup.resolve(image, with: login, within: Self.glanceTime) else {
                return nil
            }
            return digest
        }
    }

    /// Asks the nodes about the held services that have no digest, and whose image names stay.
    mutating func findRebuilt(among held: [Service], _ session: Session) throws(Failure) {
        let unpinned = held.filter { $0.image.map { ImageName($0).digest == nil } == true }
        guard !unpinned.isEmpty, mode == nil || mode == .always, try session.hasLevel(FeatureLevel.successors) else {
            return
        }
        let request = ListTasks { $0.services = unpinned.map(\.id.description) }
        var (tasks, seen) = ([StoredTask](), Set<[String]>())
        // The newest task of each service on each node.
        let all = try TaskCommands.listTasks(request, session).compactMap(\.task)
        for task in all.sorted(by: { $0.meta?.specRevision ?? .zero > $1.meta?.specRevision ?? .zero })
        where task.status?.imageDigest.isEmpty == false
            && unpinned.contains(where: { $0.id == task.serviceID && $0.isRun(by: task, task.status) })
        {
            if seen.insert([task.serviceID.description, task.nodeID.description]).inserted { tasks.append(task) }
        }
        // A node that hangs must not hold up a deploy that has asked for nothing.
        let client = try session.client()
        let timeout = client.timeout
        if mode == nil { client.timeout = Self.glanceTime }
        defer { client.timeout = timeout }
        let answers = try client.usage(of: tasks.map(\.id), asksTag: true)
        rebuilt = Set(zip(tasks, answers).filter { $1.tagHasMoved }.map(\.0.serviceID))
    }

    /// Sets how the nodes treat the tag of `container`, whose service is `held` before the deployment.
    ///
    /// - Parameter isAlwaysPulled: whether its file asks for `always`, which holds unless the flag is given.
    mutating func applyMode(to container: inout ContainerSpec, held: Service?, isAlwaysPulled: Bool = false)
        throws(Failure)
    {
        let (image, mode) = (ImageName(container.image), mode ?? (isAlwaysPulled ? .always : nil))
        guard image.digest == nil, image.isValid else { return }
        guard let held, let before = held.spec?.task?.container, before.image == container.image else {
            container.unpinned = mode == .never
            if mode == .always || mode == .changed, !container.neverPulls {
                container.lookup = 1
                if self.mode != nil { _ = try outcome(for: image) }
            }
            return
        }
        if mode == nil {
            keepsImage = true
            if hasMoved(image, for: held) { moved.append(held.name) }
        }
        guard mode == .always else { return }
        guard !container.neverPulls else {
            return container.lookup = before.lookup &+ (rebuilt.contains(held.id) ? 1 : 0)
        }
        let isDue =
            switch try outcome(for: image) {
            case .digest(let digest): digest != held.imageDigest
            case .refused: rebuilt.contains(held.id)
            // An image without a digest may have been built on its node.
            case .unknown: !held.imageDigest.isEmpty || rebuilt.contains(held.id)
            }
        if isDue { container.lookup = before.lookup &+ 1 }
    }

    /// Gives a service the image that Docker's client has written for the same tag, with its digest, unless the tag is to
    /// be looked up and has moved.
    mutating func keepDockersImage(in spec: inout ServiceSpec, held: Service?, isAlwaysPulled: Bool) throws(Failure) {
        guard let theirs = spec.dockersImage(in: held?.spec), let own = spec.task?.container?.image else { return }
        let (image, mode) = (ImageName(own), mode ?? (isAlwaysPulled ? .always : nil))
        if image.digest == nil, let pinned = ImageName(theirs).digest {
            if mode == .always, case .digest(let digest) = try outcome(for: image), digest != pinned { return }
            keepsImage = keepsImage || mode == nil
            if mode == nil, hasMoved(image, from: pinned) { moved.append(spec.name) }
        }
        spec.task?.container?.image = theirs
    }

    private mutating func hasMoved(_ image: ImageName, for held: Service) -> Bool {
        held.imageDigest.isEmpty ? rebuilt.contains(held.id) : hasMoved(image, from: held.imageDigest)
    }

    private mutating func hasMoved(_ image: ImageName, from held: String) -> Bool {
        let digest = glances[image] ?? glance(image)
        glances.updateValue(digest, forKey: image)
        return digest != nil && digest != held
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
