import DriverContract
import Meanings
import Model
import SharedRules
import Store

// Problems with the logins that drivers create at servers such as databases.
//
// A login can stop working between two rotations, and so can the *seed*, the secret with which the driver itself logs
// in. The leader therefore checks logins regularly, and this file reports the results. It also reports setups that
// would defeat a rotation: an old password that still works, a service with only half of a login, or a manager without
// the driver.

extension ProblemFinder {
    /// How long a server may be unreachable before that is a problem. One that only restarts is back sooner.
    private static let awayMilliseconds: UInt64 = 60_000

    var loginProblems: [Problem] {
        store.secretsWithCheck.flatMap(checkProblems) + store.secretsWithUserName.flatMap(incompleteSets)
            + oldPasswords + missingDrivers
    }

    /// Reports the servers that still accept old passwords, each once, although a server may have several rotating
    /// logins.
    private var oldPasswords: [Problem] {
        var servers: Set<String?> = []
        return store.secretsWithUserName.compactMap(oldPassword).filter { servers.insert($0.object?.id).inserted }
    }

    /// Reports the database server of `login` if one of its accounts has a password that once stood in the stack's
    /// files as plain text. A rotating login protects nothing while that password works too.
    private func oldPassword(beside login: Secret) -> Problem? {
        guard let kind = DatabaseServer.Kind(rawValue: login.spec?.driver?.name ?? ""), !login.versions.isEmpty,
            let server = login.boundServices.first.flatMap(store.service(boundAs:)),
            let program = server.spec?.task?.program
        else { return nil }
        let accounts = DatabaseServer(kind, variables: program.variables).accounts
        if let check = login.lastCheck, check.asksNoPassword, !accounts.isEmpty {
            return Problem(
                .oldPasswordWorks, ProblemObject(server), since: check.since,
                "\(server.name) asks for no password, so every old one still works: its pg_hba.conf has the method trust",
                try: "\(DatabaseServer.trustRemedy(for: server.name)); then conclave secret check \(login.name)")
        }
        let users = accounts.filter { account in
            program.secret(inVariable: account.variable).flatMap { store.secret($0.secretID) }?.wasPlainText == true
        }
        guard let account = users.last else { return nil }
        let secret = program.secret(inVariable: account.variable).flatMap { store.secret($0.secretID) }
        guard secret?.newest?.number == secret?.completed else {
            return Problem(
                .oldPasswordWorks, ProblemObject(server), since: login.meta?.created ?? .zero,
                "\(server.name) may have a new password that its secret does not use yet",
                try: "finish the change: conclave stack retire-passwords \(server.stack)")
        }
        return Problem(
            .oldPasswordWorks, ProblemObject(server), since: login.meta?.created ?? .zero,
            "\(server.name) still accepts \(users.count > 1 ? "the passwords that were" : "the password that was") in the stack's files",
            try: "conclave stack retire-passwords \(server.stack)")
    }

    /// Turns the last check of a login into problems: its outcome, if it is about the present version; a warning from
    /// the server; and logins at the server that a driver created but that belong to no secret.
    private func checkProblems(of secret: Secret) -> [Problem] {
        guard let check = secret.lastCheck, !secret.traits.isPublished, store.rotationState.hasValueToCheck(secret)
        else {
            return []
        }
        let object = ProblemObject(secret)
        let again = "conclave secret check \(secret.name)"
        var found: [Problem] = []
        var fault = check.fault ?? Fault()
        fault.output = fault.output.asOneSentence
        func add(_ code: ProblemCode, _ words: String, try advice: String) {
            found.append(Problem(code, object, since: check.since, fault.prefixed(words), try: advice))
        }
        switch check.outcome {
        case _ where check.version != secret.completed, .unspecified: break
        case .refused, .gone:
            // The check has stopped before it tried the seed.
            let reset = resetAdvice(forSeedOf: secret).map { "if the server refuses its administrator, \($0)" }
            add(
                .loginRefused, "the login of \(secret.name) does not work: ",
                try: "conclave secret rotate \(secret.name); " + (reset ?? "or fix it at the server, then \(again)"))
        case .seedRefused:
            add(
                .seedRefused, "the next rotation of \(secret.name) will fail: ",
                try: resetAdvice(forSeedOf: secret)
                    ?? "conclave secret update SEED; or fix it at the server, then \(again)")
        case .away where time < check.since.adding(milliseconds: Self.awayMilliseconds): break
        case .away:
            add(
                .loginServerAway, "the server of \(secret.name) is unreachable: ",
                try: "start the server, then \(again)")
        default: add(.loginUnchecked, "the login of \(secret.name) can't be checked: ", try: again)
        }
        if !check.warning.isEmpty, secret.rotation?.remark == nil {
            let remark = Fault(
                text: "secret \(secret.name): its source has a warning", output: ProgramOutput(check.warning))
            found.append(Problem(.rotationRemark, object, since: check.since, remark, try: again))
        }
        guard !check.strangers.isEmpty else { return found }
        let kept = secret.versions.filter(\.isUnretired).compactMap(\.obtained?.handle)
        let names = ProgramOutput("\(Names.list(check.strangers)); the cluster uses \(Names.list(kept))")
        return found + [
            Problem(
                .loginUnknown, object, since: check.since,
                Fault(
                    text: "the server of \(secret.name) has logins that a driver created and that belong to no secret",
                    output: names),
                try:
                    "remove them at the server, unless a program has saved one or another cluster uses them; then \(again)"
            )
        ]
    }

    /// Reports the services that follow a rotating password without the user name that changes with it, or the reverse.
    private func incompleteSets(of head: Secret) -> [Problem] {
        store.rotationState.servicesWithHalf(of: head).map { service in
            let name = head.changingUserName ?? ""
            return Problem(
                .setIncomplete, ProblemObject(service), since: service.meta?.updated ?? .zero,
                "\(service.workload) follows only one of \(head.name) and \(name), so a rotation gives it a password and a name that do not match",
                try: "give it both, without a pin or with the same one")
        }
    }

    /// One problem for each manager that could not run a driver or a hook if it led.
    private var missingDrivers: [Problem] {
        let programs = (store.programNames + [store.messageReceiver?.notifyHook].compactMap(\.self)).sorted()
        guard !programs.isEmpty else { return [] }
        return store.allNodes.filter { $0.role == .manager }.compactMap { node in
            let missing = programs.filter { node.lacksProgram($0) }
            guard !missing.isEmpty else { return nil }
            let name = store.shownName(node)
            let work = missing.contains(where: store.programNames.contains) ? "rotations" : "notifications"
            return Problem(
                .driverMissing, ProblemObject("node", name, id: node.id.description),
                "manager \(name) can't run \(Names.list(missing)), so \(work) would fail while it leads",
                try: "on \(name): " + missing.map(Node.cure).distinct.joined(separator: "; "))
        }
    }
}

extension Node {
    /// Whether the node says that it can't run a driver or a hook.
    func lacksProgram(_ name: String) -> Bool {
        description?.hooks.map { !$0.isPartial && !$0.names.contains(name) } ?? false
    }

    /// What to do on a manager that lacks this driver or hook.
    static func cure(forLackOf program: String) -> String {
        guard let traits = DriverTraits.shipped[program] else {
            return "copy the folder \(program) into its --hook-dir"
        }
        // Only a manager of an earlier release can lack a driver that runs no client.
        return traits.client.map { "apt install \($0.name)" } ?? "upgrade Conclave"
    }
}
