import Bytes
import Cryptography
import Model
import Platform

/// The file `joining`: the secret from which a joiner's key derives, from before its first request until its node
/// starts.
///
/// The leader commits the node's record before the joiner stores anything else. With the seed, a host whose join was
/// cut short has that record's key again, and no other host can take its name.
struct JoinSeed {
    let folder: String
    let environment: any Environment

    private var path: String { "\(folder)/joining" }

    func loadOrDrawSeed() throws(Failure) -> SecretBox {
        let files = environment.files
        // A power cut, or a destruction that was cut short, leaves zeros.
        if let kept = try? SecretBox(readingFile: path, files), kept.count == 32, !Self.isBlank(kept) { return kept }
        var generator = environment.makeGenerator()
        let seed = SecretBox(Random.secret(32, from: &generator))
        do throws(SystemError) { try KeyringFile.createKeyFile(path, seed, in: folder, files) } catch {
            throw StateDirectory.unwritable(error)
        }
        return seed
    }

    /// A failure is tried again at the node's next start.
    func destroySeed() {
        if (try? environment.files.status(path)) != nil { try? KeyringFile.destroy(path, environment.files) }
    }

    private static func isBlank(_ seed: SecretBox) -> Bool {
        seed == SecretBox(SecretBytes(copying: Bytes([UInt8](repeating: 0, count: 32))))
    }
}
