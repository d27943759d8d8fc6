import Adversaries
import Bytes
import Model
import Store
import TestSupport
import Wire

extension FuzzTarget {
    /// A cluster's life: commands over a few objects, and restarts from a snapshot in between.
    ///
    /// The store keeps its invariants after each command, and a manager that restarts stays equal to one that does not.
    static let commands = FuzzTarget(
        name: "commands",
        seeds: { randomSeeds(32, bytes: 1024) },
        run: { (input) throws(Broken) in
            var life = unsafe StoreLife(Input(input))
            try life.play()
        })
}

/// Two managers' stores, and the input that drives them. IDs and names are few, so that commands collide.
private struct StoreLife {
    private var input: Input
    private var store = ReplicatedStore()
    private var restarted = ReplicatedStore()
    private var seconds: UInt64 = 1000

    init(_ input: Input) { self.input = input }

    mutating func play() throws(Broken) {
        try apply(.bootstrap(.founder))
        while !input.isEmpty {
            if below(32) == 1 { restarted = try restarted.reloaded() }
            try apply(drawCommand())
        }
        try Broken.unless(try restarted.stream() == store.stream(), "S1: another state after a restart")
        try store.checkLoaded()
    }

    private mutating func apply(_ command: Command) throws(Broken) {
        // Now and then a staged stack expires, or a request is repeated.
        let twist = below(32)
        seconds += twist == 1 ? 601 : 1
        var proposal = Proposal()
        proposal.time = Timestamp(seconds: seconds)
        if twist == 2 { proposal.request = drawID() }
        proposal.command = command
        // The bound is so small that some services are refused.
        proposal.footprintBytes = 24_000
        let entry = Entry(
            term: Term(1), index: store.index.next, body: proposal.encoded(), sealed: twist < 28 ? [1, 2, 3] : [])
        guard let one = try? store.apply(entry), let other = try? restarted.apply(entry) else {
            throw Broken("entry \(entry.index) can't be applied")
        }
        try Broken.unless(one.outcome == other.outcome, "S1: another answer to entry \(entry.index) after a restart")
        if let fault = store.brokenInvariant() { throw Broken("entry \(entry.index): \(fault)") }
    }

    // MARK: - Commands

    private mutating func drawCommand() -> Command {
        switch below(21) {
        case 0: .createSecret(make { ($0.id, $0.spec) = (drawID(), drawSecret()) })
        case 1: .updateSecret(make { ($0.id, $0.spec) = (drawID(), flip() ? drawSecret() : nil) })
        case 2: .removeSecret(make { $0.id = drawID() })
        case 3: .createConfig(make { ($0.id, $0.spec, $0.data) = (drawID(), drawConfig(), [1]) })
        case 4: .removeConfig(make { $0.id = drawID() })
        case 5: .createService(make { ($0.id, $0.spec) = (drawID(), drawService(drawName())) })
        case 6, 7: .updateService(drawUpdate())
        case 8: .updateService(make { ($0.id, $0.rollback) = (drawID(), true) })
        case 9: .removeService(make { $0.id = drawID() })
        case 10: .addNode(make { $0.node = drawNode() })
        case 11: .updateNode(make { ($0.id, $0.role) = (drawID(), pick([.worker, .manager])) })
        case 12: .removeNode(make { ($0.id, $0.force) = (drawID(), true) })
        case 13, 14, 15: .changeTasks(make { $0.changes = [drawChange()] })
        case 16, 17: .changeTasks(make { $0.updates = [drawProgress()] })
        case 18, 19: .stagePiece(make { ($0.deployment, $0.piece) = (drawID(), drawPiece()) })
        default:
            .publishStack(make { ($0.deployment, $0.stack, $0.pieces, $0.prune) = (drawID(), "s", below(4), flip()) })
        }
    }

