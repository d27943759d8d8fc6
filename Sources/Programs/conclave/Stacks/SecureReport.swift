import CommandLine
import Compose
import Glibc
import Model
import Text

/// Prints the results of `stack secure`.
///
/// Moving a password into a secret does not make it safe yet: the new file must be deployed, and the old value is still
/// in `.env`, in git's history and in backups. So besides listing what was moved and what was not, the report tells the
/// user what is left to do. It never shows a value.
struct SecureReport {
    let secured: SecuredStack
    let files: StackFiles
    let session: Session

    private var stack: String { files.reader.context.stack }
    private func secretName(_ key: String) -> String { SecuredStack.secretName(key, in: stack) }

    func showFindings() {
        var table = Table(["FOUND AT", "VARIABLES", "SECRET", "SERVICES"])
        for credential in secured.moved {
            table.append([
                credential.locations.map(files.location).withoutRepeats.joined(separator: ", "),
                credential.names.joined(separator: ", ").printable, secretName(credential.key),
                credential.services.joined(separator: ", "),
            ])
        }
        if secured.moved.isEmpty {
            session.printNote(
                "No credential of stack \(stack.printable) was moved; --also NAME names one that was not found")
        } else {
            session.printTable(table, [.below, .below, .name, .below])
        }
        for (index, credential) in secured.moved.enumerated() {
            guard let twin = secured.moved[..<index].first(where: credential.hasValue) else { continue }
            session.print(
                "Kept apart: \(secretName(credential.key)) has the same value as \(secretName(twin.key)), but "
                    + (twin.mayBeSame(as: credential) ? "may belong" : "belongs") + " to another account")
        }
        for left in secured.leftovers {
            session.print("Not moved: \(files.location(left.mark)): \(left.subject.printable): \(left.reason)")
        }
    }

    /// Describes each rotating login with its clients and rights, and says why other accounts get none.
    func showLogins(planned: [RotatingLogin], undecided: [LoginRefusal], schedule: String) {
        for login in secured.logins {
            session.print(
                "\nRotating: \(secretName(login.key)) and \(secretName(login.nameKey)), by the driver \(login.driver) "
                    + "at \(login.server), on the schedule \(schedule.printable)")
            login.clients.forEach(showClient)
            session.print("    " + Self.words(for: login.rights).printable)
            session.print(
                "    The manual's page Users/Secrets/LoginDifferences.md lists how it differs from a fixed login.")
        }
        if secured.logins.flatMap(\.clients).contains(where: { !$0.runsOnce && !$0.staysUp }) {
            session.print(
                "While a service's only task restarts, new connections to its published ports and virtual address wait "
                    + "for up to a minute; in host mode and on local networks they are refused.")
        }
        let unwritten = planned.filter { !secured.logins.map(\.key).contains($0.key) }
        for refusal in undecided + unwritten.map(LoginRefusal.init(unwritten:)) {
            session.print("Not rotating: \(refusal.reason.printable)\n    try: \(refusal.advice.printable)")
        }
    }

    private func showClient(_ client: RotatingLogin.Client) {
        let order =
            switch client.whyStopFirst {
            case _ where client.runsOnce: ""
            case nil: "; it now updates start-first, unless its image has a volume that the next task takes over"
            case _ where client.staysUp: "; its tasks are replaced in turn"
            case let reason?: "; it pauses at each rotation, since \(reason)"
            }
        session.print(
            "    \(client.service) gets that login in \(client.variables.joined(separator: " and ").printable)\(order)")
        guard let database = client.impliedDatabase?.printable else { return }
        session.printWarning(
            "no variable of \(client.service) names its database, and the default is its user's name, which "
                + "now changes; name \(database) in its address, or set PGDATABASE")
    }

