@testable import CommandLine

extension Flag {
    /// The option as it is typed, such as `-l`, `--label list`.
    var markdownName: String {
        let long = placeholder.isEmpty ? "--\(name)" : "--\(name) \(placeholder)"
        return (short.map { ["-\($0)", long] } ?? [long]).codeList
    }

    /// The help text, with the choices, and whether the option is repeatable.
    var markdownMeaning: String {
        var sentences = [help.prose + "."]
        if case .choice(let words) = value { sentences.append("One of \(words.codeList).") }
        if isRepeatable { sentences.append("Repeatable.") }
        return sentences.paragraph
    }
}
