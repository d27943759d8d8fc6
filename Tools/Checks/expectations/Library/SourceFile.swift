/// One Swift file of a test target or of a support module that it imports.
package struct SourceFile {
    let functions: [Function]

    /// - Parameter path: the name under which findings report the file.
    package init(path: String, text: String) {
        functions = Function.all(in: Lexer.tokens(of: text), path: path)
    }
}
