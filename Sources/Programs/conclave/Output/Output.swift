import Bytes
import Glibc
import Linux
import Model
import Platform
import Text

/// Writes all of a text to a descriptor.
enum Output {
    static func writeText(_ text: String, to descriptor: Int32) {
        // The reader may be gone, or the disk full. On standard output that fails the whole command.
        let isWritten = (try? StandardOutput.write(Bytes(utf8: text), to: descriptor)) != nil
        if !isWritten, descriptor == STDOUT_FILENO { exit(1) }
    }

    /// Prints a failure: what happened, why, and what to do now.
    static func printFailure(_ failure: Failure) {
        var text = "conclave: \(failure.message.escapedLines)\n"
        if !failure.why.isEmpty { text += "    why: \(failure.why.escapedLines)\n" }
        if !failure.advice.isEmpty { text += "    try: \(failure.advice.escapedLines)\n" }
        writeText(text, to: STDERR_FILENO)
    }

    /// Lets Ctrl-C end this command with exit code 130 and a note; the daemon continues with the request.
    static func leaveOnInterrupt(saying note: StaticString) {
        guard !heededSignals(SIGINT).isEmpty else { return }
        unsafe interruption = note
        signal(SIGINT) { _ in
            _ = unsafe Glibc.write(STDERR_FILENO, Output.interruption.utf8Start, Output.interruption.utf8CodeUnitCount)
            _exit(130)
        }
    }

    /// Set before the handler that reads it.
    private static nonisolated(unsafe) var interruption: StaticString = ""

    /// Text for standard output: unchanged, but escaped for a terminal, whose cursor it could move.
    static func escapedForTerminal(_ text: String) -> String { isTerminal(STDOUT_FILENO) ? text.printableText : text }

    static func isTerminal(_ descriptor: Int32) -> Bool { TerminalMode.isTerminal(descriptor) }

    /// Whether the terminal named by `TERM` understands escape sequences.
    static var canDraw: Bool { environmentVariable("TERM") != "dumb" }

    /// The width for prose: the terminal's, clamped to a readable range; 80 without a terminal.
    static var width: Int { min(max(terminal(STDOUT_FILENO)?.columns ?? 80, 60), 120) }

    /// The width that rows must fit; `nil`: standard output is not a terminal, so scripts may read it line by line.
    static var columns: Int? { terminal(STDOUT_FILENO)?.columns }

    /// The terminal's current size; `nil`: the descriptor is not a terminal.
    static func terminal(_ descriptor: Int32) -> Terminal? {
        guard isTerminal(descriptor) else { return nil }
        guard let size = TerminalMode.windowSize(descriptor) else { return Terminal(columns: 80, rows: 24) }
        return Terminal(columns: Int(size.columns), rows: Int(size.rows))
    }
}

/// The size of a terminal.
struct Terminal: Equatable {
    var columns: Int
    var rows: Int
}

extension String {
    /// The text with control characters escaped, except for newlines, which are followed by an indent.
    fileprivate var escapedLines: String {
        split(separator: "\n", omittingEmptySubsequences: false).map { String($0).printable }
            .joined(separator: "\n    ")
    }
}

extension Output {
    /// Writes a key or a token that is meant to be shown, without copying it in memory.
    static func writeSecret(_ text: SecretBox, to descriptor: Int32) {
        unsafe text.borrow { bytes in
            var offset = 0
            while offset < bytes.count {
                let count = unsafe write(descriptor, bytes.baseAddress.map { unsafe $0 + offset }, bytes.count - offset)
                if count < 0, errno != EINTR, errno != EAGAIN { exit(1) }
                offset += max(0, count)
            }
        }
    }
}
