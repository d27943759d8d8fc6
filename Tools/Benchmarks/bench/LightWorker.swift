import Bytes
import Cryptography
import Identity
import Link
import Logging
import Meanings
import Model
import Platform
import Sealing
import Transport
import Wire
import Worker

/// A worker without a disk or programs, of which thousands fit into one process.
///
/// Its `Agent` and `Links` are the daemon's, so it shakes hands, registers, sends heartbeats, follows redirects and
/// backs off as a real worker does. It opens the values of its tasks, but the tasks run and get their files only in
/// name. This class stands in for `LocalNode` and `AgentDriver`.
final class LightWorker {
    /// Counts over all workers.
    final class Tally {
        /// The sessions that are active now, by manager.
        fileprivate(set) var sessions: [NodeID: Int] = [:]
        /// The handshakes that a worker finished, by manager.
        fileprivate(set) var handshakes: [NodeID: Int] = [:]
    }

    private let host: LightHost
    private let holder: KeyHolder
    private let links: Links
    private let tally: Tally
    private let sealKey: AgreementKey
    private var agent: Agent
    /// The link of the agent's session.
    private var peer: Peer?
    /// The manager whose link the agent waits for.
    private var awaited: NodeID?
    /// The manager under which `tally` counts this worker's session.
    private var counted: NodeID?
    private var alarm: (moment: Moment, timer: any Timer)?
    private var onHandshake: (() -> Void)?
    private var session = SessionID.none
    private var onHeartbeat: (() -> Void)?
    private var onSession: (() -> Void)?
    private var isStopped = false

    /// `LocalNode.linkTimeout`.
    private static let linkTimeout = Duration.seconds(2)

    /// Starts a worker that has joined.
    init(_ holder: KeyHolder, on host: LightHost, _ tally: Tally) {
        self.host = host
        self.holder = holder
        self.tally = tally
        var generator = host.makeGenerator()
        links = Links(environment: host, logger: Logger(level: .error), holder: holder)
        sealKey = AgreementKey(random: &generator)
        agent = Agent(
            description: .light(holder.identity.name), sealKey: sealKey.publicKey.bytes,
            generator: SplitMix(seed: host.time.random()))
        links.events = self
        stepAgent(.started(adopted: [], managers: holder.identity.managers))
    }

    func stopWorker() {
        isStopped = true
        links.closeAllLinks()
    }

    /// Shakes hands with a manager beside the session, and hangs up; `done` is also called after a failure.
    func shakeHands(with manager: NodeID, at address: String, done: @escaping () -> Void) {
        onHandshake = done
        links.dialNode(manager, address) { [weak self] in self?.onHandshake.take()?() }
    }

    /// Sends a heartbeat ahead of the agent's own. Without a session, `done` waits for the agent's next heartbeat.
    func sendHeartbeat(done: @escaping () -> Void) {
        onHeartbeat = done
        if agent.isActive { carryOut(.heartbeat(Heartbeat { $0.session = session })) }
    }

    /// Ends the link; `done` is called when the agent has a new link and a new session.
    func reconnect(done: @escaping () -> Void) {
        onSession = done
        carryOut(.hangUp)
        stepAgent(.lost)
    }

    private func stepAgent(_ event: Agent.Event) {
        guard !isStopped else { return }
        for effect in agent.step(event, at: host.time.now, time: host.time.wallClock) { carryOut(effect) }
        let manager = agent.isActive ? peer?.node : nil
        guard manager != counted else { return }
        if let counted { tally.sessions[counted, default: 0] -= 1 }
        if let manager { tally.sessions[manager, default: 0] += 1 }
        counted = manager
    }

    private func carryOut(_ effect: Agent.Effect) {
        switch effect {
        case .dial(let manager): host.dials.enqueueDial { [self] in if !isStopped { dialManager(manager) } }
        case .hangUp:
            awaited = nil
            peer.take()?.closeChannel()
        case .register(let register): peer?.sendFrame(.register, register.encoded())
        case .heartbeat(let heartbeat): peer?.sendFrame(.heartbeat, heartbeat.encoded())
        case .acknowledge(let applied): peer?.sendFrame(.assignmentApplied, applied.encoded())
        case .remember(let managers): holder.identity.managers = managers
        case .wakeAt(let moment):
            if let alarm, alarm.moment <= moment { return }
            alarm?.timer.cancel()
            let timer = host.time.after(max(.zero, moment - host.time.now)) { [weak self] in
                self?.alarm = nil
                self?.stepAgent(.wake)
            }
            alarm = (moment, timer)
        case .report(let report): peer?.sendFrame(.reportTasks, report.encoded())
        case .open(let value): openDelivery(value)
        case .prepare(let task, _, _): answerAsRunner(task.id, .prepared(PreparedTask()))
        case .start(let id): answerAsRunner(id, .program(.started(pid: 1)))
        case .publish(let id, let generation, _):
            answerAsRunner(id, .published(generation: generation))
        case .stop(let id, _): answerAsRunner(id, .program(.ended(code: 0, reason: "")))
        case .cleanUp(let id): answerAsRunner(id, .cleaned)
        case .forget, .view, .releaseHost, .awaitWithdrawal, .awaitIdle, .readListeners, .prove, .watchPlaces,
            .watchLogins,
            .noteVolumeRules,
            .abandonPreparation:
            break
        case .verify, .discard, .notify, .check:
            preconditionFailure("a light worker was given a task with a reaction or a health check")
        }
    }

