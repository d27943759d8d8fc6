import Adversaries
import Applying
import Bytes
import Meanings
import Model
import Queries
import Store
import TestSupport
import Wire

extension FuzzTarget {
    /// A cluster's life: commands over a few objects, and restarts from a snapshot in between.
    ///
    /// The store keeps its invariants after each command, and a manager that restarts stays equal to one that does not.
    static let commands = FuzzTarget(
        name: "commands",
        seeds: { randomSeeds(32, bytes: 2048) },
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
        var bootstrap = Bootstrap.founder
        bootstrap.cluster?.payloadEpoch = 1
        bootstrap.cluster?.linkEpoch = 1
        bootstrap.cluster?.rootEpoch = 1
        try apply(.bootstrap(bootstrap))
        while !input.isEmpty {
            if below(32) == 1 { restarted = try restarted.reloaded() }
            try apply(drawCommand())
        }
        try Broken.unless(try restarted.stream() == store.stream(), "S1: another state after a restart")
        try store.checkLoaded()
    }

    /// K3: the keys in use stay named, and so does the payload key of every envelope.
    private func checkKeys() throws(Broken) {
        guard let cluster = store.cluster, cluster.keyState != nil else { return }
        let needed = cluster.neededKeys
        func isNamed(_ kind: KeyKind, _ epoch: UInt32) -> Bool {
            epoch == 0 || needed.contains { $0.kind == kind && $0.epoch == epoch }
        }
        for kind in Self.kinds {
            try Broken.unless(isNamed(kind, cluster.epochInUse(kind)), "K3: the \(kind.word) key in use is retired")
        }
        for sealed in store.allSecrets.flatMap(\.versions).map(\.sealed) + cluster.tokens.map(\.sealed) {
            try Broken.unless(isNamed(.payload, ValueEnvelope.epoch(of: sealed)), "K3: an envelope's key is retired")
        }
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
            term: Term(1), index: store.index.next, body: proposal.encoded(), sealed: twist < 28 ? drawEnvelope() : [])
        guard let one = try? store.apply(entry), let other = try? restarted.apply(entry) else {
            throw Broken("entry \(entry.index) can't be applied")
        }
        try Broken.unless(one.outcome == other.outcome, "S1: another answer to entry \(entry.index) after a restart")
        if let fault = store.brokenInvariant() { throw Broken("entry \(entry.index): \(fault)") }
        try checkKeys()
    }

    // MARK: - Commands

    private mutating func drawCommand() -> Command {
        switch below(44) {
        case 32...43: drawRotation()
        case 0: .createSecret(make { ($0.id, $0.spec) = (drawID(), drawSecret()) })
        case 1:
            .updateSecret(
                make { ($0.id, $0.spec, $0.change) = (drawID(), flip() ? drawSecret() : nil, drawVersionChange()) })
        case 2: .removeSecret(make { $0.id = drawID() })
        case 3: .createConfig(make { ($0.id, $0.spec, $0.data) = (drawID(), drawConfig(), [1]) })
        case 4: .removeConfig(make { $0.id = drawID() })
        case 5: .createService(make { ($0.id, $0.spec) = (drawID(), drawService(drawName())) })
        case 6, 7: .updateService(drawUpdate())
        case 8: .updateService(make { ($0.id, $0.rollback) = (drawID(), true) })
        case 9: .removeService(make { $0.id = drawID() })
        case 10: .addNode(make { ($0.node, $0.token) = (drawNode(), flip() ? drawID() : .none) })
        case 11: .updateNode(drawNodeUpdate())
        case 12: .removeNode(make { ($0.id, $0.force) = (drawID(), true) })
        case 13, 14, 15: .changeTasks(make { $0.changes = [drawChange()] })
        case 16, 17: .changeTasks(make { $0.updates = [drawProgress()] })
        case 18, 19: .stagePiece(make { ($0.deployment, $0.piece) = (drawID(), drawPiece()) })
        case 20, 21: .renewNode(drawRenewal())
        case 22...26: .turnKeys(drawKeyRotation())
        case 27, 28: .changeCluster(drawSettings())
        case 29, 30: .rotateToken(make { $0.token = drawToken() })
        default:
            .publishStack(
                make {
                    ($0.deployment, $0.stack, $0.pieces, $0.prune) = (drawID(), "s", below(4), flip())
                    ($0.set, $0.rollout) = (flip(), drawVersionChange().rollout)
                })
        }
    }

    private mutating func drawRotation() -> Command {
        let rollout =
            store.rollouts.isEmpty
            ? Rollout() : pick(store.activeRollouts.compactMap { store.rollouts[$0] } + [store.rollouts.values[0]])
        let secret = store.secrets[drawID()] ?? Secret()
        switch below(8) {
        case 0, 1:
            var spec = secret.spec
            spec?.hook = pick(["", "hook"])
            return .updateSecret(
                make { ($0.id, $0.spec, $0.change) = (secret.id, flip() ? spec : nil, drawVersionChange()) })
        case 2:
            return .updateConfig(
                make { ($0.id, $0.data, $0.change) = (drawID(), [UInt8(below(3))], drawVersionChange()) })
        case 3: return .steerRollout(make { ($0.id, $0.action) = (rollout.id, pick([.pause, .resume, .abort])) })
        case 4:
            let release: Release = make {
                ($0.source, $0.revision, $0.rolloutID) = (
                    secret.source, secret.meta?.revision ?? .zero, secret.standing?.rolloutID ?? .none
                )
            }
            return .changeTasks(make { $0.releases = [release] })
        case 5:
            guard let call = store.dueHooks.first else { fallthrough }
            return .hookResult(
                make {
                    ($0.secretID, $0.version, $0.since, $0.error) = (
                        call.secret, call.version, call.since, pick(["", "no"])
                    )
                })
        default:
            var progress: RolloutProgress = make {
                ($0.id, $0.revision, $0.settles) = (rollout.id, rollout.meta?.revision ?? .zero, flip())
            }
            progress.state = pick([.running, .monitoring, .paused, .completed, .rollingBack, .rolledBack])
            progress.batch = [make { ($0.serviceID, $0.slot) = (drawID(), 1) }]
            return .changeTasks(make { $0.rollouts = [progress] })
        }
    }

    private mutating func drawVersionChange() -> VersionChange {
        make {
            ($0.rollback, $0.version) = (below(6) == 0, below(3))
            $0.rollout = make {
                ($0.stage, $0.canary, $0.overlapMilliseconds) = (below(6) == 0, UInt32(below(2)), pick([0, 1, .max]))
            }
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

    // MARK: - Identity and keys

    private static let kinds: [KeyKind] = [.payload, .link, .root, .unlock]
    private var cluster: Cluster { store.cluster ?? Cluster() }

    private mutating func drawNodeUpdate() -> UpdateNode {
        var update = UpdateNode()
        (update.id, update.role, update.approve) = (drawID(), pick([.unspecified, .worker, .manager]), flip())
        if flip() { update.spec = make { $0.role = pick([.worker, .manager]) } }
        return update
    }

    private mutating func drawRenewal() -> RenewNode {
        var renew = RenewNode()
        renew.id = drawID()
        renew.expected = below(8) == 1 ? drawID() : store.nodes[renew.id]?.serial ?? .none
        guard below(4) != 1 else { return renew }
        renew.next = make { ($0.key, $0.serial, $0.ticketEpoch) = (drawKey(), drawID(), near(cluster.linkEpoch)) }
        (renew.previous, renew.end) = (store.nodes[renew.id]?.credential, drawTime())
        (renew.promote, renew.refusedPromotion) = (flip(), drawName())
        return renew
    }

    private mutating func drawKeyRotation() -> TurnKeys {
        var rotation = TurnKeys()
        guard let state = cluster.keyState else {
            rotation.listed = Self.kinds.dropLast().map { KeyEpoch($0, epoch: 1, commitment: drawKey()) }
            return rotation
        }
        switch below(4) {
        case 0:
            let epoch = near(state.lastEpoch + 1)
            rotation.staged = (state.wanted + [pick(Self.kinds)]).map {
                KeyEpoch($0, epoch: epoch, commitment: drawKey())
            }
        case 1:
            (rotation.activated, rotation.unlockKey) = (near(state.stagedEpoch), drawKey())
            rotation.root = make { ($0.epoch, $0.key) = (near(state.stagedEpoch), drawKey()) }
        case 2:
            rotation.rewraps = [
                make { ($0.secretID, $0.valueID, $0.epoch) = (drawID(), drawID(), near(cluster.payloadEpoch)) }
            ]
        default: rotation.retired = [pick(cluster.oldKeys + state.keys)]
        }
        return rotation
    }

    private mutating func drawSettings() -> ChangeCluster {
        var change = ChangeCluster()
        (change.autolock, change.peerUnlock) = (pick([nil, true, false]), pick([nil, true, false]))
        change.rotate = [pick(Self.kinds + [.log, KeyKind(rawValue: -1)])]
        switch below(8) {
        case 0: change.certificateSeconds = pick([1, 3600, .max])
        case 1: (change.taskHistory, change.auditDays) = (pick([0, 1, .max]), pick([0, 1, .max]))
        case 2: change.unlocked = drawID()
        case 3: change.seenUnlockEpoch = near(cluster.epochInUse(.unlock))
        case 4: change.removePassphrase = true
        case 5:
            change.passphrase = make {
                ($0.key, $0.salt, $0.passes, $0.memoryKiB) = (drawKey(), drawKey().slice(0..<16), near(1), 8)
            }
        default: break
        }
        return change
    }

    private mutating func drawToken() -> JoinToken {
        make {
            ($0.role, $0.handle, $0.publicKey) = (pick([.worker, .manager]), drawID(), drawKey())
            ($0.limited, $0.uses, $0.expires) = (flip(), pick([nil, 0, 1, .max]), drawTime())
        }
    }

    /// An envelope under the payload key in use, or bytes that are none.
    private mutating func drawEnvelope() -> Bytes {
        guard flip() else { return [1, 2, 3] }
        return ValueEnvelope { ($0.suite, $0.epoch, $0.valueID) = (1, cluster.payloadEpoch, drawID()) }.encoded()
    }

    private mutating func drawKey() -> Bytes { Bytes(Array(repeating: input.byte(), count: 32)) }
    private mutating func drawTime() -> Timestamp {
        pick([.zero, Timestamp(seconds: seconds + 9), Timestamp(rawValue: .max)])
    }
    /// Mostly the right number.
    private mutating func near(_ number: UInt32) -> UInt32 { below(8) == 1 ? pick([0, number &+ 1, .max]) : number }

    // MARK: - Objects

    private mutating func drawSecret() -> SecretSpec {
        make { ($0.name, $0.keep, $0.labels[StackLabel.namespace]) = (drawName(), pick([1, 2]), "s") }
    }

    private mutating func drawConfig() -> ConfigSpec {
        make { ($0.name, $0.labels[StackLabel.namespace]) = (drawName(), "s") }
    }

    private mutating func drawNode() -> Node {
        make {
            ($0.id, $0.role, $0.key) = (drawID(), pick([.worker, .manager]), drawKey())
            ($0.ticketEpoch, $0.pending) = (near(cluster.linkEpoch), below(4) == 1)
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
