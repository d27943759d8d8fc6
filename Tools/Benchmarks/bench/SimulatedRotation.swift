import Bytes
import Cryptography
import Dispatching
import KeyManagement
import Linux
import Model
import Planning
import Sealing
import Store
import Wire

/// A leader's own work for one rotation, with more sessions than one machine can host workers for.
///
/// Store, dispatcher, planner and sealing are the daemon's, on a real loop and its pool. There is no log, and an
/// assignment counts as sent once it is encoded.
final class SimulatedRotation {
    private static let secret = SecretID(high: 1, low: 1)
    private static let rotations = 10

    private let loop: Loop
    private let system: LinuxEnvironment
    private let sessions: Int
    private let sealer: Sealer
    private let key: AgreementKey
    private var bare: BareStore
    private var planner = Planner(generator: SplitMix(seed: 1))
    private var dispatcher: Dispatcher
    private var wake: Moment?
    /// The answers that the workers would give to the assignments sent so far.
    private var confirmations: [Dispatcher.Event] = []
    /// The loop's time in this turn, in all turns, and in the longest one; in nanoseconds.
    private var busy = (turn: UInt64(0), all: UInt64(0), longest: UInt64(0))

    init(_ bench: Bench) {
        loop = bench.loop
        system = LinuxEnvironment(bench.loop)
        sessions = bench.sessions
        var generator = system.makeGenerator()
        key = AgreementKey(random: &generator)
        guard let sealer = Sealer(BareStore.clusterID, keys: ClusterKeyring(random: &generator), epoch: 1) else {
            preconditionFailure("new keys have no payload key")
        }
        self.sealer = sealer
        bare = BareStore(nodes: UInt64(sessions))
        dispatcher = Dispatcher(lease: .seconds(3600), store: bare.store, at: loop.now, generator: SplitMix(seed: 2))
    }

    func run() throws(Failure) {
        Show.print("")
        Show.print(
            "secret update of 1 KiB: \(Self.rotations) times, the leader alone with \(sessions) simulated sessions,")
        Show.print("each with a task; no log, no sockets; from the entry's apply, in ms")
        Show.print("")
        try startTasks()
        var (sent, onLoop, used, longest, confirmed) = (Sample(), Sample(), Sample(), Sample(), Sample())
        for number in 1...Self.rotations {
            let update = UpdateSecret {
                $0.id = Self.secret
                $0.change = VersionChange()
            }
            let (value, begin, processor) = (seal(number), Clock.nanoseconds, Clock.ownProcessor)
            busy = (0, 0, 0)
            commit(.updateSecret(update), sealed: value)
            try awaitAssignments()
            sent.add(Clock.nanoseconds - begin)
            used.add(Clock.ownProcessor - processor)
            onLoop.add(busy.all)
            busy.all = 0
            try confirmAll()
            confirmed.add(busy.all)
            longest.add(busy.longest)
        }
        Rotate.showTable([
            ("sealed and encoded for the last", sent), ("processor time", used), ("of that on the loop", onLoop),
            ("the loop's for the confirmations", confirmed), ("the longest turn", longest),
        ])
    }

    private func startTasks() throws(Failure) {
        let create = CreateSecret {
            $0.id = Self.secret
            $0.spec = SecretSpec { $0.name = "bench" }
        }
        bare.apply(.createSecret(create), sealed: seal(0))
        var spec = ServiceSpec {
            $0.name = "bench"
            $0.global = GlobalMode()
        }
        spec.task = Rotate.task(["/bin/true"], secret: "bench")
        spec.task?.program?.secrets[0].secretID = Self.secret
        bare.apply(
            .createService(
                CreateService {
                    $0.id = ServiceID(high: 1, low: 1)
                    $0.spec = spec
                }))
        while plan() {}
        var generator = system.makeGenerator()
        for task in bare.store.allTasks {
            let report = TaskReport {
                $0.taskID = task.id
                $0.status = bare.status(.running)
            }
            let register = Register {
                $0.sealKey = AgreementKey(random: &generator).publicKey.bytes
                $0.tasks = [report]
            }
            step(.registered(task.nodeID, task.nodeID.high, from: "", register))
        }
        try awaitAssignments()
        try confirmAll()
    }

