import Bytes
import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

@testable import Planning

extension World {
    static func withStacks(seed: UInt64 = 1) -> World { World(seed: seed, nodes: 2) }

    /// A service of the stack `shop`.
    ///
    /// - Parameters:
    ///   - healthy: the services that must be healthy first.
    ///   - completed: those that must have completed.
    static func part(
        _ name: String, _ behaviour: Behaviour = .runs, release: UInt64 = 0, healthy: [String] = [],
        completed: [String] = [], secrets: [String] = [], configs: [String] = []
    ) -> ServiceSpec {
        var spec = spec(behaviour, update: config(monitor: 0))
        spec.name = "shop_\(name)"
        spec.task?.program?.environment = ["RELEASE=\(release)"]
        spec.labels[StackLabel.namespace] = "shop"
        spec.dependencies = (healthy + completed).map { other in
            Dependency { ($0.service, $0.awaitsCompletion) = ("shop_\(other)", completed.contains(other)) }
        }
        spec.task?.program?.secrets = secrets.map { name in
            SecretReference { ($0.secretName, $0.target) = ("shop_\(name)", FileTarget { $0.name = name }) }
        }
        spec.task?.program?.configs = configs.map { name in
            ConfigReference { ($0.configName, $0.target) = ("shop_\(name)", FileTarget { $0.name = name }) }
        }
        return spec
    }

    /// Deploys the stack `shop`, whose secrets all have drivers.
    @discardableResult
    mutating func deploy(_ services: [ServiceSpec], secrets: [SecretSpec] = [], configs: [String: UInt8] = [:])
        -> Outcome
    {
        let deployment = DeploymentID(random: &generator)
        var pieces: [StagedPiece] = []
        for spec in secrets {
            let held = store.secret(named: spec.name)
            var staged = StagedSecret { ($0.spec, $0.current) = (spec, held?.newest?.number ?? 0) }
            staged.id = held?.id ?? SecretID(random: &generator)
            staged.spec?.labels[StackLabel.namespace] = "shop"
            pieces.append(.secret(staged))
        }
        for (name, data) in configs {
            var staged = StagedConfig { ($0.spec, $0.data) = (ConfigSpec { $0.name = "shop_\(name)" }, [data]) }
            staged.id = ConfigID(random: &generator)
            staged.spec?.labels[StackLabel.namespace] = "shop"
            pieces.append(.config(staged))
        }
        for spec in services {
            let id = ServiceID(random: &generator)
            pieces.append(.service(StagedService { ($0.id, $0.spec) = (id, spec) }))
        }
        for piece in pieces { run(.stagePiece(StagePiece { ($0.deployment, $0.piece) = (deployment, piece) })) }
        var publish = PublishStack { ($0.deployment, $0.stack, $0.rollout) = (deployment, "shop", RolloutSpec()) }
        publish.pieces = UInt64(pieces.count)
        return run(.publishStack(publish))
    }

    @discardableResult
    mutating func steer(_ action: StackAction, stack: String = "shop") -> Outcome {
        run(.steerStack(SteerStack { ($0.stack, $0.action) = (stack, action) }))
    }

    func service(_ name: String) -> Service { store.allServices.first { $0.name == "shop_\(name)" } ?? Service() }

    func running(_ name: String) -> [StoredTask] { running.filter { $0.serviceID == service(name).id } }

    /// The releases of a service's running tasks.
    func releases(_ name: String) -> [UInt64] {
        running(name).compactMap { $0.spec?.program?.environmentByName["RELEASE"].flatMap { UInt64($0) } }
    }

    func holdReason(_ name: String) -> HoldReason? {
        DeployOrder(store, Observations(tasks: reported), at: now).reason(toHold: service(name))
    }

    var problemCodes: Set<ProblemCode> { Set(problems.compactMap(\.knownCode)) }
}
