/// A host program, with its arguments and its standard input.
package struct HostCommand: Equatable, Sendable {
    package var words: [String]
    package var input = ""
    /// A text in the program's error output that marks a failure as harmless.
    package var harmless: String?

    package init(_ words: [String], text: String = "") {
        self.words = words
        input = text
    }
}
