import Bytes
import Model
import Store
import Wire

// Where a log entry enters the rules: decoding, the command's rule, the audit trail and the state hash.

extension ReplicatedStore {
    /// Executes the next committed entry and returns its verdict and its changes.
    ///
    /// Deterministic: every precondition is judged here, from the store and the entry alone. A refused command is an
    /// outcome like any other; it changes no object, only the request memory, the index, the time and the hash. A
    /// refused `PublishStack` also drops its staged pieces.
    ///
    /// - Throws: `StoreError` when this member must stop. The store is as it was.
    package mutating func apply(_ entry: Entry) throws(StoreError) -> Applied {
        precondition(entry.index == index.next, "S1: entry \(entry.index) applied after \(index)")
        precondition(entry.term >= term, "S1: entry of term \(entry.term) applied after one of term \(term)")
        guard entry.minLevel <= FeatureLevel.own else {
            throw .level(entry.index, needs: entry.minLevel, has: FeatureLevel.own)
        }
        let context = ApplyContext(index: entry.index, time: time, level: entry.statedLevel ?? level)
        return try transact(context) { (tx) throws(StoreError) in try EntryRules.apply(entry, &tx) }
    }

    /// The store as it would be after a command, with the command's changes; this store stays as it is.
    ///
    /// - Throws: the refusal that the command would get.
    package func previewing(_ proposal: Proposal, sealed: Bytes) throws(Failure) -> (ReplicatedStore, [Change]) {
        guard let command = proposal.command else { return (self, []) }
        var context = ApplyContext(index: index.next, time: proposal.time, level: level)
        context.actor = proposal.actor
        context.sealed = sealed
        context.footprintBytes = Int(StoreLimits.footprintBytes)
        context.isPreview = true
        var draft = self
        _ = try draft.transact(context) { (tx) throws(Failure) in try PermissionRules.executeIfPermitted(command, &tx) }
        return (draft, draft.changes)
    }
}

/// What happens for every entry, whatever its command.
///
/// A request that was executed before gets its earlier answer. Any other command is checked against its user's rights,
/// executed, remembered and audited. Finally the entry and its outcome go into the state hash, by which managers notice
/// if their stores differ (S1).
package enum EntryRules {
    fileprivate static func apply(_ entry: Entry, _ tx: inout Transaction) throws(StoreError) -> Applied {
        var applied = Applied(index: entry.index, outcome: Outcome())
        switch entry.kind {
        case .opening: break
        case .configuration: tx.setConfiguration(try decode(Configuration.self, entry))
        case .command: applied = try applyCommand(entry, &tx)
        default: throw .undecodable(entry.index, nil)
        }
        applied.changes = tx.publishChanges()
        tx.setPosition(index: entry.index, term: entry.term)
        foldIntoStateHash(entry, applied, &tx)
        return applied
    }

    private static func applyCommand(_ entry: Entry, _ tx: inout Transaction) throws(StoreError) -> Applied {
        let proposal = try decode(Proposal.self, entry)
        guard let command = proposal.command else { throw .undecodable(entry.index, nil) }
        tx.setTime(proposal.time)
        if let outcome = RequestRules.rememberedOutcome(proposal, tx.store) {
            return Applied(index: entry.index, outcome: outcome)
        }
        tx.context.time = proposal.time
        tx.context.actor = proposal.actor
        tx.context.sealed = entry.sealed
        tx.context.footprintBytes = proposal.footprintBytes == 0 ? nil : Int(clamping: proposal.footprintBytes)
        var outcome: Outcome
        do throws(Failure) {
            outcome = try PermissionRules.executeIfPermitted(command, &tx)
            if tx.earlier.lacksLaterRecords { FirstLevelRules.finishFirstLevelEntry(&tx) }
            AuthorityRules.advanceAuthority(&tx)
            RemovalRules.advanceRemovals(after: command, &tx)
        } catch {
            precondition(tx.store.changes.isEmpty, "S1: a refused command changed \(tx.store.changes.count) objects")
            outcome = Outcome()
            outcome.failure = error.bounded
        }
        if proposal.request != .none { RequestRules.rememberRequest(proposal, outcome, &tx) }
        let audited = AuditRules.auditRecords(of: command, outcome, tx)
        AuditRules.append(audited, &tx)
        return Applied(index: entry.index, outcome: outcome, audited: audited)
    }

    /// Whether an entry with this proposal could be applied.
    package static func canRead(proposal body: Bytes) -> Bool { (try? decode(Proposal.self, body))?.command != nil }

    private static func decode<M: Message>(_ type: M.Type, _ entry: Entry) throws(StoreError) -> M {
        do throws(WireError) { return try decode(type, entry.body) } catch { throw .undecodable(entry.index, error) }
    }

    /// Decodes by copying, so that no object keeps the entry's frame alive. The number of elements is unlimited: a
    /// request and the object that it changes may together have more than one message may, and the entry's size bounds
    /// them.
    private static func decode<M: Message>(_ type: M.Type, _ body: Bytes) throws(WireError) -> M {
        try M.decode(copying: body, elements: .max)
    }

    private static func foldIntoStateHash(_ entry: Entry, _ applied: Applied, _ tx: inout Transaction) {
        var hash = RollingHash(tx.store.stateHash)
        hash.fold(entry.index.rawValue)
        hash.fold(entry.term.rawValue)
        hash.fold(UInt64(entry.kind.rawValue))
        hash.fold(entry.body)
        hash.fold(entry.sealed)
        hash.fold(applied.outcome.verdict.encoded())
        for change in applied.changes {
            hash.fold(UInt64(change.object.kind.rawValue) << 8 | UInt64(change.action.rawValue))
        }
        // Managers compare this hash with every heartbeat, so each of them vouches for the trail's head.
        if !tx.store.earlier.lacksAuditTrail, !applied.audited.isEmpty { hash.fold(tx.store.audit.hash) }
        tx.setStateHash(tx.store.isOfFirstLevel ? 0 : hash.value)
    }
}

extension Outcome {
    /// The outcome without its texts: two versions of this program may word the same failure differently.
    var verdict: Outcome {
        var verdict = self
        verdict.failure = failure.map { Failure($0.code, "") }
        return verdict
    }
}
