import Glibc
import Synchronization
import Text

/// The severity of a log line.
package enum LogLevel: String, CaseIterable, Comparable, Sendable {
    case debug, info, warning, error

    package static func < (left: LogLevel, right: LogLevel) -> Bool { left.priority > right.priority }

    /// The severity as syslog numbers it.
    var priority: Int {
        switch self {
        case .debug: 7
        case .info: 6
        case .warning: 4
        case .error: 3
        }
    }
}

/// The form in which lines are written.
package enum LogFormat: String, CaseIterable, Sendable {
    /// Time, level, sentence, then fields.
    case text
    /// One object on each line: `time`, `level`, `message`, then the fields.
    case json
    /// An entry of systemd's journal, in its native protocol; a field `name` becomes `CONCLAVE_NAME`.
    case journal
}

/// Writes the cluster's events, one line for each.
///
///     2026-11-24T00:00:00.000Z info     member 3 leads term 8  member=3 term=8
///
/// Sentences and fields are strings that the caller built; a secret can appear only as its length. Control characters
/// are escaped, so that text from a peer can't forge a line. Level and format may change while the logger is in use.
package final class Logger: Sendable {
    /// Takes one line, without its newline.
    package typealias Sink = @Sendable (String) -> Void

    /// One event, as a core returns it. Empty fields are left out.
    package struct Line: Sendable {
        package let level: LogLevel
        package let text: String
        package let fields: [(name: String, value: String)]

        package init(_ level: LogLevel, _ text: String, _ fields: [(String, String)] = []) {
            self.level = level
            self.text = text
            self.fields = fields.filter { !$0.1.isEmpty }
        }
    }

    /// A struct, not a tuple: a closure that lies directly in a generic box such as `Mutex` is stored back inside two more
    /// thunks at each `inout` access, so that every line would deepen the stack of all later ones.
    private struct Settings {
        let level: LogLevel
        let format: LogFormat
        let sink: Sink
    }

    private let settings: Mutex<Settings>

    package init(level: LogLevel = .info, format: LogFormat = .text, sink: @escaping Sink = Logger.standardError) {
        settings = Mutex(Settings(level: level, format: format, sink: sink))
    }

    package var level: LogLevel { settings.withLock { $0.level } }
    package var format: LogFormat { settings.withLock { $0.format } }

    package func reconfigure(level: LogLevel, format: LogFormat, sink: @escaping Sink = Logger.standardError) {
        settings.withLock { $0 = Settings(level: level, format: format, sink: sink) }
    }

    package func debug(_ text: @autoclosure () -> String, _ fields: KeyValuePairs<String, String> = [:]) {
        writeLine(.debug, text, fields)
    }

    package func info(_ text: @autoclosure () -> String, _ fields: KeyValuePairs<String, String> = [:]) {
        writeLine(.info, text, fields)
    }

    package func warning(_ text: @autoclosure () -> String, _ fields: KeyValuePairs<String, String> = [:]) {
        writeLine(.warning, text, fields)
    }

    package func error(_ text: @autoclosure () -> String, _ fields: KeyValuePairs<String, String> = [:]) {
        writeLine(.error, text, fields)
    }

    package func write(_ line: Line) {
        let settings = settings.withLock { $0 }
        guard line.level >= settings.level else { return }
        let sink = settings.sink
        switch settings.format {
        case .text:
            let word = line.level.rawValue
            sink(
                "\(Self.currentTimestamp()) \(word)\(String(repeating: " ", count: 9 - word.count))\(Self.sentence(line))"
            )
        case .json:
            let head = [("time", Self.currentTimestamp()), ("level", line.level.rawValue), ("message", line.text)]
            var object = JSONObject()
            for (name, value) in head + line.fields { object[name] = .string(value) }
            sink(JSON.object(object).text)
        case .journal:
            let head = ["MESSAGE=\(Self.sentence(line))", "PRIORITY=\(line.level.priority)"]
            let fields = line.fields.map {
                "CONCLAVE_\($0.name.uppercased())=\(Self.escaped($0.value, quotesSpaces: false))"
            }
            sink((head + fields).joined(separator: "\n"))
        }
    }

    private func writeLine(_ level: LogLevel, _ text: () -> String, _ fields: KeyValuePairs<String, String>) {
        if level >= self.level { write(Line(level, text(), fields.map { ($0.key, $0.value) })) }
    }

    private static func sentence(_ line: Line) -> String {
        let fields = line.fields.map { " \($0.name)=\(escaped($0.value, quotesSpaces: true))" }
        return escaped(line.text, quotesSpaces: false) + (fields.isEmpty ? "" : " " + fields.joined())
    }

    /// One line in one write, so that lines of several processes do not mix.
    package static func standardError(_ line: String) {
        var line = line + "\n"
        line.withUTF8 { bytes in
            var sent = 0
            while sent < bytes.count {
                let count = unsafe Glibc.write(2, bytes.baseAddress! + sent, bytes.count - sent)
                if count <= 0 { return }
                sent += count
            }
        }
    }

    static func escaped(_ text: String, quotesSpaces: Bool) -> String {
        let lowest = UInt8(ascii: quotesSpaces ? "#" : " ")
        if !text.isEmpty, text.utf8.allSatisfy({ $0 >= lowest && $0 < 0x7f }) { return text }
        var result = ""
        var needsQuotes = text.isEmpty && quotesSpaces
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\n": result += "\\n"
            case "\t": result += "\\t"
            case "\"" where quotesSpaces:
                result += "\\\""
                needsQuotes = true
            case " " where quotesSpaces:
                result += " "
                needsQuotes = true
            case _ where scalar.value < 0x20 || (0x7f...0x9f).contains(scalar.value):
                result += "\\u{\(String(scalar.value, radix: 16))}"
            default: result.unicodeScalars.append(scalar)
            }
        }
        return needsQuotes ? "\"\(result)\"" : result
    }

    private static func currentTimestamp() -> String {
        var now = timespec()
        unsafe clock_gettime(CLOCK_REALTIME, &now)
        var parts = unsafe tm()
        _ = unsafe gmtime_r(&now.tv_sec, &parts)
        func padded(_ number: Int, _ width: Int) -> String {
            let digits = String(number)
            return String(repeating: "0", count: max(0, width - digits.count)) + digits
        }
        let year = unsafe Int(parts.tm_year) + 1900
        let month = unsafe Int(parts.tm_mon) + 1
        let day = unsafe Int(parts.tm_mday)
        let hour = unsafe Int(parts.tm_hour)
        let minute = unsafe Int(parts.tm_min)
        let second = unsafe Int(parts.tm_sec)
        let date = "\(year)-\(padded(month, 2))-\(padded(day, 2))"
        let clock = "\(padded(hour, 2)):\(padded(minute, 2)):\(padded(second, 2))"
        return "\(date)T\(clock).\(padded(now.tv_nsec / 1_000_000, 3))Z"
    }
}
