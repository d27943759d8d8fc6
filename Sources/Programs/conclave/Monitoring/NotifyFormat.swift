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
    static func choose(for url: SecretBox, level: UInt32, _ session: Session) throws(Failure) -> NotifyContract.Format?
    {
        var format = session.parsed.text("format").flatMap(Format.init)
        if format == nil, unsafe url.borrow({ unsafe Format.recognise($0) }) == nil { format = try ask(session) }
        guard format != .json || level >= FeatureLevel.laterMessages else {
            throw Failure(
                .unimplemented, "this cluster can't send JSON yet, and nothing was changed",
                why: "a manager of an earlier release would send plain text instead",
                try: "upgrade every manager, or use --hook; conclave status shows each manager's version")
        }
        return format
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
