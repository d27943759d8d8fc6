/// A declared option of a command, such as `-l, --label list   Label of the secret`.
package struct Flag: Sendable {
    /// The kind of value that the option takes, checked when the line is parsed.
    package enum Value: Equatable, Sendable {
        /// Nothing, or `=true` and `=false`.
        case boolean
        /// Any text.
        case text
        /// A non-negative integer that fits 64 bits.
        case number
        /// One of a few words.
        case choice([String])
    }

    /// The long name, without dashes.
    package var name: String
    package var short: Character?
    /// Other long names, which are understood but not shown.
    package var aliases: [String] = []
    package var value = Value.boolean
    /// The value's name in help: `string`, `list`, `duration`, `bytes`.
    package var placeholder = ""
    package var isRepeatable = false
    /// One sentence, without a full stop.
    package var help: String
    /// The default, used when neither the line nor the environment gives a value; empty: none.
    package var defaultValue = ""
    /// The environment variable that is read when the line gives no value; empty: none.
    package var variable = ""
    /// The completions that a shell offers for the value.
    package var offers: [Offer] = []

    private init(_ name: String, _ short: Character?, _ help: String) {
        self.name = name
        self.short = short
        self.help = help
    }

    /// A Boolean option.
    package static func boolean(_ name: String, _ short: Character? = nil, _ help: String) -> Flag {
        Flag(name, short, help)
    }

    /// An option with a text value; if it is given twice, the last one wins.
    package static func text(
        _ name: String, _ short: Character? = nil, _ placeholder: String = "string", _ help: String,
        defaultValue: String = "", variable: String = ""
    ) -> Flag {
        var flag = Flag(name, short, help)
        flag.value = .text
        flag.placeholder = placeholder
        flag.defaultValue = defaultValue
        flag.variable = variable
        if placeholder == "path" { flag.offers = [.files] }
        return flag
    }

    /// An option that may be given several times.
    package static func list(
        _ name: String, _ short: Character? = nil, _ placeholder: String = "list", _ help: String
    ) -> Flag {
        var flag = text(name, short, placeholder, help)
        flag.isRepeatable = true
        return flag
    }

    /// An option whose value is a non-negative integer.
    package static func number(
        _ name: String, _ short: Character? = nil, _ help: String, defaultValue: String = ""
    ) -> Flag {
        var flag = Flag(name, short, help)
        flag.value = .number
        flag.placeholder = "number"
        flag.defaultValue = defaultValue
        return flag
    }

    /// An option whose value is one of a few words, which help lists.
    package static func choice(
        _ name: String, _ short: Character? = nil, _ words: [String], _ help: String, defaultValue: String = ""
    ) -> Flag {
        var flag = Flag(name, short, help)
        flag.value = .choice(words)
        flag.placeholder = "string"
        flag.defaultValue = defaultValue
        return flag.offering([.words(words)])
    }

    /// This option with completions for its value.
    package func offering(_ offers: [Offer]) -> Flag {
        var flag = self
        flag.offers = offers
        return flag
    }
}

extension Flag {
    var takesValue: Bool { value != .boolean }

    /// Whether `name`, a long name without dashes, means this option.
    func answers(to name: String) -> Bool { self.name == name || aliases.contains(name) }

    /// The reason why `text` is not a valid value; `nil` if it is valid.
    func complaint(about text: String) -> String? {
        switch value {
        case .text: return nil
        case .boolean: return Flag.boolean(of: text) == nil ? "give true or false" : nil
        case .number:
            guard !text.isEmpty, text.utf8.allSatisfy((UInt8(ascii: "0")...UInt8(ascii: "9")).contains) else {
                return "give a whole number, 0 or more"
            }
            return UInt64(text) == nil ? "the number is too large" : nil
        case .choice(let words):
            return words.contains(text) ? nil : "must be one of \(words.map { "\"\($0)\"" }.joined(separator: ", "))"
        }
    }

    static func boolean(of text: String) -> Bool? {
        switch text {
        case "true", "True", "TRUE", "1", "t", "T": true
        case "false", "False", "FALSE", "0", "f", "F": false
        default: nil
        }
    }
}
