import Model

/// The reason why a log, a snapshot or their folder can't be used. Names files and offsets, never content.
package enum LogError: Error, Equatable {
    /// No space for entries. Transient: nothing of the batch was written, hard states still can be; retry later.
    case full
    /// A system call failed on the file. Fatal: written data may be lost without further notice, so the process exits
    /// and recovers; nothing is retried.
    case failed(file: String, code: Int32)
    /// Bytes that were once synchronised are damaged.
    case corrupt(file: String, offset: Int)
    /// Bytes that were once synchronised are damaged, and no other voter has them.
    case lost(file: String, offset: Int)
    /// Bytes are intact but were not sealed for this log, or not for this position.
    case forged(file: String, offset: Int)
    /// The key of that number is not the one the file was sealed under.
    case wrongKey(file: String, keyID: UInt32)
    /// The keyring has no key of that number.
    case unknownKey(file: String, keyID: UInt32)
    /// A newer version of this program wrote the file.
    case newer(file: String, version: UInt32)
    /// The file belongs to another cluster, member or incarnation.
    case foreign(file: String)
    /// A file that other files refer to is missing.
    case missing(file: String)
    /// The state written to a snapshot could not be loaded back from it. No file is at fault.
    case unsavable(Failure)

    package init(_ error: FileError, _ file: String) {
        self =
            switch error {
            case .full: .full
            case .missing: .missing(file: file)
            case .failed(let code): .failed(file: file, code: code)
            }
    }
}

/// Runs `body`, which works on `file`, and converts its `FileError` to a `LogError`.
func withFileErrors<R>(_ file: String, _ body: () throws(FileError) -> R) throws(LogError) -> R {
    do throws(FileError) { return try body() } catch { throw LogError(error, file) }
}
