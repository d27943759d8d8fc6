/// The output of a user's program, or an engine's message about a user's command.
///
/// It may quote a secret, so only administrators see it (V1). It is not a `String`: a log line, an audit record or a
/// page of the console can't take it, and interpolation leaves it out.
@frozen
public struct ProgramOutput: Hashable, Sendable, CustomStringConvertible, ExpressibleByStringLiteral {
    @usableFromInline var text: String

    @inlinable
    public init(_ text: String = "") { self.text = text }

    public init(stringLiteral text: String) { self.text = text }

    public var isEmpty: Bool { text.isEmpty }
    public var description: String { "" }

    /// The text itself, for an administrator's terminal.
    public var revealed: String { text }

    /// This output, and then another.
    package func followed(by other: ProgramOutput) -> ProgramOutput {
        ProgramOutput([text, other.text].filter { !$0.isEmpty }.joined(separator: ": "))
    }

    /// The beginning of this output in one line of at most `bytes`.
    package func oneLine(_ bytes: Int) -> ProgramOutput {
        let words = text.utf8.split { $0 <= 0x20 }.map { String(decoding: $0, as: UTF8.self) }
        return ProgramOutput(words.joined(separator: " ").prefix(bytes: bytes))
    }
}
