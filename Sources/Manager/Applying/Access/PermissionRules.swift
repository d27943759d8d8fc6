import Model
import SharedRules
import Store

/// Executes a command only if its user may do that.
///
/// The leader has checked the request before proposing it, but another entry may have come between, such as the removal
/// of a permit. So apply decides again, by the entry's time. For some commands the request does not show all that they
/// do: these run on a copy of the store, whose result is checked too.
///
/// Finding out whether a stack is *confined* (stays within its allowances) is slow, so the answer is kept in
/// `confinedStacks` until a command may have changed it.
enum PermissionRules {
    static func executeIfPermitted(_ command: Command, _ tx: inout Transaction) throws(Failure) -> Outcome {
        do throws(Failure) {
            if command.hasCheckedResult(tx.context), let rights = try Rights.of(tx.actor, in: tx.store, at: tx.time) {
                return try executeOnCopy(command, &tx, checkedBy: rights)
            }
            let confined = try checkRights(for: command, tx)
            if command.keepsConfinement {
                if !confined.isEmpty { tx.confinedStacks.formUnion(confined) }
            } else if !tx.confinedStacks.isEmpty {
                tx.confinedStacks = []
            }
        } catch {
            throw dropPieces(of: command, &tx, after: hidingOthers(error, tx))
        }
        return try CommandRules.executeCommand(command, &tx)
    }

    /// Executes a command whose result must be checked too, and keeps that result only if it passes.
    private static func executeOnCopy(_ command: Command, _ tx: inout Transaction, checkedBy rights: Rights)
        throws(Failure) -> Outcome
    {
        try rights.check(command, hasValue: !tx.sealed.isEmpty)
        var copy = tx
        let outcome = try CommandRules.executeCommand(command, &copy)
        copy.confinedStacks = try rights.checkResult(copy.store)
        DeployerNameRules.noteDeployersNames(after: tx.store, &copy)
        tx.adopt(copy)
        return outcome
    }

    /// Refuses a command that its user may not give. This is a function of its own because `Rights` holds a copy of the
    /// store, which must be gone before the first write, or that write would copy the tables.
    ///
    /// - Returns: the stacks that were newly found to be confined.
    @inline(never)
    private static func checkRights(for command: Command, _ tx: Transaction) throws(Failure) -> [String] {
        // A refusal is recorded even if its user has been removed since.
        if case .recordAccess = command { return [] }
        if case .recordExec = command { return [] }
        guard let rights = try Rights.of(tx.actor, in: tx.store, at: tx.time) else { return [] }
        try rights.check(command, hasValue: !tx.sealed.isEmpty)
        return rights.violations.filter { $0.value == nil }.map(\.key)
    }

    /// Discards the pieces that a client has uploaded for a deploy that is refused, whatever the cause.
    private static func dropPieces(of command: Command, _ tx: inout Transaction, after failure: Failure) -> Failure {
        if case .publishStack(let publish) = command, tx.store.deployment(publish.deployment, of: tx.actor) != nil {
            tx.removeDeployment(publish.deployment)
        }
        return failure
    }

    /// The failure without the name of a service that the user may not see.
    private static func hidingOthers(_ failure: Failure, _ tx: Transaction) -> Failure {
        guard failure.reason == .portTaken, let holder = tx.store.service(named: failure.subject),
            (try? Rights.of(tx.actor, in: tx.store, at: tx.time))?.has(.view, on: holder.stack) == false
        else { return failure }
        return Failure(
            .conflict, "a published port is already in use by a service of another stack", try: "another published port"
        ).because(.portTaken)
    }
}

extension Command {
    /// Whether every stack that is confined stays so.
    fileprivate var keepsConfinement: Bool {
        switch self {
        case .updateSecret(let update): if case .none = update.spec { true } else { false }
        case .updateConfig, .recordAccess, .recordExec: true
        default: false
        }
    }

    /// Whether the store that the command leaves must be checked too.
    fileprivate func hasCheckedResult(_ at: ApplyContext) -> Bool {
        switch self {
        case .createSecret(let create): create.spec?.hasPrograms == true && !at.earlier.leavesDriverServersUnchecked
        case .updateSecret(let update): update.spec?.hasPrograms == true && !at.earlier.leavesDriverServersUnchecked
        case .createService, .updateService, .createNetwork, .publishStack, .undoDeploy: true
        case .steerStack(let steer): steer.action == .restart
        default: false
        }
    }
}
