import Bytes
import Meanings
import Model
import Node
import SimulatedDisks
import Store
import Wire

// MARK: - Changes while engines are dead and disks are full

extension ClusterSimulation {
    private static let replicas: UInt64 = 4

    /// Changes a service and its password while some or all workers have a dead engine or a full disk.
    ///
    /// No good change may be rolled back or paused, and it must complete while a sound node can judge it (F1).
    package func changeUnderSickNodes() throws(Failure) {
        for user in users { user.isEnding = true }
        let checks = SickNodeChecks(self)
        world.behaviour = checks
        world.hasMortalEngines = true
        try startCluster("--sick-nodes --seed \(seed)")
        let db = PutSecret {
            $0.spec = SecretSpec {
                $0.name = "db"
                $0.hook = "database"
            }
            $0.value = SecretBox(text: checks.completed)
        }
        _ = try awaitReply(managers[0], .putSecret(db))
        _ = try awaitReply(managers[0], .putService(PutService { $0.spec = Self.webSpec(0) }))
        try awaitRecovery(checks)
        // Each seed has every change, with and without a sound worker.
        for round in 1...6 {
            let areAllSick = round > 3
            let sick = round > 3 ? workers : Array(workers.shuffled(using: &world.random).dropFirst())
            for node in sick { sicken(node.host, killsEngine: areAllSick || world.below(2) == 0) }
            // The change may come before the nodes know.
            try advanceSeconds(world.pick([0, 0, 4]))
            noteInStory("round \(round): \(sick.map(\.host.name)) are sick")
            switch round % 3 {
            case 0: try updateSpec(round, areAllSick: areAllSick)
            case 1: try rotatePassword("good-\(round)", checks)
            default: try rotatePassword("bad-\(round)", checks)
            }
            try awaitRecovery(checks)
        }
    }

    private var leaderStore: ReplicatedStore { leaderDaemon?.store ?? ReplicatedStore() }

    private func sicken(_ host: SimulatedHost, killsEngine: Bool) {
        if killsEngine { host.isEngineDead = true } else { host.files.disk.capacity = 0 }
    }

    private func cureWorkers() {
        for node in workers {
            node.host.isEngineDead = false
            node.host.files.disk.capacity = .max
        }
    }

    private func rotatePassword(_ password: String, _ checks: SickNodeChecks) throws(Failure) {
        // A full disk does not keep a running task from verifying.
        let canJudge = workers.contains { !$0.host.isEngineDead && $0.host.programs.values.contains(where: \.isAlive) }
        let replace = ReplaceSecret {
            $0.reference = "db"
            $0.value = SecretBox(text: password)
            $0.change = VersionChange {
                $0.rollout = RolloutSpec { $0.pace = UpdateConfig { $0.monitorMilliseconds = 500 } }
            }
        }
        let id = try awaitReply(managers[0], .replaceSecret(replace)).rolloutID
        var rollout: Rollout { leaderStore.rollouts[id] ?? Rollout() }
        if !canJudge {
            try advanceSeconds(20)
            guard rollout.state == .running else {
                throw failure("F1: without a sound node, \(password) is \(rollout.state.word): \(rollout.message)")
            }
            cureWorkers()
        }
        try advance(
            for: 60, until: { rollout.state.hasEnded },
            else: { "F1: \(password) does not end: \(describeOpenRollouts())" })
        guard rollout.state == (password.hasPrefix("good") ? .completed : .rolledBack) else {
            throw failure("F1: \(password) is \(rollout.state.word): \(rollout.message)")
        }
        // Time for a wrong retirement.
        try advanceSeconds(2)
        if rollout.state == .completed { checks.completed = password }
    }

    private func updateSpec(_ round: Int, areAllSick: Bool) throws(Failure) {
        let replace = ReplaceService {
            $0.reference = "web"
            $0.spec = Self.webSpec(round)
        }
        _ = try awaitReply(managers[0], .replaceService(replace))
        var status: UpdateStatus { (try? leaderStore.findService("web"))?.updateStatus ?? UpdateStatus() }
        if areAllSick {
            // Longer than an update waits for a task that has no node.
            try advanceSeconds(70)
            let running = workers.flatMap(\.host.programs.values).count(where: \.isAlive)
            guard status.state == .updating, running + 1 >= Self.replicas else {
                throw failure("F1: without a sound node, \(running) tasks are left: \(status.message)")
            }
            cureWorkers()
        }
        try advance(
            for: 120, until: { [.completed, .paused, .rollbackStarted, .rollbackCompleted].contains(status.state) },
            else: {
                let tasks = leaderStore.tasks.map(\.value).filter { !$0.hasEnded }
                let states = tasks.map { task in
                    let node = leaderStore.node(task.nodeID)?.name ?? "no node"
                    return "\(task.name) on \(node) is \(task.state), and should be \(task.desired)"
                }
                return "F1: the update does not end (\(status.message)): \(states)"
            })
        guard status.state == .completed else { throw failure("F1: a good update ends as: \(status.message)") }
    }

    /// Cures the workers, and waits until every task has the completed password and the cluster lists no problem.
    private func awaitRecovery(_ checks: SickNodeChecks) throws(Failure) {
        cureWorkers()
        var reason = ""
        for _ in 0..<90 {
            try advanceSeconds(1)
            guard case .status(let status)? = try awaitReply(managers[0], .getStatus(GetStatus())).result else {
                continue
            }
            let logins = checks.loginsInUse
            if status.problems.allSatisfy(\.asksForBackups),
                logins == Array(repeating: checks.completed, count: Int(Self.replicas))
            {
                return
            }
            reason = "\(status.warnings), \(logins)"
        }
        throw failure("the cluster does not recover: \(reason)")
    }

    private static func webSpec(_ round: Int) -> ServiceSpec {
        var program = ProgramSpec {
            $0.environment = ["ROUND=\(round)"]
            $0.stopGraceMilliseconds = 1000
        }
        program.secrets = [
            SecretReference {
                $0.secretName = "db"
                $0.target = FileTarget { $0.name = "db" }
                $0.reaction = Reaction {
                    $0.verify = ["verify", "$CONCLAVE_SECRETS"]
                    $0.command = ["reload"]
                }
            }
        ]
        var task = TaskSpec { $0.program = program }
        task.container = ContainerSpec { $0.image = "web" }
        task.placement = Placement { $0.constraints = ["node.role==worker"] }
        return ServiceSpec {
            $0.name = "web"
            $0.task = task
            $0.replicated = ReplicatedMode { $0.replicas = replicas }
            $0.update = UpdateConfig {
                $0.failureAction = .rollback
                $0.monitorMilliseconds = 500
            }
        }
    }
}
