import Applying
import Dispatching
import Managing
import Model
import Node
import Queries
import Store
import Wire

// A rollout must end well whatever happens meanwhile: a good value reaches every task, and a bad one is taken back before
// it costs a service its tasks. The mistakes hide in rare orders of events, such as a leader that dies between two
// batches. This scenario looks for them in two parts:
//
// 1. Under random faults and requests, no particular end can be expected. `RotationChecks` watches the invariants.
// 2. In a healed cluster, each kind of value has exactly one right end, although the leader is killed on the way.
//
// The simulated programs act on what a value says. A "bad" one fails their `verify`, and a "fatal" or "quit" one ends
// them. The secret `db` is a password with hooks, and `cert` heads a set.

extension ClusterSimulation {
    /// How many rollouts have ended in each state.
    package var rolloutEnds: [String: Int] { rotation?.ends ?? [:] }
    /// How often the rollouts have met each of the rarer cases.
    package var rolloutCases: [String: Int] { rotation?.cases ?? [:] }

    /// Rotates and steers at random for `seconds` of faults, while managers are replaced and services change.
    ///
    /// Afterwards good values must complete, and values that verification refuses or that end a program must be rolled
    /// back, although the leader is killed on the way; a set must go back as a set, and an untold program keep its login.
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
        rotator.isRestless = true
        checks.hooksFail = true
        rotator.planRequests()
        planFault()
        for one in operators { one.planReplacement() }
        try advanceSeconds(seconds)
        rotator.isRestless = false
        checks.hooksFail = false
        heal()
        for one in operators { one.isEnding = true }
        try advance(
            for: 240, until: { rotator.isIdle && operators.allSatisfy(\.isIdle) }, else: { "a request is not answered" }
        )
        try rotateCalmly(checks, rotator)
        guard world.filledTemplates > 0 else { throw failure("no template was filled in") }
    }

    /// The second part: rollouts whose ends are known in advance.
    private func rotateCalmly(_ checks: RotationChecks, _ rotator: SimulatedRotator) throws(Failure) {
        try restoreGoodValues(checks, rotator)
        let reaction = Reaction {
            $0.signal = "HUP"
            $0.verify = ["verify", "all", world.pick(["$CONCLAVE_SECRETS", SimulatedRotator.usualFolder])]
        }
        rotator.replaceServices(reaction: reaction)
        try awaitRest(checks, rotator)
        func spec(_ action: FailureAction = .unspecified, parallelism: UInt64? = nil) -> RolloutSpec {
            var pace = UpdateConfig {
                $0.monitorMilliseconds = 1000
                $0.failureAction = action
            }
            pace.parallelism = parallelism
            return RolloutSpec { $0.pace = pace }
        }
        let isSet = world.below(2) == 0
        let deadly = world.pick(["fatal", "quit"])
        let update = isSet ? rotator.updateSet : rotator.updatePassword
        try expectEnd(.rolledBack, of: isSet ? "cert" : "db", "a bad value", checks, rotator) {
            update("bad", spec(.continue, parallelism: 0))
        }
        try expectEnd(.completed, of: "cert", "a good set", checks, rotator) {
            rotator.deploySet("good", with: "job-d", reaction: reaction, spec())
        }
        try expectEnd(.completed, of: "cert", "the way back", checks, rotator) {
            rotator.rollBackSet(spec(parallelism: 0))
        }
        try expectEnd(.rolledBack, of: isSet ? "cert" : "db", "a \(deadly) value", keepsTasks: false, checks, rotator) {
            update(deadly, spec())
        }
        try rotateByRestart(spec(.continue, parallelism: 0), checks, rotator)
        try rotateUnderNewTasks(reaction, checks, rotator)
    }

    /// A task that is restarted for a new value is gone before it can refuse it. So it verifies the value first, and a bad
    /// one must cost no task.
    private func rotateByRestart(_ spec: RolloutSpec, _ checks: RotationChecks, _ rotator: SimulatedRotator)
        throws(Failure)
    {
        let reaction = Reaction {
            $0.restart = true
            $0.verify = ["verify", "all", "$CONCLAVE_SECRETS"]
        }
        rotator.replaceServices(["web-a"], reaction: reaction)
        try awaitRest(checks, rotator)
        try advanceSeconds(1)
        try expectEnd(.rolledBack, of: "db", "a bad value before a restart", checks, rotator) {
            rotator.updatePassword("bad", spec)
        }
        rotator.updatePassword("good", spec)
        try awaitRest(checks, rotator)
        let rollout = try? checks.store.findRollout("db")
        guard rollout?.state == .completed else { throw failure("a verified restart fails: \(rollout?.message ?? "")") }
    }

    /// The first part may have left managers on the previous release, and a completed value that ends every task. The second
    /// part needs a known start, so this upgrades the managers and rolls out good values.
    private func restoreGoodValues(_ checks: RotationChecks, _ rotator: SimulatedRotator) throws(Failure) {
        for manager in managers where checks.store.level < FeatureLevel.own {
            manager.kill()
            boot(manager)
        }
        try advance(for: 60, until: { checks.store.level == FeatureLevel.own }, else: { "the level does not rise" })
        // A task that is told of one good value may still refuse the other, or end because of it.
        rotator.replaceServices(reaction: nil)
        let pace = UpdateConfig {
            $0.parallelism = 0
            $0.failureAction = .continue
            $0.monitorMilliseconds = 500
        }
        for _ in 0..<4 {
            rotator.updatePassword("good", RolloutSpec { $0.pace = pace })
            rotator.updateSet("good", RolloutSpec { $0.pace = pace })
            try awaitRollouts(checks, rotator)
            if ["db", "cert"].allSatisfy({ (try? checks.store.findRollout($0))?.state == .completed }) { return }
        }
        throw failure("good values do not get in")
    }

    /// A task that is still starting can't be notified yet, and one without a reaction is never notified. Neither may make
    /// the rollout of a good password fail.
    private func rotateUnderNewTasks(_ reaction: Reaction, _ checks: RotationChecks, _ rotator: SimulatedRotator)
        throws(Failure)
    {
        rotator.replaceServices(["web-a"], reaction: nil)
        try awaitRest(checks, rotator)
        rotator.replaceServices(["slow-c"], reaction: Reaction { $0.command = ["reload"] })
        let asked = world.now
        try advance(
            for: 60, until: { lastStarts.contains { $0.key.hasPrefix("slow-c") && $0.value.at > asked } },
            else: { "slow-c is not replaced" })
        let pace = UpdateConfig {
            $0.parallelism = 0
            $0.monitorMilliseconds = 1000
        }
        rotator.updatePassword("good", RolloutSpec { $0.pace = pace })
        try awaitRollouts(checks, rotator)
        let rollout = try? checks.store.findRollout("db")
        guard rollout?.state == .completed else { throw failure("a good password fails: \(rollout?.message ?? "")") }
        try advanceSeconds(1)
        rotator.replaceServices(["web-a"], reaction: reaction)
        try awaitRest(checks, rotator)
    }

    /// A new leader must finish a rollout from the store alone. This begins one, kills the leader at a random moment, and
    /// checks the end, and that each task was notified exactly once.
    ///
    /// - Parameter keepsTasks: whether the same tasks must run afterwards.
    private func expectEnd(
        _ end: RolloutState, of name: String, _ what: String, keepsTasks: Bool = true, _ checks: RotationChecks,
        _ rotator: SimulatedRotator, begin: () -> Void
    ) throws(Failure) {
        func servers() -> [TaskID] { checks.liveFiles.filter { !ProgramKind($0.task.spec).ends }.map(\.task.id) }
        let tasks = servers()
        let earlier = try? checks.store.findRollout(name).id
        checks.notices = [:]
        begin()
        let killing = world.now + world.below(2_000_000)
        while world.now < killing { try advance() }
        if let leader = managers.first(where: { $0.daemon?.leadership != nil }) {
            noteInStory("the leader \(leader.host.name) is killed")
            leader.kill()
            boot(leader)
        }
        try awaitRest(checks, rotator)
        let rollout = try? checks.store.findRollout(name)
        guard rollout?.id != earlier, rollout?.state == end else {
            throw failure("the rollout of \(what) is \(rollout?.state.word ?? "gone"): \(rollout?.message ?? "")")
        }
        if keepsTasks, tasks != servers() { throw failure("the rollout of \(what) replaced tasks") }
        guard end == .completed else { return }
        // The agent of a killed leader may repeat a notice, so only the workers' tasks are counted.
        func runsOnWorker(_ task: TaskID) -> Bool { workers.contains { $0.host.programs[task] != nil } }
        for task in tasks where runsOnWorker(task) {
            let count = checks.notices[task] ?? 0
            guard count == 1 else { throw failure("O10: task \(task) is told of \(what) \(count) times") }
        }
    }

    private func awaitRollouts(_ checks: RotationChecks, _ rotator: SimulatedRotator) throws(Failure) {
        try advance(
            for: 600, until: { rotator.isIdle && checks.store.activeRollouts.isEmpty },
            else: { "no end: \(unrestReason(checks) ?? "")" })
    }

    /// Waits until no rollout is under way, every task has the completed versions, and only their credential exists.
    private func awaitRest(_ checks: RotationChecks, _ rotator: SimulatedRotator) throws(Failure) {
        var reason: String? = ""
        var looked: UInt64 = 0
        try advance(
            for: 600,
            until: {
                guard world.now >= looked, rotator.isIdle else { return false }
                looked = world.now + 100_000
                reason = unrestReason(checks)
                return reason == nil
            }, else: { "no rest: \(reason ?? "")" })
    }

    /// What is still changing, in words for a failed run; `nil`: the cluster is at rest.
    private func unrestReason(_ checks: RotationChecks) -> String? {
        let store = checks.store
        if let rollout = store.activeRollouts.first.flatMap({ store.rollouts[$0] }) {
            let leader = managers.compactMap { $0.daemon?.leadership }.first?.dispatcher
            let tasks = RolloutRules.affectedTasks(of: rollout, store).map(\.value).map { task in
                let status = task.status(observed: leader?.observed[task.id])
                let deliveryStatus = store.deliveries.deliveryStatus(
                    of: Set(rollout.steps.map(\.source)), by: task, status, ledger: leader?.held[task.id] ?? [])
                return deliveryStatus == .confirmed
                    ? "" : "; \(task.name) \(task.id) (\(status.state), \(task.desired)) is \(deliveryStatus)"
            }
            return "the rollout of \(rollout.name) is \(rollout.state.word)" + tasks.joined()
        }
        let wanted = store.allServices.filter { !ProgramKind($0.spec?.task).ends }
            .reduce(0) { $0 + Int($1.spec?.replicated?.replicas ?? 0) }
        let live = checks.liveFiles
        let servers = live.count { !ProgramKind($0.task.spec).ends }
        guard servers == wanted else { return "\(servers) tasks run in place of \(wanted)" }
        if let task = store.allTasks.first(where: { $0.isAlive && ProgramKind($0.spec) == .job }) {
            return "\(task.name) has not finished"
        }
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
