import Model

extension PastUse: StoredKind {
    typealias RowKey = CompositeKey<String, String>

    static var savedAs: SavedKind { .pastUse }
    var rowKey: RowKey { CompositeKey(secretID == .none ? place : Self.key(of: secretID), owner) }
    var savedName: String { "a past use by \(owner)" }

    /// Sorts before all places.
    static func key(of secret: SecretID) -> String { "#\(secret)" }

    static func rows(in store: borrowing ReplicatedStore) -> OrderedMap<RowKey, PastUse> { store.pastUses }

    static func replace(_ old: PastUse?, with new: PastUse?, at key: RowKey, in store: inout ReplicatedStore) {
        store.pastUses[key] = new
    }
}
