import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

/// Notices that a registry no longer gives out a service's image, before a node needs to pull it.
///
/// A deleted image or an expired login does no harm until a task moves to a node without the image, which is often
/// during an outage. So the leader asks the registry about each image once a day. This type decides when, and remembers
/// the answers.
///
/// An image that the registry refuses is *in doubt*. That is a problem only while a node that could get the task lacks
/// the image. So nodes are told which images are in doubt, and report those that they lack.
package struct ImageChecks {
    /// An image and the login that nodes would pull it with.
    package struct Subject: Hashable, Sendable {
        package let image: String
        /// None: there is no login.
        package let login: SecretID
        package let version: UInt64

        /// `nil`: no node would pull the service's image, or it may be one that was built on a node.
        package init?(_ service: Service, _ store: ReplicatedStore) {
            guard let container = service.spec?.task?.container, !container.neverPulls, !service.isWithdrawn,
                service.spec?.runsOnce != true || service.kind == .service
            else { return nil }
            let name = ImageName(ImageName.pinned(container.image, service.imageDigest))
            image = name.reference
            let secret = container.registry.flatMap { store.secret($0.secretID) }
            login = secret?.id ?? .none
            version = secret?.completed ?? 0
            guard name.isValid, name.digest != nil || login != .none else { return nil }
        }
    }

    package enum Finding: Equatable, Sendable {
        case available, loginRefused, missing
        /// The registry gave no verdict.
        case unknown(Fault)
    }

    /// The state of one subject, with the services that use it.
    private struct Check {
        var services: [ServiceID] = []
        var due: Moment
        var doubt: (finding: Finding, since: Timestamp)?
        /// `nil`: no check has ended yet.
        var last: Finding?

        var fault: Fault? { if case .unknown(let fault) = last { fault } else { nil } }
        var lacksVerdict: Bool { last == nil || fault != nil }
    }

    /// The wait before a subject's first check: a node has just pulled a new image, and a new leader has more urgent
    /// work.
    private static let firstPause = Duration.seconds(600)
    private static let pause = Duration.seconds(86_400)
    /// A registry may lock an account whose refused login is repeated often.
    private static let retryPauses = (missing: Duration.seconds(300), other: Duration.seconds(3600))
    private static let listPause = Duration.seconds(30)
    private static let mostShown = 64

    private var checks: [Subject: Check] = [:]
    /// The services whose next subject is checked at once, since their last one was in doubt.
    private var urgent: Set<ServiceID>
    private var lacking: [NodeID: Set<String>] = [:]
    private var listed: (index: Index, at: Moment)?
    private var earliest = Moment.zero
    private var isRunning = false
    /// The subjects whose login the registry refuses.
    private var refused: Set<Subject> = []

    /// - Parameter inherited: the services for which an earlier leader has reported the problem.
    package init(inherited: [ServiceID] = []) { urgent = Set(inherited) }

    /// The check to run now; only one runs at a time.
    package mutating func beginCheck(in store: ReplicatedStore, at now: Moment) -> Subject? {
        if listed.map({ $0.index != store.index && now - $0.at >= Self.listPause }) ?? true {
            listSubjects(store, at: now)
        }
        guard !isRunning, earliest <= now else { return nil }
        let next = checks.min { ($0.value.due, $0.value.services[0]) < ($1.value.due, $1.value.services[0]) }
        earliest = next?.value.due ?? now + Self.pause
        isRunning = earliest <= now
        return isRunning ? next?.key : nil
    }

    /// - Returns: whether the registry has just ceased to give a verdict.
    @discardableResult
    package mutating func finishCheck(of subject: Subject, _ finding: Finding, at now: Moment, time: Timestamp) -> Bool
    {
        isRunning = false
        guard var check = checks[subject] else { return false }
        let hadFault = check.fault != nil
        check.last = finding
        // A registry that does not answer changes no verdict.
        if check.fault == nil { check.doubt = finding == .available ? nil : (finding, check.doubt?.since ?? time) }
        let retry = check.doubt?.finding == .missing ? Self.retryPauses.missing : Self.retryPauses.other
        check.due = now + (finding == .available ? Self.pause : retry)
        checks[subject] = check
        if check.doubt?.finding == .loginRefused { refused.insert(subject) } else { refused.remove(subject) }
        return check.fault != nil && !hadFault
    }

    /// Makes the checks due, beginning with those that lack a verdict. A refused login is not repeated early.
    package mutating func hurryChecks(in store: ReplicatedStore, at now: Moment) {
        listSubjects(store, at: now)
        for (subject, check) in checks where !refused.contains(subject) {
            checks[subject]?.due = check.lacksVerdict ? .zero : min(check.due, now)
        }
    }

    /// For each login that the registry refuses, the newer version of it that has not been tried yet, if there is one.
    package func dueLogins(in store: ReplicatedStore) -> [SourceVersion] {
        refused.sorted { $0.login < $1.login }.compactMap { subject in
            guard let secret = store.secret(subject.login), secret.completed == subject.version else { return nil }
            return secret.untriedVersion.map { SourceVersion(secret.source, $0) }
        }
    }

    package func describeChecks(in status: inout ClusterStatus, at now: Moment) {
        let unreached = checks.filter(\.value.lacksVerdict).map { subject, check in
            UnreachedImage {
                $0.image = subject.image
                $0.fault = check.fault
            }
        }
        let sorted = unreached.sorted { ($0.fault == nil ? 1 : 0, $0.image) < ($1.fault == nil ? 1 : 0, $1.image) }
        status.unreachedImages = Array(sorted.prefix(Self.mostShown))
        status.dueImageChecks = UInt64(checks.values.count { $0.due <= now })
    }

    /// Rebuilds the list of subjects from the services, and keeps what is known about those that remain.
    private mutating func listSubjects(_ store: ReplicatedStore, at now: Moment) {
        urgent.formUnion(doubted.flatMap(\.check.services))
        var found: [Subject: Check] = [:]
        for id in store.allServiceIDs {
            guard let subject = store.service(id).flatMap({ Subject($0, store) }) else { continue }
            let known = checks[subject]
            let check = Check(due: known?.due ?? now + Self.firstPause, doubt: known?.doubt, last: known?.last)
            found[subject, default: check].services.append(id)
            if known == nil, urgent.contains(id) { found[subject]?.due = now }
        }
        checks = found
        urgent = []
        listed = (store.index, now)
        earliest = now
        refused = refused.filter { found[$0] != nil }
        lacking = lacking.filter { store.node($0.key) != nil }
    }

    private var doubted: [(subject: Subject, check: Check)] {
        checks.filter { $0.value.doubt != nil }.map { ($0.key, $0.value) }.sorted {
            $0.1.services[0] < $1.1.services[0]
        }
    }

    // MARK: - Nodes

    /// Takes a node's report, and returns the images that it is to look for.
    package mutating func exchange(lacking images: [String], with node: Node, _ store: ReplicatedStore) -> [String] {
        let asked = doubted.filter { _, check in
            check.services.compactMap(store.service).contains { !Self.takers(of: $0, among: [node], store).isEmpty }
        }.prefix(ImageAnswer.mostDoubted).map(\.subject.image)
        lacking[node.id] = images.isEmpty ? nil : Set(asked).intersection(images)
        return asked
    }

    /// The nodes that could get a task of the service.
    private static func takers(of service: Service, among nodes: [Node], _ store: ReplicatedStore) -> [Node] {
        guard let spec = service.spec?.task else { return [] }
        let finder = VolumeFinder(store, for: service)
        let constraints = spec.constraints
        let homes = store.dataPlaces.slotData(of: service).map { data -> NodeID? in
            if case .node(let home, _) = finder.demand(of: data.ownPlaces) { home.id } else { nil }
        }
        return nodes.filter { node in
            guard GlobalNodes.includes(node, spec, constraints, task: nil) else { return false }
            return homes.isEmpty || homes.contains { $0 ?? node.id == node.id }
        }
    }

    package func problems(in store: ReplicatedStore) -> [Problem] {
        doubted.flatMap { subject, check in
            let nodes = lacking.filter { $0.value.contains(subject.image) }.keys.sorted().compactMap(store.node)
            return check.services.compactMap(store.service).compactMap { service -> Problem? in
                guard let doubt = check.doubt, Subject(service, store) == subject,
                    case let names = Self.takers(of: service, among: nodes, store).map(store.shownName), !names.isEmpty
                else { return nil }
                let registry = ImageName(subject.image).registry
                let isRefused = doubt.finding == .loginRefused
                let why =
                    !isRefused ? "no longer has it" : subject.login == .none ? "asks for a login" : "refuses the login"
                var renewal =
                    "docker login \(registry), then: conclave service update --with-registry-auth \(service.name)"
                if let login = store.secret(subject.login), login.isObtained {
                    renewal = "check the rights of its driver's login, then: conclave secret rotate \(login.name)"
                }
                return Problem(
                    .imageUnavailable, ProblemObject(service), since: doubt.since,
                    "\(Names.list(names.sorted())) would be unable to start \(service.name): the image is not there, and \(registry) \(why)",
                    try: isRefused
                        ? renewal
                        : "push \(subject.image) again, or take another image: conclave service update --image IMAGE \(service.name)"
                )
            }
        }
    }
}
