import Model
import Wire

/// How a service of a story keeps its data.
enum MountKind: String, CaseIterable {
    /// A named volume, a host's folder, and a folder on a network share.
    case volume, folder, share
    /// An image's volume without files, as with Redis.
    case unnamed
    /// An image's volume with files, to which the program adds some while it runs.
    case pages
    /// The same, to which nothing is added.
    case still
    /// An image's volume below a named volume, as with PostgreSQL 17.
    case inner
    /// An image's volume with files below a folder, as with `node_modules`.
    case modules
    /// An image's volume above a named volume, as with PostgreSQL 18.
    case outer

    var unnamedTarget: String? {
        switch self {
        case .volume, .folder, .share: nil
        case .unnamed, .pages, .still, .outer: "/data"
        case .inner, .modules: "/data/inner"
        }
    }

    var hasImageFiles: Bool { [.pages, .still, .modules].contains(self) }

    /// The service's own mount.
    func mount(for service: String) -> Mount? {
        var mount = Mount()
        mount.target = self == .outer ? "/data/inner" : "/data"
        switch self {
        case .unnamed, .pages, .still: return nil
        case .volume, .inner, .outer:
            mount.type = .volume
            mount.source = service
        case .folder, .modules, .share:
            mount.type = .bind
            mount.source = "/srv/\(service)"
        }
        return mount
    }
}

/// A single replica with the policy `wait`.
struct StoryService {
    let name: String
    let kind: MountKind
    let startsFirst: Bool

    var mount: Mount? { kind.mount(for: name) }
}

/// The state of the stack files, which all stacks of a story share.
struct StoryRelease {
    var variable = 0
    var image = 1
    /// Stands for the image's files in its volumes.
    var files: UInt64 = 1
    var lookup: UInt64 = 0
    var replicas: UInt64 = 1
    var flaw: ImageFlaw?
    /// Chooses each service's failure action and ratio.
    var pace = 0

    /// The volumes of an image that `StoryStack` has named.
    static func volumes(ofImage image: String) -> [String: [String: UInt64]] {
        let parts = image.split { ":-/".contains($0) }
        guard let kind = MountKind(rawValue: String(parts[0])), let target = kind.unnamedTarget else { return [:] }
        return [target: kind.hasImageFiles ? ["index": UInt64(parts[2]) ?? 0] : [:]]
    }
}

/// A stack with a service for each kind of mount.
struct StoryStack {
    let startsFirst: Bool
    let hasMigration: Bool

    static let all = [false, true].flatMap { startsFirst in
        [false, true].map { StoryStack(startsFirst: startsFirst, hasMigration: $0) }
    }
    static let services = all.flatMap(\.services)
    static let secret = "password"
    /// Commands are sent to this manager, and no task runs there.
    static let desk = "m1"

    var name: String { (startsFirst ? SimulatedUser.startFirst : "last") + (hasMigration ? "m" : "") }
    var migration: String { "\(name)_migrate" }

    var services: [StoryService] {
        MountKind.allCases.map { StoryService(name: "\(name)_\($0)", kind: $0, startsFirst: startsFirst) }
    }

    func specs(of release: StoryRelease) -> [ServiceSpec] {
        services.map { spec(of: $0, release) } + (hasMigration ? [migrationSpec(release)] : [])
    }

    private func spec(of service: StoryService, _ release: StoryRelease) -> ServiceSpec {
        var spec = commonSpec(service.name, repository: service.kind.rawValue, release)
        var reference = SecretReference()
        reference.secretName = Self.secret
        reference.target = FileTarget { $0.name = Self.secret }
        reference.reaction = Reaction { $0.restart = true }
        spec.task?.program?.secrets = [reference]
        spec.task?.program?.mounts = service.mount.map { [$0] } ?? []
        spec.task?.restart = RestartPolicy { $0.delayMilliseconds = 1000 }
        // Nothing else keeps a node that is cut off from writing to a share, as the manual says.
        if service.kind == .share { spec.task?.onPartition = .stop }
        spec.replicated?.replicas = release.replicas
        spec.update?.order = startsFirst ? .startFirst : .stopFirst
        if let flaw = release.flaw { spec.task?.container?.image += "-\(flaw)" }
        let pace = release.pace + (MountKind.allCases.firstIndex(of: service.kind) ?? 0)
        if release.pace > 0 {
            spec.update?.failureAction = [.pause, .rollback, .continue][pace % 3]
            spec.update?.maxFailureRatio = [0, 1][pace % 2]
        }
        spec.rollback = spec.update
        if spec.update?.failureAction == .rollback { spec.rollback?.failureAction = .pause }
        guard hasMigration else { return spec }
        var dependency = Dependency()
        dependency.service = migration
        dependency.awaitsCompletion = true
        spec.dependencies = [dependency]
        return spec
    }

    private func migrationSpec(_ release: StoryRelease) -> ServiceSpec {
        var spec = commonSpec(migration, repository: "migrate", release)
        spec.task?.restart = RestartPolicy { $0.condition = RestartCondition.none }
        return spec
    }

    private func commonSpec(_ service: String, repository: String, _ release: StoryRelease) -> ServiceSpec {
        var program = ProgramSpec()
        program.stopGraceMilliseconds = 400
        program.environment = ["RELEASE=\(release.variable)"]
        var container = ContainerSpec()
        container.image = "\(repository):\(release.image)-\(release.files)"
        container.lookup = release.lookup
        var task = TaskSpec()
        task.program = program
        task.container = container
        task.placement = Placement { $0.constraints = ["node.hostname!=\(Self.desk)"] }
        var spec = ServiceSpec()
        spec.name = service
        spec.labels[StackLabel.namespace] = name
        spec.task = task
        spec.replicated = ReplicatedMode { $0.replicas = 1 }
        spec.update = UpdateConfig { $0.monitorMilliseconds = 1000 }
        return spec
    }
}
