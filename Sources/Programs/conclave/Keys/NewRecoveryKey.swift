import Bytes
import Cryptography
import Glibc
import Linux
import Model
import Platform
import Sealing
import Storage
import Text

/// A recovery key that a person is known to have. The cluster gets only its public half.
struct NewRecoveryKey {
    let publicKey: PublicKey
    /// The absolute path of its file; empty: it has none.
    var file = ""

    /// Shows a new key on the terminal, and asks for it again. Having seen a key proves nothing.
    ///
    /// - Returns: `nil` if the person declines.
    static func showAndConfirm(_ session: Session) throws(Failure) -> NewRecoveryKey? {
        var generator = SecureGenerator()
        let key = AgreementKey(random: &generator)
        func explain(_ text: String) { session.printNote(Wrap.paragraphs(text, width: Output.width)) }
        explain("\nThis is the cluster's recovery key. Store it away from these hosts, as in a password manager:\n")
        // Standard output may be a pipe or a file.
        Output.writeText("    ", to: STDERR_FILENO)
        Output.writeSecret(RecoveryKeyText.text(of: key), to: STDERR_FILENO)
        explain(
            """
            \n\nFrom now on each manager keeps a backup, and locks its disk if it can. This key opens both, so whoever has it \
            and one of those can read every secret. It is not shown again.\n
            """)
        while true {
            let typed: SecretBytes?
            do throws(SystemError) {
                typed = try SecretInput.ask(
                    "Enter the key as you have stored it, or nothing to go without: ", on: STDIN_FILENO)
            } catch {
                guard error.code == EMSGSIZE else { return nil }
                session.printNote("That was more than one line.")
                continue
            }
            guard let typed else { return nil }
            do throws(KeyText.Mistake) {
                guard try unsafe typed.borrow(RecoveryKeyText.readKey).publicKey != key.publicKey else {
                    return NewRecoveryKey(publicKey: key.publicKey)
                }
                session.printNote("That is another key.")
            } catch {
                session.printNote("That is not the key: \(error.why).")
            }
        }
    }

    /// Saves a new key in a file, or with `-` prints it. A key that the file has already is taken instead, so a command
    /// that was interrupted can be repeated, and no key is ever overwritten.
    static func save(at path: String) throws(Failure) -> NewRecoveryKey {
        var generator = SecureGenerator()
        let key = AgreementKey(random: &generator)
        guard path != "-" else {
            Output.writeSecret(RecoveryKeyText.text(of: key), to: STDOUT_FILENO)
            Output.writeText("\n", to: STDOUT_FILENO)
            return NewRecoveryKey(publicKey: key.publicKey)
        }
        if !exists(at: path) { try BackupInput.storeKey(RecoveryKeyText.text(of: key), path) }
        var saved = try read(try BackupInput.readSecretFile(path), from: path.printable)
        saved.file = realPath(of: path) ?? ""
        return saved
    }

    static func exists(at path: String) -> Bool { path != "-" && (try? LinuxFiles().status(path)) != nil }

    static func read(_ text: SecretBox, from source: String) throws(Failure) -> NewRecoveryKey {
        do throws(KeyText.Mistake) {
            return NewRecoveryKey(publicKey: try unsafe text.borrow(RecoveryKeyText.readKey).publicKey)
        } catch {
            throw Failure(.invalid, "\(source) has no recovery key", why: error.why)
        }
    }
}
