import Adversaries
import Dispatching
import Managing
import Meanings
import Model
import Node
import NodeAgent
import Platform
import Queries
import Raft
import Store
import Worker

/// A record that an agent was sent a value; it does not hold the value.
struct SentValue: Equatable {
    var node: NodeID
    var secret: SecretID
    var version: UInt64
}

/// The durable index and term that a member last reported, kept even after it left or lost its disk.
struct StoredLog {
    var index: Index
    var term: Term
}

// MARK: - After every event

extension ClusterSimulation {
    /// Checks the invariants of a node that has just had its turn.
    func checkNode(_ node: SimulatedNode) {
        guard let daemon = node.daemon else { return }
        if !daemon.isLocked { node.keys = daemon.inspectedKeys }
        // A member that has just left sent its last messages in the same turn.
        if let member = daemon.member ?? node.member {
            if node.member !== member || node.memberSteps != member.steps { checkMember(member, node) }
            // A leader may send its last deliveries in the turn in which it loses leadership.
            if let leadership = node.leadership { checkDeliveries(by: leadership, member.store, node) }
            if let leadership = daemon.leadership, leadership !== node.leadership {
                node.leadership = leadership
                leadership.reportViolation = { [unowned self] in recordViolation($0) }
                node.deliveries = 0
                checkDeliveries(by: leadership, member.store, node)
            }
        }
        rotation?.checkJointDeploys()
        if let leadership = daemon.leadership { rotation?.checkLedger(leadership.dispatcher.held) }
        if let driver = daemon.agent, let id = daemon.inspectedNode { checkAgentDriver(driver, id, node) }
    }

    private func checkMember(_ member: Member, _ node: SimulatedNode) {
        node.member = member
        node.memberSteps = member.steps
        member.consensus.checkInvariants()
        disks[member.consensus.id] = StoredLog(index: member.consensus.durable, term: member.consensus.durableTerm)
        if member.consensus.isLeader {
            checkLeader(member.consensus, node)
            checkCommit(member.consensus, node)
        }
        if member.store.index != node.index { checkState(member.store, node) }
    }

    private func checkLeader(_ consensus: Consensus, _ node: SimulatedNode) {
        guard node.leadsTerm != consensus.term else { return }
        node.leadsTerm = consensus.term
        let index = node.host.index
        if let other = leaders.updateValue(index, forKey: consensus.term), other != index {
            recordViolation("R1: \(nodes[other].host.name) and \(node.host.name) lead term \(consensus.term)")
        }
        if !isMajority(of: consensus.configuration, { $0.term >= consensus.term }) {
            recordViolation("R2: \(node.host.name) leads term \(consensus.term), which is not durable on a majority")
        }
    }

    /// Checks that a newly committed index is on the disks of a majority, so no member acknowledged it early.
    private func checkCommit(_ consensus: Consensus, _ node: SimulatedNode) {
        guard consensus.commit > committed else { return }
        committed = consensus.commit
        if !isMajority(of: consensus.configuration, { $0.index >= committed }) {
            recordViolation("R6: \(node.host.name) commits \(committed), which is not durable on a majority")
        }
    }

    private func isMajority(of configuration: Configuration, _ holds: (StoredLog) -> Bool) -> Bool {
        [configuration.voters, configuration.outgoing].allSatisfy { half in
            let count = half.count { voter in disks[voter].map(holds) ?? false }
            return half.isEmpty || count * 2 > half.count
        }
    }

    private func checkState(_ store: ReplicatedStore, _ node: SimulatedNode) {
        node.index = store.index
        if let known = states.updateValue(store.stateHash, forKey: store.index), known != store.stateHash {
            recordViolation("S1: \(node.host.name) has another state at \(store.index)")
        }
        if store.index >= committed, !isRestored { checkKeys(store) }
        rotation?.checkStore(store)
        // This check reads the whole store, so it runs only occasionally.
        if store.index.rawValue.isMultiple(of: 16), let rule = store.brokenInvariant() {
            recordViolation("\(node.host.name): \(rule)")
        }
    }

