import Model
import Store

/// What one user who is no administrator may do, in one state of the store and at one time.
///
/// A user has *permits*, each of which gives a role on a stack: `view`, `operate` or `deploy`. Whoever deploys a stack
/// can enter its tasks, so `deploy` counts only while the stack is *confined*: none of its tasks has more than an
/// administrator has allowed it (`StackBounds`).
///
/// All decisions about users are made here, from the store, the actor and the time alone: where a request is served,
/// and again when its command is applied. It is a class only to remember which stacks are confined.
package final class Rights {
    package let store: ReplicatedStore
    package let name: String
    package let permits: [Permit]
    package let actor: Actor
    /// The result for each stack that had to be examined, since the store did not know it to be confined.
    package private(set) var violations: [String: Violation?] = [:]
    /// Whether the user was told that an object was not found, although it exists.
    package var hasHidden = false

    /// The rights of whoever has sent a request.
    ///
    /// - Returns: `nil` for an administrator, who may do everything.
    /// - Throws: `denied` if the user or its key is no longer valid.
    package static func of(_ actor: Actor?, in store: ReplicatedStore, at time: Timestamp) throws(Failure) -> Rights? {
        guard let actor, actor.userID != .none else { return nil }
        guard let user = store.sharedUser(of: actor, at: time) else { throw .keyUnknown }
        try user.value.checkNotSuspended()
        let permits = user.value.permits(at: time)
        return permits.contains { $0.role == .admin } ? nil : Rights(actor, user.value.name, permits, store)
    }

    private init(_ actor: Actor, _ name: String, _ permits: [Permit], _ store: ReplicatedStore) {
        self.actor = actor
        self.name = name
        self.permits = permits
        self.store = store
    }

    /// The highest role that the permits name for a stack; unspecified: none.
    package func grantedRole(on stack: String) -> UserRole {
        permits.reduce(.unspecified) { $1.covers(stack) ? max($0, $1.role) : $0 }
    }

    /// Whether the user has a role now: `deploy` counts as `operate` while the stack is not confined.
    package func has(_ role: UserRole, on stack: String) -> Bool {
        guard grantedRole(on: stack) >= role else { return false }
        return role < .deploy || violation(of: stack) == nil
    }

    /// Whether the user may read a stack's logs: by a permit with `--logs`, or as a deployer while the logs can show
    /// nothing of other stacks.
    package func readsLogs(of stack: String) -> Bool {
        if permits.contains(where: { $0.logs && $0.covers(stack) }) { return true }
        return grantedRole(on: stack) >= .deploy && violation(of: stack)?.keepsLogs != false
    }

    /// Why a stack is not confined; `nil`: it is.
    package func violation(of stack: String) -> Violation? {
        if store.confinedStacks.contains(stack) { return nil }
        if let known = violations[stack] { return known }
        let found = StackBounds(of: stack, in: store).violation
        violations[stack] = .some(found)
        return found
    }

    /// Whether one of the user's stacks is allowed a secret or config.
    package func isAllowed(_ source: Source) -> Bool { isAllowed { $0.allows(source) } }

    /// Whether one of the stacks that the user has a permit for passes the test.
    package func isAllowed(_ test: (StackBounds) -> Bool) -> Bool {
        let named = permits.map(\.stack)
        return (named.contains("") ? store.allowances.map(\.key) : named).contains {
            test(StackBounds(of: $0, in: store))
        }
    }

    // MARK: - Refusals

    /// Refuses unless the user has the role, and names the command with which an administrator could help.
    ///
    /// - Parameter deed: completes "may not", such as `change secret shop_db`.
    package func require(_ role: UserRole, on stack: String, to deed: @autoclosure () -> String) throws(Failure) {
        guard !has(role, on: stack) else { return }
        guard !stack.isEmpty else { throw needsAdmin(to: deed(), because: "it is in no stack") }
        let granted = grantedRole(on: stack)
        if granted >= role, let violation = violation(of: stack) {
            throw refusal(
                deed(), why: "stack \(stack) is not confined, so deploy counts as operate: \(violation.explanation)",
                try: violation.advice(for: stack, lead: Self.lead))
        }
        let held = granted == .unspecified ? "no permit there" : granted.word
        throw refusal(
            deed(), why: "that needs the role \(role.word) on stack \(stack), and \(name) has \(held)",
            needing: Permit(role, on: stack).command(for: name))
    }

    package func requireLogs(of stack: String, to deed: @autoclosure () -> String) throws(Failure) {
        guard !readsLogs(of: stack) else { return }
        let role = grantedRole(on: stack)
        guard role < .deploy else { return try require(.deploy, on: stack, to: deed()) }
        throw refusal(
            deed(), why: "that needs deploy on stack \(stack), or a permit with --logs",
            needing: Permit(max(role, .view), on: stack, logs: true).command(for: name))
    }

    package func requireRoot(in stack: String, for cause: String) throws(Failure) {
        guard !StackBounds(of: stack, in: store).has(.root) else { return }
        throw refusal(of: Violation("\(cause) needs --root", missing: [.root]), in: stack)
    }

    package func requireAnyPermit() throws(Failure) {
        guard permits.isEmpty else { return }
        throw refusal(
            "see this cluster", why: "\(name) has no permit, or it has expired",
            needing: "conclave permit add \(name) view --stack STACK")
    }

    package func needsAdmin(to deed: String, because cause: String = "") -> Failure {
        refusal(
            deed, why: (cause.isEmpty ? "" : "\(cause), so ") + "that needs the role admin",
            needing: Permit(.admin).command(for: name))
    }

    package func refusal(of violation: Violation, in stack: String) -> Failure {
        Failure(
            .denied, "stack \(stack) lacks an allowance", why: violation.explanation,
            try: violation.advice(for: stack, lead: Self.lead, mayNameAbsent: true))
    }

    package func refusal(_ deed: String, why: String, try advice: String) -> Failure {
        Failure(.denied, "user \(name) may not \(deed)", why: why, try: advice)
    }

    /// A refusal that an administrator can lift with this command.
    package func refusal(_ deed: String, why: String, needing command: String) -> Failure {
        refusal(deed, why: why, try: Self.lead + command)
    }

    /// Comes before a command in a user's advice.
    package static let lead = "ask an administrator to run: "
}

extension User {
    package func checkNotSuspended() throws(Failure) {
        guard isSuspended else { return }
        throw Failure(
            .denied, "user \(name) is suspended",
            why: "the cluster was restored or recovered, which may bring removed users back",
            try: "ask an administrator to run on a manager: conclave user resume \(name)")
    }
}
