import Bytes
import DriverContract
import Model
import SharedRules
import Store
import Text
import Wire

/// Gives and withdraws a stack's *allowances*: what it may use beyond its own objects, such as a port or another
/// stack's secret. `StackBounds` enforces them.
///
/// An allowance for an object holds its ID, so that it does not pass to a later object of the same name. A withdrawn
/// allowance that may have shown values is remembered, so that `who-can` can tell who may still know them.
enum AllowanceRules {
    /// As many commands as fit into the advice of one refusal.
    private static let advisedCreations = 7

    static func changeAllowances(_ change: ChangeAllowances, _ tx: inout Transaction) throws(Failure) -> Outcome {
        try Names.checkStack(change.stack)
        var row = tx.store.allowances[change.stack] ?? StackAllowances { $0.stack = change.stack }
        let remembered: [AllowanceKind] =
            tx.earlier.remembersLessPastAccess ? [.secret, .root] : [.secret, .root, .volume, .bind, .audience]
        for named in change.removed {
            let value = (try? resolved(named, tx.store).value) ?? named.value
            guard
                row.withdraw(
                    at: AccountRules.endOfAccess(tx), remembering: remembered,
                    where: { $0.kind == named.kind && $0.value == value })
            else {
                throw Failure(
                    .notFound, "stack \(change.stack) is not allowed \(named.flag.printable)",
                    try: "conclave stack allowances \(change.stack)")
            }
        }
        for given in change.added + (change.addsCurrent ? currentNeeds(of: change.stack, tx.store) : []) {
            var allowance: Allowance
            do throws(Failure) { allowance = try resolved(given, tx.store) } catch {
                throw error.code == .notFound ? advisingCreation(error, of: change.added, tx.store) : error
            }
            guard !row.allowances.contains(where: { $0.isSame(as: allowance) && $0.id == allowance.id }) else {
                continue
            }
            _ = row.withdraw(at: AccountRules.endOfAccess(tx), remembering: remembered) { $0.isSame(as: allowance) }
            if tx.earlier.refusesNestedBinds, allowance.kind == .bind {
                try checkNesting(of: allowance, beside: row, tx.store)
            }
            allowance.since = tx.time
            row.allowances.append(allowance)
            guard row.allowances.count <= StoreLimits.allowances else {
                throw Failure(
                    .invalid, "a stack can have at most \(StoreLimits.allowances) allowances", try: "a range of ports")
            }
        }
        guard tx.store.allowances[change.stack] != nil || tx.store.allowances.count < StoreLimits.allowedStacks else {
            throw Failure(.unavailable, "at most \(StoreLimits.allowedStacks) stacks can have allowances")
        }
        if !row.ended.isEmpty {
            let oldest = AccountRules.oldestVersionTime(in: tx.store)
            row.ended.removeAll { ended in oldest.map { $0 <= ended.ended } != true }
            if !tx.earlier.remembersLessPastAccess {
                row.ended.joinPeriods(toFit: StoreLimits.allowances, since: \.since) {
                    $0.isSame(as: $1) && $0.id == $1.id
                }
            }
            if !tx.earlier.forgetsOldestAccess {
                row.ended.mergeOldest(toFit: StoreLimits.allowances) { first, second in
                    var widest = Allowance.root
                    widest.since = min(first.since, second.since)
                    widest.ended = max(first.ended, second.ended)
                    return widest
                }
            }
            row.ended = row.ended.suffix(StoreLimits.allowances)
        }
        if row.allowances.isEmpty, row.ended.isEmpty { tx.removeSilently(row) } else { tx.putSilently(row) }
        return Outcome { $0.revision = tx.index }
    }

    /// Names the secrets and configs to create first. To allow a mere name would not be safe: whoever created an object
    /// of that name later would give it to the stack without knowing.
    private static func advisingCreation(_ failure: Failure, of added: [Allowance], _ store: ReplicatedStore) -> Failure
    {
        func isAbsent(_ given: Allowance) -> Bool {
            do throws(Failure) { _ = try resolved(given, store) } catch { return error.code == .notFound }
            return false
        }
        let commands = added.filter(isAbsent).compactMap(\.creationCommand).distinct
        guard !commands.isEmpty else { return failure }
        let steps = commands.prefix(advisedCreations).map { $0.prefix(bytes: 120).printable } + ["this command again"]
        return Failure(
            .notFound, failure.message,
            why: "only what exists can be allowed, so that nobody shares a secret or config just by choosing its name",
            try: steps.joined(separator: ", then "))
    }

