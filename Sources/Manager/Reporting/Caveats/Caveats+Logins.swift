import Meanings
import Model
import Queries
import SharedRules
import Store

// Warnings about logins that work today, and would fail at their next rotation.
//
// The mistake is made in a deploy, but may show only weeks later: a service takes a password without the user name that
// changes with it, is never told of a new lease, or a manager can't run the secret's driver.

extension Caveats {
    func loginCaveats(_ service: Service) -> [String] {
        let ids = (service.spec?.task).secretIDs
        let variables = (service.spec?.task).variableSources
        return ids.compactMap { store.secrets[$0] }.flatMap { secret -> [String] in
            var lines: [String] = []
            if let name = secret.changingUserName, let user = store.secret(named: name), !ids.contains(user.id) {
                lines.append(
                    "service \(service.name) has \(secret.name) without \(name), the user name that may change with it"
                )
            }
            if let name = secret.changingUserName, let user = store.secret(named: name), ids.contains(user.id),
                variables.contains(secret.source), !variables.contains(user.source)
            {
                lines.append(
                    "service \(service.name) has \(secret.name) in a variable, but not \(name); "
                        + "the user name changes with the password, so a login with a fixed name will be refused")
            }
            if secret.head.isEmpty, secret[version: secret.completed]?.obtained?.isLease == true,
                secret[version: secret.completed]?.expires != .zero,
                secret.rotationSpec.rollout?.overlapMilliseconds ?? 0 == 0,
                store.credentialNeeds.isUnnotified(service.spec?.task, of: secret.source)
            {
                lines.append(
                    "the lease of \(secret.name) expires, and service \(service.name) has no on-change action for the next one; "
                        + "unless its program reads the file again, add on-change=restart")
            }
            return lines
        }
    }

    func programCaveats(_ secret: Secret, _ change: Change) -> [String] {
        [programCaveat(secret, change), stoppedServerCaveat(secret, change)].compactMap(\.self)
    }

    /// Warns that a rotation which the command has asked for must wait, since the driver's server is in a stopped
    /// stack.
    private func stoppedServerCaveat(_ secret: Secret, _ change: Change) -> String? {
        guard secret.rotation?.asked == change.index, store.hasStoppedServer(secret) else { return nil }
        return "the driver of \(secret.name) runs only once its stopped server does: \(secret.serverStartAdvice)"
    }

    /// Names the managers that could not run a secret's driver or hooks.
    private func programCaveat(_ secret: Secret, _ change: Change) -> String? {
        guard secret.hasPrograms, secret.meta?.specRevision == change.index else { return nil }
        let program = secret.programName
        let lacking = store.allNodes.filter { $0.role == .manager && $0.lacksProgram(program) }
        guard !lacking.isEmpty else { return nil }
        return
            "\(Names.list(lacking.map(store.shownName))) can't run \(program), which every manager needs; on each of them: "
            + Node.cure(forLackOf: program)
    }
}
