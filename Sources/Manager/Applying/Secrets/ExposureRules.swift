import Model
import SharedRules
import Store
import Wire

/// Records which nodes may have held which versions of a secret, so that after a node is compromised, its owner knows
/// exactly what to change.
///
/// A node is recorded in the same log entry that allows it to receive a value, so the record is never behind a
/// delivery. It may therefore name a version that the node did not get in the end.
package enum ExposureRules {
    /// The nodes that a name or an ID means, including removed ones that held a secret.
    ///
    /// - Throws: as `findNode`, if no removed node has that name or ID either.
    package static func findExposedNodes(_ reference: String, _ store: ReplicatedStore) throws(Failure) -> Set<NodeID> {
        let name = reference.folded
        var found = Set(store.nodes(named: reference).map(\.id))
        let id = NodeID(reference)
        for (key, exposure) in store.exposures where key.second == id || exposure.nodeName.folded == name {
            found.insert(key.second)
        }
        return found.isEmpty ? [try store.findNode(reference).id] : found
    }

    /// Marks the versions that a compromised node may have held as `exposed`, and revokes the node's grants. The
    /// secrets' revisions stay as they are.
    static func markExposed(to reference: String, _ tx: inout Transaction) throws(Failure) -> Outcome {
        let ids = try findExposedNodes(reference, tx.store)
        let isExposed = tx.store.exposedSecrets(to: ids)
        let heldAll = ids.contains(where: tx.store.wasManager)
        for var secret in tx.store.allSecrets where isExposed(secret.id) {
            let ranges = ids.flatMap { tx.store.exposures[CompositeKey(secret.id, $0)]?.versions ?? [] }
            for (index, version) in secret.versions.enumerated()
            where heldAll || ranges.isEmpty || ranges.contains(where: { $0.contains(version.number) }) {
                secret.versions[index].exposed = true
            }
            tx.putSilently(secret)
        }
        if !tx.earlier.lacksGrants { GrantRules.revokeGrants(of: ids, &tx) }
        return Outcome { $0.revision = tx.index }
    }

    /// Records the versions of a secret that its tasks' nodes may now receive. Configs are not recorded.
    static func recordExposures(to source: Source, _ tx: inout Transaction) {
        guard case .secret = source else { return }
        for task in tx.store.tasks.shared(tx.store.taskIDs(using: source)) {
            recordExposures(of: task.value, to: source, &tx)
        }
    }

    /// Records the versions that a task's node may now receive for it.
    ///
    /// - Parameter source: `nil`: every secret of the task.
    static func recordExposures(of task: StoredTask, to source: Source? = nil, _ tx: inout Transaction) {
        guard task.needsValues, task.nodeID != .none else { return }
        task.spec.forEachReference { named, pin, _ in
            guard case .secret(let id) = named, source == nil || source == named,
                let given = tx.store.versionChoice.version(of: named, pin: pin, for: task)
            else { return }
            let key = CompositeKey(id, task.nodeID)
            var exposure =
                tx.store.exposures[key]
                ?? Exposure {
                    $0.secretID = key.first
                    $0.nodeID = key.second
                    $0.nodeName = tx.store.nodes[key.second]?.name ?? ""
                }
            // Such a task may be asked to verify the due version without a further entry.
            let mayVerify = task.frozen[given.source] != nil && task.spec.verifiesBeforeRestart
            let due = mayVerify ? tx.store.versionChoice.dueVersion(of: given.source, for: task) : nil
            let untried = task.spec?.container?.registry?.secretID == id ? tx.store.secrets[id]?.untriedVersion : nil
            let numbers: InlineArray = [given.version, given.previous, given.next, due?.version ?? 0, untried ?? 0]
            var isNew = false
            for index in numbers.indices where exposure.addVersion(numbers[index]) { isNew = true }
            for key in given.accepted?.versions ?? [] where exposure.addVersion(key) { isNew = true }
            if isNew { tx.putSilently(exposure) }
        }
    }

    /// Remembers that a node was a manager, and so had the keys to every secret. One row without a secret's ID says
    /// that.
    static func recordFormerManager(_ node: Node, until: Timestamp, _ tx: inout Transaction) {
        let exposure = Exposure {
            $0.nodeID = node.id
            $0.nodeName = node.name
            $0.managerUntil = until
        }
        tx.putSilently(exposure)
    }

    /// Updates the record for a node that is being removed. A manager is remembered for good. Nodes come and go for
    /// years, so once the record is over its limit, the node's rows for single secrets are dropped.
    static func recordRemoval(of node: Node, _ tx: inout Transaction) {
        let isUnrecordedManager = node.wasManager && tx.store.exposures[CompositeKey(.none, node.id)] == nil
        if node.role == .manager || isUnrecordedManager {
            recordFormerManager(node, until: tx.earlier.lacksManagerEnds ? .zero : tx.time, &tx)
        }
        guard tx.store.exposures.count > StoreLimits.exposures else { return }
        for (id, _) in tx.store.secrets {
            if let exposure = tx.store.exposures[CompositeKey(id, node.id)] { tx.removeSilently(exposure) }
        }
    }
}

extension Exposure {
    /// Adds a version to the ranges, and returns whether it is new; 0 stands for no version. If the ranges become too
    /// many, the oldest two are joined, which can only overstate the exposure.
    fileprivate mutating func addVersion(_ number: UInt64) -> Bool {
        guard number != 0, !versions.contains(where: { $0.contains(number) }) else { return false }
        if versions.last?.last == number - 1 {
            versions[versions.count - 1].last = number
            return true
        }
        let added = VersionRange {
            $0.first = number
            $0.last = number
        }
        var joined: [VersionRange] = []
        for range in (versions + [added]).sorted(by: { $0.first < $1.first }) {
            if joined.last?.last == range.first &- 1 {
                joined[joined.count - 1].last = range.last
            } else {
                joined.append(range)
            }
        }
        if joined.count > StoreLimits.exposedRanges {
            let oldest = joined.removeFirst()
            joined[0].first = oldest.first
        }
        versions = joined
        return true
    }
}
