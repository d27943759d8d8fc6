import Bytes
import CommandLine
import DriverContract
import Glibc
import Model
import Text
import Wire

/// Chooses the format of messages for `conclave notify set`.
///
/// Many receivers answer any request with success, so a wrong guess would pass `notify test` and still reach nobody.
enum NotifyFormat {
    private typealias Format = NotifyContract.Format

    private static let names = Format.allCases.map(\.rawValue).joined(separator: ", ")

    /// The format to store with the URL; `nil`: none, so that the managers go by the URL.
    static func choose(for url: SecretBox, _ session: Session) throws(Failure) -> NotifyContract.Format? {
        if let named = session.parsed.text("format").flatMap(Format.init) { return named }
        let isRecognised = unsafe url.borrow { unsafe Format.recognise($0) } != nil
        return isRecognised ? nil : try ask(session)
    }

    /// Scripts of earlier releases name no format, so without a terminal the guess stays.
    private static func ask(_ session: Session) throws(Failure) -> Format? {
        guard session.canAsk else {
            session.printNote(
                "note: the URL does not show its format, so messages are sent as plain text, for ntfy; "
                    + "--format chooses among \(names)")
            return nil
        }
        while true {
            Output.writeText("The URL does not show its format. Which does it take (\(names))? ", to: STDERR_FILENO)
            let answer = readLine()
            if answer == nil { session.printNote("") }
            let word = (answer ?? "").lowercased().filter { !$0.isWhitespace }
            if let format = Format(rawValue: word) { return format }
            guard !word.isEmpty else {
                throw Failure(
                    .invalid, "no format was chosen, and nothing was changed",
                    try: "--format json for a receiver of plain JSON, or --hook for one that needs another format")
            }
        }
    }
}
