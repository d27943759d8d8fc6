import Compose
import Linux
import Model
import Text
import Wire

/// Parsers for the option values that make up a program's spec.
enum ProgramInputs {
    /// Parses `nofile=1024:2048`, or one number for both limits; -1: unlimited.
    static func ulimit(_ text: String) throws(Failure) -> Ulimit {
        let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 2 else { throw Failure(.invalid, "invalid ulimit argument: \(text.printable)") }
        let limits = parts[1].split(separator: ":", omittingEmptySubsequences: false).map { Int64($0) }
        guard (1...2).contains(limits.count), let soft = limits[0], let hard = limits[limits.count - 1] else {
            throw Failure(.invalid, "invalid ulimit value: \(parts[1].printable)", try: "\(parts[0])=SOFT:HARD")
        }
        return Ulimit {
            $0.name = parts[0].lowercased()
            $0.soft = soft
            $0.hard = hard
        }
    }

    /// `net_admin` as `CAP_NET_ADMIN`.
    static func capability(_ text: String) -> String {
        let name = text.uppercased()
        return name == "ALL" || name.hasPrefix("CAP_") ? name : "CAP_" + name
    }

    /// `name`, or `name=…,alias=…`.
    static func network(_ text: String) throws(Failure) -> NetworkAttachment {
        var attachment = NetworkAttachment()
        guard text.contains("=") else {
            attachment.network = text
            return attachment
        }
        for (key, value) in try PairFields(text, of: "network").pairs {
            switch (key, value) {
            case ("name", let value?): attachment.network = value
            case ("alias", let value?): attachment.aliases.append(value)
            default: throw Failure(.invalid, "invalid field key \(key.printable)")
            }
        }
        return attachment
    }

    /// The label of `spread=node.labels.zone`.
    static func preference(_ text: String) throws(Failure) -> String {
        guard text.lowercased().hasPrefix("spread=") else {
            throw Failure(
                .invalid, "invalid placement preference: \"\(text.printable)\"", try: "spread=node.labels.zone")
        }
        return String(text.dropFirst(7))
    }

    /// `host:ip` as a line of `/etc/hosts`: `ip host`.
    static func host(_ text: String) throws(Failure) -> String {
        let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 2, !parts[0].isEmpty, !parts[1].isEmpty else {
            throw Failure(.invalid, "bad format for add-host: \"\(text.printable)\"", try: "HOST:ADDRESS")
        }
        return "\(parts[1]) \(parts[0])"
    }

    // MARK: - Variables

    /// Variables from `NAME=value` words. `NAME` alone copies this process's variable, and is skipped if that is unset.
    static func variables(_ words: [String]) -> [String] {
        words.compactMap { word in
            if word.contains("=") { return word }
            return environmentVariable(word).map { "\(word)=\($0)" }
        }
    }

    /// Variables for a spec, in which a template that is meant for the program stays text.
    static func keepingOwnTemplates(_ variables: [String], _ session: Session) -> [String] {
        variables.map { variable in
            guard let escaped = OwnTemplate.escaped(variable) else { return variable }
            session.printWarning(OwnTemplate.note(for: variable.variableName))
            return escaped
        }
    }

    /// Variables from files, then from words, which take precedence.
    static func environment(files: [String], words: [String], warn: (String) -> Void) throws(Failure) -> [String] {
        var lines: [String] = []
        for file in files {
            let first = lines.count
            for line in try ValueInput.lines(file).map({ $0.drop(while: \.isWhitespace) })
            where !line.isEmpty && !line.hasPrefix("#") {
                guard !name(String(line)).contains(where: \.isWhitespace) else {
                    throw Failure(
                        .invalid,
                        "poorly formatted environment: variable '\(name(String(line)).printable)' contains whitespaces",
                        why: "\(file.printable) contains that line", try: "one NAME=value on each line")
                }
                lines.append(String(line))
            }
            let doubted = lines[first...].filter(isDoubtful).map(name)
            guard !doubted.isEmpty else { continue }
            let names = doubted.prefix(5).joined(separator: ", ") + (doubted.count > 5 ? " and others" : "")
            warn(
                "\(file.printable): quotes, comments and trailing blanks stay in the value of \(names.printable): "
                    + "--env-file takes each line literally, as in Docker")
        }
        return merged([], variables(lines + words))
    }

    /// Whether a shell or Compose would strip part of this line from the value.
    private static func isDoubtful(_ line: String) -> Bool {
        let value = line.utf8.drop { $0 != UInt8(ascii: "=") }.dropFirst()
        guard let first = value.first, let last = value.last else { return false }
        let blanks = " \t".utf8
        if blanks.contains(last) || first == last && "\"'".utf8.contains(first) { return true }
        return zip(value, value.dropFirst()).contains { $1 == UInt8(ascii: "#") && blanks.contains($0) }
    }

    /// `NAME=value` variables in the order in which they were first named; a name's last value wins.
    static func merged(_ variables: [String], _ added: [String], without removed: [String] = []) -> [String] {
        variables.without(removed, by: name).replacing(with: added, by: name)
    }

    private static func name(_ variable: String) -> String { String(variable.prefix { $0 != "=" }) }
}
