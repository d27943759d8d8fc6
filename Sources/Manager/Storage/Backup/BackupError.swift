import Model
import Store

/// The reason why a backup can't be made or read. A failed opening never reveals which byte or key was wrong.
package enum BackupError: Error, Equatable {
    /// The text is not a valid key; the string says why.
    case key(String)
    /// The backup is sealed to another key or passphrase.
    case otherKey
    /// Deriving the passphrase's key takes more memory than there is.
    case memory(kib: UInt32)
    /// The file does not begin as a backup does.
    case foreign
    /// A newer version made the backup.
    case newer(UInt32)
    /// Some bytes differ from those that were written.
    case damaged
    /// The file ends too early.
    case cut
    /// The backup opens, but does not hold a complete store.
    case content(StoreError)
}

extension Failure {
    /// `subject` names the input as the person called it.
    package init(_ error: BackupError, _ subject: String) {
        switch error {
        case .key(let why): self.init(.invalid, "\(subject) is not a backup key", why: why)
        case .otherKey:
            self.init(
                .denied, "\(subject) can't be opened", why: "it is sealed to another key or passphrase",
                try: "--key with the file that conclave backup keygen made, or the passphrase used for this backup")
        case .memory(let kib):
            self.init(
                .unavailable, "there is not enough memory to try the passphrase", why: "it takes \(kib >> 10) MiB")
        case .foreign: self.init(.invalid, "\(subject) is not a cluster backup")
        case .newer(let version):
            self.init(
                .invalid, "\(subject) was made by a newer version of conclave (format \(version))",
                try: "that version, or a later one")
        case .damaged:
            self.init(
                .integrity, "\(subject) is damaged", why: "its contents changed after it was written",
                try: "another copy of it")
        case .cut:
            self.init(.integrity, "\(subject) is incomplete", why: "it ends too early", try: "another copy of it")
        case .content(let error):
            self.init(
                .integrity, "\(subject) opens, but the cluster state in it is incomplete", why: "\(error)",
                try: "an older backup")
        }
    }
}
