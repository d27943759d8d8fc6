import Wire

/// The kind of an application's own key, which decides how it may be replaced.
package enum ApplicationKey: String, Sendable, CaseIterable {
    /// Encrypts stored data, which another key could not read.
    case data
    /// Signs what other replicas must accept, such as cookies.
    case signing

    /// The label by which a secret's owner marks it.
    package static let label = "conclave.key"
}

extension StringMap {
    /// For the labels that a deploy gives a secret: keeps its mark, unless they set another.
    package mutating func keepKeyMark(of held: Secret) {
        guard self[ApplicationKey.label] == nil, let kind = held.spec?.applicationKey else { return }
        self[ApplicationKey.label] = kind.rawValue
    }
}

extension SecretSpec {
    /// `nil`: the secret is not marked.
    package var applicationKey: ApplicationKey? { labels[ApplicationKey.label].flatMap(ApplicationKey.init) }
}
