import Wire

extension IssuerKind {
    /// The issuer of the product's public service.
    package var usualIssuer: String {
        self == .github ? "https://token.actions.githubusercontent.com" : "https://gitlab.com"
    }

    package var word: String { self == .github ? "GitHub" : "GitLab" }
}

extension String {
    /// Whether this is a plain URL from which nobody on the way could forge an issuer's keys.
    package var isIssuerURL: Bool {
        let host = dropFirst("http://".count).prefix { $0 != "/" }
        let isLoopback = hasPrefix("http://") && SocketAddress(String(host), defaultPort: 80)?.isLoopback == true
        let isPlain = utf8.allSatisfy { $0.isAlphanumeric || ":/.-_~[]%".utf8.contains($0) }
        guard isPlain else { return false }
        return hasPrefix("https://") || isLoopback
    }
}
