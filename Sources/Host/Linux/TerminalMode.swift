import CLinux
import Glibc
import Platform

/// The user's terminal in another mode, until `restore`.
///
/// The original mode comes back at `restore`, when this value is destroyed, when the process exits, and before SIGINT,
/// SIGTERM, SIGHUP or SIGQUIT end it. A process can have only one at a time.
package struct TerminalMode: ~Copyable {
    /// Every key goes to the program as it is pressed, ^C too; nothing is echoed.
    ///
    /// - Throws: `ENOTTY` when `descriptor` is not a terminal, `EBUSY` when a terminal is in another mode already.
    package static func raw(_ descriptor: Descriptor) throws(SystemError) -> TerminalMode {
        try TerminalMode(cl_make_raw(descriptor))
    }

    /// Line-by-line input without echo.
    package static func hidden(_ descriptor: Descriptor) throws(SystemError) -> TerminalMode {
        try TerminalMode(cl_hide_input(descriptor))
    }

    private init(_ code: Int32) throws(SystemError) {
        guard code == 0 else { throw SystemError("change the terminal's mode", code: code) }
    }

    deinit { cl_restore() }

    /// Restores the original mode; unread input is dropped.
    package consuming func restore() {}

    package static func isTerminal(_ descriptor: Descriptor) -> Bool { isatty(descriptor) == 1 }

    /// The terminal's size; `nil`: `descriptor` is not a terminal, or has no size.
    package static func windowSize(_ descriptor: Descriptor) -> WindowSize? {
        var size = WindowSize(rows: 0, columns: 0)
        guard unsafe cl_get_window(descriptor, &size.rows, &size.columns) == 0, size.rows > 0, size.columns > 0
        else { return nil }
        return size
    }
}
