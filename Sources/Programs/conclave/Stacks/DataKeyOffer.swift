import CommandLine
import Compose
import Meanings
import Model
import Text
import Wire

/// Offers to mark the possible data keys among the credentials that `stack secure` has moved.
///
/// The user is about to delete the only other copy of each value, so this is the moment to protect a key such as
/// `ENCRYPTION_KEY`. A name is only a hint, and the mark makes later commands refuse, so it is never set unasked.
struct DataKeyOffer {
    let stack: String
    /// The stack's secrets from before this run.
    let stored: [Secret]
    let session: Session

    func offerMarks(for moved: [StackCredentials.Credential]) {
        for credential in moved {
            let name = SecuredStack.secretName(credential.key, in: stack)
            guard !stored.contains(where: { $0.name == name && $0.role != .ordinary }),
                let variable = credential.names.first(where: { DataKeySigns.likelihood(ofName: $0) != .unlikely })
            else { continue }
            offerMark(for: name, as: variable.printable)
        }
    }

    private func offerMark(for name: String, as variable: String) {
        let mayAsk = !session.parsed.has("yes") && !session.parsed.has("dry-run")
        let question =
            "\(variable) may encrypt stored data. Mark \(name) as a data key, which only --force changes?"
        let answer = mayAsk ? session.ask(question) : nil
        if answer == false || answer == true && mark(name) { return }
        session.print("If \(variable) encrypts stored data, protect it: conclave secret update --key data \(name)")
    }

    /// A failure is only a warning, since the secrets and files are saved already.
    private func mark(_ name: String) -> Bool {
        let request = ReplaceSecret {
            $0.reference = name
            $0.labelsAdded[ApplicationKey.label] = ApplicationKey.data.rawValue
        }
        do throws(Failure) { _ = try session.askDaemon(.replaceSecret(request)) } catch {
            session.printWarning("\(name) was not marked: \(error.message)")
            return false
        }
        session.print("Marked as a data key: \(name)")
        return true
    }
}
