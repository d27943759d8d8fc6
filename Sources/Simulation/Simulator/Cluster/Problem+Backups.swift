import Meanings
import Model

extension Problem {
    /// Whether it only says that the owner has no recovery key, or no backup elsewhere. Such a problem is open throughout most
    /// scenarios, so it must neither fail one, nor count as the explanation that a judge demands.
    var asksForBackups: Bool { knownCode == .recoveryKeyMissing || object?.kind == "backup" }
}
