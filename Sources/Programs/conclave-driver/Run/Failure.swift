import DriverContract
import Text

/// What went wrong, why, and what to do. Its text fits into the 512 bytes that the leader keeps.
struct Failure: Error, CustomStringConvertible {
    var what: String
    var why: String
    var advice: String
    /// `nil`: the exit code is 1.
    var exit: DriverExit?
    /// Whether the server has refused the login that the driver itself uses.
    var isOfOwnLogin = false

    init(_ what: String, why: String = "", try advice: String = "", exit: DriverExit? = nil) {
        self.what = what
        self.why = why
        self.advice = advice
        self.exit = exit
    }

    /// The same failure, marked as a refusal of the driver's own login.
    var ofOwnLogin: Failure {
        var failure = self
        failure.isOfOwnLogin = true
        return failure
    }

    /// What to report when the login that this failure is about could not be made again. The leader acts on the exit code,
    /// which stays, unless the server was away and another try may succeed.
    func despiteRemaking(_ attempt: Failure) -> Failure {
        guard attempt.exit != .away else { return attempt }
        let reason = attempt.why.isEmpty ? attempt.what : "\(attempt.what): \(attempt.why)"
        return Failure(what, why: "making it again failed: \(reason)", try: attempt.advice, exit: exit)
    }

    var description: String {
        let head = Self.line(what, bytes: 160)
        let tail = advice.isEmpty ? "" : "\ntry: " + Self.line(advice, bytes: 200)
        let room = 490 - head.utf8.count - tail.utf8.count
        return head + (why.isEmpty ? "" : "\nwhy: " + Self.line(why, bytes: room)) + tail
    }

    private static func line(_ text: String, bytes: Int) -> String {
        let line = text.prefix(4 * bytes).split(whereSeparator: \.isWhitespace).joined(separator: " ").printable
        return line.utf8.count <= bytes ? line : String(decoding: line.utf8.prefix(bytes - 6), as: UTF8.self) + "…"
    }
}
