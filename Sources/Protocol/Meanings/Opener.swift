/// The kind of process that opened a task's file, as far as the kernel can tell afterwards.
package enum Opener: Sendable {
    /// The task's first process, or one that descends from it.
    case own
    /// A process that was put into the task from outside, or one of the host.
    case visitor
    /// A process that has ended already.
    case gone
}
