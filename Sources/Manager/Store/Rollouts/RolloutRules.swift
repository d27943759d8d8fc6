/// How apply moves a rollout through its states; `Manual.docc/Contributors/Rollouts.md` has the drawing.
package struct RolloutRules {
    var store: ReplicatedStore
}

extension ReplicatedStore {
    package var rolloutRules: RolloutRules {
        get { RolloutRules(store: self) }
        _modify {
            var rules = RolloutRules(store: lendOut())
            defer { self = rules.store }
            yield &rules
        }
    }
}
