import Meanings
import Model
import Node
import NodeAgent
import Store
import Worker

/// The containers that use grants on all hosts, and the database whose passwords they read at a start or a reload.
final class SimulatedConsumers: ProgramBehaviour {
    struct Container {
        let name: String
        let hostIndex: Int
        let position: GrantPosition
        /// `nil`: it waits for its folder.
        var run: Run?
    }

    struct Run {
        let folder: TaskID
        /// Changes when the host shuts down or boots.
        let uptime: Int
        let started: Timestamp
        var password: [UInt8]
    }

    /// The grants that never lose a node, so that nothing may take a password from their consumers.
    static let steady = ["told", "untold"]

    private unowned let cluster: ClusterSimulation
    var containers: [Container] = []
    private(set) var validPasswords: Set<[UInt8]> = []
    /// The versions of `told` whose rollouts have reached a folder. Without any folder, a version completes untried.
    private var offered: Set<UInt64> = []
    private(set) var starts = 0
    private(set) var reloads = 0
    private(set) var retirements = 0

    init(_ cluster: ClusterSimulation) { self.cluster = cluster }

    /// All nodes but the first have the volume plugin.
    static func hasPlugin(_ node: SimulatedNode) -> Bool { node.host.index > 0 }

    /// Lets each node look at its containers five times a second.
    func planLooks() {
        cluster.world.plan(after: 200_000) { [weak self] in
            guard let self else { return }
            checkContainers()
            checkCanaries()
            for node in cluster.nodes where node.isRunning {
                guard let process = node.process else { continue }
                cluster.world.plan(after: 0, in: process) { [weak self] in self?.lookAtContainers(on: node) }
            }
            planLooks()
        }
    }

    private func lookAtContainers(on node: SimulatedNode) {
        guard let driver = node.daemon?.agent else { return }
        let own = containers.indices.filter { containers[$0].hostIndex == node.host.index }
        driver.noteGrants(.demanded(own.map { containers[$0].position }, hasPlugin: Self.hasPlugin(node)))
        for index in own where containers[index].run == nil {
            guard let held = driver.agent.task(at: containers[index].position), held.phase == .running,
                node.host.programs[held.task.id]?.isStopping == false
            else { continue }
            starts += 1
            // The earliest time that a host's clock can show now, however it jumps.
            let started = Int64(node.host.wallClock.rawValue) - (node.host.wallOffset + 60_000_000) * 1000
            containers[index].run = Run(
                folder: held.task.id, uptime: uptime(of: node), started: Timestamp(rawValue: UInt64(started)),
                password: node.host.shown[held.task.id]?["password"] ?? [])
        }
        for task in driver.agent.liveTasks {
            let users = containers.filter { $0.run?.folder == task }
            driver.noteGrants(
                .consumers(task, users.map { Consumer(name: $0.name, started: $0.run?.started ?? .zero) }))
        }
    }

    private func uptime(of node: SimulatedNode) -> Int { node.host.isUp ? Int(node.host.boots) + node.shutdowns : -1 }

    private func checkCanaries() {
        guard let store = cluster.leadersStore, let secret = store.secret(named: "told") else { return }
        if let rollout = store.activeRollout(of: secret), !rollout.batches.isEmpty {
            offered.formUnion(rollout.steps.map(\.to))
        }
        guard offered.contains(secret.completed), secret[version: secret.completed]?.note == "bad" else { return }
        cluster.recordViolation("G3: version \(secret.completed) is completed, although every consumer refuses it")
    }

    private func checkContainers() {
        for (index, container) in containers.enumerated() {
            guard let run = container.run else { continue }
            let node = cluster.nodes[container.hostIndex]
            let isSteady = Self.steady.contains(container.position.grant)
            let subject = "\(container.name) of grant \(container.position.grant) on \(node.host.name)"
            if run.uptime != uptime(of: node) {
                containers[index].run = nil
            } else if node.host.shown[run.folder]?["password"] == nil {
                containers[index].run = nil
                if isSteady { cluster.recordViolation("G2: \(subject) has lost its files") }
            } else if isSteady, !validPasswords.contains(run.password) {
                cluster.recordViolation("G4: the credential of \(subject) is not valid")
            }
        }
    }

    // MARK: - ProgramBehaviour

    func runCommand(_ words: [String], in task: TaskID, staged: [String: [UInt8]]?, on host: SimulatedHost) -> Int32 {
        if words == [Reaction.reloadConsumers] { programTold(task, on: host) }
        let files = staged ?? host.shown[task] ?? [:]
        return words == ["verify"] && files.values.contains { $0.starts(with: "bad".utf8) } ? 1 : 0
    }

    func programTold(_ task: TaskID, on host: SimulatedHost) {
        for index in containers.indices where containers[index].run?.folder == task {
            reloads += 1
            containers[index].run?.password = host.shown[task]?["password"] ?? []
        }
    }

    func runHook(_ program: String, value: [UInt8]) -> String? {
        if program == "prepare" { validPasswords.insert(value) }
        if program == "retire", validPasswords.remove(value) != nil { retirements += 1 }
        checkContainers()
        return nil
    }

    func filesShown(_ files: [String: [UInt8]], to task: TaskID, on host: SimulatedHost) {
        if files["password"] == nil { cluster.recordViolation("G2: a folder on \(host.name) lacks its password") }
    }

    /// A folder has no program.
    func programStarted(_ program: SimulatedProgram, on host: SimulatedHost) {}
}