    private func seal(_ number: Int) -> Bytes {
        var generator = system.makeGenerator()
        return sealer.sealValue(LightRotation.value(number), Self.secret, from: &generator)
    }

    private func awaitAssignments() throws(Failure) {
        guard loop.run(until: { confirmations.count == sessions }, limit: LightFleet.timeout) else {
            throw Failure(.timedOut, "only \(confirmations.count) sessions were sent their value")
        }
    }

    /// Confirmations arrive a hundred a turn, and each turn ends with a plan.
    private func confirmAll() throws(Failure) {
        while !confirmations.isEmpty {
            for _ in 0..<100 { if let event = confirmations.popLast() { step(event) } }
            planInTurns()
        }
        guard bare.store.activeRollouts.allSatisfy({ bare.store.rollouts[$0]?.state == .monitoring }) else {
            throw Failure(.integrity, "the rollout has not taken the confirmations")
        }
    }

    // MARK: - The leader

    private func timed<Result>(_ body: () -> Result) -> Result {
        let begin = Clock.nanoseconds
        defer {
            if busy.turn == 0 {
                loop.atEndOfTurn { [self] in busy = (0, busy.all + busy.turn, max(busy.longest, busy.turn)) }
            }
            busy.turn += Clock.nanoseconds - begin
        }
        return body()
    }

    private func commit(_ command: Command, sealed: Bytes) {
        timed { bare.apply(command, sealed: sealed) }
        step(.sourcesChanged([.secret(Self.secret)]))
        if dispatcher.hasBacklog { endTurn() }
        planInTurns()
    }

    /// As in a daemon, where the next plan waits until the log has taken the last.
    private func planInTurns() {
        while plan() { endTurn() }
        endTurn()
    }

    private func endTurn() {
        var isOver = false
        loop.after(.zero) { isOver = true }
        _ = loop.run { isOver }
    }

    /// Returns whether there is more to plan.
    private func plan() -> Bool {
        timed {
            let changedTasks = dispatcher.takeChangedTasks()
            let plan = planner.plan(
                bare.store, observed: dispatcher.observed, ledger: dispatcher.held, changedTasks: changedTasks,
                at: bare.now)
            if !plan.isEmpty { bare.apply(.changeTasks(plan.command)) }
            return !plan.isEmpty || plan.isPartial
        }
    }

    private func step(_ event: Dispatcher.Event) {
        timed {
            for effect in dispatcher.step(event, store: bare.store, at: loop.now, time: bare.now) { carryOut(effect) }
        }
    }

    private func carryOut(_ effect: Dispatcher.Effect) {
        switch effect {
        case .seal(let node, let session, let requests):
            loop.job { [sealer, key, generator = system.makeGenerator()] in
                var generator = generator
                generator.prefetch(requests.count * Sealer.randomBytes)
                return requests.compactMap {
                    sealer.sealDelivery(
                        $0.envelope, of: $0.secret, version: $0.version, to: $0.task, on: $0.node, sealKey: $0.sealKey,
                        nodeKey: key, from: &generator)
                }
            } done: { [self] in
                step(.sealed(node, session, $0))
            }
        case .send(let channel, .assignment(let assignment)):
            _ = assignment.encoded()
            confirmations.append(.applied(NodeID(high: channel, low: 0), channel, Self.confirmation(of: assignment)))
        case .wakeAt(let moment) where moment < wake ?? moment + .milliseconds(1):
            wake = moment
            loop.after(moment - loop.now) { [self] in
                wake = nil
                step(.wake)
            }
        default: break
        }
    }

    private static func confirmation(of assignment: Assignment) -> AssignmentApplied {
        var applied = AssignmentApplied {
            $0.session = assignment.session
            $0.number = assignment.number
        }
        for case .versions(let due)? in assignment.changes.map(\.thing) {
            applied.held += due.versions.map { given in
                var line = HeldVersion {
                    $0.taskID = due.taskID
                    $0.source = given.source
                    $0.version = given.version
                }
                line.attempt = given.attempt
                line.stage = .swapped
                line.confirmed = true
                return line
            }
        }
        return applied
    }
}
