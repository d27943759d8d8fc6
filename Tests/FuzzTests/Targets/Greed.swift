import Adversaries
import Applying
import Bytes
import ClientAPI
import Dispatching
import Meanings
import Model
import Planning
import Queries
import Raft
import Store
import TestSupport
import Wire
import Worker

extension FuzzTarget {
    /// A greedy user's requests and a hostile worker's messages, from `RequestPlanner` all the way to the agent.
    ///
    /// Every resulting message and entry fits its limit, and the store can be saved and loaded again.
    static let greed = FuzzTarget(
        name: "greed",
        seeds: { randomSeeds(4, bytes: 512) },
        run: { (input) throws(Broken) in
            var cores = unsafe JoinedCores([UInt8](input))
            try cores.play(rounds: min(12, 4 + input.count / 64))
        })
}

/// The cores of a leader and of one agent, joined without drivers: every effect is carried out at once.
private struct JoinedCores {
    private var user: GreedyUser
    private var hostile: HostileWorker
    private var ids = SplitMix(seed: 1)
    private var store = ReplicatedStore()
    private var planner = Planner(generator: SplitMix(seed: 2))
    private var dispatcher = Dispatcher(
        lease: .seconds(60), store: ReplicatedStore(), at: .zero, generator: SplitMix(seed: 3))
    private var agent = Agent(
        description: make { $0.runners = ["process"] }, sealKey: Bytes([UInt8](repeating: 1, count: 32)),
        generator: SplitMix(seed: 4))
    private var toDispatcher: [Dispatcher.Event] = []
    private var toAgent: [Agent.Event] = [.started(adopted: [], managers: [ManagerAddress()])]
    private var now = Moment.zero
    private let node = Bootstrap.founder.node?.id ?? .none
    private var time: Timestamp { Timestamp(seconds: 1000).adding(milliseconds: now.rawValue) }

    init(_ input: [UInt8]) {
        user = GreedyUser(Generator(bytes: input))
        hostile = HostileWorker(Generator(bytes: input.reversed()))
    }

    mutating func play(rounds: Int) throws(Broken) {
        try commit(.bootstrap(.founder))
        for round in 1...rounds {
            try ask()
            let plan = planner.plan(store, observed: dispatcher.observed, at: time)
            try commit(
                .changeTasks(make { ($0.changes, $0.updates, $0.pins) = (plan.changes, plan.updates, plan.pins) }))
            if round.isMultiple(of: 4) { lie() }
            now = now + .seconds(2)
            toAgent.append(.wake)
            toDispatcher.append(.wake)
            while !toAgent.isEmpty || !toDispatcher.isEmpty { try step() }
        }
        _ = try store.reloaded()
    }

    private mutating func ask() throws(Broken) {
        guard let request = try? Request.decode(wiping: user.nextRequest(node: "m1").encodedForWiping()),
            let planned = try? RequestPlanner(store).plan(request, generator: &ids)
        else { return }
        var envelope: [UInt8] = []
        envelope.appendZeros(planned.value?.count ?? 0)
        try commit(planned.command, sealed: Bytes(envelope), request: RequestID(random: &ids))
    }

    private mutating func lie() {
        let (type, body) = hostile.sessionMessage(in: agent.lastSession, about: store.tasks(on: node))
        let event: Dispatcher.Event? =
            switch type {
            case .register: try? .registered(node, 1, from: "", Register.decode(body))
            case .reportTasks: try? .reported(node, 1, ReportTasks.decode(body))
            default: try? .applied(node, 1, AssignmentApplied.decode(body))
            }
        if let event { toDispatcher.append(event) }
    }

    /// A request that is too large for an entry is refused; the cluster's own command would be retried forever.
    private mutating func commit(_ command: Command, sealed: Bytes = Bytes(), request: RequestID = .none) throws(Broken)
    {
        let proposal: Proposal = make {
            ($0.command, $0.time, $0.request, $0.footprintBytes) = (command, time, request, 48 << 20)
        }
        let entry = Entry(term: Term(1), index: store.index.next, body: proposal.encoded(), sealed: sealed)
        guard entry.weight <= Consensus.Settings().maxEntryBytes else {
            return try Broken.unless(request != .none, "the cluster's own entry has \(entry.weight) bytes")
        }
        guard let applied = try? store.apply(entry) else { throw Broken("entry \(entry.index) can't be applied") }
        try Broken.unless(applied.outcome.encodedSize < 4 * Limits.sentenceBytes, "a long answer is remembered")
        if let fault = store.brokenInvariant() { throw Broken(fault) }
        toDispatcher.append(.changed([node]))
    }

