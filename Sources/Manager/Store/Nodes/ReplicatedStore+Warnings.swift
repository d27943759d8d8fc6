import Model
import Text
import Wire

// MARK: - What status warns of

extension ReplicatedStore {
    /// The first of the warnings that nodes give about themselves. A worker chooses its own words, so they are cut.
    package var nodeWarnings: [String] {
        let all = troubledNodes.lazy.flatMap { node in (node.description?.warnings ?? []).lazy.map { (node, $0) } }
        let first = Array(all.prefix(11))
        return first.prefix(10).map { "node \(shownName($0)): \($1.prefix(bytes: 400).printable)" }
            + (first.count > 10 ? ["nodes have more warnings: conclave status --local on each"] : [])
    }

    /// Versions that expire, rollouts that are paused, tasks that are behind, and credentials that are not retired; one
    /// sentence each, and at most ten of a kind.
    ///
    /// - Parameter mayBeBehind: `false` spares the search of the ledger for tasks that are behind.
    package func versionWarnings(
        at time: Timestamp, observed: [TaskID: TaskStatus], ledger: [TaskID: [HeldVersion]], mayBeBehind: Bool = true
    ) -> [String] {
        let expiring = expiringSources(at: time).lazy.compactMap(versioned).map { object in
            let end = object[version: object.completed]?.expires ?? .zero
            return "\(object.source.kind) \(object.name) expire\(end <= time ? "d" : "s") on \(end.wholeSecondsText)"
        }
        let paused = activeRollouts.lazy.compactMap { rollouts[$0] }.filter { $0.state == .paused }.map(pauseWarning)
        let unretired = dueHooks.lazy.compactMap { call -> String? in
            guard let secret = secrets[call.secret], let error = secret[version: call.version]?.hook?.error,
                !error.isEmpty
            else {
                return nil
            }
            return "the retire hook of \(secret.name)@\(call.version) failed \(error.asOneSentence)"
        }
        let held = releasableSources.lazy.compactMap(versioned).compactMap { object -> String? in
            if let service = keptCredentials(of: object).first?.task.serviceName {
                let cure = service.grantName.map { "restart the consumers that conclave grant ps \($0) lists" }
                return
                    "an old credential of \(object.name) stays valid, since \(service.asServiceOrGrant) is not told of "
                    + "changes and may still use it: \(cure ?? "conclave service update --force \(service)")"
            }
            guard let due = nextRelease(of: object), due.adding(milliseconds: 60_000) < time,
                let task = taskBehind(on: object.source, observed: observed, ledger: ledger)
            else { return nil }
            if task.isOfGrant, let node = nodes[task.nodeID], node.status?.state == .down {
                return "the old versions of \(object.name) are kept for \(task.serviceName.asServiceOrGrant) on a node "
                    + "that is down; if it is lost for good: conclave node rm \(shownName(node))"
            }
            return
                "the old versions of \(object.name) are kept because task \(task.name) is behind, or has not reported"
        }
        let behind = mayBeBehind ? behindWarnings(ledger) : []
        let others = rotationWarnings(at: time) + grantWarnings()
        return Array(expiring.prefix(10)) + Array(paused.prefix(10)) + behind
            + Array(unretired.prefix(10)) + Array(held.prefix(10)) + others
    }

    private func pauseWarning(_ rollout: Rollout) -> String {
        guard followingServices(of: rollout).allSatisfy({ services[$0] == nil }) else {
            return "the rollout of \(rollout.name) is paused: \(rollout.message)"
        }
        let command = "conclave \(rollout.steps.first?.source.kind ?? "secret") rollout"
        return "the rollout of \(rollout.name) is paused, and no service uses it any more: "
            + "\(command) abort \(rollout.id.short), or to keep the new version, \(command) resume \(rollout.id.short)"
    }

    /// For each secret and config, the tasks that failed to take their version, or lack it after its rollout.
    private func behindWarnings(_ ledger: [TaskID: [HeldVersion]]) -> [String] {
        var standings: [Source: (completed: UInt64, isRolling: Bool)] = [:]
        var behind: [Source: [(task: StoredTask, line: HeldVersion)]] = [:]
        for line in ledger.values.joined() {
            if standings[line.source] == nil, let object = versioned(line.source) {
                standings[line.source] = (object.completed, activeRollout(of: object) != nil)
            }
            guard let (completed, isRolling) = standings[line.source],
                line.stage == .failed || !isRolling && line.shown != 0 && line.shown != completed,
                let task = tasks[line.taskID], task.isActive, !task.spec.references(following: [line.source]).isEmpty
            else { continue }
            behind[line.source, default: []].append((task, line))
        }
        return behind.keys.sorted().prefix(10).compactMap { source in
            guard let object = versioned(source), let all = behind[source] else { return nil }
            let first = all.sorted { $0.task.name.precedesNaturally($1.task.name) }.prefix(5)
            let list = first.map { "\($0.task.name) holds \($0.line.holdingText)" } + (all.count > 5 ? ["…"] : [])
            return "\(all.count) \(all.count == 1 ? "task is" : "tasks are") behind on \(object.name): "
                + list.joined(separator: "; ") + " (conclave \(source.kind) usage \(object.name))"
        }
    }
}

extension Timestamp {
    var wholeSecondsText: String { Moments.timestamp(Int64(clamping: rawValue - rawValue % 1_000_000_000)) }
}
