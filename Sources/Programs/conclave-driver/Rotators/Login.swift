import Cryptography
import Glibc

/// A user's name and password at a database.
///
/// A rotator's `obtain` only invents a login, and `prepare` creates it once the cluster has stored it. So a leader that
/// dies between the two leaves nothing at the database that the cluster does not know.
struct Login {
    var name: String
    var password: String

    private static let smallCharacters = "abcdefghijklmnopqrstuvwxyz0123456789"
    private static let suffixLength = 12

    /// Letters and digits, which need no quoting in a URL or a file. 32 of them have 190 bits.
    static func randomText(_ count: Int, of characters: String = smallCharacters + "ABCDEFGHIJKLMNOPQRSTUVWXYZ")
        -> String
    {
        var generator = SecureGenerator()
        return String((0..<count).compactMap { _ in characters.randomElement(using: &generator) })
    }

    /// The start of the names that are invented after `word`; `nil`: that word is secret.
    static func stem(after word: String?) -> String {
        let start = (word ?? "").lowercased().filter { smallCharacters.contains($0) || $0 == "_" }.prefix(19)
        // PostgreSQL reserves the names that begin with pg_.
        let isUsable = start.first?.isLetter == true && !"\(start)_".hasPrefix("pg_")
        return (isUsable ? start : "login") + "_"
    }

    /// A name that fits into MySQL's 32 characters.
    static func newName(after word: String?) -> String {
        stem(after: word) + randomText(suffixLength, of: smallCharacters)
    }

    /// Matches the names of `newName`, as a regular expression of SQL.
    static func pattern(after word: String?) -> String { "^\(stem(after: word))[a-z0-9]{\(suffixLength)}$" }

    /// Whether a driver could have invented a name for the role or database `word`.
    ///
    /// - Parameter setting: the one with the run's own role or database. For that word only the run's own stem counts,
    ///   because `check` reports only such names as handles, and a name with the other stem would be in neither list.
    static func isInvented(_ name: String, after word: String, setting: String, of run: DriverRun) -> Bool {
        let words = word == run[setting] ? [run.quotable(setting)] : [word, nil]
        return name.suffix(suffixLength).allSatisfy(smallCharacters.contains)
            && words.contains { name.dropLast(suffixLength) == stem(after: $0) }
    }

    /// The name in a run's handle. A rotator changes only users whose names it could have invented.
    static func inventedName(in run: DriverRun, handle: String? = nil) throws(Failure) -> String {
        let handle = handle ?? run.handle
        let parts = handle.split(separator: "_")
        guard parts.count > 1, parts.last?.count == suffixLength, parts.joined().allSatisfy(smallCharacters.contains)
        else { throw Failure("this version's login was not created by the driver \(run.driver)") }
        return handle
    }

    /// The main value that `prepare` is given.
    static func readPassword() throws(Failure) -> String {
        let text = String(validating: try Files.readBytes(from: STDIN_FILENO), as: UTF8.self)
        guard let text, !text.isEmpty, text.isOneLine else { throw Failure("a password is one line of text") }
        return text
    }

    /// Makes this login the result of `obtain`, and returns the main value.
    func offer(to run: DriverRun, handle: String) throws(Failure) -> [UInt8] {
        try run.report(.kind, "prepare")
        try run.report(.handle, handle)
        try run.writeFields(["username": name])
        return Array(password.utf8)
    }
}