    /// As `LocalNode.openDelivery`.
    private func openDelivery(_ value: AssignedValue) {
        let destination = Destination(
            clusterID: holder.identity.clusterID, secretID: value.secretID, version: value.version,
            taskID: value.taskID,
            nodeID: holder.identity.nodeID)
        let sender = peer?.remoteKey
        host.time.atEndOfTurn { [self] in
            let opened = try? SealedDelivery.decode(value.sealed).open(by: sealKey, destination: destination)
            let box = opened?.sender == sender ? opened?.value : nil
            stepAgent(.opened(value.taskID, value.secretID, version: value.version, box))
        }
    }

    /// The answer waits until the agent's other effects have been carried out.
    private func answerAsRunner(_ id: TaskID, _ event: Agent.RunnerEvent) {
        host.time.atEndOfTurn { [self] in stepAgent(.runner(id, event)) }
    }

    private func dialManager(_ manager: ManagerAddress) {
        peer = nil
        if let open = links.peers[manager.nodeID], open.isOpen { return attachSession(open) }
        awaited = manager.nodeID
        let giveUp = { [weak self] in
            guard let self, awaited == manager.nodeID else { return }
            awaited = nil
            stepAgent(.lost)
        }
        links.dialNode(manager.nodeID, manager.address) { [host] in host.time.atEndOfTurn(giveUp) }
        host.time.after(Self.linkTimeout, giveUp)
    }

    private func attachSession(_ open: Peer) {
        awaited = nil
        peer = open
        host.time.atEndOfTurn { [weak self] in if self?.peer === open { self?.stepAgent(.connected) } }
    }
}

// MARK: - Links

extension LightWorker: LinksEvents {
    func linkOpened(_ opened: Peer) {
        tally.handshakes[opened.node, default: 0] += 1
        if awaited != nil { attachSession(opened) } else if onHandshake != nil { opened.closeChannel() }
        onHandshake.take()?()
    }

    func linkClosed(_ closed: Peer) {
        guard peer === closed else { return }
        peer = nil
        stepAgent(.lost)
    }

    func frameReceived(_ message: FramedMessage, from sender: Peer) {
        func deliver<Body: Message>(_ event: (Body) -> Agent.Event) {
            if sender === peer, let body = try? Body.decode(message.body) { stepAgent(event(body)) }
        }
        switch message.type {
        case .registered:
            deliver { (answer: Registered) in
                session = answer.session
                return .registered(answer)
            }
            onSession.take()?()
        case .redirect: deliver(Agent.Event.redirected)
        case .heartbeatAnswer:
            deliver(Agent.Event.heartbeatAnswered)
            onHeartbeat.take()?()
        case .unregistered: deliver(Agent.Event.unregistered)
        case .assignment: deliver(Agent.Event.assigned)
        case .reportTasksAnswer: deliver(Agent.Event.reported)
        default: break
        }
    }

    // A worker has no table, and accepts no connections.
    var isManager: Bool { false }
    var heardLeader: NodeID? { nil }
    var tableIndex: Index { .zero }
    var tableRoots: [RootTransition] { [] }
    func row(of node: NodeID) -> Node? { nil }
    func joinToken(_ handle: Handle) -> JoinSecret? { nil }
    func linkKey(_ epoch: UInt32) -> SecretBox? { nil }
    func unlockRequestKey(of node: NodeID, epoch: UInt32) -> SecretBox? { nil }
    func unlockAsked(by node: NodeID, epoch: UInt32, peer: Peer) {}
    func readmissionAsked(with ticket: Handle, peer: Peer) {}
    func managerTurnedAway(_ manager: CertifiedNode, _ peer: Peer) {}
    func joinerArrived(_ enrol: Enrol, token: Handle, peer: Peer) {}
}
