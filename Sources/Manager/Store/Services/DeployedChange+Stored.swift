import Model

extension DeployedChange: StoredKind {
    typealias RowKey = CompositeKey<String, String>

    static var savedAs: SavedKind { .deployedChange }
    var rowKey: RowKey { CompositeKey(stack, step?.source.idText ?? serviceID.description) }
    var savedName: String { "the last deploy of stack \(stack)" }

    static func rows(in store: borrowing ReplicatedStore) -> OrderedMap<RowKey, DeployedChange> {
        store.deployedChanges
    }

    static func replace(
        _ old: DeployedChange?, with new: DeployedChange?, at key: RowKey, in store: inout ReplicatedStore
    ) {
        store.indexes.footprint.replace(spec: old?.spec, new?.spec)
        store.deployedChanges[key] = new
    }
}
