import Meanings
import Model
import Queries
import SharedRules
import Store
import Text
import Wire

/// Finds out in advance whether a service's running tasks could be replaced.
///
/// A task can run for months after its replacement has become impossible, for example because somebody has deleted a
/// folder that it mounts. That would show only at the next crash or update. So this check looks for the obstacles that
/// are known now: data that is out of reach, a missing path, or a paused node without an alternative. It also explains
/// why an update leaves an old task running.
package struct RestartCheck {
    /// What stands in the way, and what to do about it.
    private struct Obstacle {
        var fault: Fault
        var advice: String
    }

    private let store: ReplicatedStore
    private let service: Service

    package init(of service: Service, in store: ReplicatedStore) {
        self.store = store
        self.service = service.whileHeld ?? service
    }

    /// Reports the first obstacle; `nil`: each task that has a node could be replaced. Tasks without data of their own
    /// are alike, so only one of them is checked on each node.
    package func problem(since: Timestamp = .zero) -> Problem? {
        guard service.kind == .service, !service.isWithdrawn else { return nil }
        var seen: Set<NodeID> = []
        let isAlike = !store.dataPlaces.data(at: 1, of: service).hasSlotVolumes && service.keptVolumes.isEmpty
        for row in store.sharedTasks(of: service.id) where row.value.isPlaced && !row.value.isStep {
            guard seen.insert(row.value.nodeID).inserted || !isAlike, let found = obstacle(to: row.value) else {
                continue
            }
            return Problem(
                .serviceCannotRestart, ProblemObject(service), since: since,
                found.fault.prefixed("service \(service.name) could not restart: "), try: found.advice)
        }
        return nil
    }

    /// Why a task that is due to be replaced runs on; `nil`: it is not due, or no reason is known.
    package func reasonToKeep(_ task: StoredTask, _ status: TaskStatus) -> Fault? {
        guard !task.isStep, !service.isRun(by: task, status) || store.versionChoice.isOutdated(task) else { return nil }
        if let obstacle = obstacle(to: task) { return obstacle.fault }
        let proof = store.successorProofs.successorProof(for: task, status)
        let node = proof?.node.id ?? task.nodeID
        if let fault = store.fault(of: node, hindering: service.spec?.task) {
            return fault.prefixed("task \(task.name) runs on, since node \(store.node(node)?.name ?? "") has a fault: ")
        }
        guard let proof, status.nextRevision < proof.question.revision else { return nil }
        let work = proof.question.image.isEmpty ? "checking its mounts" : "pulling \(proof.question.image)"
        return "task \(task.name) runs on, since node \(store.shownName(proof.node)) is still \(work)"
    }

    /// What an update has been waiting for, once it has not moved for 15 seconds. A *proof*, a node's answer that it
    /// could start a task's successor, usually comes sooner.
    package func waitOfUpdate(_ observed: Observations) -> Problem? {
        guard let update = service.updateStatus, [.updating, .rollbackStarted].contains(update.state) else {
            return nil
        }
        let tasks = store.tasks(of: service.id).filter(\.isActive).sorted { $0.slot < $1.slot }
        let latest = tasks.compactMap(\.meta?.updated).reduce(update.started, max)
        guard latest.adding(milliseconds: 15_000) <= observed.time,
            let fault = tasks.lazy.compactMap({ reasonToKeep($0, observed.status(of: $0)) }).first
        else { return nil }
        let cure =
            update.state == .updating && service.canRollBack ? ", or conclave service rollback \(service.name)" : ""
        return Problem(.changeStalled, ProblemObject(service), since: latest, fault, try: "wait for that\(cure)")
    }

    private func obstacle(to task: StoredTask) -> Obstacle? {
        // The tasks of a node that is down or drained are being replaced already.
        guard let spec = service.spec?.task, let own = store.node(task.nodeID), own.status?.state == .ready,
            !own.isDrained, !own.isShuttingDown
        else { return nil }
        var home = task.slot == 0 ? own : nil
        if service.hasMounts || !service.keptVolumes.isEmpty {
            switch VolumeFinder(store, for: service).demand(at: task.slot, for: spec) {
            case .blocked(let fault): return Obstacle(fault: fault, advice: Self.dataAdvice)
            // A report is on its way for a second after each change of the mounts.
            case .unknown(let fault):
                return store.awaitedNodes.isEmpty ? nil : Obstacle(fault: fault, advice: Self.dataAdvice)
            case .node(let node, _), .keptVolume(_, let node): home = node
            case .none: break
            }
        }
        let paths = spec.plainPaths
        func lack(of node: Node) -> String? { paths.first { node.facts(of: $0)?.exists == false } }
        func suits(_ node: Node) -> Bool { node.takesTasks && spec.allows(node) && lack(of: node) == nil }
        guard !suits(home ?? own), home != nil || !store.nodes.contains(where: { suits($1) }) else { return nil }
        let name = (home ?? own).name
        if let path = lack(of: home ?? own),
            let target = spec.program?.mounts.first(where: { $0.hostPath == path })?.target
        {
            return Obstacle(
                fault: Fault(text: "it mounts \(path.printable), which does not exist on node \(name)"),
                advice:
                    "create it there, and then: conclave service update --force \(service.name); or: conclave service update "
                    + "--mount-rm \(target.printable.shellWord) \(service.name)")
        }
        // A global service leaves a paused node alone, and an update says by itself that no node suits its constraints.
        guard task.slot > 0, own.spec?.availability == .pause else { return nil }
        return Obstacle(
            fault: Fault(text: "node \(name) is paused, and no other node could take task \(task.name)"),
            advice: "conclave node update --availability active \(name)")
    }

    private static let dataAdvice = "conclave volume ls shows where its data is"
}
