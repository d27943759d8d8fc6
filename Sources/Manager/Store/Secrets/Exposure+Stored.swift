import Model

extension Exposure: StoredKind {
    typealias RowKey = CompositeKey<SecretID, NodeID>

    static var savedAs: SavedKind { .exposure }
    var rowKey: RowKey { CompositeKey(secretID, nodeID) }
    var savedName: String { "the list of nodes that held secret \(secretID)" }

    static func rows(in store: borrowing ReplicatedStore) -> OrderedMap<RowKey, Exposure> { store.exposures }

    static func replace(_ old: Exposure?, with new: Exposure?, at key: RowKey, in store: inout ReplicatedStore) {
        store.exposures[key] = new
    }
}