    /// Checks that each value sent since the last check was needed by a task assigned to its receiver (D1).
    private func checkDeliveries(by leadership: Leadership, _ store: ReplicatedStore, _ node: SimulatedNode) {
        let deliveries = leadership.dispatcher.trace.deliveries
        guard node.deliveries != deliveries.count else { return }
        // A long-lived leader drops its oldest deliveries from the trace.
        if node.deliveries > deliveries.count { node.deliveries = 0 }
        for delivery in deliveries[node.deliveries...] {
            delivered += 1
            let task = store.task(delivery.task)
            let needs = task?.spec?.secrets.contains { $0.secretID == delivery.secret } ?? false
            let login = task.flatMap { store.service($0.serviceID)?.spec?.task?.container?.registry?.secretID }
            let proves = task?.successorNode == delivery.node && login == delivery.secret
            if !proves && (task?.nodeID != delivery.node || !needs) || task?.hasEnded == true {
                recordViolation(
                    "D1: node \(delivery.node) was sent \(delivery.secret) for \(delivery.task), which is unneeded")
            }
            if let task, task.kind == .grant,
                store.service(task.serviceID)?.spec?.task?.grant?.nodes.contains("\(delivery.node)") != true
            {
                recordViolation("G1: node \(delivery.node) was sent a value of \(task.serviceName), which lacks it")
            }
            let ranges = store.exposures(of: delivery.secret).first { $0.nodeID == delivery.node }?.versions ?? []
            if !ranges.contains(where: { $0.first <= delivery.version && delivery.version <= $0.last }) {
                recordViolation(
                    "O6: node \(delivery.node) was sent version \(delivery.version) of \(delivery.secret) unrecorded")
            }
            sent[delivery.task, default: []].append(
                SentValue(node: delivery.node, secret: delivery.secret, version: delivery.version))
        }
        node.deliveries = deliveries.count
    }

    private func checkAgentDriver(_ driver: AgentDriver, _ id: NodeID, _ node: SimulatedNode) {
        noteLease(until: driver.agent.lapse, node)
        if driver.agent.events != node.agentEvents {
            node.agentEvents = driver.agent.events
            checkAgent(driver.agent, id, node)
        }
        for task in node.host.shown.keys where !node.tasks.contains(task) && !driver.isDiscarding(task) {
            return recordViolation("W2: \(node.host.name) still shows the files of \(task), which has ended")
        }
    }

    private func checkAgent(_ agent: Agent, _ id: NodeID, _ node: SimulatedNode) {
        let held = agent.unfinishedTasks
        if held != node.tasks {
            node.tasks = held
            checkTaskPlacement(held, id, node)
        }
        for task in held {
            guard let task = agent.task(task) else { continue }
            for value in task.values {
                guard task.task.spec.secretIDs.contains(value.secretID) else {
                    return recordViolation(
                        "D1: \(node.host.name) holds \(value.secretID), which \(task.task.id) does not need")
                }
                rotation?.learnValue(value)
                let trace = SentValue(node: id, secret: value.secretID, version: value.version)
                guard sent[task.task.id]?.contains(trace) == true else {
                    return recordViolation(
                        "D1: \(node.host.name) was never sent version \(value.version) of \(value.secretID)")
                }
            }
        }
    }

    /// Checks that an agent's tasks are assigned to its node and no other: a task never moves (D1).
    private func checkTaskPlacement(_ tasks: [TaskID], _ id: NodeID, _ node: SimulatedNode) {
        guard let store = managers.compactMap({ $0.daemon?.store }).max(by: { $0.index < $1.index }) else { return }
        for task in tasks {
            guard let assigned = store.task(task)?.nodeID, assigned != id, assigned != .none else { continue }
            return recordViolation("D1: \(node.host.name) has \(task), which is assigned to \(assigned)")
        }
    }

