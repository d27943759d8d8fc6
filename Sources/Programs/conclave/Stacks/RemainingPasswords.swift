import Compose
import Meanings
import Model
import SharedRules
import Text

/// Lists the passwords that `stack retire-passwords` has not replaced.
///
/// That command only changes the accounts of databases. A user could believe that every password from the old files is
/// now useless, while a mail server's password, for example, still works. The list has the secrets that still hold a
/// value from those files, and the variables that are still in plain text. It is made without reading any secret's
/// value.
struct RemainingPasswords {
    private let lines: [String]
    /// Those among them that may encrypt stored data.
    private let keys: [String]

    init(_ objects: StackObjects) {
        let specs = objects.services.compactMap(\.spec)
        let moved = objects.secrets.mapValues(\.secret).filter(\.value.wasPlainText)
        keys = moved.filter { $1.traits.keepsValue || $1.nameSuggestingDataKey(in: objects.services) != nil }.keys
            .sorted()
        let stored = moved.keys.sorted().map { secret in
            let users = specs.flatMap { spec in
                StackCredentials.variables(using: secret, in: spec).map { "\($0) of \(spec.name)" }
            }
            let usage = users.isEmpty ? "which no variable uses now" : "in \(users.joined(separator: ", "))"
            return "secret \(secret), \(usage)"
        }
        let plain = specs.flatMap { spec in
            StackCredentials.plainVariables(of: [spec]).map { "\($0) of \(spec.name), in plain text" }
        }
        lines = stored + plain
    }

    func show(_ session: Session) {
        guard !lines.isEmpty else { return }
        for line in lines { session.printNote("Not replaced: \(line.printable)") }
        session.printNote(
            "These still work wherever they did. Change each at its server, then run \"conclave secret update NAME\"; "
                + "where a rotating login has taken a user's place, take that user's login away at the database.")
        guard !keys.isEmpty else { return }
        session.printNote(
            "But \(Names.list(keys)) may encrypt stored data, and a new value would not read it; see the manual's page "
                + "Users/Secrets/DataKeys.md first.")
    }
}
