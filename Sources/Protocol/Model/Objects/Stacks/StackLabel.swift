import Wire

/// Labels that have a meaning to the cluster itself.
public enum StackLabel {
    /// The stack that an object belongs to.
    public static let namespace = "conclave.stack.namespace"
    /// Docker's label for the same; a stack's objects have both.
    public static let dockerNamespace = "com.docker.stack.namespace"
}

/// Why the removal of its stack leaves a secret; the value of a label.
package enum KeptSecret: String {
    /// A deploy has called it external, or `stack secure` has stored it.
    case external
    /// `x-generate` has made it.
    case generated

    package static let label = "conclave.kept"
}

extension SecretSpec {
    /// Whether a stack generates the value when it has none, and never again.
    package var isGeneratedOnce: Bool { labels[KeptSecret.label] == KeptSecret.generated.rawValue }
}

extension Secret {
    /// The note of a version that `stack secure` has taken from a stack's files.
    package static let plainTextNote = "moved from plain text by stack secure"
    /// The note of a random password that the client has made for a database, and that nobody has seen.
    package static let unseenPasswordNote = "set by stack retire-passwords"

    /// Whether the value in use is one that has been in a stack's files.
    package var wasPlainText: Bool { self[version: completed]?.note == Self.plainTextNote }
}

extension SecretSpec {
    /// The label that makes a secret the login to the registry that it names.
    package static let registryLabel = "conclave.registry"
}
