/// Labels that have a meaning to the cluster itself.
public enum StackLabel {
    /// The stack that an object belongs to.
    public static let namespace = "conclave.stack.namespace"
    /// Docker's label for the same; a stack's objects have both.
    public static let dockerNamespace = "com.docker.stack.namespace"
}
