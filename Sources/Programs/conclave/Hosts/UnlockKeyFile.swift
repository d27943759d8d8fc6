import Bytes
import Compose
import Glibc
import Linux
import Model
import Platform
import Provisioning
import Sealing
import Wire

/// The file with the unlock key or the passphrase, for `cluster up`. It is read once, since it may be a pipe.
final class UnlockKeyFile {
    /// The path of `--unlock-file`.
    private let given: String?
    /// The path of the hosts file's `unlock-key`, which is empty or missing until the managers are locked.
    private let saved: String?
    private var key: SecretBox?

    /// A pipe takes this much without a reader, and so does the daemon's own unlock file.
    private static let mostBytes = 4096

    init(given: String?, saved: String?) {
        self.given = given
        self.saved = saved
    }

    var isAtHand: Bool { path != nil }

    private var path: String? { given ?? saved.flatMap { (try? LinuxFiles().status($0))?.size ?? 0 > 0 ? $0 : nil } }

    private func readKey() throws(Failure) -> SecretBox {
        if let key { return key }
        let read = try ValueInput.secret(path ?? "")
        guard read.count <= Self.mostBytes else {
            throw Failure(.invalid, "\(path ?? "") is too large for an unlock key")
        }
        key = read
        return read
    }

    /// Looks for the key's slot in a manager's sealed keyring, as that manager would. The keyring is not opened.
    func tryKey(onKeyring bytes: [UInt8]) throws(Failure) -> StoppedUpgrade.KeyTrial {
        guard let keyring = try? SealedKeyring.decode(Bytes(bytes)) else { return .fails("its keyring is damaged") }
        guard !keyring.slots.isEmpty else { return .notLocked }
        guard isAtHand else { return .noKey }
        let key = try readKey()
        do throws(Failure) { _ = try KeySlot.findKey(for: key, among: keyring.slots) } catch {
            return .fails(error.why)
        }
        return .opens
    }

    /// Starts `conclave swarm unlock` on a manager, with the key on its standard input.
    func startUnlocking(_ host: HostsFile.Host, _ shell: RemoteShell) throws(Failure) -> ChildProgram {
        let key = try readKey()
        return try shell.withPipe { read, write throws(Failure) in
            let written = unsafe key.borrow { unsafe Glibc.write(write.number, $0.baseAddress, $0.count) }
            guard written == key.count else { throw Failure(.unspecified, "the unlock key can't be passed to ssh") }
            // The other managers may be quicker.
            return try shell.startScript("conclave swarm unlock || [ $? = 5 ]", on: host, input: read)
        }
    }
}
