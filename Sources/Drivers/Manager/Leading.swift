import Bytes
import Dispatching
import Identity
import Link
import Logging
import Model
import Planning
import Primitives
import Raft
import Sealing
import Seams
import Store
import Wire

/// What only the leader does, for as long as it leads: planning, dispatching, bringing in members.
package final class Leading {
    unowned let manager: Manager
    let environment: any Environment
    private(set) var dispatcher: Dispatcher
    package var trace: DeliveryTrace { dispatcher.trace }
    private var planner: Planner
    /// When its process was last known to run.
    private var seenAt: Moment
    /// When it last planned, by either clock.
    private var planned: (wall: Timestamp, at: Moment)?
    private var ports: [UInt64: Port] = [:]
    private var isPlanning = false
    private var isPlanDue = false
    private var isResting = false
    private var isPlanQueued = false
    private var planTimer: (any Seams.Timer)?
    private var wakeTimer: (any Seams.Timer)?
    private var wakeMoment: Moment?
    private(set) var isStopped = false
    private var isBootstrapping = false
    /// A change of the members is under way.
    var isChanging = false
    /// Members that were taken away, until their rows must say so.
    var released: [MemberID: Moment] = [:]
    /// Learners whose approval is under way.
    var isApproving: Set<NodeID> = []
    /// When each manager is to be sent the cluster's keys once more.
    var keysDue: [NodeID: Moment] = [:]
    /// The link over which each manager last said that it has them.
    var keyHolders: [NodeID: UInt64] = [:]

    init(_ manager: Manager) {
        self.manager = manager
        environment = manager.environment
        let lease = manager.store.cluster?.spec?.leaseMilliseconds ?? 0
        dispatcher = Dispatcher(
            lease: .milliseconds(lease == 0 ? Self.leaseMilliseconds : lease), store: manager.store,
            at: manager.environment.time.now, generator: SplitMix(seed: manager.environment.time.random()),
            caution: environment.caution)
        planner = Planner(generator: SplitMix(seed: manager.environment.time.random()), caution: environment.caution)
        seenAt = manager.environment.time.now
    }

    /// How long a worker may act unheard, unless the cluster's spec says otherwise.
    static let leaseMilliseconds: UInt64 = 5_000

    func start() {
        bootstrap()
        step(.flush)
        replan()
        tend()
    }

    func stop() {
        isStopped = true
        planTimer?.cancel()
        wakeTimer?.cancel()
        // Whoever has a session here must look for the next leader.
        var redirect = Redirect()
        redirect.managers = manager.store.managerAddresses
        for number in ports.keys.sorted() { ports[number]?.sendFrame(.redirect, redirect.encoded()) }
        ports = [:]
    }

    func propose(
        _ command: Command, sealed: Bytes = Bytes(), done: @escaping (Result<Applied, Failure>) -> Void = { _ in }
    ) {
        var proposal = Proposal()
        var actor = Actor()
        actor.kind = .cluster
        proposal.actor = actor
        proposal.time = environment.time.wallClock
        proposal.command = command
        manager.member.proposeEntry(proposal, sealed: sealed, done: done)
    }

    /// A founder's first command: the cluster and itself, made from what its identity and keyring already hold.
    private func bootstrap() {
        guard manager.store.cluster == nil, manager.identity.founder, !isBootstrapping else { return }
        isBootstrapping = true
        do throws(Failure) {
            let command = try manager.makeBootstrap()
            propose(.bootstrap(command)) { [weak self] result in
                self?.isBootstrapping = false
                if case .failure(let failure) = result {
                    self?.manager.logger.error("the cluster could not be initialized: \(failure.message)")
                }
            }
        } catch {
            manager.haltProcess(error)
        }
    }
}

// MARK: - Planning

extension Leading {
    /// The planner should look, once this turn's changes are in.
    func replan() {
        guard !isStopped else { return }
        isPlanDue = true
        guard !isPlanning, !isPlanQueued else { return }
        isPlanQueued = true
        environment.time.atEndOfTurn { [weak self] in
            guard let self else { return }
            isPlanQueued = false
            environment.caution.performUnlessOmitted(Duty(.planning), plan)
        }
    }

    /// Whether the wall clock was set since the last time.
    private func hasClockJumped(to wall: Timestamp) -> Bool {
        let now = environment.time.now
        defer { planned = (wall, now) }
        guard let planned else { return false }
        let expected = planned.wall.adding(milliseconds: (now - planned.at).milliseconds)
        let apart = max(wall, expected).rawValue - min(wall, expected).rawValue
        return apart > 1_000_000_000
    }

