import Bytes
import Model

/// The only way to change the store.
///
/// A row, its indexes and the news for watchers must change together, or a lookup would find what is gone. So other modules
/// can only read the store's tables, and write through a transaction, which keeps the three consistent. It also carries the facts
/// of the entry that is being applied, such as its time and its feature level. The rules in `Applying` call it `tx`.
///
/// A transaction has no rollback: a rule refuses a command before its first write. A command of many parts, such as a deploy,
/// works on a copy of the transaction, which is cheap, and ends with `adopt` if no part was refused.
package struct Transaction {
    /// The store with all writes so far. A copy that is kept across a write makes that write copy the tables.
    package internal(set) var store: ReplicatedStore
    package var context: ApplyContext

    /// The feature level by whose rules the entry is applied. It may be lower than the store's.
    package var level: UInt32 { context.level }
    /// The old rules that hold for this entry. They may differ from `store.earlier`.
    package var earlier: EarlierRules { context.earlier }
    package var index: Index { context.index }
    package var time: Timestamp { context.time }
    package var actor: Actor? { context.actor }
    package var sealed: Bytes { context.sealed }

    /// Takes over the writes of a copy of this transaction.
    package mutating func adopt(_ draft: Transaction) { store = draft.store }

    /// The answer to a command that has created or changed the object with this ID.
    package func success<Kind>(_ id: ID<Kind>) -> Outcome {
        var outcome = Outcome()
        outcome.id = id.bytes
        outcome.revision = index
        return outcome
    }
}

extension ReplicatedStore {
    /// Lets `body` change this store.
    package mutating func transact<Result, Refusal>(
        _ context: ApplyContext, _ body: (inout Transaction) throws(Refusal) -> Result
    ) throws(Refusal) -> Result {
        // The store moves in and out. With a copy, the first write would copy the tables.
        var tx = Transaction(store: exchange(&self, with: Self.vacant), context: context)
        defer { self = tx.store }
        return try body(&tx)
    }

    private static let vacant = ReplicatedStore(remembering: 1)
}
