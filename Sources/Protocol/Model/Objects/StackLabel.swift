/// Labels that have a meaning to the cluster itself.
public enum StackLabel {
    /// The stack that an object belongs to.
    public static let namespace = "conclave.stack.namespace"
}
