import Bytes
import Model
import Queries
import Store
import Wire

/// A user who rotates a password with hooks and a set of three files, steers their rollouts, and changes the services
/// that follow them; one request at a time, each until its outcome is known.
final class SimulatedRotator {
    private unowned let cluster: ClusterSimulation
    private var serial = 0
    private var queue: [Operation] = []
    private(set) var isIdle = true
    /// Whether the rotator chooses further requests by itself.
    var isRestless = false

    /// The service that was deployed together with the set, by the set's serial.
    private(set) var deployed: [Int: String] = [:]

    static let maxReplicas = 4

    /// A verification that names no variable finds new files only after the swap, as on an old kernel.
    static let usualFolder = "/run/secrets"

    private static let services = ["web-a", "first-b", "slow-c", "job-d", "cycle-e"]
    private static let kinds: [String: ProgramKind] = ["slow-c": .slow, "job-d": .job, "cycle-e": .cycle]
    private static let stack = "shop"
    private static let labels: StringMap = [StackLabel.namespace: stack]

    init(_ cluster: ClusterSimulation) { self.cluster = cluster }

    private var world: SimulatedWorld { cluster.world }
    private var store: ReplicatedStore { cluster.rotation?.store ?? ReplicatedStore() }

    func createSources() {
        serial += 1
        let db = PutSecret {
            $0.spec = SecretSpec {
                $0.name = "db"
                $0.hook = "database"
            }
            $0.value = value("db", "good")
        }
        let members: [Operation] = setPieces("good").map { piece in
            switch piece {
            case .secret(let put): .putSecret(put)
            case .config(let put): .putConfig(put)
            case .service(let put): .putService(put)
            }
        }
        enqueue([.putSecret(db)] + members)
    }

    func createServices() {
        enqueue(Self.services.map { name in .putService(PutService { $0.spec = serviceSpec(name) }) })
    }

    /// Gives each of the named services, by default all, one reaction for all its files; their tasks are replaced.
    func replaceServices(_ names: [String] = services, reaction: Reaction?) {
        serial += 1
        enqueue(
            names.map { name in
                .replaceService(
                    ReplaceService {
                        $0.reference = name
                        $0.spec = serviceSpec(name, reaction)
                    })
            })
    }

    func updatePassword(_ quality: String, _ spec: RolloutSpec) {
        serial += 1
        let change = VersionChange { $0.rollout = spec }
        enqueue([
            .replaceSecret(
                ReplaceSecret {
                    $0.reference = "db"
                    $0.value = value("db", quality)
                    $0.change = change
                })
        ])
    }

    func updateSet(_ quality: String, _ spec: RolloutSpec) {
        serial += 1
        deploy(setPieces(quality), spec)
    }

    /// Changes the set and a service that reads it in one deploy.
    ///
    /// - Parameter reaction: for the whole service; `nil`: random ones.
    func deploySet(_ quality: String, with service: String, reaction: Reaction? = nil, _ spec: RolloutSpec) {
        serial += 1
        if !spec.stage { deployed[serial] = service }
        let put = PutService { $0.spec = reaction == nil ? serviceSpec(service) : serviceSpec(service, reaction) }
        deploy(setPieces(quality) + [.service(put)], spec, stack: Self.stack)
    }

    /// Takes the set back as the command line does: with the way back that the store shows.
    func rollBackSet(_ spec: RolloutSpec) {
        guard let cert = try? store.findSecret("cert") else { return }
        let steps = store.rolloutQueries.rollbackSteps(of: cert)
        guard steps.count == RotationChecks.setMembers.count, let own = steps[cert.source] else { return }
        let change = VersionChange {
            $0.rollback = true
            $0.version = own.to
            $0.rollout = spec
            $0.along = steps.filter { $0.source != cert.source }.map { SourceVersion($0.source, $0.to) }
        }
        enqueue([
            .replaceSecret(
                ReplaceSecret {
                    $0.reference = "cert"
                    $0.change = change
                })
        ])
    }