    private func plan() {
        guard isPlanDue, !isPlanning, !isResting, !isStopped, manager.store.cluster != nil else { return }
        isPlanDue = false
        guard !dispatcher.awaitsNode(manager.store) else { return planLater() }
        let now = environment.time.wallClock
        if hasClockJumped(to: now) {
            // What it waits for by the old time may be long over, or never come.
            planner = Planner(generator: SplitMix(seed: environment.time.random()), caution: environment.caution)
        }
        let plan = planner.plan(
            manager.store, observed: dispatcher.observed, news: dispatcher.takeChangedTasks(), at: now)
        planTimer?.cancel()
        if let wake = plan.wakeAt {
            let delay = wake.rawValue > now.rawValue ? (wake.rawValue - now.rawValue) / 1_000_000 + 1 : 1
            planTimer = environment.time.after(.milliseconds(min(delay, 60_000))) { [weak self] in self?.replan() }
        }
        if plan.isPartial { isPlanDue = true }
        if plan.lookedTasks >= PlanLimits.lookedTasks / 2 { rest() }
        guard !plan.isEmpty else { return }
        isPlanning = true
        var command = ChangeTasks()
        command.changes = plan.changes
        command.updates = plan.updates
        command.pins = plan.pins
        propose(.changeTasks(command)) { [weak self] result in
            guard let self else { return }
            isPlanning = false
            if case .failure = result { planLater() }
            if isPlanDue { replan() }
        }
    }

    /// Leaves the loop to consensus and to requests after a long plan: such plans in a row would cost the leader its term.
    private func rest() {
        isResting = true
        // The rest counts from the next turn, since the clock stands still within this one.
        environment.time.after(.zero) { [weak self] in
            self?.environment.time.after(Member.tick * 2) { [weak self] in
                self?.isResting = false
                if self?.isPlanDue == true { self?.replan() }
            }
        }
    }

    /// What could not be proposed is still to be done: the planner keeps in mind what it planned for.
    private func planLater() {
        planTimer?.cancel()
        planTimer = environment.time.after(.milliseconds(500)) { [weak self] in self?.replan() }
    }
}

// MARK: - Dispatching

extension Leading {
    func step(_ event: Dispatcher.Event) {
        guard !isStopped else { return }
        let effects = dispatcher.step(
            event, store: manager.store, at: environment.time.now, time: environment.time.wallClock)
        for effect in effects { carryOut(effect) }
    }

    func session(_ message: FramedMessage, from port: Port) {
        ports[port.number] = port
        let (node, channel) = (port.node, port.number)
        switch message.type {
        case .register:
            guard let register = try? Register.decode(message.body) else { return port.closeChannel() }
            step(.registered(node, channel, from: port.host, register))
        case .heartbeat:
            guard let heartbeat = try? Heartbeat.decode(message.body) else { return port.closeChannel() }
            step(.heartbeat(node, channel, heartbeat))
        case .assignmentApplied:
            guard let applied = try? AssignmentApplied.decode(message.body) else { return port.closeChannel() }
            step(.applied(node, channel, applied))
        case .reportTasks:
            guard let report = try? ReportTasks.decode(message.body) else { return port.closeChannel() }
            step(.reported(node, channel, report))
        default: break
        }
    }

    func closed(_ port: Port) {
        guard ports.removeValue(forKey: port.number) != nil else { return }
        step(.channelLost(port.node, port.number))
    }

    /// The channel of a node's session.
    func port(of node: NodeID) -> Port? { dispatcher.channel(of: node).flatMap { ports[$0] } }

