import Model
import Wire

/// A stack with each common kind of service, in which nothing is wrong.
struct SoundStack {
    /// Each release changes every spec.
    let release: Int

    static let name = "shop"
    static let secret = "password"
    /// The folder that a service mounts, and its host.
    static let folder = (path: "/srv/site", host: "m2")
    private static let migration = "\(SimulatedReceiver.briefPrefix)_migrate"

    var specs: [ServiceSpec] { [web, agent, database, site, migrate, report] }

    private var web: ServiceSpec {
        var spec = common("\(SimulatedUser.startFirst)_web", onChange: Reaction { $0.restart = true })
        spec.replicated?.replicas = 3
        spec.update?.order = .startFirst
        var dependency = Dependency()
        dependency.service = Self.migration
        dependency.awaitsCompletion = true
        spec.dependencies = [dependency]
        return spec
    }

    private var agent: ServiceSpec {
        var spec = common("agent", onChange: Reaction { $0.command = ["reload"] })
        spec.replicated = nil
        spec.global = GlobalMode()
        return spec
    }

    private var database: ServiceSpec {
        mounting("data", as: .volume, on: "m3", in: common("db", onChange: Reaction { $0.restart = true }))
    }

    private var site: ServiceSpec { mounting(Self.folder.path, as: .bind, on: Self.folder.host, in: common("site")) }

    private var migrate: ServiceSpec {
        var spec = common(Self.migration)
        spec.task?.restart = RestartPolicy { $0.condition = RestartCondition.none }
        return spec
    }

    private var report: ServiceSpec {
        var spec = common("\(SimulatedReceiver.briefPrefix)_report")
        spec.update = nil
        spec.job = JobSpec { $0.schedule = "@every 1m" }
        return spec
    }

    private func mounting(_ source: String, as type: MountType, on host: String, in plain: ServiceSpec) -> ServiceSpec {
        var mount = Mount()
        mount.type = type
        mount.source = source
        mount.target = "/data"
        var spec = plain
        spec.task?.program?.mounts = [mount]
        spec.task?.placement = Placement { $0.constraints = ["node.hostname==\(host)"] }
        return spec
    }

    /// - Parameter reaction: `nil`: the service does not use the secret.
    func common(_ service: String, onChange reaction: Reaction? = nil) -> ServiceSpec {
        var program = ProgramSpec()
        program.stopGraceMilliseconds = 1000
        program.environment = ["RELEASE=\(release)"]
        if let reaction {
            var reference = SecretReference()
            reference.secretName = Self.secret
            reference.target = FileTarget { $0.name = Self.secret }
            reference.reaction = reaction
            program.secrets = [reference]
        }
        var task = TaskSpec()
        task.program = program
        task.container = ContainerSpec { $0.image = "shop:\(release)" }
        var spec = ServiceSpec()
        spec.name = service
        spec.labels[StackLabel.namespace] = Self.name
        spec.task = task
        spec.replicated = ReplicatedMode { $0.replicas = 1 }
        spec.update = UpdateConfig { $0.monitorMilliseconds = 1000 }
        return spec
    }
}