    private mutating func drawUpdate() -> UpdateService {
        var update = UpdateService()
        update.id = drawID()
        let held = store.services[update.id]
        update.spec = below(4) == 1 ? held?.spec : drawService(flip() ? drawName() : held?.name ?? "")
        return update
    }

    private mutating func drawChange() -> TaskChange {
        var change = TaskChange()
        change.id = drawID()
        if store.tasks[change.id] == nil {
            var task = StoredTask()
            (task.serviceID, task.slot) = (drawID(), 1)
            task.serviceRevision = revision(of: task.serviceID)
            if flip() { task.spec = store.services[task.serviceID]?.previousSpec?.task }
            change.create = task
        }
        change.nodeID = drawID()
        change.desired = pick([.unspecified, .running, .shutdown, .remove])
        change.status = make { $0.state = pick([.pending, .running, .failed, .shutdown]) }
        change.remove = flip()
        return change
    }

    private mutating func drawProgress() -> UpdateProgress {
        var progress = UpdateProgress()
        progress.serviceID = drawID()
        progress.specRevision = revision(of: progress.serviceID)
        let state: UpdateState = pick([
            .updating, .paused, .completed, .rollbackStarted, .rollbackPaused, .rollbackCompleted,
        ])
        progress.status = make { $0.state = state }
        progress.rollback = state == .rollbackStarted
        return progress
    }

    private mutating func drawPiece() -> StagedPiece {
        switch below(3) {
        case 0: .secret(make { ($0.id, $0.spec, $0.current) = (drawID(), drawSecret(), below(3)) })
        case 1: .config(make { ($0.id, $0.spec, $0.data) = (drawID(), drawConfig(), [2, 3]) })
        default: .service(make { ($0.id, $0.spec) = (drawID(), drawService(drawName())) })
        }
    }

    // MARK: - Objects

    private mutating func drawSecret() -> SecretSpec {
        make { ($0.name, $0.keep, $0.labels[StackLabel.namespace]) = (drawName(), pick([1, 2]), "s") }
    }

    private mutating func drawConfig() -> ConfigSpec {
        make { ($0.name, $0.labels[StackLabel.namespace]) = (drawName(), "s") }
    }

    private mutating func drawNode() -> Node {
        make {
            ($0.id, $0.role, $0.key) = (
                drawID(), pick([.worker, .manager]), Bytes(Array(repeating: input.byte(), count: 32))
            )
        }
    }

    private mutating func drawService(_ name: String) -> ServiceSpec {
        var program = ProgramSpec()
        program.command = ["/bin/true"]
        if let secret = store.secrets[drawID()] {
            var reference = SecretReference()
            (reference.secretID, reference.secretName) = (secret.id, secret.name)
            reference.version = pick([0] + secret.versions.map(\.number))
            reference.target = make { $0.name = "secret" }
            program.secrets = [reference]
        }
        if let config = store.configs[drawID()] {
            var reference = ConfigReference()
            (reference.configID, reference.configName) = (config.id, config.name)
            reference.target = make { $0.name = "config" }
            program.configs = [reference]
        }
        var spec = ServiceSpec()
        (spec.name, spec.labels[StackLabel.namespace]) = (name, "s")
        spec.task = make { $0.program = program }
        spec.replicated = make { $0.replicas = below(2) }
        return spec
    }

    private func revision(of service: ServiceID) -> Index { store.services[service]?.meta?.specRevision ?? .zero }

    // MARK: - Choices

    private mutating func below(_ bound: Int) -> UInt64 { UInt64(Int(input.byte()) % bound) }
    private mutating func flip() -> Bool { below(2) == 1 }
    private mutating func pick<T>(_ choices: [T]) -> T { choices[Int(below(choices.count))] }
    private mutating func drawID<Kind>() -> ID<Kind> { ID(high: 1, low: below(3)) }
    /// The last name is the Kelvin sign, which Swift compares equal to `K`.
    private mutating func drawName() -> String { pick(["a", "b", "k", "K", "\u{212a}"]) }
}
