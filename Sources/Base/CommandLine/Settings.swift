import Bytes
import Glibc
import Text

/// The options of a program that also come from its environment and its configuration file.
///
/// The order of precedence is the command line, the environment, the file, and then the default. A list is
/// taken whole from the first of them that has it. The file has lines `option = value`, and comments after `#`.
package struct Settings: Sendable {
    private let program: String
    private let defaultPath: String
    package let flags: [Flag]

    private static let fileBytes = 1 << 20

    /// - Parameter path: the file that is read, if it exists, unless `--config` names another.
    package init(program: String, path: String, flags: [Flag]) {
        self.program = program
        defaultPath = path
        self.flags = flags
    }

    /// The option that names the file.
    package var fileFlag: Flag {
        .text("config", nil, "path", "Configuration file", defaultValue: defaultPath)
    }

    /// The rule of precedence, for the program's help.
    package var discussion: String {
        """
        Each option can also be set in the environment, for example \(variable(flags[0].name)) for --\(flags[0].name), or in \
        \(defaultPath), as a line "option = value". The command line overrides the environment, and the \
        environment overrides the file.
        """
    }

    /// A file that explains every option, and sets none.
    package var commentedFile: String {
        let head =
            "The settings of \(program), as \"option = value\". \(program)'s command line and variables such as "
            + "\(variable(flags[0].name)) override this file. Repeat the line of an option that takes several values."
        func comment(_ text: String) -> String { Wrap.lines(text, width: 78).map { "# \($0)\n" }.joined() }
        return flags.reduce(comment(head)) { text, flag in
            let value = flag.takesValue ? flag.defaultValue : "false"
            return text + "\n" + comment(flag.helpText + ".") + "#\(flag.name) =\(value.isEmpty ? "" : " ")\(value)\n"
        }
    }

    /// The command line with the options that it omits taken from the environment and the file.
    ///
    /// - Throws: the first error, with its variable, or its line and column.
    package func complete<Action>(_ parsed: Parsed<Action>, environment: (String) -> String?) throws(UsageError)
        -> Parsed<Action>
    {
        let named = parsed.givenValues["config"]?.last ?? environment(variable("config"))
        let path = named ?? defaultPath
        let filed = try read(Self.content(of: path, isOptional: named == nil), path: path)
        var parsed = parsed
        for flag in flags where !parsed.isGiven(flag.name) {
            var values = filed[flag.name] ?? []
            if let text = environment(variable(flag.name)), !text.isEmpty {
                values = (flag.isRepeatable ? text.split(separator: ",").map(String.init) : [text]).map {
                    Setting(value: $0, location: "$" + variable(flag.name))
                }
                for setting in values { try setting.check(flag) }
            }
            // A command that reads the settings need not declare them all as its own options.
            if parsed.defaults[flag.name] == nil, !flag.defaultValue.isEmpty {
                parsed.defaults[flag.name] = flag.defaultValue
            }
            guard !values.isEmpty else { continue }
            parsed.givenValues[flag.name] = values.map(\.value)
            parsed.settings[flag.name] = values
        }
        return parsed
    }

    /// Refuses a variable that has the program's prefix and looks like a misspelt option. Its value is never shown.
    ///
    /// - Parameters:
    ///   - environment: as `NAME=value`.
    ///   - isStrict: also refuses a name that resembles no option. Startup allows it, since a script may use it.
    package func checkVariables(_ environment: [String], isStrict: Bool = false) throws(UsageError) {
        let prefix = variable("")
        let known = (flags + [fileFlag]).map { String(variable($0.name).dropFirst(prefix.count)) }
        for entry in environment where entry.hasPrefix(prefix) {
            let parts = entry.dropFirst(prefix.count).split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2, !known.contains(parts[0]) else { continue }
            let near = NearestName.find(parts[0].uppercased(), in: known)
            guard near != nil || isStrict else { continue }
            throw UsageError(
                "$\(prefix)\(String(parts[0].prefix(40)).printable): unknown option",
                try: near.map { prefix + $0 } ?? "\(program) --help")
        }
    }

    /// The settings in a file's text, by option. An empty value sets nothing.
    func read(_ text: String, path: String) throws(UsageError) -> [String: [Setting]] {
        var settings: [String: [Setting]] = [:]
        for (number, marked) in zip(1..., text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)) {
            let whole = FileText.withoutMarks(marked)
            func location(_ part: Substring) -> String {
                "\(path):\(number):\(whole.distance(from: whole.startIndex, to: part.startIndex) + 1)"
            }
            let comment = whole.indices.first { whole[$0] == "#" && whole[..<$0].last?.isWhitespace != false }
            let line = whole[..<(comment ?? whole.endIndex)].trimmed
            guard !line.isEmpty else { continue }
            // A line that is not understood is not shown: it may be a key that was pasted into the wrong file.
            let name = line.prefix { $0.isLowercase || $0 == "-" || $0 == "_" }
            let rest = line[name.endIndex...].trimmed
            guard !name.isEmpty, rest.first == "=" else {
                throw UsageError("\(location(name.isEmpty ? line : rest)): a line must have the form option = value")
            }
            guard let flag = flags.first(where: { $0.name == name }) else {
                let near = NearestName.find(String(name), in: flags.map(\.name))
                throw UsageError(
                    "\(location(name)): unknown option \(name.prefix(40))", try: near ?? "\(program) --help")
            }
            if let first = settings[flag.name]?.first, !flag.isRepeatable {
                throw UsageError(
                    "\(location(name)): \(name) is already set at \(first.location)", try: "remove one of the two lines"
                )
            }
            var value = rest.dropFirst().trimmed
            let start = location(value)
            if value.count > 1, value.first == "\"", value.last == "\"" { value = value.dropFirst().dropLast() }
            guard !value.isEmpty else { continue }
            let setting = Setting(value: String(value), location: start)
            try setting.check(flag)
            settings[flag.name, default: []].append(setting)
        }
        return settings
    }

    /// The name of the environment variable that sets an option.
    func variable(_ option: String) -> String {
        String("\(program)-\(option)".uppercased().map { $0 == "-" ? "_" : $0 })
    }

    private static func content(of path: String, isOptional: Bool) throws(UsageError) -> String {
        func failure() -> UsageError { UsageError("\(path) can't be read: \(unsafe String(cString: strerror(errno)))") }
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { if isOptional, errno == ENOENT { return "" } else { throw failure() } }
        defer { close(descriptor) }
        var bytes = [UInt8](repeating: 0, count: fileBytes + 1)
        let count = unsafe Glibc.read(descriptor, &bytes, fileBytes + 1)
        guard count >= 0 else { throw failure() }
        guard count <= fileBytes else { throw UsageError("\(path) is larger than \(fileBytes) bytes") }
        guard let text = try? FileText.read(bytes[..<count], repairing: true) else {
            throw UsageError("\(path) is in UTF-16, not UTF-8", try: "convert it with iconv -f UTF-16 -t UTF-8")
        }
        return text
    }
}

/// A value from the environment or a file.
struct Setting: Equatable {
    var value: String
    /// `FILE:LINE:COLUMN`, or `$VARIABLE`.
    var location: String

    func check(_ flag: Flag) throws(UsageError) {
        if let complaint = flag.complaint(about: value) { throw failure(of: flag.name, complaint) }
    }

    func failure(of option: String, _ reason: String) -> UsageError {
        UsageError("\(location): invalid value \"\(value.printable)\" for \(option): \(reason)")
    }
}

extension Substring {
    fileprivate var trimmed: Substring {
        var rest = drop(while: \.isWhitespace)
        while rest.last?.isWhitespace == true { rest.removeLast() }
        return rest
    }
}