    /// The message as its receiver reads it.
    private func sent<M: Message>(_ message: M, elements: Int = Limits.elements) throws(Broken) -> M {
        let body = message.encoded()
        guard body.count <= Limits.messageBytes, let read = try? M.decode(body, elements: elements) else {
            throw Broken("a \(M.self) of \(body.count) bytes does not arrive")
        }
        return read
    }

    private mutating func step() throws(Broken) {
        if toDispatcher.isEmpty {
            for effect in agent.step(toAgent.removeFirst(), at: now) { try carryOut(effect) }
        } else {
            for effect in dispatcher.step(toDispatcher.removeFirst(), store: store, at: now, time: time) {
                try carryOut(effect)
            }
        }
    }

    private mutating func carryOut(_ effect: Dispatcher.Effect) throws(Broken) {
        switch effect {
        case .send(_, .registered(let answer)): toAgent.append(.registered(answer))
        case .send(_, .heartbeatAnswer(let answer)): toAgent.append(.heartbeatAnswered(answer))
        case .send(_, .unregistered(let answer)): toAgent.append(.unregistered(answer))
        case .send(_, .reportAnswer(let answer)): toAgent.append(.reported(answer))
        case .send(_, .assignment(let part)): toAgent.append(.assigned(try sent(part, elements: .max)))
        case .close: toAgent.append(.lost)
        case .seal(_, let session, let requests):
            let values = requests.map { one -> AssignedValue in
                make {
                    ($0.taskID, $0.secretID, $0.version, $0.sealed) = (one.task, one.secret, one.version, one.envelope)
                }
            }
            toDispatcher.append(.sealed(node, session, values))
        case .drain(_, let session): toDispatcher.append(.drained(node, session))
        case .presenceChanged(let nodes):
            // The commit is applied at once, so no node needs a fence.
            let corrections = nodes.compactMap(store.node).compactMap {
                NodeObservation(correcting: $0, to: dispatcher.presence(of: $0.id), at: time)
            }
            if !corrections.isEmpty { try commit(.observeNodes(make { $0.nodes = corrections })) }
        case .commit(_, let session, let report, let changes):
            try commit(.changeTasks(make { $0.changes = changes }))
            toDispatcher.append(.committed(node, session, report: report))
        case .replan, .wakeAt: break
        }
    }

    private mutating func carryOut(_ effect: Agent.Effect) throws(Broken) {
        switch effect {
        case .dial: toAgent.append(.connected)
        case .register(let message): toDispatcher.append(.registered(node, 1, from: "", try sent(message)))
        case .heartbeat(let message): toDispatcher.append(.heartbeat(node, 1, message))
        case .acknowledge(let message): toDispatcher.append(.applied(node, 1, try sent(message)))
        case .report(let message): toDispatcher.append(.reported(node, 1, try sent(message)))
        case .open(let value):
            toAgent.append(
                .opened(
                    value.taskID, value.secretID, version: value.version, SecretBox(SecretBytes(copying: value.sealed)))
            )
        case .prepare(let task, _, _):
            // A runner's errors quote the spec.
            let user = task.spec?.program?.user ?? ""
            toAgent.append(
                .runner(
                    task.id, user.isEmpty ? .prepared(PreparedTask()) : .program(.failed(reason: "no user \(user)"))))
        case .start(let task): toAgent.append(.runner(task, .program(.started(pid: 1))))
        case .publish(let task, let generation, _): toAgent.append(.runner(task, .published(generation: generation)))
        case .check(let task, let number, _):
            toAgent.append(.checked(task, number: number, number == 1 ? .passed : .failed("ill")))
        case .stop(let task, _): toAgent.append(.runner(task, .program(.ended(code: 143, reason: ""))))
        case .cleanUp(let task): toAgent.append(.runner(task, .cleaned))
        case .verify(let task, let generation, _, _), .notify(let task, let generation, _):
            toAgent.append(.runner(task, .actionEnded(generation: generation, CommandResult())))
        case .awaitWithdrawal(let task): toAgent.append(.withdrawn(task))
        case .abandonPreparation: break
        case .awaitIdle(let task, _): toAgent.append(.runner(task, .idle))
        case .readListeners(let task, _): toAgent.append(.runner(task, .listeners(nil)))
        case .prove(let next, _): toAgent.append(.runner(next.taskID, .proved(next.revision, digest: nil)))
        case .watchPlaces, .watchLogins, .noteVolumeRules: break
        case .hangUp, .discard, .forget, .remember, .wakeAt, .view, .releaseHost: break
        }
    }
}
