import Model
import Wire

/// A way in which a program treats its login. A story has one service for each of its applications.
package enum Application: String, CaseIterable, Sendable {
    /// Reads its files for each login, and is notified by a signal.
    case rereads
    /// Reads its files at a signal. Its pool drains the old sessions for a while, and then leaves them open.
    case reloads
    /// Reads its files once, and is restarted on a change.
    case restarts
    /// Reads its files once, has a volume, and has no on-change action.
    case readsOnce = "reads-once"
    /// Saves its login in its volume at the first start, and only ever uses that one, as Gitea does.
    case saves
    /// The same, but it connects only every ten minutes.
    case idles
    /// Writes its login into its volume at each start.
    case rewrites
    /// Is restarted on a change. Its sessions stay open after its task has ended, as with PgBouncer.
    case pools
    /// Keeps its first login where no search looks, but always has a busy session.
    case hides

    /// Every service is in this stack.
    static let stack = "shop"
    /// The names of the secrets, and of their files.
    static let password = "password"
    static let user = "user"
    static let volumeTarget = "/data"

    var service: String { "\(Self.stack)_\(rawValue)" }
    var hasVolume: Bool { self == .readsOnce || writesLogin }
    var writesLogin: Bool { [.saves, .idles, .rewrites].contains(self) }
    /// Whether no restart makes it take a new login.
    var keepsFirstLogin: Bool { [.saves, .idles, .hides].contains(self) }

    /// How often it opens a new session, in seconds; `nil`: only when it has none.
    var reconnectSeconds: UInt64? {
        switch self {
        case .rereads, .readsOnce: 1
        case .hides: 5
        case .idles: 600
        case .reloads, .restarts, .saves, .rewrites, .pools: nil
        }
    }

    private var reaction: Reaction? {
        switch self {
        case .rereads, .reloads: Reaction { $0.signal = "HUP" }
        case .readsOnce: nil
        case .restarts, .saves, .idles, .rewrites, .pools, .hides: Reaction { $0.restart = true }
        }
    }

    var replicas: UInt64 { [.rereads, .restarts].contains(self) ? 2 : 1 }

    var spec: ServiceSpec {
        var program = ProgramSpec()
        program.stopGraceMilliseconds = 400
        program.reaction = reaction
        program.secrets = [Self.user, Self.password].map { name in
            SecretReference {
                $0.secretName = name
                $0.target = FileTarget { $0.name = name }
            }
        }
        var mount = Mount()
        mount.type = .volume
        mount.source = service
        mount.target = Self.volumeTarget
        if hasVolume { program.mounts = [mount] }
        var task = TaskSpec()
        task.program = program
        task.container = ContainerSpec { $0.image = "\(rawValue):1" }
        return Self.spec(named: service, task, replicas: replicas, constraint: "node.hostname!=\(StoryStack.desk)")
    }

    /// A service of the stack.
    static func spec(named name: String, _ task: TaskSpec, replicas: UInt64, constraint: String) -> ServiceSpec {
        var spec = ServiceSpec()
        spec.name = name
        spec.labels[StackLabel.namespace] = stack
        spec.task = task
        spec.task?.placement = Placement { $0.constraints = [constraint] }
        spec.task?.restart = RestartPolicy { $0.delayMilliseconds = 1000 }
        spec.replicated = ReplicatedMode { $0.replicas = replicas }
        return spec
    }
}