    // MARK: - Leases

    private func noteLease(until lapse: Moment?, _ node: SimulatedNode) {
        if node.leaseEnd <= world.now { node.unleasedAt = world.now }
        guard let lapse else { return }
        let end = lapse.rawValue * 1000
        let clock = node.host.clock
        // Drift over the rest of a lease is far below the margin that the agent leaves.
        node.leaseEnd = end > clock ? world.now + (end - clock) : min(node.leaseEnd, world.now)
    }

    /// Checks a task that starts running. Another task of its slot may still run only if that node's lease has lapsed
    /// at some point, so that the node could not be told; the order start-first allows one more.
    func checkProgramStart(started program: SimulatedProgram, on host: SimulatedHost) {
        started += 1
        lastStarts[program.launch.name] = (host.index, world.now)
        // A few milliseconds pass between the agent's request and the program's start.
        let own = nodes[host.index]
        if own.leaseEnd + 50_000 < world.now, own.isRunning {
            recordViolation("D2: \(program.launch.name) starts on \(host.name), which holds no lease")
        }
        let others = nodes.flatMap { node in
            node.host.programs.values.filter { isKept($0, on: node, beside: program) }.map { _ in node }
        }
        guard others.count > (program.launch.name.hasPrefix(SimulatedUser.startFirst) ? 1 : 0) else { return }
        // A greedy user gives a new service the name of one whose tasks are still stopping.
        if program.launch.name.hasPrefix(GreedyUser.prefix) { return }
        let told = others.map { "\($0.host.name), which holds its lease for \(($0.leaseEnd - world.now) / 1000) ms" }
        recordViolation(
            "D2: \(program.launch.name) starts on \(host.name) and runs on \(told.joined(separator: " and on "))")
    }

    /// Whether another task of a program's slot runs on a node that held its lease all the time.
    private func isKept(_ other: SimulatedProgram, on node: SimulatedNode, beside program: SimulatedProgram) -> Bool {
        // A new start-first service does not wait for the tasks of a removed one with its name.
        let startsFirst = program.launch.name.hasPrefix(SimulatedUser.startFirst)
        guard !startsFirst || other.launch.service == program.launch.service else { return false }
        return other.launch.task != program.launch.task && other.launch.name == program.launch.name && other.isAlive
            && !node.isHostile && other.isStarted && node.leaseEnd > world.now && node.unleasedAt <= other.startedAt
    }

    // MARK: - At rest

    /// How the cluster differs from the state that its users left; `nil` if it does not.
    func unsettledReason(_ users: [SimulatedUser]) -> String? {
        let stores = managers.compactMap { $0.daemon?.store }
        guard let leader = managers.first(where: { $0.daemon?.consensus?.hasCommittedOwnTerm == true }),
            let store = leader.daemon?.store, stores.count == managers.count
        else { return "there is no leader" }
        guard stores.allSatisfy({ $0.index == store.index }) else { return "managers are behind" }
        let voters = leader.daemon?.consensus?.configuration.voters ?? []
        guard voters.count == managers.count else { return "\(voters.count) managers of \(managers.count) vote" }
        if stores.contains(where: { $0.stateHash != store.stateHash }) { return "stores differ" }
        for user in users {
            if let what = difference(user, store) { return what }
        }
        let secrets = users.reduce(0) { $0 + $1.secrets.count }
        guard store.secrets.count == secrets else { return "\(store.secrets.count) secrets in place of \(secrets)" }
        let services = users.reduce(0) { $0 + $1.services.count }
        guard store.services.count == services else {
            return "\(store.services.count) services in place of \(services)"
        }
        let wanted = users.reduce(0) { $0 + $1.services.reduce(0) { $0 + Int($1.believed.replicas) } }
        let running = nodes.reduce(0) { $0 + $1.host.programs.values.count { $0.isAlive } }
        guard running == wanted else { return "\(running) tasks run in place of \(wanted)" }
        for node in nodes {
            for task in node.host.shown.keys.sorted() where node.host.programs[task]?.isAlive != true {
                return "\(node.host.name) shows files of \(task), which does not run"
            }
        }
        return nil
    }

