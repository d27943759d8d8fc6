/// An error in a command line; the program prints it on standard error and exits with code 2.
package struct UsageError: Error, Equatable, Sendable {
    /// In Docker's words: `unknown flag: --nope`.
    package var message: String
    /// A suggestion of what was meant; empty: there is none.
    package var advice: String
    /// The command's path, as far as it was parsed: `conclave secret ls`.
    package var path: String
    /// The usage line of that command, without `Usage:`; empty: not known here.
    package var usage: String

    package init(_ message: String, try advice: String = "", path: String = "", usage: String = "") {
        self.message = message
        self.advice = advice
        self.path = path
        self.usage = usage
    }

    /// All lines, the last ended by a newline; `program` precedes the message.
    package func text(program: String) -> String {
        var text = "\(program): \(message)\n"
        if !advice.isEmpty { text += "    try: \(advice)\n" }
        if !usage.isEmpty { text += "\nUsage:  \(usage)\n" }
        if !path.isEmpty { text += "\nRun '\(path) --help' for more information\n" }
        return text
    }
}
