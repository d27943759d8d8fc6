import Bytes
import Model
import Wire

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
        var applied: Applied
        switch entry.kind {
        case .opening:
            applied = Applied(index: entry.index, outcome: Outcome())
        case .configuration:
            configuration = try Self.decode(Configuration.self, entry)
            applied = Applied(index: entry.index, outcome: Outcome())
        case .command:
            applied = try applyCommand(entry)
        default:
            throw .undecodable(entry.index, nil)
        }
        applied.changes = changes
        watched.append(changes)
        changes.removeAll()
        index = entry.index
        term = entry.term
        foldIntoStateHash(entry, applied)
        return applied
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

    private mutating func foldIntoStateHash(_ entry: Entry, _ applied: Applied) {
        var hash = RollingHash(stateHash)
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
        if level >= FeatureLevel.audit, !applied.audited.isEmpty { hash.fold(audit.hash) }
        stateHash = isOfFirstLevel ? 0 : hash.value
    }

    // MARK: Requests

    private mutating func applyCommand(_ entry: Entry) throws(StoreError) -> Applied {
        let proposal = try Self.decode(Proposal.self, entry)
        guard let command = proposal.command else { throw .undecodable(entry.index, nil) }
        time = proposal.time
        if let outcome = rememberedOutcome(proposal) {
            return Applied(index: entry.index, outcome: outcome)
        }
        let at = ApplyContext(
            index: entry.index, time: proposal.time, actor: proposal.actor, sealed: entry.sealed,
            footprintBytes: proposal.footprintBytes == 0 ? nil : Int(clamping: proposal.footprintBytes),
            level: entry.minLevel == 0 ? level : entry.minLevel)
        var outcome: Outcome
        do throws(Failure) {
            outcome = try executeIfPermitted(command, at)
            if at.isOfFirstLevel { finishFirstLevelEntry() }
            advanceAuthority(at)
            advanceRemovals(after: command, at)
        } catch {
            precondition(changes.isEmpty, "S1: a refused command changed \(changes.count) objects")
            outcome = Outcome()
            outcome.failure = error.bounded
        }
        if proposal.request != .none { rememberRequest(proposal, outcome, entry.index) }
        let audited = auditRecords(of: command, outcome, at)
        appendToAudit(audited)
        return Applied(index: entry.index, outcome: outcome, audited: audited)
    }

    /// The answer to a request that was executed before, or that may have been; `nil`: it is to be executed (S5).
    package func rememberedOutcome(_ proposal: Proposal) -> Outcome? {
        guard proposal.request != .none else { return nil }
        var outcome = Outcome()
        if let record = requests[proposal.request] {
            guard record.digest == proposal.digest, record.actor == Self.fingerprint(proposal.actor) else {
                outcome.failure = Failure(
                    .conflict, "request \(proposal.request) was used for something else",
                    try: "send the request again with a new ID")
                return outcome
            }
            do throws(WireError) { return try Outcome.decode(record.answer) } catch {
                preconditionFailure("S5: a remembered outcome can't be decoded: \(error)")
            }
        }
        guard proposal.known < requests.forgotten else { return nil }
        outcome.failure = Failure(
            .unknownOutcome, "the result of request \(proposal.request) can no longer be known",
            why: "it began at index \(proposal.known), and requests up to \(requests.forgotten) are forgotten",
            try: "check the current state before you retry")
        return outcome
    }

    private mutating func rememberRequest(_ proposal: Proposal, _ outcome: Outcome, _ index: Index) {
        let record = RequestRecord {
            $0.id = proposal.request
            $0.digest = proposal.digest
            $0.actor = Self.fingerprint(proposal.actor)
            $0.index = index
            $0.answer = outcome.encoded()
        }
        requests.append(record)
    }

    /// Tells actors apart, also when the request is sent again to another manager's socket.
    private static func fingerprint(_ actor: Actor?) -> UInt64 {
        var hash = RollingHash(UInt64(truncatingIfNeeded: actor?.kind.rawValue ?? 0))
        hash.fold(UInt64(actor?.uid ?? 0))
        hash.fold(Bytes(utf8: actor?.name ?? ""))
        if let user = actor?.userID, user != .none { hash.fold(user.bytes) }
        return hash.value
    }

    // MARK: Commands

    /// The store as it would be after a command, with the command's changes; this store stays as it is.
    ///
    /// - Throws: the refusal that the command would get.
    package func previewing(_ proposal: Proposal, sealed: Bytes) throws(Failure) -> (ReplicatedStore, [Change]) {
        guard let command = proposal.command else { return (self, []) }
        var draft = self
        let at = ApplyContext(
            index: index.next, time: proposal.time, actor: proposal.actor, sealed: sealed,
            footprintBytes: Int(StoreLimits.footprintBytes), level: level, isPreview: true)
        _ = try draft.executeIfPermitted(command, at)
        return (draft, draft.changes)
    }

    mutating func raiseLevel(_ command: RaiseLevel, _ at: ApplyContext) throws(Failure) -> Outcome {
        guard var cluster, command.level > level, command.level <= FeatureLevel.own else {
            throw Failure(.conflict, "the cluster can't go from level \(level) to level \(command.level)")
        }
        // Earlier levels did not record which entry rotated a key, but each rotation asked for a purge.
        if level < FeatureLevel.sets, command.level >= FeatureLevel.sets, max(cluster.linkEpoch, cluster.rootEpoch) > 1,
            let purge = cluster.keyState?.purge
        {
            cluster.keyState?.turned = purge
        }
        if level < FeatureLevel.networks, command.level >= FeatureLevel.networks { fillStackFields() }
        if level < FeatureLevel.returns, command.level >= FeatureLevel.returns { skipEarlierOrdinals(at) }
        if level < FeatureLevel.users, command.level >= FeatureLevel.users { dateFormerManagers(at) }
        let beginsRecords = level < FeatureLevel.leavers && command.level >= FeatureLevel.leavers
        let beginsKeptData = level < FeatureLevel.keptData && command.level >= FeatureLevel.keptData
        if level < FeatureLevel.maskedOutput, command.level >= FeatureLevel.maskedOutput { dropEarlierOutputs() }
        let beginsExpiries = level < FeatureLevel.closedGuards && command.level >= FeatureLevel.closedGuards
        cluster.level = command.level
        put(cluster, at)
        if beginsKeptData { beginKeptData(at) }
        if beginsRecords {
            for task in tasks.values.sorted(by: { $0.meta?.created ?? .zero < $1.meta?.created ?? .zero }) {
                recordPastUses(of: task)
            }
            findAuthorsInAudit()
            beginEarlierRemovals(at)
        }
        if beginsExpiries { endEarlierPermits(at) }
        if command.level >= FeatureLevel.networks { numberAllNodes() }
        return Self.successOutcome(cluster.id, at)
    }

    static func successOutcome<Kind>(_ id: ID<Kind>, _ at: ApplyContext) -> Outcome {
        var outcome = Outcome()
        outcome.id = id.bytes
        outcome.revision = at.index
        return outcome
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
