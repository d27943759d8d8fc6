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

    /// Feeds systemd's watchdog, if there is one, while the loop turns or waits for a disk: a new process would wait for
    /// the same disk. Called once; lasts as long as the process.
    ///
    /// A suspend needs nothing: neither systemd's clock nor that of the loop's timers counts it.
    package static func feedWatchdog(on loop: Loop) {
        guard let socket = environmentVariable("NOTIFY_SOCKET"),
            let period = environmentVariable("WATCHDOG_USEC").flatMap(UInt64.init), period > 0,
            [nil, "\(getpid())"].contains(environmentVariable("WATCHDOG_PID"))
        else { return }
        feedWatchdog(at: socket, every: .microseconds(period / 4), on: loop)
        // Looks more often, since a loop on a slow disk also runs between its waits.
        let pause = UInt32(min(max(period / 16, 1000), 2_000_000))
        loop.makeSerial("watchdog", bound: 1).submit(
            { [waits = loop.diskWaits] () -> Void in
                while true {
                    usleep(pause)
                    if waits.isLoopWaiting { _ = send("WATCHDOG=1", to: socket) }
                }
            }, done: { _ in })
    }

    private static func feedWatchdog(at socket: String, every interval: Duration, on loop: Loop) {
        _ = send("WATCHDOG=1", to: socket)
        loop.after(interval) { feedWatchdog(at: socket, every: interval, on: loop) }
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
