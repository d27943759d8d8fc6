import Client
import CommandLine
import DockerJSON
import Meanings
import Model
import Registries
import SwarmMove
import Text
import Wire

/// `stack deploy --resolve-image`: which services have their tags looked up at the registry.
///
/// Nodes resolve a tag when they start a task. So that a deployment replaces no task for a tag that has not moved, the
/// command asks the registry first. While the registry is away, a service keeps its digest: see `PinnedTag`.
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
            return TagLookup.resolve(image, with: login, forNodesOf: session)
        }
        glance = { image in
            let login = try? RegistryLogins.ofUser().login(for: image.registry, warn: { _ in })
            guard case .digest(let digest) = TagLookup.resolve(image, with: login, within: Self.glanceTime, session)
            else {
                return nil
            }
            return digest
        }
    }

    /// Asks the nodes about the held services that have no digest, and whose image names stay.
    mutating func findRebuilt(among held: [Service], _ session: Session) throws(Failure) {
        let unpinned = held.filter { $0.image.map { ImageName($0).digest == nil } == true }
        guard !unpinned.isEmpty, mode == nil || mode == .always else { return }
        let request = ListTasks { $0.services = unpinned.map(\.id.description) }
        var tasks = [StoredTask]()
        var seen = Set<[String]>()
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
        let answers = try client.usage(of: tasks.map(\.id), asking: GetUsage { $0.asksTag = true })
        rebuilt = Set(zip(tasks, answers).filter { $1.tagHasMoved }.map(\.0.serviceID))
    }

    /// Sets how the nodes treat the tag of `container`, whose service is `held` before the deployment.
    ///
    /// - Parameter isAlwaysPulled: whether its file asks for `always`, which holds unless the flag is given.
    mutating func applyMode(to container: inout ContainerSpec, held: Service?, isAlwaysPulled: Bool = false)
        throws(Failure)
    {
        let image = ImageName(container.image)
        let mode = mode ?? (isAlwaysPulled ? .always : nil)
        guard image.digest == nil, image.isValid else { return }
        let asksRegistry = (mode == .always || mode == .changed) && !container.neverPulls
        if asksRegistry, let held { try keepNameIfUnresolved(of: held, in: &container) }
        guard let held, let before = held.spec?.task?.container, before.image == container.image else {
            container.unpinned = mode == .never
            if asksRegistry {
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
        // An image without a digest may have been built on its node.
        let isRebuilt = rebuilt.contains(held.id)
        guard !container.neverPulls else { return container.lookup = isRebuilt ? held.nextLookup : before.lookup }
        let answer = try outcome(for: image)
        let isDue =
            switch answer {
            case .digest(let digest): digest != held.imageDigest
            case .refused, .away: isRebuilt
            case .missingTag, .needsLogin, .unknown: isRebuilt || !held.imageDigest.isEmpty && !answer.failsForNodes
            }
        if isDue {
            container.lookup = held.nextLookup
        } else if answer.complaint != nil, PinnedTag(of: held, namedBy: image.reference) != nil {
            warnOfKeptDigest(of: held.name)
        }
    }

    /// Any other name clears a service's digest, even the same tag in another spelling, or without the `@sha256:…` that
    /// it had. So such a name is taken only if the registry can give a digest for it.
    private mutating func keepNameIfUnresolved(of held: Service, in container: inout ContainerSpec) throws(Failure) {
        guard let pinned = PinnedTag(of: held, namedBy: container.image), container.image != pinned.heldImage else {
            return
        }
        let answer = try outcome(for: pinned.tag)
        if answer.complaint != nil { container.image = pinned.heldImage }
    }

    private mutating func warnOfKeptDigest(of service: String) {
        warnings.append("service \(service) keeps its digest, since its tag was not resolved")
    }

    /// Gives a service the image that Docker's client has written for the same tag, with its digest, unless the tag is to
    /// be looked up and has moved.
    mutating func keepDockersImage(in spec: inout ServiceSpec, held: Service?, isAlwaysPulled: Bool) throws(Failure) {
        guard let theirs = spec.dockersImage(in: held?.spec), let own = spec.task?.container?.image else { return }
        let image = ImageName(own)
        let mode = mode ?? (isAlwaysPulled ? .always : nil)
        if image.digest == nil, let pinned = ImageName(theirs).digest {
            if mode == .always {
                let answer = try outcome(for: image)
                if case .digest(let digest) = answer, digest != pinned { return }
                if answer.complaint != nil { warnOfKeptDigest(of: spec.name) }
            }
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
        case .missingTag, .needsLogin, .unknown, .away:
            let why = outcome.complaint ?? ""
            warnings.append("\(image.reference) was not resolved from this machine: \(why.printable)")
        }
        return outcome
    }
}
