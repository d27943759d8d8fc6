/// The parts of a URL that a person has written, such as `jdbc:mysql://ann@db:3306/shop`. The scheme may be missing.
///
/// This finds names in settings. It does not say where a client would connect, so no guard may rely on it.
package struct URLParts {
    /// All that follows the scheme.
    package let rest: Substring

    package init(_ text: String) {
        // Other words may come before the URL, as in a program's options. After a slash, :// is part of a path.
        guard let mark = text.firstRange(of: "://"), text[..<mark.lowerBound].last(where: " /".contains) != "/" else {
            rest = text[...]
            return
        }
        rest = text[mark.upperBound...]
    }

    /// The host with its port, and without a login.
    package var server: Substring { rest.prefix { !"/?".contains($0) }.split(separator: "@").last ?? "" }

    /// The server without its port. An IPv6 address keeps its brackets.
    package var host: Substring {
        guard server.hasPrefix("["), let end = server.firstIndex(of: "]") else { return server.prefix { $0 != ":" } }
        return server[...end]
    }
}
