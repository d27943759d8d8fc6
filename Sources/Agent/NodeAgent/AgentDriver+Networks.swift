import Meanings
import Model
import Platform
import Worker

// MARK: - The tasks' networks

extension AgentDriver {
    /// Gives the node its networks; before `startAgent`.
    package func useNetworks(_ networks: any TaskNetworks, as node: NodeID) {
        self.networks = networks
        nodeID = node
    }

    /// Called once the agent knows the tasks of an earlier one, and before it registers.
    func beginNetworks() {
        guard let networks else { return }
        connected = notes.filter { $0.note.task?.addresses.isEmpty == false }.map(\.id)
        networks.startNetworks(of: nodeID, tasks: networkedTasks()) { [weak self] in self?.describeNetworks() }
        describeNetworks()
    }

    private func describeNetworks() {
        guard let new = networks?.description, new != description.network else { return }
        for problem in new.problems where description.network?.problems.contains(problem) != true { notice(problem) }
        description.network = new
        describeNode()
    }

    /// Reports a task as prepared, once its addresses and ports work.
    func connectTask(_ task: StoredTask, prepared: PreparedTask) {
        guard !task.addresses.isEmpty else { return stepAgent(.runner(task.id, .prepared(prepared))) }
        guard let networks else {
            return rejectTask(task.id, SystemError("connect a task", detail: "this node has no networks"))
        }
        connected.append(task.id)
        networks.followTasks(networkedTasks())
        networks.connectTask(task.id) { [weak self] result in
            switch result {
            case .success: self?.stepAgent(.runner(task.id, .prepared(prepared)))
            case .failure(let error): self?.rejectTask(task.id, error)
            }
        }
    }

    /// Notifies the networks, once per turn, of the tasks' progress.
    func followTasksLater() {
        guard !connected.isEmpty, !isFollowDue else { return }
        isFollowDue = true
        environment.time.atEndOfTurn { [weak self] in
            guard let self, !isShut else { return }
            isFollowDue = false
            networks?.followTasks(networkedTasks())
        }
    }

    /// Forgets the tasks that have ended, and returns the others.
    private func networkedTasks() -> [NetworkedTask] {
        let tasks = connected.compactMap { agent.task($0)?.networked }
        connected = tasks.map(\.id)
        return tasks
    }
}
