import Meanings
import Model

/// One thing that a driver does to its host.
package enum HostAction: Equatable, Sendable {
    /// A failure is reported as one to make `subject`.
    case run(HostCommand, subject: String)
    /// Runs all commands if `first` fails.
    case runOr(first: HostCommand, [HostCommand], subject: String)
    /// Runs the commands until one fails, so that what the last one leaves on the host proves the others.
    case runInTurn([HostCommand], subject: String)
    /// Writes a value to a file below `/proc/sys/net`.
    case set(String, to: String)
}

extension HostCommand {
    init(_ words: [String], input lines: [String]) { self.init(words, text: lines.map { $0 + "\n" }.joined()) }

    /// Runs all lines, also after one has failed; `nil`: there are none.
    static func batch(_ program: String, _ lines: [String]) -> HostCommand? {
        lines.isEmpty ? nil : HostCommand([program, "-force", "-batch", "-"], input: lines)
    }
}
