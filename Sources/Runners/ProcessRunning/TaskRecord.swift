import Containers

/// The facts that a restarted agent needs to find a task again: its processes by PID and start time, and its user.
/// Holds no secret value.
///
/// A text file `record` in the task's state directory, one `name number…` per line, beside bwrap's own `status`:
///
///     boot 5f0c…            the host's boot; PIDs from another boot are meaningless
///     user 1000 1000
///     groups 4 24           supplementary groups; omitted if there are none
///     monitor 4711 998877   bwrap outside; writes the exit code
///     reaper 4712 998878    process 1 inside
///     program 4713 998879
///     watchdog 4714 998880
struct TaskRecord: Equatable {
    var boot = ""
    var uid: UInt32 = 0
    var gid: UInt32 = 0
    var groups: [UInt32] = []
    var monitor: RecordedProcess?
    var reaper: RecordedProcess?
    var program: RecordedProcess?
    var watchdog: RecordedProcess?

    var text: String {
        var lines = ["boot \(boot)", "user \(uid) \(gid)"]
        if !groups.isEmpty { lines.append("groups " + groups.map { String($0) }.joined(separator: " ")) }
        let processes = [("monitor", monitor), ("reaper", reaper), ("program", program), ("watchdog", watchdog)]
        for (name, process) in processes {
            if let process { lines.append("\(name) \(process.pid) \(process.startTime)") }
        }
        return lines.joined(separator: "\n") + "\n"
    }

    init() {}

    /// Parses the output of `text`; malformed lines are skipped.
    init(parsing text: String) {
        for line in text.split(separator: "\n") {
            let words = line.split(separator: " ").map { String($0) }
            if words.count == 2, words[0] == "boot" { boot = words[1] }
            if words.first == "groups" { groups = words.dropFirst().compactMap { UInt32($0) } }
            guard words.count == 3, let second = UInt64(words[2]) else { continue }
            if words[0] == "user", let first = UInt32(words[1]), let group = UInt32(exactly: second) {
                uid = first
                gid = group
            }
            guard let pid = Int32(words[1]) else { continue }
            let process = RecordedProcess(pid: pid, startTime: second)
            switch words[0] {
            case "monitor": monitor = process
            case "reaper": reaper = process
            case "program": program = process
            case "watchdog": watchdog = process
            default: break
            }
        }
    }
}
