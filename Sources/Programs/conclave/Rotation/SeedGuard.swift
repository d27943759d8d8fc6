import CommandLine
import Meanings
import Model

/// Guards the secrets with which drivers and hooks log in, and those that a stack has generated once: their servers
/// would not know a generated value.
extension ShownSecret {
    var isPlainSeed: Bool {
        (!seedOf.isEmpty || secret?.spec?.isGeneratedForServer == true) && secret?.updatesNoServer == true
    }

    /// Asks on a terminal, and warns in a script, before a value is generated for a seed without a hook or a driver.
    func confirmGeneration(_ session: Session) throws(Failure) {
        guard isPlainSeed, let secret else { return }
        let name = secret.name
        let working = secret.workingSeedVersion == 0 ? secret.completed : secret.workingSeedVersion
        let role =
            seedOf.isEmpty ? "was generated once for its stack" : "is the login of \(seedOf.joined(separator: ", "))"
        session.printWarning(
            "\(name) \(role), and its server would not know a generated value; \"conclave secret rollback "
                + "\(name)@\(working)\" returns to the last one that worked")
        guard !session.parsed.has("force"), !session.parsed.has("dry-run"), session.ask("Generate it anyway?") == false
        else { return }
        throw Failure(
            .unspecified, "secret \(name) was not changed",
            try: "change the password on the server, then store it: conclave secret update \(name)")
    }
}
