import Wire

/// Labels that have a meaning to the cluster itself.
public enum StackLabel {
    /// The stack that an object belongs to.
    public static let namespace = "conclave.stack.namespace"
    /// Docker's label for the same; a stack's objects have both.
    public static let dockerNamespace = "com.docker.stack.namespace"
}

extension Secret {
    private static let keptLabel = "conclave.kept"

    /// Why the removal of its stack leaves the secret; `nil`: it does not.
    package var reasonToKeep: String? {
        spec?.labels[Self.keptLabel] == nil
            ? nil : "the stack's last deploy called it external, and it may be the only copy"
    }

    /// The request that lets a secret outlive the stack that has made it; `nil`: none is needed.
    ///
    /// A deploy that gives the secret a value again replaces its labels, and so ends this.
    package func keepAsExternal(of stack: String) -> ReplaceSecret? {
        guard spec?.labels[StackLabel.namespace] == stack, reasonToKeep == nil else { return nil }
        return ReplaceSecret { ($0.reference, $0.labelsAdded[Self.keptLabel]) = (id.description, "external") }
    }
}
