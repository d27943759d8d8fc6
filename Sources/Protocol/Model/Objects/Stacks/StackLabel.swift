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

    /// Whether a server may have been set up with the value that the stack generated. No server needs an application's key.
    package var isGeneratedForServer: Bool { isGeneratedOnce && applicationKey == nil }
}

extension Secret {
    /// The note of a version that `stack secure` has taken from a stack's files.
    package static let plainTextNote = "moved from plain text by stack secure"

    /// Whether the value in use is one that has been in a stack's files.
    package var wasPlainText: Bool { self[version: completed]?.note == Self.plainTextNote }

    /// Whether the cluster may have the only copy, since no file of its stack gives the value.
    package var isLabelledAsKept: Bool { spec?.labels[KeptSecret.label] != nil }

    /// Why the removal of its stack leaves the secret; `nil`: it does not.
    package var reasonToKeep: String? {
        if isMarkedAsDataKey { return "it is a data key, without which its data can't be read" }
        guard isLabelledAsKept else { return nil }
        return spec?.isGeneratedOnce == true
            ? "it was generated once, and may open what a volume holds"
            : "the stack's last deploy called it external, and it may be the only copy"
    }

    /// The request that lets a secret outlive the stack that has made it; `nil`: none is needed.
    ///
    /// A deploy that gives the secret a value again replaces its labels, and so ends this.
    package func keepAsExternal(of stack: String) -> ReplaceSecret? {
        guard spec?.labels[StackLabel.namespace] == stack, !isLabelledAsKept else { return nil }
        return ReplaceSecret {
            $0.reference = id.description
            $0.labelsAdded[KeptSecret.label] = KeptSecret.external.rawValue
        }
    }
}

extension SecretSpec {
    /// The label that makes a secret the login to the registry that it names.
    package static let registryLabel = "conclave.registry"
}