    private func difference(_ user: SimulatedUser, _ store: ReplicatedStore) -> String? {
        for secret in user.secrets {
            guard let kept = try? store.findSecret(secret.name) else { return "secret \(secret.name) is lost" }
            guard kept.newest?.number == secret.version else {
                return "\(secret.name) is at \(kept.newest?.number ?? 0) in place of \(secret.version)"
            }
        }
        for service in user.services {
            guard let kept = try? store.findService(service.name) else { return "service \(service.name) is lost" }
            guard kept.spec?.replicated?.replicas == service.believed.replicas else {
                return "\(service.name) has another number of replicas"
            }
            if let what = difference(user, service) { return "\(what) (\(kept.updateStatus?.message ?? "no update"))" }
        }
        return nil
    }

    /// The leader's view of a service's unfinished tasks.
    private func unfinished(_ service: String) -> String {
        guard let leader = managers.first(where: { $0.daemon?.leadership != nil })?.daemon, let store = leader.store,
            let id = try? store.findService(service).id
        else { return "" }
        return store.tasks(of: id).filter { !$0.hasEnded }.map { task in
            let hostName = nodes.first { $0.daemon?.inspectedNode == task.nodeID }?.host.name ?? "\(task.nodeID)"
            let state = leader.observed(task.id).map { "\($0.state)" } ?? "not reported"
            return "; \(task.id) of slot \(task.slot) on \(hostName) is \(state), desired \(task.desired)"
        }.joined()
    }

    /// Whether faults have made every task fail with a secret's newest value, which then does not complete.
    private func wasTakenBack(_ secret: String) -> Bool {
        managers.first?.daemon?.store?.secret(named: secret)?.newest?.rolledBack == true
    }

    /// Compares a service's tasks and their files with its replica count and the newest values.
    private func difference(
        _ user: SimulatedUser, _ service: (name: String, believed: SimulatedUser.BelievedService)
    ) -> String? {
        var slots: Set<String> = []
        for host in nodes.map(\.host) {
            for task in host.programs.keys.sorted() {
                guard let program = host.programs[task], program.isAlive, program.isStarted,
                    program.launch.name.hasPrefix("\(service.name).")
                else { continue }
                let name = program.launch.name
                guard slots.insert(name).inserted else { return "\(name) runs twice" }
                let shown = host.shown[task] ?? [:]
                guard shown.count == service.believed.secrets.count else { return "\(name) shows \(shown.count) files" }
                for secret in service.believed.secrets where !wasTakenBack(secret) {
                    guard shown[secret] == user.secrets.first(where: { $0.name == secret })?.value else {
                        return "\(name) shows another value of \(secret) than the newest"
                    }
                }
            }
        }
        guard slots.count == service.believed.replicas else {
            return "\(slots.count) tasks of \(service.name) run in place of \(service.believed.replicas)"
                + unfinished(service.name)
        }
        return nil
    }
}

extension ClusterSimulation {
    /// For a failure's text: the rollouts that have not ended, and the tasks that they wait for.
    func describeOpenRollouts() -> String {
        guard case .rollouts(let list)? = try? awaitReply(managers[0], .listRollouts(ListObjects())).result else {
            return "there is no list of rollouts"
        }
        return list.rollouts.compactMap { shown in
            guard let rollout = shown.rollout, !rollout.state.hasEnded else { return nil }
            let tasks = shown.waiting.map { "\($0.taskAndNode): \($0.fault?.text ?? "")" }
            return
                "the rollout of \(rollout.name) is \(rollout.state.word) (\(rollout.message)), and waits for \(tasks)"
        }.joined(separator: "; ")
    }
}
