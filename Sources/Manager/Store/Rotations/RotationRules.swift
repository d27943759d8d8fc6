/// When a secret is rotated, what a run's result changes, and how long its leases and seeds are kept.
package struct RotationRules {
    var store: ReplicatedStore
}

extension ReplicatedStore {
    package var rotationRules: RotationRules {
        get { RotationRules(store: self) }
        _modify {
            var rules = RotationRules(store: lendOut())
            defer { self = rules.store }
            yield &rules
        }
    }
}
