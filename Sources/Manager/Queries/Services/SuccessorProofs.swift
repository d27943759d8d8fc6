import Meanings
import Model
import SharedRules
import Store

/// Decides whether a running task's replacement needs a proof, and from which node.
///
/// A *proof* is a node's answer that it could start the task's successor. Without one, an update to a missing image
/// would stop a working task and start nothing. A proof is needed only if the old task stops first, and the successor
/// needs something that may be missing: an image, a path, a device, a port, a network or its data.
package struct SuccessorProofs {
    let store: ReplicatedStore

    /// The proof that must precede the task's stop. `nil`: the task stays, or its successor starts first, or nothing
    /// needs to be proved, or no node could take the successor.
    ///
    /// - Parameter status: the task's current status.
    package func successorProof(for task: StoredTask, _ status: TaskStatus?) -> SuccessorProof? {
        guard task.isPlaced, !task.isStep, task.kind == .service, let stored = store.services[task.serviceID],
            let service = stored.hold == nil ? stored : stored.whileHeld,
            task.serviceRevision != service.meta?.specRevision || !task.frozen.isEmpty,
            let own = store.nodes[task.nodeID]
        else { return nil }
        guard let spec = service.spec?.task, service.updateStatus?.isPaused != true,
            needsSuccessor(task, status, service, on: own),
            stopsBeforeSuccessor(task, of: service),
            let node = successorNode(of: task, service)
        else { return nil }
        var question = NextImage()
        question.taskID = task.id
        question.revision = max(successorRevision(of: task, service), task.successorAsked)
        let successor = outline(ofSuccessor: task, status, service, on: node)
        let isBuildKnown = !service.imageDigest.isEmpty || successor.earlierImage != nil
        let hasImageAlready = node.id == own.id && task.spec?.isOfSameImage(as: spec) == true && isBuildKnown
        let needsImage = spec.container != nil && !hasImageAlready
        guard needsImage || successor.hasNeedsToProve else { return nil }
        question.image = service.image ?? ""
        question.lookup = spec.container?.lookup ?? 0
        question.successor = successor
        let login = spec.container?.registry
        question.login = login.flatMap { login in
            store.completedVersion(of: .secret(login.secretID)).map {
                SourceVersion(.secret(login.secretID), login.version == 0 ? $0 : login.version)
            }
        }
        let hasOtherLogin = login != nil && login?.secretID != task.spec?.container?.registry?.secretID
        let needsAssignment = node.id != own.id || hasOtherLogin
        return SuccessorProof(node: node, question: question, needsAssignment: needsAssignment)
    }

    /// Whether the task has to end before its successor can run.
    package func stopsBeforeSuccessor(_ task: StoredTask, of service: Service) -> Bool {
        service.stopsFirst || KeptVolumes(of: service, in: store).handedOn(at: task.slot) != nil
    }

    /// Whether `task.successorNode` was chosen for the present change, and not for an earlier one.
    package func hasSuccessorNode(_ task: StoredTask, of service: Service) -> Bool {
        task.successorNode != .none && task.meta?.revision ?? .zero > successorRevision(of: task, service)
    }

    /// Whether the answer in a task's status is the last word: after another node's failure, its own node is asked.
    func isFinalProof(_ status: TaskStatus, beside task: StoredTask) -> Bool {
        guard status.nextRevision >= task.successorAsked else { return false }
        guard ![.none, task.nodeID].contains(task.successorNode), let service = store.services[task.serviceID],
            hasSuccessorNode(task, of: service), let own = store.nodes[task.nodeID], let spec = service.spec?.task
        else { return true }
        let finder = VolumeFinder(store, for: service)
        return finder.demand(at: task.slot, for: spec).node != nil
            || !EligibleNodes(for: service, in: store).contains(own)
    }

    /// Whether an update that goes on has yet to replace the task.
    package func isBeingReplaced(_ task: StoredTask) -> Bool {
        store.services.read(task.serviceID) { service in
            service.meta?.specRevision != task.serviceRevision
                && [.updating, .rollbackStarted].contains(service.updateStatus?.state)
        } == true
    }

    /// Whether the task must be replaced: for a new version of a secret or config, for a new spec that is not held
    /// back, or because its node does not meet that spec's constraints.
    private func needsSuccessor(_ task: StoredTask, _ status: TaskStatus?, _ service: Service, on node: Node) -> Bool {
        if store.versionChoice.isOutdated(task) { return true }
        guard service.hold == nil, task.serviceRevision != service.meta?.specRevision else { return false }
        return !service.isRun(by: task, status) || !VolumeFinder(store, for: service).suits(node)
    }

    /// The revision of the last change to the successor's spec, versions or login. An answer holds until the next such
    /// change.
    private func successorRevision(of task: StoredTask, _ service: Service) -> Revision {
        let login = (service.spec?.task?.container?.registry).flatMap { store.secrets[$0.secretID]?.meta?.revision }
        let attempts = task.frozen.compactMap { store.versionChoice.dueVersion(of: $0.source, for: task)?.attempt }
        return attempts.reduce(max(service.meta?.specRevision ?? .zero, login ?? .zero), max)
    }

    /// When a task's service, or a rollout that restarts it, last changed.
    package func successorChanged(of task: StoredTask) -> Timestamp {
        let rollouts = task.frozen.compactMap {
            store.versioned($0.source).flatMap { store.activeRollout(of: $0) }?.meta?.updated
        }
        return rollouts.reduce(store.services[task.serviceID]?.meta?.updated ?? .zero, max)
    }

    /// The node that the planner has chosen. Until it has: the node with the task's data; else its own node, if that
    /// can take the successor; else another one.
    private func successorNode(of task: StoredTask, _ service: Service) -> Node? {
        guard let spec = service.spec?.task else { return nil }
        let finder = VolumeFinder(store, for: service)
        let isEligible = EligibleNodes(for: service, in: store).contains
        if hasSuccessorNode(task, of: service), let chosen = store.nodes[task.successorNode], isEligible(chosen) {
            return chosen
        }
        switch finder.demand(at: task.slot, for: spec) {
        case .node(let home, _), .keptVolume(_, let home): return isEligible(home) ? home : nil
        case .blocked, .unknown: return nil
        case .none: break
        }
        if let kept = [task.nodeID, task.successorNode].lazy.compactMap({ store.nodes[$0] }).first(where: isEligible) {
            return kept
        }
        let others = task.slot == 0 ? [] : store.allNodes.filter(isEligible)
        return others.isEmpty ? nil : others[Int(task.slot % UInt64(others.count))]
    }
}

extension Service {
    /// Whether the update or rollback in hand stops a task before it starts its successor.
    fileprivate var stopsFirst: Bool {
        let isRollback = [.rollbackStarted, .rollbackPaused, .rollbackCompleted].contains(updateStatus?.state)
        return (isRollback ? spec?.rollback : spec?.update)?.order != .startFirst
    }
}

extension ReplicatedStore {
    package var successorProofs: SuccessorProofs { SuccessorProofs(store: self) }
}