    private func carryOut(_ effect: Dispatcher.Effect) {
        switch effect {
        case .send(let channel, let message):
            guard let port = ports[channel] else { return }
            switch message {
            case .registered(let answer): port.sendFrame(.registered, answer.encoded())
            case .heartbeatAnswer(let answer): port.sendFrame(.heartbeatAnswer, answer.encoded())
            case .unregistered(let answer): port.sendFrame(.unregistered, answer.encoded())
            case .assignment(let assignment):
                logDeliveries(assignment, to: port.node)
                environment.caution.during(dispatcher.duty(sendingTo: port.node)) {
                    port.sendFrame(.assignment, assignment.encoded())
                }
            case .reportAnswer(let answer): port.sendFrame(.reportTasksAnswer, answer.encoded())
            }
        case .close(let channel, let failure):
            guard let port = ports.removeValue(forKey: channel) else { return }
            // The link to another manager carries more than its agent's session.
            if port.role == .worker {
                port.closeChannel(failure)
            } else {
                port.sendFrame(.redirect, Redirect().encoded())
            }
        case .seal(let node, let session, let requests): seal(node, session, requests)
        case .drain(let node, let session): drain(node, session, pause: .milliseconds(1))
        case .observe(let observations):
            var command = ObserveNodes()
            command.nodes = observations
            propose(.observeNodes(command)) { [weak self] result in
                switch result {
                case .success:
                    let down = observations.filter { $0.status?.state == .down }
                    if !down.isEmpty { self?.step(.observed(down.map(\.id))) }
                case .failure: self?.step(.notObserved(observations.map(\.id)))
                }
            }
        case .commit(let node, let session, let report, let changes):
            var command = ChangeTasks()
            command.changes = changes
            propose(.changeTasks(command)) { [weak self] result in
                switch result {
                case .success: self?.step(.committed(node, session, report: report))
                case .failure: self?.step(.notCommitted(node, session))
                }
            }
        case .replan: replan()
        case .wakeAt(let moment): wake(at: moment)
        }
    }

    /// Looks less and less often at a node that reads slowly.
    private func drain(_ node: NodeID, _ session: SessionID, pause: Duration) {
        guard let port = port(of: node) else { return }
        environment.time.after(pause) { [weak self, weak port] in
            guard let self, let port, port.isOpen else { return }
            if port.queuedBytes <= Multiplexer.aheadBytes { return step(.drained(node, session)) }
            drain(node, session, pause: min(pause * 2, .milliseconds(50)))
        }
    }

    /// Says which version of which secret goes to which node for which task: what `DeliveryTrace` keeps.
    private func logDeliveries(_ assignment: Assignment, to node: NodeID) {
        guard manager.logger.level <= .debug else { return }
        for case .value(let value)? in assignment.changes.map(\.thing) {
            manager.logger.debug(
                "sending a value",
                [
                    "node": "\(node)", "task": "\(value.taskID)", "secret": "\(value.secretID)",
                    "version": "\(value.version)",
                ])
        }
    }

    private func wake(at moment: Moment) {
        if let wakeMoment, wakeMoment <= moment, wakeMoment > environment.time.now { return }
        wakeTimer?.cancel()
        wakeMoment = moment
        let delay = max(.milliseconds(1), moment - environment.time.now)
        wakeTimer = environment.time.after(delay) { [weak self] in
            guard let self else { return }
            wakeMoment = nil
            noticePause()
            step(.wake)
        }
    }

    /// A process that stood still has not read what nodes sent meanwhile: nobody was silent, and all have the time to come
    /// back that a new leader gives them.
    func noticePause() {
        let now = environment.time.now
        if now > seenAt + Self.longestPause { dispatcher.extendAllLeases(at: now) }
        seenAt = now
    }

    /// Between two looks on a machine that is only busy.
    private static let longestPause = Duration.seconds(2)

    /// Values that one job seals, a few milliseconds of work: the processors share what one node waits for.
    private static let sealedTogether = 16

    /// Opens each value and seals it to its worker, off the loop: plaintext exists for one delivery at a time (D3).
    private func seal(_ node: NodeID, _ session: SessionID, _ requests: [Dispatcher.SealRequest]) {
        guard let sealer = manager.keys.sealer else { return }
        var sealed: [(Dispatcher.SealRequest, Bytes?)] = []
        for start in stride(from: 0, to: requests.count, by: Self.sealedTogether) {
            let part = requests[start..<min(start + Self.sealedTogether, requests.count)]
            let generator = environment.makeGenerator()
            environment.work.job(
                { () -> [(Dispatcher.SealRequest, Bytes?)] in
                    var generator = generator
                    return part.map { request in
                        let sealed = sealer.sealDelivery(
                            request.envelope, of: request.secret, version: request.version, to: request.task,
                            on: request.node, sealKey: request.sealKey, from: &generator)
                        return (request, sealed)
                    }
                },
                done: { [weak self] results in
                    sealed += results
                    if sealed.count == requests.count { self?.sealed(node, session, sealed) }
                })
        }
    }

    private func sealed(_ node: NodeID, _ session: SessionID, _ results: [(Dispatcher.SealRequest, Bytes?)]) {
        guard !isStopped else { return }
        let values = results.compactMap { request, sealed -> AssignedValue? in
            guard let sealed else { return nil }
            var value = AssignedValue()
            value.taskID = request.task
            value.secretID = request.secret
            value.version = request.version
            value.sealed = sealed
            return value
        }
        step(.sealed(node, session, values))
    }
}
