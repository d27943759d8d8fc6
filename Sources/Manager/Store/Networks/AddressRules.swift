/// Which subnet a network gets, and which addresses and ports a service and its tasks get.
package struct AddressRules {
    var store: ReplicatedStore
}

extension ReplicatedStore {
    package var addressRules: AddressRules {
        get { AddressRules(store: self) }
        _modify {
            var rules = AddressRules(store: lendOut())
            defer { self = rules.store }
            yield &rules
        }
    }
}
