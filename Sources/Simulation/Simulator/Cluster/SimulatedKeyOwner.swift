import Bytes
import Model
import Wire

/// Makes up the requests of a user whose stack has a signing key, and services that take it in every possible way.
struct SimulatedKeyOwner {
    /// How a service learns of a change of its keys; the raw value is its name.
    enum Manner: String, CaseIterable {
        case signal, command, variables
        case restart = "first-restart"
    }

    static let replicas: UInt64 = 2
    private static let stack = "shop"

    private let world: SimulatedWorld
    private var serial = 0
    /// The key that was made last.
    private(set) var newest = ""

    init(_ world: SimulatedWorld) { self.world = world }

    /// A deploy of a new key together with new specs for some services.
    mutating func deploy(_ manners: [Manner], _ rollout: RolloutSpec) -> [Operation] {
        let spec = SecretSpec {
            $0.name = "key"
            $0.labels[StackLabel.namespace] = Self.stack
            $0.labels[ApplicationKey.label] = ApplicationKey.signing.rawValue
        }
        var key = PutSecret { $0.spec = spec }
        key.value = makeKey("good")
        let services = manners.map { manner in PieceContent.service(PutService { $0.spec = serviceSpec(manner) }) }
        var last = DeployStack { $0.stack = Self.stack }
        last.deployment = DeploymentID(random: &world.random)
        last.pieces = UInt64(services.count + 1)
        last.rollout = rollout
        let pieces = ([.secret(key)] + services).map { piece in
            PutPiece {
                $0.deployment = last.deployment
                $0.piece = piece
            }
        }
        return pieces.map(Operation.putPiece) + [.deployStack(last)]
    }

    mutating func update(_ quality: String, _ rollout: RolloutSpec) -> Operation {
        var replace = ReplaceSecret { $0.reference = "key" }
        replace.value = makeKey(quality)
        replace.change = VersionChange { $0.rollout = rollout }
        return .replaceSecret(replace)
    }

    /// One random action, as the requests that it takes.
    mutating func chooseRequests() -> [Operation] {
        let manner = world.pick(Manner.allCases)
        let rollout = randomRollout()
        switch world.below(14) {
        case 0...3: return [update(world.pick(["good", "good", "good", "early", "late"]), rollout)]
        case 4...7:
            var steer = ChangeRollout { $0.reference = "key" }
            steer.action = world.pick([.pause, .resume, .resume, .resume, .abort])
            return [.changeRollout(steer)]
        case 8, 9:
            var change = VersionChange { $0.rollout = rollout }
            change.rollback = true
            var replace = ReplaceSecret { $0.reference = "key" }
            replace.change = change
            return [.replaceSecret(replace)]
        case 10: return deploy([manner], rollout)
        case 11: return [.rollBackStack(RollBackStack { $0.stack = Self.stack })]
        default:
            var replace = ReplaceService { $0.reference = manner.rawValue }
            replace.replicas = 1 + world.below(3)
            return [.replaceService(replace)]
        }
    }

    private func randomRollout() -> RolloutSpec {
        var pace = UpdateConfig()
        pace.parallelism = world.pick([nil, 0, 0, 3])
        pace.monitorMilliseconds = world.pick([0, 0, 300])
        pace.maxFailureRatio = world.pick([0, 0, 0.5])
        pace.failureAction = world.pick([.unspecified, .unspecified, .pause, .continue])
        var rollout = RolloutSpec { $0.pace = pace }
        rollout.canary = world.pick([0, 0, 1])
        rollout.stage = world.below(10) == 0
        rollout.overlapMilliseconds = world.pick([0, 1000])
        return rollout
    }

    private mutating func makeKey(_ quality: String) -> SecretBox {
        serial += 1
        newest = "key \(serial) \(quality)"
        return SecretBox(text: newest)
    }

    private func serviceSpec(_ manner: Manner) -> ServiceSpec {
        var key = SecretReference { $0.secretName = "key" }
        key.target = FileTarget { $0.name = "key" }
        key.reaction = Reaction()
        var program = ProgramSpec { $0.command = [ProgramKind.server.rawValue, "\(serial)"] }
        program.stopGraceMilliseconds = 500
        switch manner {
        case .signal:
            key.reaction?.signal = "HUP"
            key.reaction?.verify = ["verify", "$CONCLAVE_SECRETS"]
        case .command: key.reaction?.command = ["reload"]
        case .restart: key.reaction?.restart = true
        case .variables:
            key.target = FileTarget(variable: "key")
            key.reaction = nil
            program.environment = KeySuffix.allCases.map { "key\($0.rawValue)={{secret \"key\($0.rawValue)\"}}" }
        }
        program.secrets = [key]
        var task = TaskSpec { $0.program = program }
        ProgramKind.server.adapt(&task, in: world)
        var spec = ServiceSpec { $0.name = manner.rawValue }
        spec.labels[StackLabel.namespace] = Self.stack
        spec.replicated = ReplicatedMode { $0.replicas = Self.replicas }
        spec.task = task
        spec.update = UpdateConfig { $0.failureAction = .continue }
        spec.update?.monitorMilliseconds = 200
        if spec.name.hasPrefix(SimulatedUser.startFirst) { spec.update?.order = .startFirst }
        return spec
    }
}
