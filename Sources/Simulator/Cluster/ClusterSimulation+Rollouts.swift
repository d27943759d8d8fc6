import Dispatching
import Managing
import Model
import Node
import Store
import Wire

// MARK: - Rollouts under faults

extension ClusterSimulation {
    /// How many rollouts have ended in each state.
    package var rolloutEnds: [String: Int] { rotation?.ends ?? [:] }

    /// Rotates and steers at random for `seconds` of faults, while managers are replaced and services change.
    ///
    /// Afterwards good values must complete, and values that verification refuses or that end a program must be rolled
    /// back, although the leader is killed on the way.
    package func rotateSecrets(seconds: UInt64) throws(Failure) {
        for user in users { user.isEnding = true }
        let rotator = SimulatedRotator(self)
        let checks = RotationChecks(self, rotator)
        rotation = checks
        world.behaviour = checks
        try startCluster("--rollouts --seed \(seed) --seconds \(seconds)")
        rotator.createSources()
        try awaitRest(checks, rotator)
        rotator.createServices()
        try awaitRest(checks, rotator)
        (rotator.isRestless, checks.hooksFail) = (true, true)
        rotator.planRequests()
        planFault()
        for one in operators { one.planReplacement() }
        try advanceSeconds(seconds)
        (rotator.isRestless, checks.hooksFail) = (false, false)
        heal()
        for one in operators { one.isEnding = true }
        try advance(
            for: 240, until: { rotator.isIdle && operators.allSatisfy(\.isIdle) }, else: { "a request is not answered" }
        )
        try rotateCalmly(checks, rotator)
    }

    private func rotateCalmly(_ checks: RotationChecks, _ rotator: SimulatedRotator) throws(Failure) {
        // The faults may have let a fatal value complete, so the tasks may be failing.
        let forced = RolloutSpec { $0.pace = UpdateConfig { ($0.parallelism, $0.failureAction) = (0, .continue) } }
        rotator.updatePassword("good", forced)
        rotator.updateSet("good", forced)
        rotator.setReactions { name in
            Reaction { ($0.signal, $0.verify) = ("HUP", ["verify", name, "$CONCLAVE_SECRETS"]) }
        }
        try awaitRest(checks, rotator)
        try advanceSeconds(6)
        for (quality, end) in [("bad", RolloutState.rolledBack), ("fatal", .rolledBack), ("good", .completed)] {
            let tasks = checks.liveFiles.map(\.task.id)
            let (spec, isSet) = (
                RolloutSpec { $0.pace = UpdateConfig { $0.monitorMilliseconds = 1000 } }, world.below(2) == 0
            )
            if isSet { rotator.updateSet(quality, spec) } else { rotator.updatePassword(quality, spec) }
            let killing = world.now + world.below(2_000_000)
            while world.now < killing { try advance() }
            if let leader = managers.first(where: { $0.daemon?.leading != nil }) {
                noteInStory("the leader \(leader.host.name) is killed")
                leader.kill()
                boot(leader)
            }
            try awaitRest(checks, rotator)
            let rollout = try? checks.store.findRollout(isSet ? "cert" : "db")
            guard rollout?.state == end else {
                throw failure(
                    "a \(quality) value's rollout is \(rollout?.state.word ?? "gone"): \(rollout?.message ?? "")")
            }
            guard quality == "fatal" || tasks == checks.liveFiles.map(\.task.id) else {
                throw failure("a \(quality) value's rollout replaced tasks")
            }
            try advanceSeconds(6)
        }
    }

    /// Waits until no rollout is under way, every task has the completed versions, and only their credential exists.
    private func awaitRest(_ checks: RotationChecks, _ rotator: SimulatedRotator) throws(Failure) {
        var (reason, looked): (String?, UInt64) = ("", 0)
        try advance(
            for: 600,
            until: {
                guard world.now >= looked, rotator.isIdle else { return false }
                looked = world.now + 100_000
                reason = unrestReason(checks)
                return reason == nil
            }, else: { "no rest: \(reason ?? "")" })
    }

    private func unrestReason(_ checks: RotationChecks) -> String? {
        let (store, live) = (checks.store, checks.liveFiles)
        if let rollout = store.activeRollouts.first.flatMap({ store.rollouts[$0] }) {
            let leader = managers.compactMap { $0.daemon?.leading }.first?.dispatcher
            let tasks = store.followers(of: rollout).map { task in
                let status = task.status(observed: leader?.observed[task.id])
                let uptake = store.uptake(
                    of: Set(rollout.steps.map(\.source)), by: task, status, ledger: leader?.held[task.id] ?? [])
                return uptake == .confirmed
                    ? "" : "; \(task.name) \(task.id) (\(status.state), \(task.desired)) is \(uptake)"
            }
            return "the rollout of \(rollout.name) is \(rollout.state.word)" + tasks.joined()
        }
        let wanted = store.allServices.reduce(0) { $0 + Int($1.spec?.replicated?.replicas ?? 0) }
        guard live.count == wanted else { return "\(live.count) tasks run in place of \(wanted)" }
        for (task, files) in live {
            guard task.isActive, task.spec == store.service(task.serviceID)?.spec?.task else {
                return "\(task.name) is being replaced"
            }
            let due = task.spec.files.map {
                ($0.name, checks.content(of: $0.source, store.versioned($0.source)?.completed ?? 0) ?? [])
            }
            guard files == Dictionary(uniqueKeysWithValues: due) else {
                return "\(task.name) has other files than the completed ones"
            }
        }
        return checks.database.count == 1 ? nil : "the database has \(checks.database.count) credentials"
    }
}
