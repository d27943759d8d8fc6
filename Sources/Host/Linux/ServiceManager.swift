import CLinux
import Glibc
import Platform

/// systemd, as a service sees it: sd_notify(3) and the journal's native protocol. Without systemd nothing is sent.
package enum ServiceManager {
    /// Tells systemd of this service's state, such as `READY=1`.
    package static func notify(_ assignments: String...) {
        guard let socket = environmentVariable("NOTIFY_SOCKET") else { return }
        _ = send(assignments.joined(separator: "\n"), to: socket)
    }

    /// Shows systemd's watchdog, if there is one, that the loop turns: four times in each of its periods.
    package static func feedWatchdog(on time: any Time) {
        guard let period = environmentVariable("WATCHDOG_USEC").flatMap(UInt64.init), period > 0,
            [nil, "\(getpid())"].contains(environmentVariable("WATCHDOG_PID"))
        else { return }
        notify("WATCHDOG=1")
        time.after(.microseconds(period / 4)) { feedWatchdog(on: time) }
    }

    /// Whether standard error leads to the journal.
    package static var isJournalStandardError: Bool {
        var status = stat()
        return unsafe fstat(STDERR_FILENO, &status) == 0
            && environmentVariable("JOURNAL_STREAM") == "\(status.st_dev):\(status.st_ino)"
    }

    /// Sends lines `FIELD=value` as one entry; `false`: there is no journal, or it is too busy.
    package static func sendToJournal(_ fields: String, as program: String) -> Bool {
        send("\(fields)\nSYSLOG_IDENTIFIER=\(program)\n", to: "/run/systemd/journal/socket")
    }

    private static func send(_ text: String, to socket: String) -> Bool {
        unsafe cl_unix_send(socket, text, text.utf8.count) == 0
    }
}