    /// The allowances that a stack's services lack for what they use now. A secret that a driver logs in with (a
    /// *seed*) is left out: it is usually an administrator's password.
    private static func currentNeeds(of stack: String, _ store: ReplicatedStore) -> [Allowance] {
        let bounds = StackBounds(of: stack, in: store)
        return ((bounds.violation?.missing ?? []) + bounds.claimedNames.map(\.allowance)).filter { allowance in
            allowance.kind != .secret
                || store.secret(named: allowance.value).map { store.seededSecrets(of: $0).isEmpty } == true
        }
    }

    /// The allowance in its usual spelling, with the ID of its object.
    private static func resolved(_ given: Allowance, _ store: ReplicatedStore) throws(Failure) -> Allowance {
        var allowance = Allowance(given.kind, given.value)
        func require(_ isValid: Bool, _ form: String) throws(Failure) {
            guard !isValid || given.value.utf8.count > StoreLimits.targetBytes else { return }
            throw Failure(.invalid, "invalid allowance \(given.flag.prefix(bytes: 200).printable)", try: form)
        }
        switch given.kind {
        case .secret:
            let secret = try store.findSecret(given.value)
            try secret.checkCanBeGiven()
            allowance.value = secret.name
            allowance.id = secret.id.bytes
        case .config:
            let config = try store.findConfig(given.value)
            allowance.value = config.name
            allowance.id = config.id.bytes
        case .network where given.value == "bridge": break
        case .network
        where store.network(named: given.value) == nil && store.networkReach.nodeWithEngineNetwork(given.value) != nil:
            break
        // The stack may create it.
        case .network
        where !store.earlier.createsOnlyOwnNetworks && Names.isHost(given.value)
            && (try? store.findNetwork(given.value)) == nil
            && !Network.builtInNames.contains(given.value):
            break
        case .network:
            try require(
                !["host", "none"].contains(given.value), "--root for the host's network; none needs no allowance")
            let network = try store.findNetwork(given.value)
            allowance.value = network.name
            allowance.id = network.id == .none ? Bytes() : network.id.bytes
        case .volume:
            try require(Names.isVolume(Wildcard(given.value).start), "a volume's name, or the start of names and *")
        case .bind:
            let path = BindPath(given.value)
            try require(
                path != nil, "an absolute path without .., with :ro for reading only; only {{.Task.Slot}} may vary")
            try require(
                path.map(store.needsRoot) == false,
                "a path such as /srv/data; the system's own folders need --root")
            allowance.value = path?.text ?? ""
        case .port:
            try require(StackBounds.ports(given.value) != nil, "a port such as 443, or a range such as 8000-8099")
        case .driver:
            try require(Names.isHost(given.value), "the name of a driver or a hook, such as postgres")
            try require(!DriverTraits.of(given.value).holdsKey, "--certificates or --audience")
            try require(
                !DriverTraits.of(given.value).isForAdministrators,
                "create the secret as an administrator, and allow that to the stack")
        case .certificateName:
            allowance.value = given.value.lowercased()
            try CertificateRules.checkName(allowance.value)
        case .alias where !store.earlier.allowsAnyNetworkName:
            allowance.value = given.value.lowercased()
            try require(!given.value.isEmpty, "a name such as smtp.example.com")
        case .audience where !store.earlier.lacksIdentityTokens:
            try IdentityTokenRules.checkAudience(given.value)
        case .subnet:
            try require(Subnet(given.value) != nil, "a range such as 10.20.0.0/16")
            allowance.value = Subnet(given.value)?.description ?? ""
        case .hostPrograms, .discover, .root, .certificates: allowance.value = ""
        default: throw Failure(.invalid, "unknown kind of allowance")
        }
        return allowance
    }

}

extension Allowance {
    fileprivate func isSame(as other: Allowance) -> Bool { kind == other.kind && value == other.value }
}

extension StackAllowances {
    /// Removes the matching allowances, and keeps those of these `kinds` among the ended ones.
    ///
    /// - Returns: whether there was such an allowance.
    fileprivate mutating func withdraw(
        at end: @autoclosure () -> Timestamp, remembering kinds: [AllowanceKind], where matches: (Allowance) -> Bool
    ) -> Bool {
        let found = allowances.filter(matches)
        for var allowance in found where kinds.contains(allowance.kind) {
            allowance.ended = end()
            ended.append(allowance)
        }
        allowances.removeAll(where: matches)
        return !found.isEmpty
    }
}
