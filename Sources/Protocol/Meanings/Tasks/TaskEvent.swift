import Model

/// An event in the life of a task's program, as a runner reports it to the agent; each kind comes at most once, `ended` or `failed` last.
package enum TaskEvent: Hashable, Sendable {
    /// The task runs; `pid` is the program's own process.
    case started(pid: Int32)
    /// The task ran and ended. `code` is as a shell reports it, or -1 when unknown. The text of `reason` is empty, or the
    /// cause ("killed for memory").
    case ended(code: Int32, reason: Fault)
    /// The task never ran.
    case failed(reason: Fault)
}