    private func deploy(_ pieces: [PieceContent], _ spec: RolloutSpec, stack: String = "") {
        let id = DeploymentID(random: &world.random)
        let last = DeployStack {
            $0.deployment = id
            $0.pieces = UInt64(pieces.count)
            $0.rollout = spec
            $0.stack = stack
            $0.set = stack.isEmpty
        }
        enqueue(
            pieces.map { piece in
                .putPiece(
                    PutPiece {
                        $0.deployment = id
                        $0.piece = piece
                        $0.set = last.set
                    })
            }
                + [.deployStack(last)])
    }

    func steer(_ action: RolloutAction, _ name: String) {
        enqueue([
            .changeRollout(
                ChangeRollout {
                    $0.reference = name
                    $0.action = action
                })
        ])
    }

    // MARK: - Chance

    private func chooseRequests() {
        let quality = world.pick(["good", "good", "good", "good", "bad", "bad", "fatal", "quit"])
        let name = world.pick(Self.services)
        switch world.below(20) {
        case 0...3: updatePassword(quality, randomSpec())
        case 4...6: updateSet(quality, randomSpec())
        case 7...10: steer(world.pick([.pause, .resume, .resume, .abort]), world.pick(["db", "cert"]))
        case 11:
            let change = VersionChange {
                $0.rollback = true
                $0.rollout = randomSpec()
            }
            enqueue([
                .replaceSecret(
                    ReplaceSecret {
                        $0.reference = "db"
                        $0.change = change
                    })
            ])
        case 12:
            enqueue([
                .replaceService(
                    ReplaceService {
                        $0.reference = name
                        $0.spec = serviceSpec(name)
                    })
            ])
        case 13, 14:
            let replicas = 1 + world.below(UInt64(Self.maxReplicas))
            enqueue([
                .replaceService(
                    ReplaceService {
                        $0.reference = name
                        $0.replicas = replicas
                    })
            ])
        case 15, 16: deploySet(quality, with: name, randomSpec())
        case 17, 18: rollBackSet(randomSpec())
        default:
            let node = world.pick(cluster.workers).host.name
            enqueue([
                .changeNode(
                    ChangeNode {
                        $0.reference = node
                        $0.availability = world.pick([.drain, .active])
                    })
            ])
        }
    }

    private func randomSpec() -> RolloutSpec {
        var pace = UpdateConfig()
        pace.parallelism = world.pick([nil, 0, 1, 2, 3])
        pace.monitorMilliseconds = world.pick([0, 500, 2000])
        pace.delayMilliseconds = world.pick([0, 0, 300])
        pace.maxFailureRatio = world.pick([0, 0, 0.3])
        pace.failureAction = world.pick([.unspecified, .unspecified, .rollback, .pause, .continue])
        return RolloutSpec {
            $0.pace = pace
            $0.canary = world.pick([0, 0, 1])
            $0.stage = world.below(8) == 0
            $0.overlapMilliseconds = world.pick([0, 0, 1000])
            $0.retiresUntold = world.below(8) == 0
        }
    }

    private func randomReaction(to name: String) -> Reaction? {
        var reaction = Reaction()
        switch world.below(7) {
        case 0: reaction.restart = true
        case 1, 2: reaction.signal = "HUP"
        case 3, 4: reaction.command = ["reload"]
        default: break
        }
        if world.below(2) == 0 {
            reaction.verify = ["verify", name, world.below(3) == 0 ? Self.usualFolder : "$CONCLAVE_SECRETS"]
        }
        return reaction.unlessEmpty
    }

    // MARK: - Objects

    private func value(_ name: String, _ quality: String) -> SecretBox {
        SecretBox(text: "\(name) \(serial) \(quality)")
    }