    private static func words(for rights: RotatingLogin.Rights) -> String {
        let danger = "so whoever steals it can create a login that outlives every rotation"
        switch rights {
        case .role(let role, isSuperuser: true):
            return "The login is a superuser, as \(role) is, \(danger). To prevent that, let the application "
                + "log in as a plain role that an init script creates."
        case .role(let role, isSuperuser: false):
            return "The login acts as the role \(role), and is a superuser only if the init script makes that role one."
        case .databases(let names):
            let grant = "The login has all privileges on \(names.joined(separator: " and ")), and on no other database."
            guard rights.isSuperuser else { return grant }
            return "\(grant) The database mysql makes it a superuser, \(danger). To prevent that, give the "
                + "application a database of its own."
        }
    }

    /// Says how to deploy the new files, and where the old values remain.
    ///
    /// - Parameters:
    ///   - changed: the names of the files that have a new copy.
    ///   - hasFilesValues: whether every secret has the value that the files have.
    func showNextActions(changed: Set<String>, hasFilesValues: Bool) {
        let paths = files.files.map { changed.contains($0.name) ? SecureCopies.path(for: $0.name) : $0.name }
        let deploy =
            "conclave stack deploy \(secured.logins.isEmpty ? "" : "--wait ")\(files.commandLine(paths: paths, session))"
        if secured.logins.isEmpty {
            let promise = hasFilesValues ? "Every task gets the same variables from" : "Deploy the new file"
            session.print("\n\(promise): \(deploy)\n")
        } else {
            session.print("\nDeploy the new file: \(deploy)")
            session.print(
                "Once the application works, end any old passwords that remain: "
                    + "conclave stack retire-passwords \(stack.printable)\n")
        }
        var holders = Set(secured.writtenLocations.map { files.shortName($0.file) }).sorted()
        if isInRepository { holders.append("the history of git, if they were ever committed") }
        if (try? StackCommands.stackServices(stack, session))?.isEmpty == false {
            holders.append("each service's previous spec and earlier tasks, and the cluster's backups")
        }
        if !holders.isEmpty {
            session.print("The old values are still in \(holders.joined(separator: "; ")), and in any copies.")
        }
        let withValues = Set(secured.writtenLocations.map(\.file))
        showOldVariables(andFiles: files.files.map(\.name).filter(withValues.contains))
        session.print(
            "To replace \(secured.logins.isEmpty ? "a" : "any other") value, change it at its server, then run \"conclave secret update NAME\"."
        )
        if !session.parsed.isGiven("rotate"), secured.logins.isEmpty {
            session.print("With --rotate 30d, this command also lets a database's login rotate by itself.")
        }
    }

    /// Says which passwords the user can delete after the deploy, and which variables the new files still need.
    private func showOldVariables(andFiles replaced: [String]) {
        let variables = secured.oldVariables
        let unused = Dictionary(grouping: variables.filter { !$0.isUsed }, by: \.file).sorted { $0.key < $1.key }.map {
            "\($0.value.map(\.name).joined(separator: ", ").printable) from \(files.shortName($0.key))"
        }
        if !unused.isEmpty { session.print("After the deploy, remove \(unused.joined(separator: ", and remove ")).") }
        if !replaced.isEmpty {
            session.print(
                "After the deploy, replace each password in \(replaced.map(files.shortName).joined(separator: " and ")) "
                    + "with a variable of its own, such as ${DB_PASSWORD}. It needs no value, since stack secure reuses "
                    + "the stored one.")
        }
        for kept in variables where kept.isUsed {
            session.print("Keep \(kept.name.printable) in \(files.shortName(kept.file)): the new file still uses it.")
        }
    }

    private var isInRepository: Bool {
        let parts = files.folder.split(separator: "/")
        return (0...parts.count).contains {
            unsafe access("/" + (parts.prefix($0) + [".git"]).joined(separator: "/"), F_OK) == 0
        }
    }
}

extension StackFiles {
    func shortName(_ path: String) -> String {
        let start = reader.context.absolute(".") + "/"
        return String(path.trimmingPrefix(folder + "/").trimmingPrefix(start).trimmingPrefix("./")).printable
    }

    func location(_ mark: Mark) -> String { "\(shortName(mark.file)):\(mark.line)" }
}
