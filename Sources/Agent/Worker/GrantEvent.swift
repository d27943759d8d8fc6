import Model

/// An event about the programs that use grants. Each event has the whole state, and may be repeated.
package enum GrantEvent: Equatable, Sendable {
    /// All folders that the node wants now. Before the first such event, it neither gets nor gives back any.
    case demanded([GrantPosition], hasPlugin: Bool)
    /// All consumers of a folder.
    case consumers(TaskID, [Consumer])
    /// A consumer that was sound has crashed or turned unhealthy. The folder stays.
    case consumerFailed(TaskID, String)
}