    private func setPieces(_ quality: String) -> [PieceContent] {
        let secrets = ["cert", "key"].map { name in
            PutSecret {
                $0.spec = SecretSpec {
                    $0.name = name
                    $0.labels = Self.labels
                }
                $0.value = value(name, quality)
            }
        }
        let config = PutConfig {
            $0.spec = ConfigSpec {
                $0.name = "conf"
                $0.labels = Self.labels
                if !isRestless || serial % 3 > 0 { $0.templating = .golang }
            }
            $0.data = Bytes(utf8: "conf \(serial) \(quality)" + SimulatedTemplate.text)
        }
        return secrets.map(PieceContent.secret) + [.config(config)]
    }

    /// A spec with random reactions: for each file, or for the service and some of its files.
    private func serviceSpec(_ name: String) -> ServiceSpec {
        let shared = world.below(2) == 0 ? randomReaction(to: "all") : nil
        return serviceSpec(name, shared) { [self] in shared == nil || world.below(4) == 0 ? randomReaction(to: $0) : nil
        }
    }

    private func serviceSpec(_ name: String, _ shared: Reaction?, own reaction: (String) -> Reaction? = { _ in nil })
        -> ServiceSpec
    {
        let kind = Self.kinds[name] ?? .server
        var program = ProgramSpec {
            $0.command = [kind.rawValue, "\(serial)"]
            $0.stopGraceMilliseconds = 1000
            $0.reaction = shared
        }
        program.secrets = ["db", "cert", "key"].map { name in
            SecretReference {
                $0.secretName = name
                $0.target = FileTarget { $0.name = name }
                $0.reaction = reaction(name)
            }
        }
        let password = Optional(TaskSpec { $0.program = program }).files[0]
        if password.reaction?.restart == true, world.below(2) == 0 {
            program.secrets[0].target = FileTarget(variable: "db")
        }
        program.configs = [
            ConfigReference {
                $0.configName = "conf"
                $0.target = FileTarget { $0.name = "conf" }
                $0.reaction = reaction("conf")
            }
        ]
        if (program.secrets[0].reaction ?? shared)?.restart == true {
            program.environment = ["url=" + SimulatedTemplate.text]
        }
        let replicas = kind.ends ? 1 : 1 + world.below(2)
        var spec = ServiceSpec {
            $0.name = name
            $0.labels = Self.labels
            $0.replicated = ReplicatedMode { $0.replicas = replicas }
        }
        var task = TaskSpec { $0.program = program }
        kind.adapt(&task, in: world)
        spec.task = task
        spec.update = UpdateConfig {
            $0.failureAction = .continue
            $0.monitorMilliseconds = 500
        }
        if name.hasPrefix(SimulatedUser.startFirst) { spec.update?.order = .startFirst }
        return spec
    }

    // MARK: - Asking

    private func enqueue(_ operations: [Operation]) {
        queue += operations
        if isIdle { sendNext() }
    }

    func planRequests() {
        world.plan(after: 50_000 + world.below(4_000_000)) { [self] in
            guard isRestless else { return }
            if isIdle { chooseRequests() }
            planRequests()
        }
    }

    private func sendNext() {
        isIdle = queue.isEmpty
        guard !isIdle else { return }
        let operation = queue.removeFirst()
        cluster.noteInStory("the rotator asks: \(String("\(operation)".prefix { $0 != "(" })), serial \(serial)")
        sendRequest(
            Request {
                $0.id = RequestID(random: &world.random)
                $0.timeoutMilliseconds = 5000
                $0.operation = operation
            })
    }

    private func sendRequest(_ request: Request) {
        let retry = { [self] in world.plan(after: 20_000 + world.below(200_000)) { [self] in sendRequest(request) } }
        guard let process = world.pick(cluster.managers).clientProcess() else { return retry() }
        _ = SimulatedClient(process, socket: SimulatedNode.socket, request) { [self] answer in
            if case .failure(let failure) = answer {
                if SimulatedUser.isOutcomeUnknown(failure.code) { return retry() }
                cluster.noteInStory("the rotator is refused: \(failure.message)")
                if failure.code == .invalid {
                    cluster.recordViolation("the rotator is refused: \(failure.message) \(failure.why)")
                }
            }
            sendNext()
        }
    }
}
