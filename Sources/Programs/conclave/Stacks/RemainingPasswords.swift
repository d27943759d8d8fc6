import Compose
import Model
import Text

/// The credentials of a stack that still have the values that its files had. Nothing here knows a value.
struct RemainingPasswords {
    private let lines: [String]

    init(_ objects: StackObjects) {
        let specs = objects.services.compactMap(\.spec)
        let stored = objects.secrets.filter(\.value.secret.wasPlainText).keys.sorted().map { secret in
            let users = specs.flatMap { spec in
                StackCredentials.variables(using: secret, in: spec).map { "\($0) of \(spec.name)" }
            }
            let place = users.isEmpty ? "which no variable uses now" : "in \(users.joined(separator: ", "))"
            return "secret \(secret), \(place)"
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
    }
}
