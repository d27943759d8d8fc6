import Model
import Store

extension ReplicatedStore {
    /// Whether the rules for data keys apply.
    package func isDataKey(_ secret: Secret) -> Bool { !earlier.lacksDataKeys && secret.isMarkedAsDataKey }

    @specialized(where Object == Secret)
    package func isDataKey<Object: Versioned>(_ object: Object) -> Bool {
        guard let secret = object as? Secret else { return false }
        return isDataKey(secret)
    }

    /// The steps of a rollout that give a data key another version.
    package func dataKeySteps(of rollout: Rollout) -> [RolloutStep] {
        rollout.steps.filter { step in
            step.from != step.to && secrets[step.secretID].map { isDataKey($0) } == true
        }
    }
}
