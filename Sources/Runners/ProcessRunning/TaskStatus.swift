/// The contents of bwrap's status file: one JSON object per line, of which three numbers are used.
struct TaskStatus: Equatable {
    /// The PID of the sandbox's process 1; when it dies, every process inside dies.
    var reaper: Int32?
    /// The reaper's PID namespace, as `/proc/<pid>/ns/pid` names it.
    var pidNamespace: UInt64?
    /// The exit code, which bwrap's monitor writes when the sandbox has ended.
    var exitCode: Int32?

    init(parsing text: String) {
        reaper = Self.number("\"child-pid\":", in: text).flatMap { Int32(exactly: $0) }
        pidNamespace = Self.number("\"pid-namespace\":", in: text)
        exitCode = Self.number("\"exit-code\":", in: text).flatMap { Int32(exactly: $0) }
    }

    private static func number(_ key: String, in text: String) -> UInt64? {
        let bytes = Array(text.utf8)
        let wanted = Array(key.utf8)
        guard bytes.count > wanted.count else { return nil }
        for start in 0..<(bytes.count - wanted.count) where bytes[start..<(start + wanted.count)].elementsEqual(wanted)
        {
            let rest = bytes[(start + wanted.count)...].drop { $0 == UInt8(ascii: " ") }
            let digits = rest.prefix { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
            return UInt64(String(decoding: digits, as: UTF8.self))
        }
        return nil
    }
}
