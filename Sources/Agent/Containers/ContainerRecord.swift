/// The facts that a restarted agent needs to find a task's container again. Holds no secret value.
///
/// A text file `container` in the task's state directory, with one `name word…` per line. It exists from before the
/// container is requested until the container is gone:
///
///     boot 5f0c…            the host's boot; PIDs from another boot are meaningless
///     id 2d64e3e8…          the engine's ID; absent: the container may or may not exist
///     program 4713 998879   process 1 inside, and its start time in clock ticks
///     signal 15             the stop signal
///     watchdog 4714 998880
package struct ContainerRecord: Equatable, Sendable {
    package var boot = ""
    package var id: String?
    package var program: RecordedProcess?
    package var stopSignal: Int32?
    package var watchdog: RecordedProcess?

    package var text: String {
        var lines = ["boot \(boot)"]
        if let id { lines.append("id \(id)") }
        for (name, process) in [("program", program), ("watchdog", watchdog)] {
            if let process { lines.append("\(name) \(process.pid) \(process.startTime)") }
        }
        if let stopSignal { lines.append("signal \(stopSignal)") }
        return lines.joined(separator: "\n") + "\n"
    }

    package init() {}

    /// Parses the output of `text`; malformed lines are skipped.
    package init(parsing text: String) {
        for line in text.split(separator: "\n") {
            let words = line.split(separator: " ").map { String($0) }
            switch (words.first, words.count) {
            case ("boot", 2): boot = words[1]
            case ("id", 2): id = words[1]
            case ("signal", 2): stopSignal = Int32(words[1])
            case ("program", 3): program = Self.process(words)
            case ("watchdog", 3): watchdog = Self.process(words)
            default: continue
            }
        }
    }

    private static func process(_ words: [String]) -> RecordedProcess? {
        guard let pid = Int32(words[1]), let startTime = UInt64(words[2]) else { return nil }
        return RecordedProcess(pid: pid, startTime: startTime)
    }
}
