import HostAccess
import Model
import Wire

/// The resource limits of the engine's process. An engine without the capability to raise them can't give a container
/// more, yet engines ask for more by default.
struct EngineLimits: Equatable {
    /// `nil`: unlimited.
    var openFiles: UInt64?
    var processes: UInt64?

    /// The engines' default for a container that sets no limit, where they can grant it.
    private static let usualOpenFiles: UInt64 = 1_048_576

    /// The limits of process `pid`, or of this process if those can't be read.
    static func of(_ pid: Int32) -> EngineLimits {
        let text = SmallFile.text("/proc/\(pid)/limits") ?? SmallFile.text("/proc/self/limits") ?? ""
        return EngineLimits(parsing: text)
    }

    /// Parses the hard limits from a `limits` file in `/proc`.
    init(parsing text: String) {
        openFiles = Self.number("Max open files", in: text)
        processes = Self.number("Max processes", in: text)
    }

    private static func number(_ name: String, in text: String) -> UInt64? {
        for line in text.split(separator: "\n") where line.hasPrefix(name) {
            let words = line.dropFirst(name.utf8.count).split(separator: " ")
            return words.count > 1 ? UInt64(words[1]) : nil
        }
        return nil
    }

    /// A container's ulimits: those in its spec, and always one for files and one for processes.
    func ulimits(of given: [Ulimit]) -> [Ulimit] {
        var all = given
        let files = min(openFiles ?? Self.usualOpenFiles, Self.usualOpenFiles)
        for (name, value) in [("nofile", Int64(files)), ("nproc", processes.map { Int64(clamping: $0) } ?? -1)]
        where !given.contains(where: { $0.name == name }) {
            let limit = Ulimit {
                $0.name = name
                $0.soft = value
                $0.hard = value
            }
            all.append(limit)
        }
        return all
    }
}
