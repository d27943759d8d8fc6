import Model
import Queries
import SharedRules
import Store
import Wire

// MARK: - Rollouts and old versions
//
// A new version of a secret reaches running tasks in batches, and the old version must stay valid until no task uses it. So
// each plan also advances the rollouts, and *releases* the old versions that are out of use, which lets them be retired.

extension Planner {
    /// Adds each active rollout's progress to the plan. If there are too many for one plan, the next one continues.
    ///
    /// - Parameters:
    ///   - created: the tasks that the plan creates.
    ///   - changedTasks: as for `plan`.
    mutating func planRollouts(_ view: PlanView, created: [StoredTask], changedTasks: Set<TaskID>?, _ plan: inout Plan)
    {
        // A rollout that this plan has no time for does not see `changedTasks`, so its cached wait becomes stale and is
        // dropped.
        var waits = rolloutWaits
        rolloutWaits = [:]
        var looked = 0
        defer { plan.lookedTasks += looked }
        for id in view.store.activeRollouts where id >= nextRollout {
            guard let rollout = view.store.rollouts[id], [.running, .monitoring, .rollingBack].contains(rollout.state)
            else { continue }
            guard plan.rolloutBytes < PlanLimits.rolloutBytes, looked < PlanLimits.lookedTasks else {
                plan.isPartial = true
                nextRollout = id
                return
            }
            if let changedTasks, var wait = waits.removeValue(forKey: id) {
                looked += changedTasks.count
                if wait.lasts(after: changedTasks, view) {
                    wait.isReused = true
                    rolloutWaits[id] = wait
                    if let wake = wait.wakeAt { plan.wake(at: wake) }
                    continue
                }
            }
            var supervisor = RolloutSupervisor(rollout, view, created: created)
            if let progress = supervisor.decideRollout() {
                plan.addProgress(progress)
            } else if created.isEmpty {
                rolloutWaits[id] = supervisor.wait
            }
            if let wake = supervisor.wakeAt { plan.wake(at: wake) }
            looked += supervisor.slots.count + 1
        }
        // Tasks may have changed for the rollouts that earlier plans of this round examined.
        if nextRollout != .none { plan.wake(at: view.time.adding(milliseconds: 1000)) }
        nextRollout = .none
    }

    /// Checks that no `RolloutWait` has hidden a decision from the plan that was just made from these arguments (O7).
    /// `nil`: none has.
    ///
    /// For simulations: the check does all the work that the waits have saved.
    package func brokenInvariant(
        _ store: ReplicatedStore, observed: [TaskID: TaskStatus], ledger: [TaskID: [HeldVersion]], at time: Timestamp
    ) -> String? {
        let view = PlanView(store: store, observed: observed, time: time, begun: begun ?? time, ledger: ledger)
        for id in store.activeRollouts where rolloutWaits[id]?.isReused == true {
            guard let rollout = store.rollouts[id], !RolloutSupervisor.isIdle(rollout, view) else { continue }
            return "O7: the rollout of \(rollout.name) waits, although its supervisor has a decision"
        }
        return nil
    }

    /// Releases the old versions whose overlap has passed, unless a task still lacks the new version.
    func planReleases(_ view: PlanView, _ plan: inout Plan) {
        for source in view.store.releasableSources {
            guard plan.releases.count < PlanLimits.changes else { return plan.isPartial = true }
            guard let object = view.store.versioned(source), view.store.credentialNeeds.isAtRest(object) else {
                continue
            }
            var opened = view.store.versionReaders.openedCredentials(of: object, ledger: view.ledger)
            let secret = object as? Secret
            if let secret {
                planFindings(about: secret, view, &plan)
                let held = view.store.loginHolds.holds(on: secret, observed: view.observed).map(\.version)
                opened = Set(opened + held).sorted()
            }
            guard let time = view.store.credentialNeeds.nextRelease(of: object, sparing: opened) else { continue }
            guard time <= view.time else {
                plan.wake(at: time)
                continue
            }
            let harmsOrphans = view.store.traits(of: source).hasTwoRounds || !object.oldCredentials.isEmpty
            if harmsOrphans, let end = view.stoppingOrphan(using: source)?.end {
                plan.wake(at: end)
                continue
            }
            guard !isOldVersionInUse(of: object, view) else { continue }
            plan.releases.append(
                Release {
                    $0.source = source
                    $0.opened = opened
                    $0.revision = object.meta?.revision ?? .zero
                    $0.rolloutID = object.standing?.rolloutID ?? .none
                    guard let secret, secret.oldCredentials.contains(where: \.isValidLogin)
                    else { return }
                    $0.sessions = view.store.loginHolds.sessionRule(
                        of: secret, ledger: view.ledger, orphansEnd: view.lastOrphanEnd(using: source))
                })
        }
    }

    /// Has the store remember what the searches of running tasks have found, so that it outlasts the tasks and this leader.
    private func planFindings(about secret: Secret, _ view: PlanView, _ plan: inout Plan) {
        for case (let task, let findings?) in view.store.loginSearches.answers(about: secret, observed: view.observed)
        where view.store.loginSearches.isNews(findings, of: task, about: secret) {
            guard !plan.isFull else { return plan.isPartial = true }
            plan.editChange(task.id) { $0.loginFindings = findings }
        }
    }

    /// Whether a task may still need an object's old versions.
    private func isOldVersionInUse(of object: any Versioned, _ view: PlanView) -> Bool {
        let source = object.source
        if view.store.traits(of: source).hasTwoRounds {
            guard view.store.keyProgress.missingTask(of: source, ledger: view.ledger) == nil else { return true }
            // A replica that finds no node must not keep an old key accepted for ever.
            if object.oldCredentials.isEmpty { return false }
        }
        return view.store.deliveries.taskBehind(on: source, observed: view.observed, ledger: view.ledger) != nil
    }
}
