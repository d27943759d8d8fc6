import Model
import Store
import Wire

// MARK: - Rollouts and old versions

extension Planner {
    /// Adds the next step of each rollout, and the old versions that no task needs any more.
    ///
    /// - Parameter created: the tasks that the plan creates.
    mutating func planRollouts(_ view: PlanView, created: [StoredTask], _ plan: inout Plan) {
        let rollouts = view.store.activeRollouts
        for id in rollouts where id >= nextRollout {
            guard let rollout = view.store.rollouts[id], [.running, .monitoring, .rollingBack].contains(rollout.state)
            else {
                continue
            }
            guard plan.rolloutBytes < PlanLimits.rolloutBytes, plan.lookedFollowers < PlanLimits.lookedTasks else {
                return (plan.isPartial, nextRollout) = (true, id)
            }
            var supervisor = RolloutSupervisor(rollout, view, created: created)
            if let progress = supervisor.decideRollout() { plan.addProgress(progress) }
            if let wake = supervisor.wakeAt { plan.wake(at: wake) }
            plan.lookedFollowers += supervisor.places.count + 1
            plan.lookedTasks += supervisor.places.count
        }
        // News may have come for the rollouts that earlier plans of this round examined.
        if nextRollout != .none { plan.wake(at: view.time.adding(milliseconds: 1000)) }
        nextRollout = .none
    }

    func planReleases(_ view: PlanView, _ plan: inout Plan) {
        for source in view.store.releasableSources {
            guard plan.releases.count < PlanLimits.changes else { return plan.isPartial = true }
            guard let object = view.store.versioned(source), let time = view.store.nextRelease(of: object) else {
                continue
            }
            guard time <= view.time else {
                plan.wake(at: time)
                continue
            }
            guard view.store.taskBehind(on: source, observed: view.observed, ledger: view.ledger) == nil else {
                continue
            }
            plan.releases.append(
                Release {
                    ($0.source, $0.revision, $0.rolloutID) = (
                        source, object.meta?.revision ?? .zero, object.standing?.rolloutID ?? .none
                    )
                })
        }
    }
}
