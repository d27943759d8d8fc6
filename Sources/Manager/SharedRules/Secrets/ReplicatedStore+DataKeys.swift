import Model
import Store

extension ReplicatedStore {
    /// The steps of a rollout that give a data key another version.
    package func dataKeySteps(of rollout: Rollout) -> [RolloutStep] {
        rollout.steps.filter { step in
            step.from != step.to && traits(of: step.source).keepsValue
        }
    }
}
