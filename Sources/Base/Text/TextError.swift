/// An error in a text that came from outside.
package enum TextError: Error, Equatable {
    /// Broken JSON; line and column count from 1, the column in bytes.
    case json(line: Int, column: Int, String)
    /// A broken `--format` template, or one that refers to something missing.
    case template(String)
    /// Not a duration, byte size or time; the sentence names the text.
    case invalid(String)
}

extension TextError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .json(let line, let column, let reason): "line \(line), column \(column): \(reason)"
        case .template(let reason): "invalid template: \(reason)"
        case .invalid(let reason): reason
        }
    }
}
