import Compose
import Model
import Text

extension SecureReport {
    /// Names the secrets that were stored already, and those whose values differ from the files'.
    func showReuse(_ reuse: SecretReuse, of stored: [Secret]) {
        let stack = files.reader.context.stack
        let reused = secured.moved.filter { reuse.reused.contains($0.key) }
        guard !reused.isEmpty else { return }
        let names = reused.map { SecuredStack.secretName($0.key, in: stack) }
        session.print("Reused: \(names.joined(separator: ", "))")
        for (credential, name) in zip(reused, names) {
            guard let variable = credential.variableWithStoredText?.printable else { continue }
            session.print(
                "Kept: \(name) also has the text around its source in \(variable); to change that text, store all of it "
                    + "with: conclave secret update \(name)")
        }
        for (credential, name) in zip(reused, names) where reuse.differing.contains(credential.key) {
            let locations = credential.locations.map(files.location).joined(separator: ", ")
            let advice =
                stored.contains { $0.name == name && $0.traits.keepsValue }
                ? "it is a data key, so re-encrypt its data before: conclave secret update --force"
                : "once its server has another, store that with: conclave secret update"
            session.print(
                "Kept: \(name) keeps its stored value, which differs from that at \(locations); \(advice) \(name)")
        }
    }
}
