import Model
import Store

extension ReplicatedStore {
    /// The stacks whose rollback would give a driver a seed again that their last deploy has taken from it, by the seed's
    /// name in lower case.
    var stacksNeedingSeedForRollback: [String: Set<String>] {
        var stacks: [String: Set<String>] = [:]
        for change in deployedChanges.values {
            let before = change.settings?.before?.rotation?.seedNames ?? []
            let after = change.settings?.after?.rotation?.seedNames ?? []
            for seed in before where !after.contains(seed) {
                stacks[seed.lowercased(), default: []].insert(change.stack)
            }
        }
        return stacks
    }
}
