import Linux
import Model
import Platform
import Text

/// The question of `cluster up` whether to lock the managers. Somebody who has not heard of `unlock-key` would otherwise
/// get managers whose disks reveal every secret. Locking has a price, so it is not done without asking.
struct LockingOffer {
    private let hostsPath: String
    private let keyName: String
    /// Where the unlock key would be saved.
    let keyPath: String

    init(besideHostsFile path: String) {
        let folder = String(path.dropLast(path.reversed().prefix { $0 != "/" }.count))
        // An existing file may be the only copy of another cluster's key.
        func isFree(_ name: String) -> Bool { (try? LinuxFiles().status(folder + name))?.size ?? 0 == 0 }
        let names = (1...).lazy.map { $0 == 1 ? "unlock.key" : "unlock-\($0).key" }
        hostsPath = path
        keyName = names.first(where: isFree) ?? ""
        keyPath = folder + keyName
    }

    func isAccepted(_ session: Session) -> Bool {
        let explanation = """
            The managers are not locked, so a stolen disk reveals every secret. If you lock them and they all restart \
            at once, the cluster waits for the unlock key. If that key is lost too, only a backup restores the cluster.
            """
        session.printNote("\n" + Wrap.paragraphs(explanation, width: Output.width))
        guard session.ask("Lock the managers, and save the key in \(keyPath)?") == true else { return false }
        session.printNote("For later runs to use the key, add \"unlock-key: \(keyName)\" to \(hostsPath).")
        return true
    }
}
